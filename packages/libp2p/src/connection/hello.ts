import { createHmac, createSecretKey, type KeyObject, scrypt, timingSafeEqual } from 'node:crypto'
import {
  type CloseReason,
  CloseReasons,
  deriveId,
  idFromBytes,
  isPeerId,
  MosaikError,
  type NetworkId,
  networkProof,
  type NetworkSecrets,
  type PeerId,
  type SecretMismatch,
  toBytes,
  type UniqueId,
} from '@mosaik/core'
import { type Ack, CONTROL_VERSION, type Hello } from './control-stream.ts'

/** The reason why this node refuses a hello, the first frame that a dialer sends on a connection. */
export interface HelloRefusal {
  readonly reason: CloseReason
  /** Value of the label `reason` in the metric of refused connections. */
  readonly label: string
  readonly detail: string
}

export type AckFields = Pick<Ack, 'version' | 'proof' | 'incarnation'>

/** Builds and checks the frames of the connection handshake: the dialer's hello and the acceptor's ack. */
export interface HelloExchange {
  hello(peer: PeerId): Pick<Hello, 'version' | 'proof' | 'incarnation' | 'secretProofs'>
  /**
   * Checks a peer's hello. Returns the fields of the ack to send, or the reason for refusing the peer. Logs a warning
   * if the network secrets do not match.
   */
  checkHello(peer: PeerId, hello: Hello): AckFields | HelloRefusal
  /** Returns the error for an invalid ack, or undefined for a valid one. */
  checkAck(peer: PeerId, ack: Ack): MosaikError | undefined
  /** Converts a refusal that the peer has sent into an error. Logs a warning if the network secrets do not match. */
  refusedBy(peer: PeerId, code: number, detail: string): MosaikError
}

export interface HelloExchangeInit {
  readonly id: PeerId
  readonly networkId: NetworkId
  readonly secrets: NetworkSecrets
  /** The keys that are derived from the network secrets, one per secret. */
  readonly keys: readonly KeyObject[]
}

/**
 * The ways in which the network secrets of two nodes can differ. In each case, the node that accepted the connection
 * refuses it with code 101.
 *
 * Each key is the detail text that is sent with that refusal. Its value describes the mismatch twice: as the accepting
 * node sees it, and as the dialling node sees it.
 */
const MISMATCHES = {
  SecretRequired: { acceptor: 'missing-on-peer', dialer: 'missing-on-this-node' },
  NoSecret: { acceptor: 'missing-on-this-node', dialer: 'missing-on-peer' },
  DifferentSecret: { acceptor: 'different', dialer: 'different' },
} as const satisfies Record<string, Record<string, SecretMismatch>>

const OTHER_NETWORK: HelloRefusal = { reason: CloseReasons.DifferentNetwork, label: 'network', detail: CloseReasons.DifferentNetwork.name }

