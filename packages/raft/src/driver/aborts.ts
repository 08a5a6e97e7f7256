import { YoungMap } from '../logic/young-map.ts'

/** Ended waiters that a signal's list may keep beyond as many as still wait. */
const SLACK = 64

export interface Waiter {
  readonly isOver: boolean
}

/** The listener of one signal. */
class Listener<T extends Waiter> {
  waiters: T[]
  /** Number of `waiters` that are not over. */
  count = 1
  readonly #signal: AbortSignal
  readonly #onAbort: (waiter: T, reason: unknown) => void

  constructor(signal: AbortSignal, waiter: T, onAbort: (waiter: T, reason: unknown) => void) {
    this.waiters = [waiter]
    this.#signal = signal
    this.#onAbort = onAbort
  }

  handleEvent(): void {
    for (const waiter of this.waiters) if (!waiter.isOver) this.#onAbort(waiter, this.#signal.reason)
  }
}

/** Tells which waiters an `AbortSignal` ends. A signal gets one listener for all of its waiters, since Node scans all listeners to add or remove one. */
export class Aborts<T extends Waiter> {
  readonly #onAbort: (waiter: T, reason: unknown) => void
  readonly #listeners = new YoungMap<AbortSignal, Listener<T>>()

  constructor(onAbort: (waiter: T, reason: unknown) => void) {
    this.#onAbort = onAbort
  }

  add(signal: AbortSignal, waiter: T): void {
    const known = this.#listeners.get(signal)
    if (known === undefined) {
      const listener = new Listener(signal, waiter, this.#onAbort)
      this.#listeners.set(signal, listener)
      signal.addEventListener('abort', listener)
    } else {
      known.waiters.push(waiter)
      known.count++
    }
  }

  /** Must be called once for every waiter of `signal` that has become over, also for one that was aborted. */
  release(signal: AbortSignal): void {
    const listener = this.#listeners.get(signal) as Listener<T>
    if (--listener.count === 0) {
      this.#listeners.delete(signal)
      signal.removeEventListener('abort', listener)
    } else if (listener.waiters.length > 2 * listener.count + SLACK) listener.waiters = listener.waiters.filter(({ isOver }) => !isOver)
  }
}
