/**
 * Number of newly discovered peers that counts as a burst of joins, if each arrives less than `quietMs` after the
 * previous one.
 */
const BURST_PEERS = 32
const QUIET_MS = 500
/** A burst counts as over after this time, ms, so that a steady flow of new peers does not defer syncs forever. */
const LONGEST_MS = 15_000

/**
 * Detects that many peers are joining at once. No two catalogs are equal then, so every sync would list a whole catalog
 * and transfer entries that gossip is already delivering.
 */
export class JoinBurst {
  readonly #quietMs: number
  readonly #longestMs: number
  #count = 0
  #begunAt = 0
  #lastAt = Number.NEGATIVE_INFINITY

  /** A burst ends `quietMs` after its last arrival, or at the latest `longestMs` after its first. */
  constructor(quietMs: number = QUIET_MS, longestMs: number = LONGEST_MS) {
    this.#quietMs = quietMs
    this.#longestMs = longestMs
  }

  /** Records a newly discovered peer. Returns true if this peer starts a burst. */
  arrival(now: number): boolean {
    if (now - this.#lastAt >= this.#quietMs) {
      this.#count = 0
      this.#begunAt = now
    }
    this.#lastAt = now
    return ++this.#count === BURST_PEERS
  }

  /** Returns the time until the burst ends if no other peer arrives, ms, or 0 if there is no burst. */
  left(now: number): number {
    return this.#count < BURST_PEERS ? 0 : Math.max(0, Math.min(this.#lastAt + this.#quietMs, this.#begunAt + this.#longestMs) - now)
  }
}
