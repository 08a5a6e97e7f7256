/** Longest gap between two reads of a steady flow, and the least length of one, ms. A peer's own timeouts take at least 2.9 s. */
const STEADY_MS = 2000

/**
 * Tells whether data is still arriving on a connection. A close at such a moment comes from the host of a killed process. A close
 * after a silence may be the timeout of a peer that still runs.
 */
export class DataFlow {
  #readAt = Number.NEGATIVE_INFINITY
  /** Time of the first read after the last gap, ms. A process that was paused reads at once what may have arrived long ago. */
  #steadySince = Number.POSITIVE_INFINITY

  noteRead(now: number): void {
    if (now - this.#readAt >= STEADY_MS) this.#steadySince = now
    this.#readAt = now
  }

  isSteady(now: number): boolean {
    return now - this.#readAt < STEADY_MS && now - this.#steadySince >= STEADY_MS
  }
}
