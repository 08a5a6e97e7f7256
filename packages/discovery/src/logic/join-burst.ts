/**
 * A burst of joins is detected once this many new peers have been discovered in a row. Each must arrive less than
 * `quietMs` after the previous one.
 */
const BURST_PEERS = 32
const QUIET_MS = 500
/**
 * Maximum duration of a burst of joining peers, in ms. Catalog syncs are deferred during a burst. Without this limit, a
 * steady flow of new peers would defer them forever.
 */
const LONGEST_MS = 15_000

/**
 * Detects that many peers are joining at once, so that catalog syncs can be deferred until the burst is over.
 *
 * A sync is wasteful during such a burst, for two reasons:
 * - No two nodes have the same catalog, so each sync would have to list a whole catalog to find the differences.
 * - The sync would then transfer entries that gossip is already delivering.
 */
export class JoinBurst {
  readonly #quietMs: number
  readonly #longestMs: number
  #count = 0
  #begunAt = 0
  #lastAt = Number.NEGATIVE_INFINITY

  /**
   * A burst of joins ends `quietMs` after its last peer arrived, or at the latest `longestMs` after its first peer
   * arrived.
   */
  constructor(quietMs: number = QUIET_MS, longestMs: number = LONGEST_MS) {
    this.#quietMs = quietMs
    this.#longestMs = longestMs
  }

  /**
   * Records a newly discovered peer. Returns true if a burst of joins has just been detected: this is the
   * `BURST_PEERS`-th peer to arrive without a quiet period in between.
   */
  arrival(now: number): boolean {
    if (now - this.#lastAt >= this.#quietMs) {
      this.#count = 0
      this.#begunAt = now
    }
    this.#lastAt = now
    return ++this.#count === BURST_PEERS
  }

  /**
   * Returns the time in ms until the current burst of joins ends, assuming that no other peer arrives. Returns 0 if
   * there is no burst.
   */
  left(now: number): number {
    return this.#count < BURST_PEERS ? 0 : Math.max(0, Math.min(this.#lastAt + this.#quietMs, this.#begunAt + this.#longestMs) - now)
  }
}
