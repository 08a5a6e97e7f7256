import type { Clock } from '@mosaik/core'
import { YoungMap } from '../../logic/young-map.ts'

/**
 * Maximum number of new signals per period that get a listener immediately. Further signals are polled at first,
 * because adding a listener costs Node about as much as a whole call.
 */
const MAX_LISTENERS = 500
const PERIOD_MS = 100
const POLL_MS = 1
/** A signal that still has waiters after this many polls gets a listener. */
const MAX_POLLS = 50

/**
 * A call that can be aborted. The waiters of one signal form a linked list, so that a finished waiter leaves no
 * reference behind. Only `AbortTracker` sets these fields.
 */
export interface Waiter<T> {
  earlier: T | undefined
  later: T | undefined
}

/** The waiters of one signal. */
class Listener<T extends Waiter<T>> {
  readonly signal: AbortSignal
  first: T | undefined
  last: T | undefined
  /** Remaining polls of the signal. 0 once this listener has been added to the signal. */
  pollsLeft = 0
  readonly #onAbort: (waiter: T, reason: unknown) => void

  constructor(signal: AbortSignal, waiter: T, onAbort: (waiter: T, reason: unknown) => void) {
    this.signal = signal
    this.first = this.last = waiter
    this.#onAbort = onAbort
  }

  readonly handle = (): void => {
    while (this.first !== undefined) this.#onAbort(this.first, this.signal.reason)
  }
}

/**
 * Reports the waiters whose `AbortSignal` has aborted. All waiters of a signal share one listener, because Node scans
 * all listeners to add or remove one. When new signals arrive at a high rate, an abort may be reported one poll late,
 * so the owner must check a waiter's signal before it settles the waiter.
 */
export class AbortTracker<T extends Waiter<T>> {
  readonly #clock: Clock
  readonly #onAbort: (waiter: T, reason: unknown) => void
  readonly #listeners = new YoungMap<AbortSignal, Listener<T>>()
  #polled: Listener<T>[] = []
  #periodEnd = -Infinity
  #listenersLeft = 0

  /** `onAbort` must call `release` for the waiter. */
  constructor(clock: Clock, onAbort: (waiter: T, reason: unknown) => void) {
    this.#clock = clock
    this.#onAbort = onAbort
  }

  add(signal: AbortSignal, waiter: T): void {
    const known = this.#listeners.get(signal)
    if (known?.last !== undefined) {
      waiter.earlier = known.last
      known.last.later = waiter
      known.last = waiter
      return
    }
    const listener = new Listener(signal, waiter, this.#onAbort)
    // An invalid signal must throw here, and not later in a timer.
    const isNative: boolean = (signal as unknown) instanceof AbortSignal
    if (this.#mayListen() || !isNative) signal.addEventListener('abort', listener.handle)
    else {
      listener.pollsLeft = MAX_POLLS
      this.#pollLater(listener)
    }
    this.#listeners.set(signal, listener)
  }

  #mayListen(): boolean {
    const now = this.#clock.monotonic()
    if (now >= this.#periodEnd) {
      this.#periodEnd = now + PERIOD_MS
      this.#listenersLeft = MAX_LISTENERS
    }
    return this.#listenersLeft-- > 0
  }

  /** Stops tracking a waiter. Must be called exactly once for every waiter that finishes. */
  release(signal: AbortSignal, waiter: T): void {
    const listener = this.#listeners.get(signal) as Listener<T>
    const { earlier, later } = waiter
    waiter.earlier = waiter.later = undefined
    if (earlier === undefined) listener.first = later
    else earlier.later = later
    if (later === undefined) listener.last = earlier
    else later.earlier = earlier
    if (listener.first !== undefined) return
    this.#listeners.delete(signal)
    if (listener.pollsLeft === 0) signal.removeEventListener('abort', listener.handle)
  }

  #pollLater(listener: Listener<T>): void {
    if (this.#polled.push(listener) === 1) this.#clock.after(POLL_MS, this.#poll)
  }

  readonly #poll = (): void => {
    const polled = this.#polled
    this.#polled = []
    for (const listener of polled) {
      if (listener.first === undefined) continue
      if (listener.signal.aborted) listener.handle()
      else if (--listener.pollsLeft === 0) listener.signal.addEventListener('abort', listener.handle)
      else this.#pollLater(listener)
    }
  }
}
