import type { Clock } from './clock.ts'

/** A single timer whose time can be moved forward cheaply. It stops for good when `signal` aborts. */
export class Alarm {
  readonly #clock: Clock
  readonly #signal: AbortSignal
  readonly #ring: () => void
  #at = Infinity
  #cancel: (() => void) | undefined

  constructor(clock: Clock, signal: AbortSignal, ring: () => void) {
    this.#clock = clock
    this.#signal = signal
    this.#ring = ring
    signal.addEventListener('abort', () => this.#cancel?.(), { once: true })
  }

  /** Makes the alarm ring at the monotonic time `at`, unless it is set to ring earlier. */
  ringBy(at: number): void {
    if (at >= this.#at || this.#signal.aborted) return
    this.#cancel?.()
    this.#at = at
    this.#cancel = this.#clock.after(Math.max(1, Math.ceil(at - this.#clock.monotonic())), () => {
      this.#at = Infinity
      this.#ring()
    })
  }
}
