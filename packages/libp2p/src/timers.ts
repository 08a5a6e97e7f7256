import type { Clock } from '@mosaik/core'

/** Maximum number of keys that wait to expire. Adding another one expires the oldest at once. */
export const MAX_EXPIRING = 8192

/** Calls `onExpired` for each key a fixed time after its last `start`. All keys share one timer. */
export class Expiry<Key> {
  readonly #clock: Clock
  readonly #ms: number
  readonly #onExpired: (key: Key) => void
  /** Monotonic deadline of each key, the earliest first. */
  readonly #deadlines = new Map<Key, number>()
  #cancel: (() => void) | undefined
  #isClosed = false

  constructor(clock: Clock, ms: number, onExpired: (key: Key) => void) {
    this.#clock = clock
    this.#ms = ms
    this.#onExpired = onExpired
  }

  start(key: Key): void {
    if (this.#isClosed) return
    this.#deadlines.delete(key)
    this.#deadlines.set(key, this.#clock.monotonic() + this.#ms)
    if (this.#deadlines.size > MAX_EXPIRING) this.#expire(this.#deadlines.keys().next().value as Key)
    this.#arm()
  }

  cancel(key: Key): void {
    this.#deadlines.delete(key)
  }

  /** Stops the timer. No key expires afterwards. */
  close(): void {
    this.#isClosed = true
    this.#deadlines.clear()
    this.#cancel?.()
  }

  #arm(): void {
    const [first] = this.#deadlines.values()
    if (first === undefined || this.#cancel !== undefined) return
    this.#cancel = this.#clock.after(Math.max(1, first - this.#clock.monotonic()), () => {
      try {
        const now = this.#clock.monotonic()
        for (const [key, deadline] of this.#deadlines) {
          if (deadline > now) break
          this.#expire(key)
        }
      } finally {
        this.#cancel = undefined
        this.#arm()
      }
    })
  }

  #expire(key: Key): void {
    this.#deadlines.delete(key)
    this.#onExpired(key)
  }
}

/**
 * Allowance for a timer that fires early, in ms. If the next tick is at most this far away, `toNextTick` assumes that
 * the timer has just fired for that tick, and skips to the following one.
 */
const EARLY_MS = 2

/**
 * Returns the milliseconds from `now` to the next multiple of `interval`. This aligns periodic timers, so that the
 * process wakes once for all of its nodes and connections. In an idle process, waking up costs far more than the work
 * itself.
 */
export function toNextTick(now: number, interval: number): number {
  const wait = interval - (now % interval)
  return wait <= EARLY_MS ? wait + interval : wait
}
