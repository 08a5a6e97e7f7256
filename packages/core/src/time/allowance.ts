/** Lets some things happen at once, and then one at a time. Times are monotonic, ms. */
export interface Allowance {
  spend(now: number): void
  /** When there is one to spend; not after `now`: at once. */
  nextAt(): number
}

/** `burst` at once, and then one every `everyMs`. */
export function createAllowance(burst: number, everyMs: number): Allowance {
  /** When all that has been spent is earned back. */
  let fullAt = Number.NEGATIVE_INFINITY
  return {
    spend: (now) => void (fullAt = Math.max(fullAt, now) + everyMs),
    nextAt: () => fullAt - (burst - 1) * everyMs,
  }
}
