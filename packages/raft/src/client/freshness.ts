import type { Clock } from '@mosaik/core'

/** Age of a client's state beyond which it is too far behind, ms. A member has the same limit. */
const MAX_AGE_MS = 10_000
/** Time between two ticks beyond which the process has slept, ms. */
const SLEEP_MS = 2_000
const BEHIND = `it is more than ${MAX_AGE_MS / 1_000} s behind its replica; provide more bandwidth, or open busy collections with copy: false`

/** Decides by the clock whether the state of a client may be outdated. */
export class Freshness {
  readonly #clock: Clock
  /** The time of the last tick. The monotonic clock may stop while the computer sleeps. */
  #ticked: { readonly monotonic: number; readonly wall: number }
  /** The monotonic time as of which the state is its replica's. It is `Infinity` while no replica serves the client. */
  #currentAt = Infinity

  constructor(clock: Clock) {
    this.#clock = clock
    this.#ticked = { monotonic: clock.monotonic(), wall: clock.now() }
  }

  /** It reads the clock, because a program that wakes may run before any timer does. */
  get whyStale(): string | undefined {
    const { monotonic, wall } = this.#ticked
    if (Math.max(this.#clock.monotonic() - monotonic, this.#clock.now() - wall) > SLEEP_MS) return 'its process has slept or was blocked'
    return monotonic - this.#currentAt > MAX_AGE_MS ? BEHIND : undefined
  }

  currentAsOf(time: number): void {
    this.#currentAt = time
  }

  tick(): void {
    this.#ticked = { monotonic: this.#clock.monotonic(), wall: this.#clock.now() }
  }
}
