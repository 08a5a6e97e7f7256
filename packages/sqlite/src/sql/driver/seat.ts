import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { commitError } from '../logic/explanations.ts'
import type { FollowQuery, SqlAnswers, Statement, TrialQuery, TrialStep, Writer } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { IDLE_MS } from './stalls.ts'

const EVICTED = `the transaction was rolled back, because it lost its connection, or ran no statement for ${IDLE_MS} ms while another write waited; repeat it, without slow work or writes on the outer handle`

export const evicted = (): SqlError => new SqlError(RESULT_CODES.BUSY, EVICTED)

export type SeatStep = TrialStep & Pick<TrialQuery, 'type'>
/** Sends a step to the member that tries the transaction. */
export type Ask = (query: TrialQuery | FollowQuery) => Promise<SqlAnswers['follow']>

/** A transaction's hold on the head of the writers' queue, which it has alone or shares with other transactions of its client. */
export interface Seat {
  beat(hasWorked: boolean): void
  /** Announces the size that the transaction's writes will have after its next step, in bytes. */
  reserve(bytes: number): void
  try(step: SeatStep, ask: Ask): Promise<SqlAnswers['follow']>
  /** Stores the writes, if there are any, and gives up the seat. */
  commit(writes: readonly Statement[], bytes: number): Promise<void>
  /** Gives up the seat. Rejects if the transaction has read rows that may not be stored or current. */
  leave(): Promise<void>
}

/** The seat of a transaction that has a turn of its own. All its reads see one stored state, which was current after its call. */
export class OwnSeat implements Seat {
  readonly #calls: SqlCalls
  readonly #writer: Writer

  constructor(calls: SqlCalls, writer: Writer) {
    this.#calls = calls
    this.#writer = writer
  }

  beat(hasWorked: boolean): void {
    this.#calls.tell({ type: 'beat', writer: this.#writer, hasWorked })
  }

  reserve(): void {
    // The transaction has a whole command for itself.
  }

  try(step: SeatStep, ask: Ask): Promise<SqlAnswers['follow']> {
    return ask({ ...step, writer: this.#writer })
  }

  async commit(writes: readonly Statement[]): Promise<void> {
    if (writes.length === 0) return await this.leave()
    const reply = await this.#calls.send({ type: 'commit', writer: this.#writer, statements: writes }).catch((error: unknown) => {
      this.#calls.leave(this.#writer)
      throw error
    })
    if (typeof reply === 'string') throw evicted()
    if (reply.failure !== undefined) throw commitError(reply.failure)
  }

  leave(): Promise<void> {
    this.#calls.leave(this.#writer)
    return Promise.resolve()
  }
}
