import type { Statement, Writer } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { PendingCommits } from './pending-commits.ts'

/** Size of the finished transactions from which a turn admits no more, in bytes. A larger transaction gets a command of its own. */
export const SHARED_BYTES: number = 256 * 1_024
const MAX_TRANSACTIONS = 256

/** What a turn knows of its running transaction. */
export interface Occupant {
  /** Whether it was called after the turn was asked for. The turn may then have been lost before the call, so its reads may be stale. */
  isLate: boolean
  /** Whether a statement has given it a result or an error. */
  hasRead: boolean
  /** Whether the turn was lost, or a transaction has failed whose writes this one has read. */
  isDoomed: boolean
}

/** What a turn needs of its client's waiting transactions. */
export interface TurnHost {
  /** Begins the first waiting transaction in this turn. Returns undefined if none waits. */
  admit(turn: SharedTurn): Occupant | undefined
  /** Called once, when the turn admits no more transactions. */
  onClosed(): void
  /** Called with the time that the turn's last command took, ms. */
  onStored(ms: number): void
}

/**
 * A client's time at the head of the writers' queue. Its transactions run one after the other, each on the writes of those before it,
 * and one command stores them all. No transaction ends before all that it has read is stored, or may be lost.
 */
export class SharedTurn {
  writer: Writer
  /** Whether it admits further transactions. */
  isOpen = true
  /** The finished transactions that have not been sent yet. */
  pending: PendingCommits = new PendingCommits()
  /** Defined while finished transactions are being stored ahead of the running one. */
  storing: Promise<void> | undefined
  /** The transaction that runs, or that has run last. */
  occupant: Occupant | undefined
  readonly #calls: SqlCalls
  readonly #host: TurnHost
  readonly #closesAt: number
  readonly #cancelTimer: () => void
  #admitted = 0

  /** The turn admits transactions for `openMs`. A finished transaction waits no longer than that for a slow one. */
  constructor(calls: SqlCalls, writer: Writer, host: TurnHost, openMs: number) {
    const { clock } = calls.endpoint
    this.#calls = calls
    this.writer = writer
    this.#host = host
    this.#closesAt = clock.monotonic() + openMs
    this.#cancelTimer = clock.after(openMs, () => this.storeNow())
  }

  /** Begins the next transaction, or ends the turn. */
  advance(): void {
    const isFull = this.#admitted >= MAX_TRANSACTIONS || this.pending.bytes >= SHARED_BYTES
    const isOver = this.#admitted > 0 && this.#calls.endpoint.clock.monotonic() >= this.#closesAt
    const next = this.isOpen && !isFull && !isOver ? this.#host.admit(this) : undefined
    if (next === undefined) return this.#end()
    this.occupant = next
    this.#admitted++
  }

  /** Ends the running transaction. Resolves when its writes are stored, and all that it has read. It must not be called while `storing`. */
  finish({ isLate, hasRead }: Occupant, writes: readonly Statement[], bytes: number): Promise<void> {
    const mustWait = writes.length > 0 || (hasRead && (isLate || this.pending.base !== ''))
    const outcome = mustWait ? this.pending.add(writes, bytes) : Promise.resolve()
    this.advance()
    return outcome
  }

  /**
   * Returns what a read outside the turn must await. The running transaction may have made it through the outer handle, and may write
   * what it has read. So the read must see the finished transactions too. If it `isEnclosed` by the running one, they are stored at once.
   */
  beforeRead(isEnclosed: boolean): Promise<void> | undefined {
    if (this.pending.base === '') return this.storing
    const { ended } = this.pending
    if (isEnclosed) this.storeNow()
    return ended
  }

  /** Closes the turn, and stores the finished transactions. The running one continues as if it had a turn of its own. */
  storeNow(): void {
    const { occupant } = this
    if (occupant !== undefined && !this.pending.isEmpty) this.storing = this.#storeAheadOf(occupant)
    this.close()
  }

  close(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.#host.onClosed()
  }

  /** The turn continues under a new name, because members rely on all states with the same head having the same data. */
  async #storeAheadOf(occupant: Occupant): Promise<void> {
    const heir = this.#calls.newWriter()
    const stored = await this.#takePending().store(this.#calls, this.writer, heir)
    this.writer = heir
    this.storing = undefined
    occupant.isLate = false
    occupant.isDoomed = stored === 'lost' || (stored === 'some' && occupant.hasRead)
  }

  #end(): void {
    this.#cancelTimer()
    if (this.pending.isEmpty) this.#calls.leave(this.writer)
    else void this.#storeLast()
    this.close() // after the command, so that the `begin` of the next turn shares its log entry
  }

  async #storeLast(): Promise<void> {
    const { clock } = this.#calls.endpoint
    const began = clock.monotonic()
    await this.#takePending().store(this.#calls, this.writer, null)
    this.#host.onStored(clock.monotonic() - began)
  }

  #takePending(): PendingCommits {
    const { pending } = this
    this.pending = new PendingCommits()
    return pending
  }
}
