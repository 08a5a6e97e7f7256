import { createTicket, MosaikError, uniqueId } from '@mosaik/core'
import type { Ticket, TicketValidator } from '@mosaik/core'

const CLASS = 'sim.pass'

/** Creates a pass: an unsigned ticket that contains only its expiry time. */
export function createPass(expiresAt: number | 'never'): Ticket {
  return createTicket(CLASS, String(expiresAt))
}

export const passValidator: TicketValidator = {
  class: uniqueId(CLASS),
  signature: uniqueId('sim.pass validator'),
  validate: (data, { now }) => {
    const text = new TextDecoder().decode(data)
    if (text === 'never') return 'never'
    const expiresAt = Number(text)
    if (expiresAt > now) return expiresAt
    throw new MosaikError('ERR_INVALID_TICKET', `the simulated ticket expired at ${text}`)
  },
}
