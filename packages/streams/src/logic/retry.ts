/** A connection that lasts at least this many ms counts as stable, and resets the retry backoff. */
export const STABLE_CONNECTION_MS = 5_000

/** The backoff state of one consumer's attempts to connect to one producer. */
export class RetrySchedule {
  readonly #delays: () => Iterator<number>
  readonly #giveUpAfter: number
  #current: Iterator<number> | undefined
  #since = 0

  /** `delays` creates a new sequence of delays between attempts. `giveUpAfter` is how long to keep retrying, in ms. */
  constructor(delays: () => Iterator<number>, giveUpAfter: number) {
    this.#delays = delays
    this.#giveUpAfter = giveUpAfter
  }

  /**
   * Records that a connection attempt has failed or a connection has ended. Returns the delay before the next attempt,
   * or undefined to give up.
   *
   * - `connectedAt`: when the connection that has now ended was made. Undefined for a failed attempt.
   * - `mayGiveUp`: pass false to keep retrying even after `giveUpAfter` has passed.
   */
  failed(now: number, connectedAt: number | undefined, mayGiveUp = true): number | undefined {
    if (connectedAt !== undefined && now - connectedAt >= STABLE_CONNECTION_MS) this.reset()
    if (this.#current === undefined) {
      this.#current = this.#delays()
      this.#since = now
    }
    if (mayGiveUp && now - this.#since >= this.#giveUpAfter) return undefined
    const next = this.#current.next()
    return next.done === true ? undefined : next.value
  }

  /** Restarts the backoff, after a change that may let the next attempt succeed. */
  reset(): void {
    this.#current = undefined
  }
}
