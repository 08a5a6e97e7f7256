import type { JwtAlgorithm } from './types.ts'

/**
 * Describes a JWT signature algorithm, including the names that node:crypto uses for it. The algorithms are defined in
 * RFC 7518 section 3.2, RFC 8812 section 3.2 and RFC 8037 section 3.1.
 */
export type Algorithm = HmacAlgorithm | EcAlgorithm | EdAlgorithm

export interface HmacAlgorithm {
  readonly kind: 'hmac'
  readonly alg: JwtAlgorithm
  /** Name of the algorithm as it is hashed into a key's fingerprint. */
  readonly label: string
  readonly hash: string
  /** Length of a MAC in bytes, which is also the minimum length of the secret. */
  readonly size: number
}

export interface EcAlgorithm {
  readonly kind: 'ec'
  readonly alg: JwtAlgorithm
  readonly label: string
  readonly hash: string
  /** Name of the curve in a JWK. `curve` is its name in OpenSSL. */
  readonly crv: string
  readonly curve: string
  /**
   * Length of a scalar or a coordinate in bytes. A compressed point is one byte longer, and a signature is twice as
   * long.
   */
  readonly size: number
}

export interface EdAlgorithm {
  readonly kind: 'ed'
  readonly alg: JwtAlgorithm
  readonly label: string
  readonly size: number
}

function hmac(alg: JwtAlgorithm, bits: number): HmacAlgorithm {
  return { kind: 'hmac', alg, label: alg.toLowerCase(), hash: `sha${bits}`, size: bits / 8 }
}

function ec(alg: JwtAlgorithm, bits: number, crv: string, curve: string, size: number): EcAlgorithm {
  return { kind: 'ec', alg, label: alg.toLowerCase(), hash: `sha${bits}`, crv, curve, size }
}

const EDDSA: EdAlgorithm = { kind: 'ed', alg: 'EdDSA', label: 'EdDsa', size: 32 }

/** The supported algorithms, keyed by the `alg` of keys and tokens. */
export const algorithms: ReadonlyMap<string, Algorithm> = new Map<string, Algorithm>([
  ['HS256', hmac('HS256', 256)],
  ['HS384', hmac('HS384', 384)],
  ['HS512', hmac('HS512', 512)],
  ['ES256', ec('ES256', 256, 'P-256', 'prime256v1', 32)],
  ['ES384', ec('ES384', 384, 'P-384', 'secp384r1', 48)],
  ['ES512', ec('ES512', 512, 'P-521', 'secp521r1', 66)],
  ['ES256K', ec('ES256K', 256, 'secp256k1', 'secp256k1', 32)],
  ['EdDSA', EDDSA],
  ['Ed25519', EDDSA], // alias from RFC 9864; tokens are issued with the older name EdDSA, which every validator knows
])
