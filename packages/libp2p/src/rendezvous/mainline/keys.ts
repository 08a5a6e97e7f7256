import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { deriveId, type NetworkId, type PeerId, peerIdOf, publicKeyOf, secretKey, type SecretKey, signWith, toBytes } from '@mosaik/core'
import { type MainlineRecord, decodeRecord, encodeRecord } from './logic/record.ts'

/**
 * Number of slots per network. A slot is a DHT key under which any node of the network may publish its addresses. A new
 * node reads the slots to find its first peers. With too few slots, it might find only peers that it cannot reach. With
 * too many, it could not read them all.
 */
const SLOTS = 8
const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** The location of a record in the DHT: a public key and a salt (BEP 44). */
export interface DhtKey {
  readonly publicKey: Uint8Array
  readonly salt?: Uint8Array
}

export interface WritableDhtKey extends DhtKey {
  readonly sign: (bytes: Uint8Array) => Uint8Array
}

/**
 * Returns the network's slots: the DHT keys under which any of its nodes may publish its addresses. Without the
 * network's name, an observer cannot tell that these keys belong together.
 */
export function slotsOf(network: NetworkId): readonly WritableDhtKey[] {
  return Array.from({ length: SLOTS }, (_, index) => writableKey(secretKey(deriveId(network, `mainline/slot/${index}`))))
}

/** Returns the DHT key that only `peer` can write to. The salt gives the peer a different key in each network. */
export const dhtKeyOf = (network: NetworkId, peer: PeerId): DhtKey => ({
  publicKey: publicKeyOf(peer),
  salt: toBytes(deriveId(network, `mainline/peer/${peer}`)),
})

export const ownDhtKeyOf = (network: NetworkId, key: SecretKey): WritableDhtKey => ({
  ...writableKey(key),
  ...dhtKeyOf(network, peerIdOf(key)),
})

const writableKey = (key: SecretKey): WritableDhtKey => ({ publicKey: publicKeyOf(peerIdOf(key)), sign: (bytes) => signWith(key, bytes) })

const sealingKeyOf = (network: NetworkId): Uint8Array => toBytes(deriveId(network, 'mainline/seal'))

/** Encrypts a record with the network's key. The result is the nonce, the ciphertext and the authentication tag. */
export function seal(network: NetworkId, record: MainlineRecord): Uint8Array {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, sealingKeyOf(network), nonce)
  return Buffer.concat([nonce, cipher.update(encodeRecord(record), 'latin1'), cipher.final(), cipher.getAuthTag()])
}

/** Decrypts a record. Returns undefined if it was not sealed with this network's key or is malformed. */
export function unseal(network: NetworkId, bytes: Uint8Array): MainlineRecord | undefined {
  if (bytes.length < NONCE_BYTES + TAG_BYTES) return undefined
  const decipher = createDecipheriv(CIPHER, sealingKeyOf(network), bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES })
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES))
  try {
    const text = Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
    return decodeRecord(text.toString('latin1'))
  } catch {
    return undefined
  }
}
