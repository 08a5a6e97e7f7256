import { createPrivateKey, createPublicKey, KeyObject } from 'node:crypto'
import { isBytes } from '../check/bytes.ts'
import { MosaikError } from '../check/error.ts'
import { type Algorithm, algorithms } from './algorithms.ts'
import { compressPoint } from './curves.ts'
import { isObject } from './json.ts'
import { quoteForLog } from './refusal.ts'

export interface RawKey {
  readonly bytes: Uint8Array
  /** The half of a key pair, if the key's format says so. The bytes of an Ed25519 key do not. */
  readonly half?: 'public' | 'private'
}

const PEM = '-----BEGIN '

/** Converts a key of any format to new raw bytes, so that its fingerprint does not depend on the format. Errors never quote it. */
export function rawKey(algorithm: Algorithm, key: unknown, name: string): RawKey {
  if (isBytes(key)) {
    const text = Buffer.from(key).toString('latin1')
    return algorithm.kind !== 'hmac' && text.includes(PEM) ? rawKey(algorithm, text, name) : { bytes: Uint8Array.from(key) }
  }
  if (typeof key === 'string' && /^(?:[0-9a-f]{2})+$/i.test(key)) return { bytes: Uint8Array.from(Buffer.from(key, 'hex')) }
  const invalid = (problem: string): Error => new MosaikError('ERR_INVALID_OPTION', `${name} ${problem}`)
  const jwk = checkedJwk(key)
  if (jwk === undefined)
    throw invalid('is not a readable key; give a Uint8Array, an even number of hex digits, unencrypted PEM, a JWK or a KeyObject')
  const { alg = algorithm.alg, use = 'sig' } = isObject(key) ? key : {}
  if (algorithms.get(alg as string) !== algorithm || use !== 'sig')
    throw invalid(`is a JWK with alg ${quoteForLog(alg)} and use ${quoteForLog(use)}; give a key for ${algorithm.alg} signatures`)
  const type = jwk['kty'] === 'oct' ? 'secret' : String(jwk['crv'] ?? jwk['kty'])
  const needed = algorithm.kind === 'ec' ? algorithm.crv : algorithm.kind === 'ed' ? 'Ed25519' : 'secret'
  if (type !== needed) throw invalid(`is a key of type ${type}; ${algorithm.alg} needs one of type ${needed}`)
  const part = (field: string): Uint8Array => Uint8Array.from(Buffer.from(jwk[field] as string, 'base64url'))
  if (algorithm.kind === 'hmac') return { bytes: part('k') }
  if ('d' in jwk) return { bytes: part('d'), half: 'private' }
  return { bytes: algorithm.kind === 'ed' ? part('x') : compressPoint(part('x'), part('y')), half: 'public' }
}

/** Returns undefined for an unreadable key, because the errors of `node:crypto` may quote parts of it. */
function checkedJwk(key: unknown): Readonly<Record<string, unknown>> | undefined {
  try {
    if (key instanceof KeyObject) return { ...key.export({ format: 'jwk' }) }
    if (typeof key === 'string') return checkedJwk((key.includes('PRIVATE KEY-----') ? createPrivateKey : createPublicKey)(key))
    if (!isObject(key)) return undefined
    if (key['kty'] === 'oct') return typeof key['k'] === 'string' && /^[\w-]+=*$/.test(key['k']) ? key : undefined
    return checkedJwk((key['d'] === undefined ? createPublicKey : createPrivateKey)({ key, format: 'jwk' }))
  } catch {
    return undefined
  }
}
