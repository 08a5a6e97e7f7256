import { jwtRefusal } from './refusal.ts'
import { member } from './json.ts'

/** The registered claims (RFC 7519 section 4.1) that Mosaik checks. Times are in milliseconds since the epoch. */
export interface Claims {
  readonly issuer: string | undefined
  readonly subject: string | undefined
  readonly audiences: readonly string[]
  readonly expiresAt: number | undefined
  readonly notBefore: number | undefined
  readonly issuedAt: number | undefined
}

/** Latest time that a `Date` can represent, in milliseconds since the epoch. */
export const LAST_MS = 8.64e15

/** Reads the registered claims. A claim of the wrong type is rejected even if the policy does not use it. */
export function readClaims(payload: Readonly<Record<string, unknown>>): Claims {
  return {
    issuer: readText(payload, 'iss'),
    subject: readText(payload, 'sub'),
    audiences: readAudiences(payload),
    expiresAt: readTime(payload, 'exp'),
    notBefore: readTime(payload, 'nbf'),
    issuedAt: readTime(payload, 'iat'),
  }
}

function readText(payload: object, name: string): string | undefined {
  const value = member(payload, name)
  if (value === undefined || typeof value === 'string') return value
  throw jwtRefusal('malformed-claims', `the token's claim ${name} is not a string`, name)
}

function readAudiences(payload: object): readonly string[] {
  const value = member(payload, 'aud')
  if (value === undefined) return []
  if (typeof value === 'string') return [value]
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value
  throw jwtRefusal('malformed-claims', "the token's audience (aud) is neither a string nor an array of strings", 'aud')
}

/** Reads a NumericDate (seconds, fractions allowed) and returns it in milliseconds. */
function readTime(payload: object, name: string): number | undefined {
  const value = member(payload, name)
  if (value === undefined) return undefined
  if (typeof value !== 'number' || !(value >= 0 && value * 1000 <= LAST_MS)) {
    throw jwtRefusal('malformed-claims', `the token's claim ${name} is not a valid time in seconds since the epoch`, name)
  }
  return Math.round(value * 1000)
}
