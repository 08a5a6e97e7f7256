import { createHash, createPublicKey } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { MosaikError } from '@mosaik/core'
import { parseKeyText } from '@mosaik/core/internal'
import type { CcaRealm } from '../wire/cca-token.ts'
import { readCbor } from '../wire/cose.ts'

/** Name and coordinate size of each COSE curve, by its id. */
const CURVES: Readonly<Record<number, readonly [name: string, bytes: number]>> = { 1: ['P-256', 32], 2: ['P-384', 48], 3: ['P-521', 66] }

/** Parses a platform key from a policy. Throws `ERR_INVALID_OPTION` for text that is neither PEM nor JWK. */
export function platformKey(name: string, text: string): KeyObject {
  try {
    const key = parseKeyText(text) ?? text
    return createPublicKey(typeof key === 'string' ? key : { key, format: 'jwk' })
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `${name} is not a public key; pass PEM or a JWK as text`, { cause })
  }
}

/**
 * Returns the public key with which a realm (an Arm CCA guest) signs its claims, or undefined if the token holds no
 * valid key.
 */
export function realmKey({ key }: CcaRealm): KeyObject | undefined {
  try {
    const [curve, x, y] = key[0] === 4 ? pointOf(key) : coseKeyOf(key)
    const base64 = (bytes: Uint8Array): string => bytes.toBase64({ alphabet: 'base64url', omitPadding: true })
    return createPublicKey({ key: { kty: 'EC', crv: curve, x: base64(x), y: base64(y) }, format: 'jwk' })
  } catch {
    return undefined
  }
}

export function realmKeyHash({ key, keyHash }: CcaRealm): Uint8Array {
  return createHash(keyHash).update(key).digest()
}

function pointOf(point: Uint8Array): readonly [string, Uint8Array, Uint8Array] {
  const size = (point.length - 1) / 2
  const curve = Object.values(CURVES).find(([, bytes]) => bytes === size)?.[0] ?? ''
  return [curve, point.subarray(1, 1 + size), point.subarray(1 + size)]
}

function coseKeyOf(bytes: Uint8Array): readonly [string, Uint8Array, Uint8Array] {
  const key = readCbor(bytes) as ReadonlyMap<number, unknown>
  return [CURVES[Number(key.get(-1))]?.[0] ?? '', key.get(-2) as Uint8Array, key.get(-3) as Uint8Array]
}
