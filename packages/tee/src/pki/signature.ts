import { constants, hash, verify } from 'node:crypto'
import type { KeyObject } from 'node:crypto'

/** Cache of successful signature checks. It maps each signed object to the key that verified it. */
const signers = new WeakMap<object, KeyObject>()

/** The DER prefix that turns an uncompressed P-256 point into a public key (RFC 5480). */
const P256_KEY = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d03010703420004', 'hex')

/**
 * Returns whether `key` has signed the object `signed`, and caches a positive result. The callback `check` does the
 * actual verification, and is skipped if the result is cached.
 *
 * Use this function for objects that are parsed once and verified often: certificates, revocation lists and signed
 * JSON.
 */
export function isSignedOnce(signed: object, key: KeyObject, check: () => boolean): boolean {
  if (signers.get(signed) === key) return true
  if (!check()) return false
  signers.set(signed, key)
  return true
}

/**
 * Verifies the signature of a certificate or revocation list: DER-encoded ECDSA with SHA-256, or RSA-PSS with SHA-384.
 * Also returns false for an unusable key.
 */
export function isSignature(signature: Uint8Array, signed: Uint8Array, key: KeyObject): boolean {
  try {
    if (key.asymmetricKeyType === 'ec') return verify('sha256', signed, key, signature)
    return verify(
      'sha384',
      signed,
      { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST },
      signature,
    )
  } catch {
    return false
  }
}

/**
 * Verifies the signature of evidence or signed JSON: ECDSA, with r and s concatenated. Also returns false for an
 * unusable key.
 */
export function isRawSignature(
  signature: Uint8Array,
  signed: Uint8Array,
  key: KeyObject | EncodedKey,
  hashName: 'sha256' | 'sha384' = 'sha256',
): boolean {
  const known = 'format' in key ? key : { key }
  try {
    return verify(hashName, signed, { ...known, dsaEncoding: 'ieee-p1363' }, signature)
  } catch {
    return false
  }
}

/**
 * A public key that is still in its DER encoding. Such a key is used for only one signature, so parsing it in advance
 * would save nothing. It is parsed when that signature is verified.
 */
export interface EncodedKey {
  readonly key: Buffer
  readonly format: 'der'
  readonly type: 'spki'
}

/** Returns the public key for a P-256 point, given as x and y concatenated. */
export function p256Key(point: Uint8Array): EncodedKey {
  return { key: Buffer.concat([P256_KEY, point]), format: 'der', type: 'spki' }
}

export function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  return hash('sha256', Buffer.concat(parts), 'buffer')
}

export function sha384(...parts: readonly Uint8Array[]): Uint8Array {
  return hash('sha384', Buffer.concat(parts), 'buffer')
}
