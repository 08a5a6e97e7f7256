import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { deriveId, type NetworkId, type PeerId, peerIdOf, publicKeyOf, secretKey, type SecretKey, signWith, toBytes } from '@mosaik/core'
import { type MainlineRecord, decodeRecord, encodeRecord } from './logic/record.ts'

/** Slots of a network: enough that some of the peers there can be dialled, few enough to read all of them. */
const SLOTS = 8
const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** Where a record is in the DHT: under a public key and a salt (BEP 44). */
export interface DhtKey {
  readonly publicKey: Uint8Array
  readonly salt?: Uint8Array
}

export interface WritableDhtKey extends DhtKey {
  readonly sign: (bytes: Uint8Array) => Uint8Array
}

/** The places that every node of a network can write to. Without the network's name, their keys cannot be linked. */
export function slotsOf(network: NetworkId): readonly WritableDhtKey[] {
  return Array.from({ length: SLOTS }, (_, index) => writableKey(secretKey(deriveId(network, `mainline/slot/${index}`))))
}

/** The place that only `peer` can write to. The salt separates the networks that it belongs to. */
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

/** A record as the DHT keeps it: nonce, text encrypted for this network, tag. */
export function seal(network: NetworkId, record: MainlineRecord): Uint8Array {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, sealingKeyOf(network), nonce)
  return Buffer.concat([nonce, cipher.update(encodeRecord(record), 'latin1'), cipher.final(), cipher.getAuthTag()])
}

/** Undefined for what was not sealed in this network, and for what is not a record. */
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
