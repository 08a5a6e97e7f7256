import { createHmac, createSecretKey, scrypt } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { idFromBytes, toBytes } from '@mosaik/core'
import type { NetworkId, NetworkSecrets, PeerId, UniqueId } from '@mosaik/core'

/** Cost of one guess at a secret, and of one secret at the start of a node: 16 MiB of memory. These values are part of the protocol. */
const SCRYPT = { N: 2 ** 14, r: 8, p: 1 } as const
const KEY_BYTES = 32

/** Derives one key from each secret, off the event loop. The network id is the salt. */
export function deriveKeys(secrets: NetworkSecrets, networkId: NetworkId): Promise<KeyObject[]> {
  const salt = Buffer.concat([Buffer.from('mosaik network secret'), toBytes(networkId)])
  const derive = (secret: Uint8Array): Promise<KeyObject> =>
    new Promise((resolve, reject) => {
      scrypt(secret, salt, KEY_BYTES, SCRYPT, (error, key) => (error === null ? resolve(createSecretKey(key)) : reject(error)))
    })
  return Promise.all(secrets.values().map(derive))
}

/** Proves that `sender` has the key. The proof is valid only in this type of frame, from this sender to this receiver. */
export function secretProof(key: KeyObject, frame: 'hello' | 'ack', sender: PeerId, receiver: PeerId): UniqueId {
  return idFromBytes(createHmac('sha256', key).update(`${frame} ${sender} ${receiver}`).digest())
}
