/** Number of peers that make a rush, each discovered less than `EBB_MS` after the one before. */
const CROWD = 32
const EBB_MS = 500
/** A rush counts as over after this time, so that steady arrivals do not put comparisons off for ever. */
const LONGEST_MS = 15_000

/** Detects when many peers are arriving at once. No two catalogs are equal then, so each comparison lists a whole one, and moves what is under way already. */
export class Rush {
  #count = 0
  #begunAt = 0
  #lastAt = Number.NEGATIVE_INFINITY

  /** A peer was discovered. True: with this one it is a rush. */
  arrival(now: number): boolean {
    if (now - this.#lastAt >= EBB_MS) {
      this.#count = 0
      this.#begunAt = now
    }
    this.#lastAt = now
    return ++this.#count === CROWD
  }

  /** Time until the rush is over if no other peer arrives, ms; 0 without a rush. */
  left(now: number): number {
    return this.#count < CROWD ? 0 : Math.max(0, Math.min(this.#lastAt + EBB_MS, this.#begunAt + LONGEST_MS) - now)
  }
}
