/** A module for `--setup`. */
import type { TicketValidator } from '@mosaik/core'
import { issueJwt, jwtValidator } from '@mosaik/core/jwt'
import type { DatabaseOptions, Network } from '@mosaik/node'

const key = { alg: 'HS256', key: new Uint8Array(32).fill(7) } as const

export const requireTicket: TicketValidator = jwtValidator({ id: 'staff', keys: [key] })

export function options(name: string): DatabaseOptions | undefined {
  return ['shop', 'orders'].includes(name) ? { requireTicket } : undefined
}

/** The issuer's clock is `ahead` ms ahead. */
export function start({ discovery, local }: Network, ahead: number = Number(process.env['ISSUER_AHEAD_MS'] ?? 0)): void {
  const issuedAt = discovery.endpoint.clock.now() + ahead
  discovery.addTicket(issueJwt({ key, peer: local.id, issuedAt, ...(ahead > 0 && { notBefore: issuedAt }), expiresIn: '1h' }))
}
