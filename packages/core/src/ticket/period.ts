import { type Claims, readClaims } from '../jwt/claims.ts'
import { JWT_CLASS, parsePayload, parseToken } from '../jwt/token.ts'
import type { Ticket } from './ticket.ts'

export interface TicketPeriod {
  /** Time at which the ticket expires, in ms since the epoch. */
  readonly expiresAt: number
  /** Time for which the ticket was issued, in ms. */
  readonly lifetime: number
}

/** Returns the period that this node's own ticket states, if it is a JWT with `exp`. It starts at `receivedAt` or earlier. */
export function statedPeriod(ticket: Ticket, receivedAt: number): TicketPeriod | undefined {
  const { expiresAt, issuedAt = receivedAt } = unverifiedClaims(ticket) ?? {}
  return expiresAt === undefined ? undefined : { expiresAt, lifetime: expiresAt - Math.min(issuedAt, receivedAt) }
}

function unverifiedClaims(ticket: Ticket): Claims | undefined {
  if (ticket.class !== JWT_CLASS) return undefined
  try {
    return readClaims(parsePayload(parseToken(ticket.data).payload))
  } catch {
    return undefined // The validators report a malformed token.
  }
}
