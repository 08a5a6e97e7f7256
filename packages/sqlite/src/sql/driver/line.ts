import { withoutContext } from '@mosaik/core/internal'
import { traitsOf } from '../../logic/traits.ts'
import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { MAX_PLACES } from '../logic/writers.ts'
import type { Writer } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import type { Seat } from './seat.ts'
import { SharedSeat } from './shared-seat.ts'
import { type Occupant, SharedTurn, type TurnHost } from './shared-turn.ts'
import { CROWDED, MAX_WAIT_MS, tooLate } from './turns.ts'

/** A turn stays open for some commit rounds, so that its own round takes a small share also on a slow network or a busy host. */
const OPEN = { rounds: 4, minMs: 20, maxMs: 250 }

interface Waiter {
  /** Position among all calls of this line, from 1. */
  readonly number: number
  readonly seat: PromiseWithResolvers<Seat>
  readonly cancelTimer: () => void
}

/** The waiting transactions of a client with `shareCommits`. Together they have one place in the writers' queue. */
export class Line implements TurnHost {
  readonly #calls: SqlCalls
  readonly #takePlace: () => Promise<Writer>
  /** Oldest first. */
  readonly #waiting = new Set<Waiter>()
  #turn: SharedTurn | undefined
  #openMs: number = OPEN.minMs
  #isAsking = false
  /** Number of the latest call. */
  #called = 0
  /** Number of the latest call at the time when the current turn was asked for. */
  #calledBeforeTurn = 0

  /** `takePlace` joins the queue, and resolves when the place is at its head. */
  constructor(calls: SqlCalls, takePlace: () => Promise<Writer>) {
    this.#calls = calls
    this.#takePlace = takePlace
  }

  /** Whether the group's level has shared turns. */
  get isAvailable(): boolean {
    return traitsOf(this.#calls.group).sharesTurns
  }

  enter(): Promise<Seat> {
    if (this.#waiting.size >= MAX_PLACES) throw new SqlError(RESULT_CODES.BUSY, CROWDED)
    const waiter: Waiter = {
      number: ++this.#called,
      seat: Promise.withResolvers(),
      cancelTimer: this.#calls.endpoint.clock.after(MAX_WAIT_MS, () => this.#remove(waiter).reject(tooLate(MAX_WAIT_MS))),
    }
    this.#waiting.add(waiter)
    this.#ask()
    return waiter.seat.promise
  }

  /** See `SharedTurn.beforeRead`. */
  beforeRead(isEnclosed: boolean): Promise<void> | undefined {
    return this.#turn?.beforeRead(isEnclosed)
  }

  failAll(error: Error): void {
    this.#failUpTo(this.#called, error)
  }

  admit(turn: SharedTurn): Occupant | undefined {
    const [first] = this.#waiting
    if (first === undefined) return undefined
    const seat = new SharedSeat(this.#calls, turn, first.number > this.#calledBeforeTurn)
    this.#remove(first).resolve(seat)
    return seat
  }

  onClosed(): void {
    this.#ask()
  }

  onStored(ms: number): void {
    this.#openMs = Math.min(OPEN.maxMs, Math.max(OPEN.minMs, OPEN.rounds * ms))
  }

  /** The next place is an ordinary waiter in the queue, so it also evicts a transaction of this client that hangs. */
  #ask(): void {
    if (this.#isAsking || this.#turn?.isOpen === true || this.#waiting.size === 0) return
    const called = this.#called
    this.#isAsking = true
    const onTurn = (writer: Writer): void => {
      this.#isAsking = false
      this.#calledBeforeTurn = called
      this.#turn = new SharedTurn(this.#calls, writer, this, this.#openMs)
      this.#turn.advance()
    }
    const onFailure = (error: Error): void => {
      this.#isAsking = false
      this.#failUpTo(called, error)
      this.#ask()
    }
    withoutContext(() => void this.#takePlace().then(onTurn, onFailure))
  }

  #failUpTo(number: number, error: Error): void {
    for (const waiter of this.#waiting) if (waiter.number <= number) this.#remove(waiter).reject(error)
  }

  #remove(waiter: Waiter): Waiter['seat'] {
    waiter.cancelTimer()
    this.#waiting.delete(waiter)
    return waiter.seat
  }
}
