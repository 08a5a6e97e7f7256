import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { commitError } from '../logic/explanations.ts'
import { type SqlReply, type Statement, storedCount, type Writer } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { evicted } from './seat.ts'

const UNCONFIRMED =
  'the transaction was rolled back, because the rows that it has read may not be stored or current; discard its results, and repeat it'

export const unconfirmed = (): SqlError => new SqlError(RESULT_CODES.BUSY, UNCONFIRMED)

/** How a `commits` has ended: with all transactions stored, with a failed one, or with the loss of the turn. */
export type Stored = 'all' | 'some' | 'lost'

interface Pending {
  /** Number of transactions with writes that came before it, and whose rows it may have read. */
  readonly position: number
  readonly hasWrites: boolean
  readonly outcome: PromiseWithResolvers<void>
}

/** The finished transactions of a shared turn, which one command will store. */
export class PendingCommits {
  readonly transactions: (readonly Statement[])[] = []
  bytes = 0
  readonly #pending: Pending[] = []
  readonly #ended = Promise.withResolvers<void>()

  get isEmpty(): boolean {
    return this.#pending.length === 0
  }

  /** The seed of the last write, or an empty text. */
  get base(): string {
    return this.transactions.at(-1)?.at(-1)?.seed ?? ''
  }

  /** Resolves when the command has ended, with any outcome. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  /** Resolves when these writes and all earlier ones are stored. */
  add(writes: readonly Statement[], bytes: number): Promise<void> {
    const outcome = Promise.withResolvers<void>()
    this.#pending.push({ position: this.transactions.length, hasWrites: writes.length > 0, outcome })
    if (writes.length > 0) this.transactions.push(writes)
    this.bytes += bytes
    return outcome.promise
  }

  /** Sends the command, and gives each transaction its outcome. It never rejects. */
  async store(calls: SqlCalls, writer: Writer, heir: Writer | null): Promise<Stored> {
    calls.track(this.ended) // a client that is disposed of has not left the queue before then
    try {
      return this.#settle(await calls.send({ type: 'commits', writer, transactions: this.transactions, heir }))
    } catch (error) {
      calls.leave(writer)
      if (heir !== null) calls.leave(heir)
      return this.#failAll(error)
    } finally {
      this.#ended.resolve()
    }
  }

  #settle(reply: SqlReply): Stored {
    if (typeof reply === 'string') return this.#failAll(evicted())
    const { failure } = reply
    const stored = storedCount(reply)
    for (const { position, hasWrites, outcome } of this.#pending) {
      if (position > stored) outcome.reject(unconfirmed())
      else if (position === stored && hasWrites && failure !== undefined) outcome.reject(commitError(failure))
      else outcome.resolve()
    }
    return failure === undefined ? 'all' : 'some'
  }

  /** The error may say that the outcome is unknown. A transaction without writes has changed nothing in any case. */
  #failAll(error: unknown): Stored {
    for (const { hasWrites, outcome } of this.#pending) outcome.reject(hasWrites ? error : unconfirmed())
    return 'lost'
  }
}
