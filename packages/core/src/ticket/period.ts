import { type Claims, readClaims } from '../jwt/claims.ts'
import { JWT_CLASS, parsePayload, parseToken } from '../jwt/token.ts'
import type { Ticket } from './ticket.ts'

const WEEK_MS = 7 * 86_400_000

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

/** Returns the time from which a ticket is about to expire. The alert `MosaikTicketExpiring` has the same rule. */
export function warningTime({ expiresAt, lifetime }: TicketPeriod): number {
  return expiresAt - Math.min(lifetime / 4, WEEK_MS)
}

/**
 * Returns the period of the ticket that needs a renewal most. A ticket needs none if another one of its class, issuer
 * and audience outlasts it.
 */
export function mostUrgentPeriod(
  tickets: readonly Ticket[],
  periodOf: (ticket: Ticket) => TicketPeriod | undefined,
  now: number,
): TicketPeriod | undefined {
  const series = Map.groupBy(tickets, (ticket) => {
    const { issuer, audiences } = unverifiedClaims(ticket) ?? {}
    return JSON.stringify([ticket.class, issuer, audiences])
  })
  const latest = [...series.values()].flatMap(
    (alike) => alike.flatMap((ticket) => periodOf(ticket) ?? []).toSorted((a, b) => b.expiresAt - a.expiresAt)[0] ?? [],
  )
  latest.sort((a, b) => a.expiresAt - b.expiresAt)
  return latest.find((period) => now > warningTime(period)) ?? latest[0]
}

function unverifiedClaims(ticket: Ticket): Claims | undefined {
  if (ticket.class !== JWT_CLASS) return undefined
  try {
    return readClaims(parsePayload(parseToken(ticket.data).payload))
  } catch {
    return undefined // The validators report a malformed token.
  }
}
