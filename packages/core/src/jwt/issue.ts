import { createTicket, type Duration, MosaikError, type Ticket } from '../index.ts'
import { refuseSpellings } from '../check/option-names.ts'
import { check } from '../check/options.ts'
import { systemClock } from '../system/index.ts'
import { LAST_MS, readClaims } from './claims.ts'
import type { Claims } from './claims.ts'
import { copyJsonClaims, member } from './json.ts'
import { signingKey } from './keys.ts'
import { JWT_CLASS, MAX_TOKEN_BYTES, signingInput, toBase64url } from './token.ts'
import type { JwtKeyInput, JwtIssueOptions } from './types.ts'

const DEFAULT_EXPIRES_IN: Duration = '60m'
const OPTIONS = ['key', 'peer', 'issuer', 'audience', 'subject', 'expiresIn', 'expiresAt', 'issuedAt', 'notBefore', 'tokenId', 'claims']

/**
 * Issues a signed ticket for `peer`. The header is `{ alg, typ: 'JWT' }`. The payload has `sub` (the peer), `iat`
 * (default: now), `exp` (default: an hour later) and any other claims passed. A validator with the matching key and no
 * other requirements accepts it.
 *
 * Times have millisecond precision, so a NumericDate may have a fraction (RFC 7519 section 2).
 *
 * Throws `ERR_INVALID_OPTION` for malformed or contradictory options, and `ERR_TOO_LARGE` if the token exceeds the 16
 * KiB that validators accept.
 */
export function issueJwt(options: Omit<JwtIssueOptions, 'key'> & { readonly key: JwtKeyInput }): Ticket {
  refuseSpellings('issueJwt', options, OPTIONS)
  const key = signingKey(options.key, 'key')
  const input = signingInput({ alg: key.alg, typ: 'JWT' }, payloadOf(options))
  const token = `${input}.${toBase64url(key.sign(Buffer.from(input, 'latin1')))}`
  if (token.length > MAX_TOKEN_BYTES) {
    throw new MosaikError(
      'ERR_TOO_LARGE',
      `the token has ${token.length} bytes, but validators accept at most ${MAX_TOKEN_BYTES}; set fewer claims`,
    )
  }
  return createTicket(JWT_CLASS, token)
}

function payloadOf(options: Omit<JwtIssueOptions, 'key'>): object {
  const { issuedAt, notBefore, expiresAt, expiresIn } = options
  const peer = check.peerId('peer', options.peer)
  check.oneOf('subject', options.subject, [peer], { default: peer })
  const texts = {
    iss: check.text('issuer', options.issuer, { default: undefined }),
    sub: peer,
    aud: check.text('audience', options.audience, { default: undefined }),
    jti: check.text('tokenId', options.tokenId, { default: undefined }),
  }
  const claims = copyJsonClaims(options.claims)
  const given = { iss: texts.iss, aud: texts.aud, jti: texts.jti, iat: issuedAt, nbf: notBefore, exp: expiresAt ?? expiresIn }
  for (const [name, value] of Object.entries(given)) {
    if (value !== undefined && Object.hasOwn(claims, name))
      throw invalid(`the claim ${name} is set twice, as claims.${name} and through its own option; remove one`)
  }
  check.oneOf('claims.sub', member(claims, 'sub'), [peer], { default: peer })
  return { ...texts, ...timesOf(options, registeredIn(claims)), ...claims }
}

/**
 * Returns the JWT claims `iat`, `nbf` and `exp`, in seconds. A claim that is undefined here is left out of the token.
 * If `options.claims` contains one of the three, that value is used instead of the one returned here.
 */
function timesOf(
  { expiresAt, expiresIn, issuedAt, notBefore }: Omit<JwtIssueOptions, 'key'>,
  registered: Claims,
): Record<string, number | undefined> {
  if (expiresAt !== undefined && expiresIn !== undefined) throw invalid('expiresAt and expiresIn cannot be used together')
  const issued = issuedAt === undefined ? (registered.issuedAt ?? systemClock.now()) : issuedAt
  const end = expiresAt !== undefined ? expiresAt : issued + check.duration('expiresIn', expiresIn, { min: 0, default: DEFAULT_EXPIRES_IN })
  return {
    iat: seconds('issuedAt', issued),
    nbf: notBefore === undefined ? undefined : seconds('notBefore', notBefore),
    exp: end === 'never' ? undefined : seconds('expiresAt', end),
  }
}

function seconds(name: string, ms: number): number {
  return Math.round(check.number(name, ms, { min: 0, max: LAST_MS })) / 1000
}

/**
 * Reads the registered JWT claims (`iss`, `exp` and so on) from `claims`, and throws if a validator would reject them
 * as malformed.
 */
function registeredIn(claims: Readonly<Record<string, unknown>>): Claims {
  check.text('claims.jti', member(claims, 'jti') as string | undefined, { default: undefined })
  try {
    return readClaims(claims)
  } catch (error) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      'the option claims sets a standard JWT claim (such as iss, aud or exp) to a value of the wrong type',
      { cause: error },
    )
  }
}

function invalid(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
