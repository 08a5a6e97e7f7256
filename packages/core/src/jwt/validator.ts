import { canonical, deriveId, MosaikError } from '../index.ts'
import type { CanonicalValue, TicketHolder, TicketValidator, UniqueId, UpdatableValidator } from '../index.ts'
import { check } from '../check/options.ts'
import { type FixedValidator, identified } from '../ticket/updatable.ts'
import { algorithms } from './algorithms.ts'
import { copyJsonClaims, isObject } from './json.ts'
import { listedKey } from './key-set.ts'
import type { VerifyingKey } from './keys.ts'
import { enforcePolicy } from './policy.ts'
import type { Policy } from './policy.ts'
import { quoteForLog, jwtRefusal } from './refusal.ts'
import { JWT_CLASS, parsePayload, parseToken } from './token.ts'
import type { JwtKeyInput, JwtValidatorOptions } from './types.ts'

const MAX_KEYS = 64
const MAX_LIST = 256
const MAX_LEEWAY = '10m'
const OPTIONS: readonly string[] = [
  'id',
  'keys',
  'issuers',
  'audiences',
  'subject',
  'claims',
  'allowNonExpiring',
  'maxLifetime',
  'maxAge',
  'leeway',
] satisfies (keyof JwtValidatorOptions)[]

/** A member of a key set's `keys`. The first form fits an interface, and the second an object literal. */
type BareJwk = { readonly kty?: string | undefined } | { readonly kty: string; readonly [member: string]: unknown }
type GivenOptions = Omit<JwtValidatorOptions, 'keys'> & { readonly keys: readonly (JwtKeyInput | BareJwk)[] }

/**
 * Creates a validator for JWT tickets. It accepts a token that is signed by one of `keys`, names the presenting peer as
 * its subject, is currently valid, and has the required claims. For any other token, the validator throws an
 * `ERR_INVALID_TICKET` whose `value` is a {@link JwtRefusal}.
 *
 * Nothing in a token is trusted before its signature is verified. The header field `alg` only selects among the
 * configured keys, and `typ`, `kid`, `jku`, `jwk` and `x5u` are ignored. If a token's JSON repeats a field, the last
 * one counts, as in `JSON.parse`.
 *
 * The validator's `signature` property is unrelated to a token's signature. It is the `id`, or else a hash of all the
 * options, in which the order of keys and list items does not matter. If a key is a shared secret (an `HS…` algorithm),
 * only holders of that key can compute the hash. The `secret` property of a validator without `id` is then true.
 *
 * The options are copied. Throws `ERR_INVALID_OPTION` for a malformed key, an invalid option or an unknown option name.
 */
export function jwtValidator(options: GivenOptions & { readonly id: string }): UpdatableValidator<GivenOptions>
/** Without an `id`, the options can never change. */
export function jwtValidator(options: GivenOptions): TicketValidator
export function jwtValidator(options: GivenOptions): TicketValidator {
  checkNames(options)
  return identified(options.id, fixedValidator(checkKeys(options.keys), checkPolicy(options)))
}

function checkKeys(keys: GivenOptions['keys'] | undefined): readonly VerifyingKey[] {
  const usable = check.list('keys', keys, listedKey, { min: 1, max: MAX_KEYS }).filter((key) => key !== undefined)
  if (usable.length > 0) return usable
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `keys has only JWKs for encryption or for unsupported algorithms, such as RSA and Ed448; pass a signature key for one of ${[...algorithms.keys()].join(', ')}`,
  )
}

function fixedValidator(keys: readonly VerifyingKey[], policy: Policy): FixedValidator<GivenOptions> {
  return {
    class: JWT_CLASS,
    signature: signatureOf(keys, policy),
    secret: keys.some((key) => key.secret),
    validate: (data: Uint8Array, holder: TicketHolder) => enforcePolicy(policy, verifiedPayload(keys, data), holder),
    changed: (changes) => {
      checkNames(changes)
      return fixedValidator('keys' in changes ? checkKeys(changes.keys) : keys, checkPolicy({ ...policy, ...changes } as GivenOptions))
    },
  }
}

