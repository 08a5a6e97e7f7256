import { createECDH, ECDH } from 'node:crypto'
import type { EcAlgorithm } from './algorithms.ts'

/** An elliptic-curve key as a JWK (RFC 7518 section 6.2). A private key also has the member `d`. */
export interface EcJwk {
  readonly [name: string]: string
  readonly kty: string
  readonly crv: string
  readonly x: string
  readonly y: string
}

/** Converts a compressed point (SEC 1 section 2.3.3) to a JWK. Returns undefined if the point is not on this curve. */
export function ecPublicJwk(algorithm: EcAlgorithm, point: Uint8Array): EcJwk | undefined {
  if (point[0] !== 2 && point[0] !== 3) return undefined
  try {
    return jwkOf(algorithm, Buffer.from(ECDH.convertKey(point, algorithm.curve, undefined, undefined, 'uncompressed')))
  } catch {
    return undefined
  }
}

export function ecPrivateJwk(algorithm: EcAlgorithm, scalar: Uint8Array): EcJwk {
  const pair = createECDH(algorithm.curve)
  pair.setPrivateKey(scalar)
  return { ...jwkOf(algorithm, pair.getPublicKey()), d: scalar.toBase64({ alphabet: 'base64url', omitPadding: true }) }
}

/** Returns true if `bytes` is a valid private scalar: at least 1 and less than the order of the curve. */
export function isScalar(algorithm: EcAlgorithm, bytes: Uint8Array): boolean {
  try {
    createECDH(algorithm.curve).setPrivateKey(bytes)
    return true
  } catch {
    return false
  }
}

export function compressPoint(x: Uint8Array, y: Uint8Array): Uint8Array {
  return Uint8Array.of(2 + ((y.at(-1) as number) & 1), ...x)
}

function jwkOf(algorithm: EcAlgorithm, uncompressed: Buffer): EcJwk {
  const { crv, size } = algorithm
  const x = uncompressed.subarray(1, 1 + size).toString('base64url')
  const y = uncompressed.subarray(1 + size).toString('base64url')
  return { kty: 'EC', crv, x, y }
}

const P = 2n ** 255n - 19n
const D = 37095705934669439343138083508754565189542113879843219016388785533085940283555n // -121665/121666 mod P

/**
 * The y coordinate of an Ed25519 point of order 8. It is used to reject public keys of small order, for which anyone
 * can forge signatures.
 *
 * All points of small order can be recognized by their y coordinate. The four points of order 8 have this y or its
 * negation. The points of order 1, 2 and 4 have y = 1, -1 and 0.
 */
const ORDER_8 = 2707385501144840649318225287225658788936804267575313519463743609750303402022n

/**
 * Returns true if `bytes` encodes (RFC 8032 section 5.1.2) a valid Ed25519 public key. The point must be canonical, on
 * the curve, and not one of the eight points of small order, for which anyone can forge signatures. OpenSSL checks none
 * of this when it imports a key.
 */
export function isPublicPoint(bytes: Uint8Array): boolean {
  let y = 0n
  for (const byte of bytes.toReversed()) y = (y << 8n) | BigInt(byte)
  y &= 2n ** 255n - 1n
  if (y >= P || [0n, 1n, P - 1n, ORDER_8, P - ORDER_8].includes(y)) return false
  // Check that a point with this y exists on the curve. By the curve equation, its x must satisfy x² = u/v, with u and
  // v as below. So u/v must be a square modulo P. That is the case exactly if u·v is a square, which the last line
  // tests with Euler's criterion.
  const u = y * y - 1n
  const v = D * y * y + 1n
  return power((u * v) % P, (P - 1n) / 2n) === 1n
}

function power(base: bigint, exponent: bigint): bigint {
  let result = 1n
  let square = base
  for (let rest = exponent; rest > 0n; rest >>= 1n) {
    if ((rest & 1n) === 1n) result = (result * square) % P
    square = (square * square) % P
  }
  return result
}
