/** A timer that is this late shows a stall of the event loop, ms. */
const STALL_MS = 50
const WINDOW_MS = 30_000
/** Numbers of stalls within the window: up to `calm` the loop is calm, and from `stalling` it keeps stalling. */
const STALLS = { calm: 2, stalling: 10 }
/**
 * Time after a period of stalling until the loop counts as calm again, ms. It doubles with each period, since the load may
 * come with the leadership, which would then circle.
 */
const DISTRUST_MS = { min: 600_000, max: 86_400_000 }

/** Judges a node's event loop by the lateness of its timers. */
export class LoopWatch {
  /** The times at which the latest stalls ended. */
  readonly #stalls: number[] = []
  #distrust = 0
  #distrustedUntil = -Infinity
  #now = 0
  #lastStallMs = 0

  get isStalling(): boolean {
    return this.#stalls.length >= STALLS.stalling
  }

  get isCalm(): boolean {
    return this.#stalls.length <= STALLS.calm && this.#now >= this.#distrustedUntil
  }

  /** Returns the length of the last stall in ms, or 0 if it ended before `since`. */
  stallSince(since: number): number {
    return (this.#stalls.at(-1) ?? -Infinity) >= since ? this.#lastStallMs : 0
  }

  /** Notes that a timer that was `due` has fired. Several timers may report the same stall. */
  fired(due: number, now: number): void {
    const stalls = this.#stalls
    this.#now = now
    const late = now - Math.max(due, stalls.at(-1) ?? due)
    if (late >= STALL_MS) {
      stalls.push(now)
      this.#lastStallMs = late
    }
    while (stalls.length > STALLS.stalling || now - (stalls[0] ?? now) > WINDOW_MS) stalls.shift()
    if (!this.isStalling) return
    if (now >= this.#distrustedUntil) this.#distrust = Math.min(Math.max(2 * this.#distrust, DISTRUST_MS.min), DISTRUST_MS.max)
    this.#distrustedUntil = now + this.#distrust
  }
}
