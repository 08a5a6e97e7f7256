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
/** Limit for a line's places in the queue. A place that finds no transaction waiting delays other writers by a commit round. */
const MAX_LINE_PLACES = 64

/** A place in the writers' queue that the line has asked for. */
interface Place {
  /** Monotonic time of the request. */
  readonly askedAt: number
  /** Number of the latest call at that time. */
  readonly called: number
  /** Number of the latest call that relies on this place, and that fails if the request fails. */
  covers: number
}

interface Waiter {
  /** Position among all calls of this line, from 1. */
  readonly number: number
  readonly seat: PromiseWithResolvers<Seat>
  readonly cancelTimer: () => void
}

/** The waiting transactions of a client with `shareCommits`. They share their places in the writers' queue. */
export class Line implements TurnHost {
  readonly #calls: SqlCalls
  readonly #takePlace: () => Promise<Writer>
  /** Oldest first. */
  readonly #waiting = new Set<Waiter>()
  #turn: SharedTurn | undefined
  #openMs: number = OPEN.minMs
  /** The places that have not reached the head yet, oldest first. */
  #places: Place[] = []
  /** Number of transactions that the current turn has begun. */
  #admitted = 0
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
    this.#admitted++
    return seat
  }

  /** Asks for as many turns as the waiting transactions need. With a single place, each turn would wait for all other writers again. */
  onClosed(): void {
    const turns = Math.min(MAX_LINE_PLACES, Math.ceil(this.#waiting.size / Math.max(1, this.#admitted)))
    while (this.#places.length < turns) this.#addPlace()
    this.#ask()
  }

  onStored(ms: number): void {
    this.#openMs = Math.min(OPEN.maxMs, Math.max(OPEN.minMs, OPEN.rounds * ms))
  }

  /** Makes sure that the latest call has a place. Calls share one only if they come close together, so that each gets its whole timeout. */
  #ask(): void {
    if (this.#turn?.isOpen === true || this.#waiting.size === 0) return
    const newest = this.#places.at(-1)
    if (newest?.covers === this.#called) return
    if (newest !== undefined && this.#calls.endpoint.clock.monotonic() - newest.askedAt <= OPEN.maxMs) newest.covers = this.#called
    else if (this.#places.length < MAX_LINE_PLACES) this.#addPlace()
  }

  /** A place is an ordinary waiter in the queue, so it also evicts a transaction of this client that hangs. */
  #addPlace(): void {
    const place: Place = { askedAt: this.#calls.endpoint.clock.monotonic(), called: this.#called, covers: this.#called }
    this.#places.push(place)
    const forget = (): void => {
      this.#places = this.#places.filter((other) => other !== place)
    }
    const onTurn = (writer: Writer): void => {
      if (this.#turn?.isOpen === true) this.#turn.storeNow() // it has lost its place
      forget()
      this.#calledBeforeTurn = place.called
      this.#admitted = 0
      this.#turn = new SharedTurn(this.#calls, writer, this, this.#openMs)
      this.#turn.advance()
    }
    const onFailure = (error: Error): void => {
      forget()
      this.#failUpTo(place.covers, error)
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
