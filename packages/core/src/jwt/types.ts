import type { Duration, PeerId } from '../index.ts'

/** The supported signature algorithms. */
export type JwtAlgorithm = 'HS256' | 'HS384' | 'HS512' | 'ES256' | 'ES384' | 'ES512' | 'ES256K' | 'EdDSA'

/**
 * A key and the single algorithm that it is used with. `key` is raw bytes, or those bytes as hex digits:
 *
 * | `alg` | to issue | to validate |
 * |---|---|---|
 * | `HS256` `HS384` `HS512` | secret, at least 32, 48, 64 bytes (at most 1024) | the same secret |
 * | `ES256` `ES384` `ES512` `ES256K` | private scalar, 32, 48, 66, 32 bytes | compressed point, 33, 49, 67, 33 bytes |
 * | `EdDSA`, also called `Ed25519` (RFC 9864) | Ed25519 seed, 32 bytes | Ed25519 public key, 32 bytes |
 *
 * `publicJwtKey` converts a key for issuing into one for validating. A validator also accepts an `ES…` private scalar
 * and derives the public point itself. It cannot do that for `EdDSA`, where 32 bytes are always read as the public key.
 */
export interface JwtKey {
  readonly alg: JwtAlgorithm
  readonly key: Uint8Array | string
}

/** A {@link JwtKey} whose `alg` may also be `Ed25519`, an alias of `EdDSA`. */
export type GivenJwtKey = JwtKey | { readonly alg: 'Ed25519'; readonly key: JwtKey['key'] }

/** A key as passed to the JWT functions. Its format does not affect a validator's `signature`. */
export interface JwtKeyInput {
  readonly alg: GivenJwtKey['alg']
  /** The bytes or hex digits of a {@link JwtKey}, PEM, a JWK (also as text), or a `KeyObject` of `node:crypto`. */
  readonly key: JwtKey['key'] | object
}

/** Options of `jwtValidator`. */
export interface JwtValidatorOptions {
  /**
   * A name or an id that stands for this validator in the ids of groups, so that the other options can change, also
   * with `update`. Default: a hash of the options, so that any change makes new, empty groups.
   */
  id?: string
  /**
   * Accepted keys, 1 to 64. Pass several to rotate keys. A token is checked against all keys for its `alg`; its `kid`
   * is ignored.
   */
  keys: readonly JwtKey[]
  /** Accepted values of `iss`. Default: `iss` is not checked. */
  issuers?: readonly string[]
  /** Accepted values of `aud`. If `aud` is an array, one of its elements must match. Default: a token that has `aud` is refused. */
  audiences?: readonly string[]
  /**
   * Required value of the `sub` claim. With or without this option, `sub` must be the peer id of the ticket's holder.
   * Setting the option therefore admits only the peer with this id.
   */
  subject?: string
  /**
   * Claims that the token must contain, with exactly these JSON values. Standard JWT claims may be listed too; write
   * their times in seconds. Default: none.
   */
  claims?: Readonly<Record<string, unknown>>
  /** Whether to accept tokens without `exp`. Default: false. */
  allowNonExpiring?: boolean
  /**
   * Rejects a token whose `exp` is further in the future than this. Does not apply to tokens without `exp`. Default: no
   * limit.
   */
  maxLifetime?: Duration
  /**
   * Maximum age of a token, counted from its `iat` claim. If this is set, `iat` is required and must not be in the
   * future. The ticket expires when it reaches this age, or earlier if `exp` says so. Default: no limit.
   */
  maxAge?: Duration
  /**
   * Tolerated clock difference between issuer and validator, applied to every time check. At most '10m'. Default: 0.
   */
  leeway?: Duration
}

/** Options of `issueJwt`. */
export interface JwtIssueOptions {
  /** The signing key: a secret, a private scalar, or an Ed25519 seed. */
  key: JwtKey
  /** The peer that the ticket is for. Becomes the `sub` claim. */
  peer: PeerId
  /** Becomes the `iss` claim. */
  issuer?: string
  /** Becomes the `aud` claim. */
  audience?: string
  /** The `sub` claim. If set, it must equal `peer`, because every validator rejects a ticket for another subject. */
  subject?: string
  /** Lifetime, counted from `issuedAt`. Cannot be combined with `expiresAt`. Default: '60m'. */
  expiresIn?: Duration
  /**
   * Expiry time in milliseconds since the epoch. 'never' omits the `exp` claim. Validators accept such a token only if
   * they set `allowNonExpiring`.
   */
  expiresAt?: number | 'never'
  /** Issue time (`iat`) in milliseconds since the epoch. Default: now, on the system clock. */
  issuedAt?: number
  /** Start of validity (`nbf`) in milliseconds since the epoch. Default: valid immediately. */
  notBefore?: number
  /** Becomes the `jti` claim. */
  tokenId?: string
  /**
   * Additional claims, as JSON values. They may include a registered claim in its JWT form, such as `aud: ['a', 'b']`.
   * The corresponding option (here `audience`) must then be unset.
   */
  claims?: Readonly<Record<string, unknown>>
}

/** The reason why a token was rejected, for use in programs, logs and metric labels. */
export type JwtRefusalReason =
  | 'too-large'
  | 'malformed'
  | 'unknown-algorithm'
  | 'unknown-critical'
  | 'bad-signature'
  | 'malformed-claims'
  | 'wrong-issuer'
  | 'wrong-subject'
  | 'not-yet-valid'
  | 'no-expiry'
  | 'expired'
  | 'lifetime-too-long'
  | 'no-issue-time'
  | 'issued-in-future'
  | 'too-old'
  | 'wrong-audience'
  | 'wrong-claim'

/** Details of a rejected token, found in the `value` property of the `ERR_INVALID_TICKET` error. */
export interface JwtRefusal {
  readonly reason: JwtRefusalReason
  /** The claim that caused the rejection, if any. */
  readonly claim?: string
}
