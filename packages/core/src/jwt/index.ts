/**
 * Tickets that are JSON Web Tokens. An issuer signs a token for a peer, and other nodes validate it without contacting
 * the issuer.
 *
 * ```ts
 * import { generateJwtKey, issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
 *
 * const key = generateJwtKey('ES256')
 * const ticket = issueJwt({ key, peer: network.local.id, issuer: 'my-app', expiresIn: '10m' })
 * network.discovery.addTicket(ticket)
 *
 * const validator = jwtValidator({ id: 'members', keys: [publicJwtKey(key)], issuers: ['my-app'] })
 * validator.validate(ticket.data, { peerId: network.local.id, networkId: network.id, now: Date.now() })
 * ```
 *
 * @module
 */
export { issueJwt } from './issue.ts'
export { generateJwtKey, publicJwtKey } from './keys.ts'
export { JWT_CLASS } from './token.ts'
export { jwtValidator } from './validator.ts'
export type {
  GivenJwtKey,
  JwtAlgorithm,
  JwtIssueOptions,
  JwtKey,
  JwtKeyInput,
  JwtRefusal,
  JwtRefusalReason,
  JwtValidatorOptions,
} from './types.ts'
