import { base58btc } from 'multiformats/bases/base58'
import { MosaikError } from '../check/error.ts'
import type { PeerId } from '../id/types.ts'

/**
 * The fixed bytes that precede the public key in a peer id. The first two start an identity multihash (code 0, length
 * 36). The other four start libp2p's protobuf for an Ed25519 key (type 1, 32 bytes of data).
 */
const HEADER = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20)
const KEY_BYTES = 32
const TEXT_LENGTH = 52
const CACHED_IDS = 4096

/**
 * Cache of strings known to be valid peer ids, oldest first. Every message contains peer ids, and base58 decoding is
 * slow.
 */
const valid = new Set<string>()

/** Returns the peer id of an Ed25519 public key. Throws `ERR_INVALID_OPTION` unless the key has 32 bytes. */
export function peerIdFromPublicKey(publicKey: Uint8Array): PeerId {
  if (publicKey.length !== KEY_BYTES) {
    throw new MosaikError('ERR_INVALID_OPTION', `an Ed25519 public key must have ${KEY_BYTES} bytes, not ${publicKey.length}`)
  }
  const bytes = new Uint8Array(HEADER.length + KEY_BYTES)
  bytes.set(HEADER)
  bytes.set(publicKey, HEADER.length)
  return base58btc.baseEncode(bytes) as PeerId
}

/**
 * Returns the 32-byte Ed25519 public key in a peer id, in a new array. Throws `ERR_INVALID_OPTION` for an invalid peer
 * id.
 */
export function publicKeyOf(peerId: PeerId): Uint8Array {
  const key = decode(peerId)
  if (key === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', `${JSON.stringify(peerId)} is not a peer id of an Ed25519 key (12D3Koo…)`)
  return key
}

/** Returns true if `text` is a peer id: the base58 form (`12D3Koo…`, 52 characters) of an Ed25519 public key. */
export function isPeerId(text: unknown): text is PeerId {
  if (typeof text !== 'string') return false
  if (valid.has(text)) return true
  if (decode(text) === undefined) return false
  if (valid.size >= CACHED_IDS) valid.delete(valid.values().next().value as string)
  valid.add(text)
  return true
}

function decode(text: string): Uint8Array | undefined {
  if (text.length !== TEXT_LENGTH || !text.startsWith('12D3Koo')) return undefined
  let bytes: Uint8Array
  try {
    bytes = base58btc.baseDecode(text)
  } catch {
    return undefined // not valid base58
  }
  if (bytes.length !== HEADER.length + KEY_BYTES) return undefined
  for (let i = 0; i < HEADER.length; i++) if (bytes[i] !== HEADER[i]) return undefined
  return bytes.slice(HEADER.length)
}
