/** A connection that lasts at least this many ms counts as stable, and resets the retry backoff. */
export const STABLE_CONNECTION_MS = 5_000

/** The backoff state of one consumer's attempts to connect to one producer. */
export class RetrySchedule {
  readonly #delays: () => Iterator<number>
  readonly #giveUpAfter: number
  #current: Iterator<number> | undefined
  #since = 0

  /** `delays` creates a new sequence of delays. `giveUpAfter` is in ms. */
  constructor(delays: () => Iterator<number>, giveUpAfter: number) {
    this.#delays = delays
    this.#giveUpAfter = giveUpAfter
  }

  /**
   * Records a failed attempt or an ended connection, and returns the delay before the next attempt. `connectedAt` is
   * the time at which that connection was made, if there was one. Returns undefined to give up, but only if `mayGiveUp`
   * is true.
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