function verifiedPayload(keys: readonly VerifyingKey[], data: Uint8Array): Readonly<Record<string, unknown>> {
  const { header, payload, signed, signature } = parseToken(data)
  const alg = algorithms.get(header['alg'] as string)?.alg
  const candidates = keys.filter((key) => key.alg === alg)
  if (candidates.length === 0)
    throw jwtRefusal(
      'unknown-algorithm',
      `the token's alg is ${quoteForLog(header['alg'])}, and the validator has no key for that algorithm`,
    )
  if (Object.hasOwn(header, 'crit'))
    throw jwtRefusal(
      'unknown-critical',
      `the token requires the extensions ${quoteForLog(header['crit'])} (crit), but the validator supports none`,
    )
  if (!candidates.some((key) => key.verify(signed, signature)))
    throw jwtRefusal('bad-signature', `the token's signature matches none of the validator's ${candidates.length} keys for that algorithm`)
  return parsePayload(payload)
}

/**
 * Computes the validator's `signature`, which identifies its configuration. It is the hash of the canonical CBOR of all
 * keys and options. An omitted option is encoded as null, which differs from 0 and from an empty list.
 */
function signatureOf(keys: readonly VerifyingKey[], policy: Policy): UniqueId {
  const fingerprints = [...new Set(keys.map((key) => `${key.alg}:${key.fingerprint}`))].toSorted()
  const { issuers, audiences, subject, claims, allowNonExpiring, maxLifetime, maxAge, leeway } = policy
  const value = {
    keys: fingerprints,
    issuers: issuers ?? null,
    audiences: audiences ?? null,
    subject: subject ?? null,
    claims: claims as CanonicalValue,
    allowNonExpiring,
    maxLifetime: maxLifetime ?? null,
    maxAge: maxAge ?? null,
    leeway,
  }
  return deriveId(JWT_CLASS, canonical(value))
}

/** Rejects unknown option names. Ignoring a misspelt requirement would admit peers that it was meant to exclude. */
function checkNames(options: object): void {
  if (!isObject(options)) throw new MosaikError('ERR_INVALID_OPTION', 'jwtValidator must be called with an options object')
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name))
  if (unknown === undefined) return
  throw new MosaikError('ERR_INVALID_OPTION', `${quoteForLog(unknown)} is not an option of jwtValidator; it takes ${OPTIONS.join(', ')}`)
}

function checkPolicy(options: Omit<JwtValidatorOptions, 'keys'>): Policy {
  return {
    issuers: checkTexts('issuers', options.issuers),
    audiences: checkTexts('audiences', options.audiences),
    subject: check.text('subject', options.subject, { default: undefined }),
    claims: copyJsonClaims(options.claims),
    allowNonExpiring: check.boolean('allowNonExpiring', options.allowNonExpiring, { default: false }),
    maxLifetime: check.duration('maxLifetime', options.maxLifetime, { default: undefined }),
    maxAge: check.duration('maxAge', options.maxAge, { default: undefined }),
    leeway: check.duration('leeway', options.leeway, { max: MAX_LEEWAY, default: 0 }),
  }
}

/**
 * Validates an option that is a list of strings. Rejects an empty list, because no token could match it.
 *
 * Returns the strings sorted and without duplicates. The validator's configuration is hashed, and the order in which
 * the caller lists the strings must not affect that hash.
 */
function checkTexts(name: string, texts: readonly string[] | undefined): readonly string[] | undefined {
  if (texts === undefined) return undefined
  const item = (itemName: string, value: unknown): string => check.text(itemName, value as string)
  return [...new Set(check.list(name, texts, item, { min: 1, max: MAX_LIST }))].toSorted()
}
