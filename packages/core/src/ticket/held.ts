import { MosaikError } from '../check/error.ts'
import type { UniqueId } from '../id/types.ts'
import type { TicketPeriod } from './period.ts'
import type { Ticket } from './ticket.ts'

const MAX_HELD = 3
/** Shorter lifetimes count as this many ms, which limits the rate of requests to the issuer. */
const MIN_LIFETIME_MS = 1000
/** Longest delay between two attempts, in ms. It is a minute at most with its jitter. */
const MAX_RETRY_MS = 50_000

interface Board {
  addTicket(ticket: Ticket): void
  removeTicket(id: UniqueId): void
  noteTicket?(id: UniqueId, period: TicketPeriod): void
}

interface Held extends TicketPeriod {
  readonly ticket: Ticket
  /** End of the lifetime, in ms since the epoch. It precedes `expiresAt` if the program has given a shorter one. */
  readonly endsAt: number
}

/** The tickets from one source in this node's entry. They overlap, so peers may refuse any one of them. */
export class HeldTickets {
  readonly #board: Board
  /** The published tickets, oldest first. */
  #held: readonly Held[] = []
  /** Lifetime of the newest ticket, in ms. */
  lifetime: number = MIN_LIFETIME_MS
  /** Time of the next renewal, in ms since the epoch. */
  dueAt = 0

  constructor(board: Board) {
    this.#board = board
  }

  /** Time at which the last of the tickets expires, in ms since the epoch. */
  get expiresAt(): number {
    return Math.max(...this.#held.map(({ expiresAt }) => expiresAt))
  }

  /** Longest time between two attempts to get a new ticket, in ms. */
  get retryMs(): number {
    return Math.min(this.lifetime / 16, MAX_RETRY_MS)
  }

  /**
   * Publishes the next ticket, and returns whether it is new. Throws, and keeps the earlier ones, if it has expired, does
   * not fit, or is repeated in the last quarter of its lifetime.
   */
  add(ticket: Ticket, period: TicketPeriod, now: number): boolean {
    const left = Math.min(period.expiresAt - now, period.lifetime)
    if (left <= 0)
      throw invalid(`the new ticket expired ${Math.round(now - period.expiresAt)} ms ago; check the issuer's cache and both clocks`)
    const same = this.#held.find((held) => held.ticket.id === ticket.id)
    if (same !== undefined) {
      if (now >= same.endsAt - same.lifetime / 4)
        throw invalid('the issuer still returns the same ticket after three quarters of its lifetime; have it issue a new one sooner')
      this.dueAt = now + Math.ceil(this.retryMs)
      return false
    }
    // Peers may refuse the new ticket, also for its long lifetime. So its successor must come while an earlier one holds.
    const covered = this.expiresAt > now ? this.expiresAt - now : Infinity
    this.#publish({ ticket, ...period, endsAt: now + left })
    this.prune(now)
    this.#remove(this.#held.slice(0, -MAX_HELD))
    this.lifetime = Math.max(period.lifetime, MIN_LIFETIME_MS)
    this.dueAt = now + Math.ceil(Math.max(Math.min(left / 3, covered / 2), MIN_LIFETIME_MS / 3))
    return true
  }

  /** Replaces the newest ticket with another one for the same period. */
  amend(ticket: Ticket): void {
    const newest = this.#held.at(-1) as Held
    this.#publish({ ...newest, ticket })
    this.#remove([newest])
  }

  /**
   * Removes the expired tickets, and returns the time of the next expiry. The last ticket stays, because peers may have
   * a leeway, and otherwise name its expiry as their reason.
   */
  prune(now: number): number {
    const expired = this.#held.filter(({ expiresAt }) => expiresAt <= now)
    this.#remove(expired.slice(0, this.#held.length - 1))
    return Math.min(...this.#held.map(({ expiresAt }) => (expiresAt > now ? expiresAt : Infinity)))
  }

  /** Removes all tickets, unless the node has closed and so has no entry. */
  withdraw(): void {
    try {
      this.#remove(this.#held)
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_CLOSED')) throw error
    }
  }

  /** In a full entry, the oldest tickets make room, but never the last one. */
  #publish(next: Held): void {
    const before = this.#held
    try {
      this.#board.addTicket(next.ticket)
      this.#held = [...before, next]
      this.#board.noteTicket?.(next.ticket.id, { expiresAt: next.endsAt, lifetime: next.lifetime })
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_TOO_LARGE') || before.length < 2) throw error
      const oldest = before[0] as Held
      this.#remove([oldest])
      try {
        this.#publish(next)
      } catch {
        this.#publish(oldest)
        this.#held = before
        throw error
      }
    }
  }

  #remove(tickets: readonly Held[]): void {
    for (const { ticket } of tickets) this.#board.removeTicket(ticket.id)
    this.#held = this.#held.filter((held) => !tickets.includes(held))
  }
}

function invalid(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_TICKET', message)
}
