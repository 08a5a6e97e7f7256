import { MosaikError } from '../check/error.ts'
import { algorithms } from './algorithms.ts'
import { isObject } from './json.ts'
import { type VerifyingKey, verifyingKey } from './keys.ts'
import type { JwtKeyInput } from './types.ts'

const KEY_TYPES: readonly unknown[] = ['oct', 'EC', 'OKP']

/**
 * Reads one of a validator's keys, which may be a bare JWK. Returns undefined for a JWK with another use, or an
 * unsupported type, curve or algorithm, since an issuer's key set may mix them with usable ones (RFC 7517 section 5).
 */
export function listedKey(name: string, key: unknown): VerifyingKey | undefined {
  if (!isObject(key) || 'key' in key || !('kty' in key)) return verifyingKey(key as JwtKeyInput, name)
  const { kty, crv, use = 'sig', alg = algorithmOfCurve(crv) } = key
  if (use !== 'sig' || !KEY_TYPES.includes(kty)) return undefined
  if (kty !== 'oct' && crv !== undefined && algorithmOfCurve(crv) === undefined) return undefined
  if (kty === 'oct' && alg === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', `${name} is a secret JWK without alg; pass it as { alg: 'HS256', key }`)
  return algorithms.has(alg as string) ? verifyingKey({ alg, key } as JwtKeyInput, name) : undefined
}

function algorithmOfCurve(crv: unknown): string | undefined {
  return crv === 'Ed25519' ? 'EdDSA' : algorithms.values().find((each) => each.kind === 'ec' && each.crv === crv)?.alg
}
