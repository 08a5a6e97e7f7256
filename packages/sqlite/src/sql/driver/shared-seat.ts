import { assert } from '@mosaik/core/internal'
import { SqlError } from '../logic/errors.ts'
import type { FollowQuery, SqlAnswers, Statement } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { unconfirmed } from './pending-commits.ts'
import type { Ask, Seat, SeatStep } from './seat.ts'
import { type Occupant, SHARED_BYTES, type SharedTurn } from './shared-turn.ts'

/** The seat of a transaction in a shared turn. Its statements see the writes of the turn's finished transactions. */
export class SharedSeat implements Seat, Occupant {
  isLate: boolean
  hasRead = false
  isDoomed = false
  readonly #calls: SqlCalls
  readonly #turn: SharedTurn
  /** Defined once the seat has been given up. */
  #outcome: Promise<void> | undefined

  constructor(calls: SqlCalls, turn: SharedTurn, isLate: boolean) {
    this.#calls = calls
    this.#turn = turn
    this.isLate = isLate
  }

  beat(hasWorked: boolean): void {
    if (this.#turn.occupant === this) this.#calls.tell({ type: 'beat', writer: this.#turn.writer, hasWorked })
  }

  reserve(bytes: number): void {
    if (bytes > SHARED_BYTES && this.#outcome === undefined) this.#turn.storeNow()
  }

  /** A step changes nothing, so it is repeated if the finished transactions are sent while it runs. */
  async try(step: SeatStep, ask: Ask): Promise<SqlAnswers['follow']> {
    assert(step.type === 'try', 'only HTTP streams describe statements, and they have turns of their own')
    const turn = this.#turn
    for (;;) {
      if (turn.storing !== undefined) await turn.storing
      if (this.#outcome !== undefined) return 'lost'
      if (this.isDoomed) throw unconfirmed()
      const { pending } = turn
      const answer = await this.#follow(step, ask)
      // A result that arrives after the end could show rows for which the end has not waited.
      if (this.#outcome !== undefined) return 'lost'
      if (answer === 'blocked') turn.storeNow()
      if (turn.pending !== pending) continue
      if (answer === 'lost') turn.close()
      this.hasRead ||= typeof answer !== 'string'
      return answer
    }
  }

  async #follow({ statements, after, earlier }: SeatStep, ask: Ask): Promise<SqlAnswers['follow']> {
    const { writer, pending } = this.#turn
    const query: FollowQuery = { type: 'follow', writer, statements, after, earlier, base: pending.base, before: null }
    try {
      // The member is on this node, so a second try costs less than bringing the earlier writes each time.
      const answer = await ask({ ...query, earlier: after === '' ? [] : null })
      return answer === 'resend' && earlier !== null ? await ask({ ...query, before: pending.transactions }) : answer
    } catch (error) {
      // The refusal of a large result says something about the rows. After an error of the group, the turn may be lost.
      if (error instanceof SqlError) this.hasRead = true
      else this.#turn.close()
      throw error
    }
  }

  commit(writes: readonly Statement[], bytes: number): Promise<void> {
    const finish = (): Promise<void> => this.#finish(writes, bytes)
    this.#outcome ??= this.#turn.storing?.then(finish) ?? finish()
    return this.#outcome
  }

  leave(): Promise<void> {
    return this.commit([], 0)
  }

  #finish(writes: readonly Statement[], bytes: number): Promise<void> {
    if (!this.isDoomed) return this.#turn.finish(this, writes, bytes)
    this.#turn.advance()
    return writes.length > 0 || this.hasRead ? Promise.reject(unconfirmed()) : Promise.resolve()
  }
}
