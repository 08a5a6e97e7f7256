interface Listening<T> {
  readonly waiters: Set<T>
  readonly listener: () => void
}

/** Tells which waiters an `AbortSignal` ends. A signal gets one listener for all of its waiters, since Node scans all listeners to add or remove one. */
export class Aborts<T> {
  readonly #onAbort: (waiter: T, reason: unknown) => void
  readonly #signals = new Map<AbortSignal, Listening<T>>()

  constructor(onAbort: (waiter: T, reason: unknown) => void) {
    this.#onAbort = onAbort
  }

  add(signal: AbortSignal, waiter: T): void {
    let listening = this.#signals.get(signal)
    if (listening === undefined) {
      const waiters = new Set<T>()
      listening = { waiters, listener: () => waiters.forEach((each) => this.#onAbort(each, signal.reason)) }
      this.#signals.set(signal, listening)
      signal.addEventListener('abort', listening.listener)
    }
    listening.waiters.add(waiter)
  }

  /** Must be called for every waiter that ends, also for one that was aborted. */
  delete(signal: AbortSignal, waiter: T): void {
    const listening = this.#signals.get(signal)
    if (listening?.waiters.delete(waiter) !== true || listening.waiters.size > 0) return
    this.#signals.delete(signal)
    signal.removeEventListener('abort', listening.listener)
  }
}
