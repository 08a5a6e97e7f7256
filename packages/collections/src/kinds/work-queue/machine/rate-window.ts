import { keyText } from '../../../logic/keys/key-text.ts'
import type { Timekeeper } from '../../../machine/time/timekeeper.ts'

const FIRST_KEY = keyText(-Number.MAX_SAFE_INTEGER)
const LAST_KEY = keyText(-1)

/**
 * Counts the jobs that were started within the period of a queue's `rateLimit`. Each start has a timer that ends its count. The
 * timer's key is the negated serial of the attempt.
 */
export class RateWindow {
  starts = 0
  readonly #time: Timekeeper

  constructor(time: Timekeeper) {
    this.#time = time
  }

  add(serial: number, per: number): void {
    this.starts++
    this.#time.timers.set(keyText(-serial), per)
  }

  /** Must be called for every timer that fires and belongs to no entry. */
  onTimer(key: string): void {
    if (key >= FIRST_KEY && key <= LAST_KEY) this.starts--
  }

  clear(): void {
    const { timers } = this.#time
    for (const [key] of timers.byKey.clone().entries(FIRST_KEY)) {
      if (key > LAST_KEY) break
      timers.clear(key)
    }
    this.starts = 0
  }
}