export function createHelloExchange({ id, networkId, secrets, keys }: HelloExchangeInit, incarnation: string): HelloExchange {
  // `closedId` shuts out older releases that do not support network secrets.
  //
  // The first frame of a connection (the hello) contains a proof that its sender knows the network id. A node that
  // requires a secret computes that proof from `closedId` instead. An older release cannot verify such a proof, and so
  // refuses the connection.
  const closedId = deriveId(networkId, 'closed')
  const fields = (proof: UniqueId): AckFields => ({ version: CONTROL_VERSION, proof, incarnation })
  const provesName = (network: UniqueId, peer: PeerId, proof: UniqueId): boolean =>
    isPeerId(peer) && isEqual(proof, networkProof(network, peer, id))
  return {
    hello: (peer) => ({
      ...fields(networkProof(secrets.isOpen ? networkId : closedId, id, peer)),
      ...(keys.length > 0 && { secretProofs: keys.map((key) => secretProof(key, 'hello', id, peer)) }),
    }),
    checkHello: (peer, { version, proof, secretProofs = [] }) => {
      if (version !== CONTROL_VERSION) {
        const detail = `the acceptor supports control version ${CONTROL_VERSION}, not ${version}`
        return { reason: CloseReasons.ProtocolViolation, label: 'version', detail }
      }
      const isPeerOpen = provesName(networkId, peer, proof)
      if (!isPeerOpen && !provesName(closedId, peer, proof)) return OTHER_NETWORK
      const shared = keys.find((key) => secretProofs.some((given) => isEqual(given, secretProof(key, 'hello', peer, id))))
      if (shared !== undefined) return fields(secretProof(shared, 'ack', id, peer))
      if (isPeerOpen && secrets.isOpen) return fields(networkProof(networkId, id, peer))
      const detail = keys.length === 0 ? 'NoSecret' : secretProofs.length === 0 ? 'SecretRequired' : 'DifferentSecret'
      secrets.report(peer, MISMATCHES[detail].acceptor)
      return { reason: CloseReasons.DifferentNetwork, label: 'secret', detail }
    },
    checkAck: (peer, { version, proof }) => {
      if (version !== CONTROL_VERSION) {
        return new MosaikError(
          'ERR_UNREACHABLE',
          `${peer} speaks control protocol version ${version}, not ${CONTROL_VERSION}; run compatible Mosaik releases on both nodes`,
        )
      }
      if (keys.some((key) => isEqual(proof, secretProof(key, 'ack', peer, id)))) return undefined
      return secrets.isOpen && provesName(networkId, peer, proof) ? undefined : differentNetwork(peer)
    },
    refusedBy: (peer, code, detail) => {
      if (code !== CloseReasons.DifferentNetwork.code)
        return new MosaikError('ERR_UNREACHABLE', `${peer} refused the connection: ${detail} (${code})`)
      if (Object.hasOwn(MISMATCHES, detail)) return secrets.report(peer, MISMATCHES[detail as keyof typeof MISMATCHES].dialer)
      return differentNetwork(peer, secrets.isOpen ? '' : ', and a release that supports a network secret')
    },
  }
}

/** Returns the error for a peer that failed to prove that it uses the same network name. */
export function differentNetwork(peer: PeerId, more = ''): MosaikError {
  return new MosaikError(
    'ERR_DIFFERENT_NETWORK',
    `${peer} belongs to a different network; both sides must use the same network name${more}`,
  )
}

const isEqual = (a: UniqueId, b: UniqueId): boolean => timingSafeEqual(toBytes(a), toBytes(b))

export const CLOSING: HelloRefusal = { reason: CloseReasons.GracefulShutdown, label: 'closing', detail: CloseReasons.GracefulShutdown.name }
/**
 * Close reason for two running nodes that share a secret key. A peer that detects the duplicate sends it to both nodes.
 */
export const DUPLICATE_KEY: CloseReason = { code: 409, name: 'SecretKeyInUse' }
export const DUPLICATE_KEY_REFUSAL: HelloRefusal = { reason: DUPLICATE_KEY, label: 'twin', detail: 'another node uses the same secret key' }

/**
 * Parameters of scrypt, which derives a key from the network secret. They are part of the protocol. Each derivation
 * takes 16 MiB of memory, both for a starting node and for an attacker who tests a guess.
 */
const SCRYPT = { N: 2 ** 14, r: 8, p: 1 } as const
const KEY_BYTES = 32

/** Derives one key from each secret, off the event loop. The network id is the salt. */
export function deriveKeys(secrets: NetworkSecrets, networkId: NetworkId): Promise<KeyObject[]> {
  const salt = Buffer.concat([Buffer.from('mosaik network secret'), toBytes(networkId)])
  const derive = (secret: Uint8Array): Promise<KeyObject> =>
    new Promise((resolve, reject) => {
      scrypt(secret, salt, KEY_BYTES, SCRYPT, (error, key) => (error ? reject(error) : resolve(createSecretKey(key))))
    })
  return Promise.all(secrets.values().map(derive))
}

/**
 * Returns an HMAC which proves that `sender` has the key. It is valid only for the given frame type, sender and
 * receiver.
 */
export function secretProof(key: KeyObject, frame: 'hello' | 'ack', sender: PeerId, receiver: PeerId): UniqueId {
  return idFromBytes(createHmac('sha256', key).update(`${frame} ${sender} ${receiver}`).digest())
}
