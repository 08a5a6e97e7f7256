/** Number of peers that make a rush, each discovered less than `quietMs` after the one before. */
const BURST_PEERS = 32
const QUIET_MS = 500
/** A rush counts as over after this time, so that steady arrivals do not put comparisons off for ever. */
const LONGEST_MS = 15_000

/** Detects when many peers are arriving at once. No two catalogs are equal then, so each comparison lists a whole one, and moves what is under way already. */
export class JoinBurst {
  readonly #quietMs: number
  readonly #longestMs: number
  #count = 0
  #begunAt = 0
  #lastAt = Number.NEGATIVE_INFINITY

  /** A rush ends `quietMs` after its last arrival, and `longestMs` after its first one at the latest. */
  constructor(quietMs: number = QUIET_MS, longestMs: number = LONGEST_MS) {
    this.#quietMs = quietMs
    this.#longestMs = longestMs
  }

  /** A peer was discovered. True: with this one it is a rush. */
  arrival(now: number): boolean {
    if (now - this.#lastAt >= this.#quietMs) {
      this.#count = 0
      this.#begunAt = now
    }
    this.#lastAt = now
    return ++this.#count === BURST_PEERS
  }

  /** Time until the rush is over if no other peer arrives, ms; 0 without a rush. */
  left(now: number): number {
    return this.#count < BURST_PEERS ? 0 : Math.max(0, Math.min(this.#lastAt + this.#quietMs, this.#begunAt + this.#longestMs) - now)
  }
}
