import { createPublicKey, verify as verifySignature } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import type { PeerId } from '../id/types.ts'
import { isPeerId, publicKeyOf } from './peer-id.ts'

/** The SPKI encoding of an Ed25519 public key is this prefix followed by the key (RFC 8410). */
const SPKI_PREFIX = Uint8Array.of(0x30, 0x2a, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 3, 0x21, 0)
const SIGNATURE_BYTES = 64
const CACHED_KEYS = 4096
const CACHED_SIGNATURES = 4096
/**
 * Maximum size of the signed data for which a successful verification is cached, in bytes. Mosaik signs only hashes,
 * which fit within this limit.
 */
const CACHED_BYTES = 64

/**
 * LRU cache of parsed public keys, since parsing a key costs about as much as using it. The keys are public, so all
 * nodes in a process can share it.
 */
const keys = new Map<string, KeyObject>()

/**
 * Cache of recently verified signatures, oldest first. Verification is the main cost of handling a signed message, and
 * the same signature often has to be checked several times. A message can reach one node by several routes, and it can
 * reach several nodes that run in this process.
 */
const verified = new Set<string>()

/**
 * Returns true if `signature` is this peer's Ed25519 signature of `bytes`. Returns false otherwise, even for an invalid
 * peer id.
 */
export function verify(peerId: PeerId, bytes: Uint8Array, signature: Uint8Array): boolean {
  if (signature.length !== SIGNATURE_BYTES) return false
  const name = bytes.length > CACHED_BYTES ? undefined : `${peerId}${latin1(signature)}${latin1(bytes)}`
  if (name !== undefined && verified.has(name)) return true
  const key = keyOf(peerId)
  if (key === undefined || !verifySignature(null, bytes, key, signature)) return false
  if (name === undefined) return true
  if (verified.size >= CACHED_SIGNATURES) verified.delete(verified.values().next().value as string)
  verified.add(name)
  return true
}

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')

function keyOf(peerId: PeerId): KeyObject | undefined {
  let key = keys.get(peerId)
  if (key !== undefined) {
    keys.delete(peerId) // re-inserted below as the most recently used
  } else {
    if (!isPeerId(peerId)) return undefined
    key = createPublicKey({ key: Buffer.concat([SPKI_PREFIX, publicKeyOf(peerId)]), format: 'der', type: 'spki' })
    if (keys.size >= CACHED_KEYS) keys.delete(keys.keys().next().value as string)
  }
  keys.set(peerId, key)
  return key
}
