import { createTicket, createWatch, MosaikError, type Ticket } from '@mosaik/core'
import {
  check,
  componentLogger,
  deadline,
  HeldTickets,
  isBytes,
  logOnly,
  optionNames,
  renderError,
  renewTickets,
  statedPeriod,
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
  warnUnknownOptions(logger, OPTIONS, options)

  const held = new HeldTickets(discovery)
  const publish = async (ms: number, ended: AbortSignal): Promise<{ readonly copy: Ticket; readonly isNew: boolean }> => {
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `the function of keepTicket has returned no ticket within ${ms} ms`)
    const made = await deadline(clock, ms, async (signal) => next({ signal }), late, { signal: ended })
    ended.throwIfAborted()
    if (!isBytes(made?.data))
      throw invalid('the function of keepTicket did not return a ticket; wrap a token in createTicket(JWT_CLASS, token)')
    const copy = createTicket(made.class, made.data)
    const now = clock.now()
    const period = statedPeriod(copy, now) ?? (lifetime === undefined ? undefined : { expiresAt: now + lifetime, lifetime })
    if (period === undefined)
      throw invalid(
        "lifetime is missing, and the ticket is not a JWT with exp; pass the time for which it is valid, such as { lifetime: '10m' }",
      )
    const isNew = held.add(copy, { ...period, lifetime: Math.min(period.lifetime, lifetime ?? Infinity) }, now)
    return { copy, isNew }
  }
  const first = await publish(ATTEMPT_MS, AbortSignal.any([closed, options.signal ?? closed]))
  const ticket = createWatch(first.copy)
  const stop = new AbortController()
  const signal = AbortSignal.any([closed, stop.signal])
  const renew = async (): Promise<void> => {
    // Once all tickets have expired, a late ticket is better than none.
    const ms = held.expiresAt > clock.now() ? Math.min(Math.ceil(held.lifetime / 4), ATTEMPT_MS) : ATTEMPT_MS
    // The wrapper keeps an `ERR_CLOSED` of the program's function from ending the renewals.
    const current = await publish(ms, signal).catch((cause: unknown) => {
      throw new Error(renderError(cause).message)
    })
    if (current.isNew) ticket.set(current.copy)
  }
  const failed = (error: unknown, delay: number): void =>
    logger.warn('cannot renew a ticket, so peers refuse this node once it expires; retrying in %d ms: %s', delay, logOnly(error))
  const ended = renewTickets({ clock, prng, held, renew, failed }, signal).finally(() => {
    if (!closed.aborted) held.withdraw()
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
