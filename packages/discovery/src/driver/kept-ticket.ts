import { createTicket, createWatch, MosaikError, type Ticket } from '@mosaik/core'
import {
  check,
  componentLogger,
  deadline,
  isBytes,
  optionNames,
  renderError,
  renewTickets,
  warnUnknownOptions,
} from '@mosaik/core/internal'
import type { Discovery, KeepTicketOptions, KeptTicket, TicketSource } from '../types.ts'

const OPTIONS = optionNames<KeepTicketOptions>('keepTicket', { lifetime: true, signal: true })
/** Longest time for which a program's function may work on one ticket, in ms. */
const ATTEMPT_MS = 60_000

/** Implements `Discovery.keepTicket`. `closed` aborts when the discovery closes. */
export async function keepTicket(
  discovery: Discovery,
  next: TicketSource,
  options: KeepTicketOptions,
  closed: AbortSignal,
): Promise<KeptTicket> {
  const { clock, prng } = discovery.endpoint
  const logger = componentLogger(discovery.endpoint.logger, 'mosaik:discovery')
  if (typeof next !== 'function')
    throw invalid('keepTicket needs a function that returns the next ticket; for a single ticket, use addTicket')
  const lifetime = check.duration('lifetime', check.options('options', options).lifetime, { min: '1s', default: undefined })
  if (lifetime === undefined)
    throw invalid("lifetime is missing; give the time for which each ticket is valid, such as { lifetime: '10m' }")
  warnUnknownOptions(logger, OPTIONS, options)

  const publish = async (ms: number, ended: AbortSignal): Promise<Ticket> => {
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `the function of keepTicket has returned no ticket within ${ms} ms`)
    const made = await deadline(clock, ms, async (signal) => next({ signal }), late, { signal: ended })
    ended.throwIfAborted()
    if (!isBytes(made?.data))
      throw invalid('the function of keepTicket did not return a ticket; wrap a token in createTicket(JWT_CLASS, token)')
    const copy = createTicket(made.class, made.data)
    discovery.addTicket(copy)
    return copy
  }
  const ticket = createWatch(await publish(ATTEMPT_MS, AbortSignal.any([closed, options.signal ?? closed])))
  const stop = new AbortController()
  const signal = AbortSignal.any([closed, stop.signal])
  const renew = async (): Promise<void> => {
    const previous = ticket.value
    // The wrapper keeps an `ERR_CLOSED` of the program's function from ending the renewals.
    const current = await publish(Math.min(lifetime / 4, ATTEMPT_MS), signal).catch((cause: unknown) => {
      throw new Error(renderError(cause).message)
    })
    if (current.id === previous.id)
      throw new Error('the function of keepTicket has returned the same ticket again; issue a new one in each call')
    ticket.set(current)
    discovery.removeTicket(previous.id)
  }
  const failed = (error: unknown, delay: number): void =>
    logger.warn('cannot renew a ticket, so peers refuse this node once it expires; retrying in %d ms: %s', delay, (error as Error).message)
  const ended = renewTickets({ clock, prng, lifetime, renew, failed }, signal).finally(() => {
    if (!closed.aborted) discovery.removeTicket(ticket.value.id)
    ticket.close()
  })
  const close = (): Promise<void> => {
    stop.abort(new MosaikError('ERR_CLOSED', 'the ticket is no longer kept'))
    return ended
  }
  return { ticket, close, [Symbol.asyncDispose]: close }
}

function invalid(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
