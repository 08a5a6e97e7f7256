/** Number of peers that make a rush, each discovered less than `ebbMs` after the one before. */
const CROWD = 32
const EBB_MS = 500
/** A rush counts as over after this time, so that steady arrivals do not put comparisons off for ever. */
const LONGEST_MS = 15_000

/** Detects when many peers are arriving at once. No two catalogs are equal then, so each comparison lists a whole one, and moves what is under way already. */
export class Rush {
  readonly #ebbMs: number
  readonly #longestMs: number
  #count = 0
  #begunAt = 0
  #lastAt = Number.NEGATIVE_INFINITY

  /** A rush ends `ebbMs` after its last arrival, and `longestMs` after its first one at the latest. */
  constructor(ebbMs: number = EBB_MS, longestMs: number = LONGEST_MS) {
    this.#ebbMs = ebbMs
    this.#longestMs = longestMs
  }

  /** A peer was discovered. True: with this one it is a rush. */
  arrival(now: number): boolean {
    if (now - this.#lastAt >= this.#ebbMs) {
      this.#count = 0
      this.#begunAt = now
    }
    this.#lastAt = now
    return ++this.#count === CROWD
  }

  /** Time until the rush is over if no other peer arrives, ms; 0 without a rush. */
  left(now: number): number {
    return this.#count < CROWD ? 0 : Math.max(0, Math.min(this.#lastAt + this.#ebbMs, this.#begunAt + this.#longestMs) - now)
  }
}
