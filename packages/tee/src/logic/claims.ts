import type { TicketHolder } from '@mosaik/core'
import type { TeeClaims } from '../types.ts'
import type { Refuse } from './refusal.ts'

/** Time limits for tickets, in ms. */
export interface ClaimRules {
  readonly maxAge: number
  readonly maxLifetime: number
  /** Earliest accepted time at which the evidence was requested (the ticket's `quotedAt`), in ms since the epoch. */
  readonly notBefore: number | undefined
  readonly leeway: number
}

/**
 * Refuses a ticket that was issued for another peer or network, or that is outside the time limits. Otherwise returns
 * the time at which the ticket stops being valid.
 */
export function checkClaims(claims: TeeClaims, rules: ClaimRules, holder: TicketHolder, refuse: Refuse): number {
  const { quotedAt, expiresAt } = claims
  const { now } = holder
  const age = now - quotedAt
  if (claims.peerId !== holder.peerId) refuse('wrong-peer', `the ticket is for peer ${claims.peerId}; peer ${holder.peerId} presented it`)
  if (claims.networkId !== holder.networkId)
    refuse('wrong-network', `the ticket is for network ${claims.networkId}, not ${holder.networkId}`)
  if (-age > rules.leeway) refuse('quoted-in-future', `the ticket's quotedAt is ${-age} ms in the future; leeway is ${rules.leeway} ms`)
  if (age > rules.maxAge) refuse('too-old', `the evidence is ${age} ms old; maxAge is ${rules.maxAge} ms`)
  if (rules.notBefore !== undefined && quotedAt < rules.notBefore) {
    refuse(
      'too-old',
      `the ticket's quotedAt is ${rules.notBefore - quotedAt} ms before notBefore, the earliest time that the validator accepts`,
    )
  }
  if (expiresAt - quotedAt > rules.maxLifetime) {
    refuse('lifetime-too-long', `the ticket's lifetime is ${expiresAt - quotedAt} ms; maxLifetime is ${rules.maxLifetime} ms`)
  }
  if (now >= expiresAt) refuse('expired', `the ticket expired ${now - expiresAt} ms ago`)
  return Math.min(expiresAt, quotedAt + rules.maxAge + 1)
}
