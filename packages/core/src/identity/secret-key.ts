import { createPrivateKey, createPublicKey, sign } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { MosaikError, otherCopyError } from '../check/error.ts'
import { toBytes, uniqueId } from '../id/unique-id.ts'
import type { PeerId, SecretKey } from '../id/types.ts'
import { systemPrng } from '../system/prng.ts'
import { peerIdFromPublicKey } from './peer-id.ts'

const SEED_BYTES = 32
/** The PKCS #8 encoding of an Ed25519 key is this prefix followed by the seed (RFC 8410). */
const PKCS8_PREFIX = Uint8Array.of(0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20)
const PRINTED = 'SecretKey(<redacted>)'

class Ed25519Key {
  readonly #seed: Uint8Array
  readonly #key: KeyObject
  readonly #peerId: PeerId

  constructor(seed: Uint8Array) {
    this.#seed = seed
    this.#key = createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' })
    const { x = '' } = createPublicKey(this.#key).export({ format: 'jwk' }) // DER would first set up all encoders of OpenSSL
    this.#peerId = peerIdFromPublicKey(Buffer.from(x, 'base64url'))
    Object.freeze(this)
  }

  static seed(key: Ed25519Key): Uint8Array {
    return key.#seed.slice()
  }
  static peerId(key: Ed25519Key): PeerId {
    return key.#peerId
  }
  static sign(key: Ed25519Key, bytes: Uint8Array): Uint8Array {
    return Uint8Array.from(sign(null, bytes, key.#key))
  }
  static is(value: unknown): value is Ed25519Key {
    return typeof value === 'object' && value !== null && #seed in value
  }

  toString(): string {
    return PRINTED
  }
  toJSON(): string {
    return PRINTED
  }
  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return PRINTED
  }
}

/** Generates a random secret key. */
export function generateSecretKey(): SecretKey {
  return new Ed25519Key(systemPrng.bytes(SEED_BYTES)) as unknown as SecretKey
}

/**
 * Creates a secret key from a string. Exactly 64 hex digits are used as the 32-byte Ed25519 seed; any other string is
 * hashed with blake3 to get the seed. Anyone who guesses the string has the key, so avoid short ones. Throws
 * `ERR_INVALID_OPTION` for an empty string.
 *
 * @example
 * ```ts
 * const node = await createNetwork('shop', { secretKey: secretKey('a long text that nobody guesses') })
 * ```
 */
export function secretKey(hexOrSeedText: string): SecretKey {
  if (typeof hexOrSeedText !== 'string' || hexOrSeedText.length === 0) {
    throw new MosaikError('ERR_INVALID_OPTION', 'secretKey: the text must not be empty; generateSecretKey() makes a random key')
  }
  return new Ed25519Key(toBytes(uniqueId(hexOrSeedText))) as unknown as SecretKey
}

/** Returns the peer id of the node that has this secret key. */
export function peerIdOf(key: SecretKey): PeerId {
  return Ed25519Key.peerId(asEd25519Key(key))
}

/** Returns the 64-byte Ed25519 signature of `bytes`. Check it with `verify`. */
export function signWith(key: SecretKey, bytes: Uint8Array): Uint8Array {
  return Ed25519Key.sign(asEd25519Key(key), bytes)
}

/**
 * Returns a copy of the key's 32-byte seed, for storing the key or passing it to a transport. Keep the result secret.
 */
export function seedOf(key: SecretKey): Uint8Array {
  return Ed25519Key.seed(asEd25519Key(key))
}

function asEd25519Key(key: SecretKey): Ed25519Key {
  if (Ed25519Key.is(key)) return key
  // Recognize a key from another installed copy of Mosaik by its `toJSON` text, which is the same in every release.
  if ((key as { toJSON?: () => unknown } | null | undefined)?.toJSON?.() === PRINTED) throw otherCopyError('the secret key')
  throw new MosaikError('ERR_INVALID_OPTION', 'the value is not a secret key; create one with secretKey(text) or generateSecretKey()')
}
