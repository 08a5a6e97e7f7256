import type { Clock } from '@mosaik/core'
import { afterAwake } from '../awake-timer.ts'

/** The time in which a consumer has had a full queue, and has given no sign of reading. */
export class Standstill {
  /** Monotonic time at which a send first found the queue full. */
  readonly since: number
  hasWarned = false
  /** Whether sends wait no longer. That also holds for the consumer's next subscription, until it reads. */
  isSpent = false
  readonly #clock: Clock
  #cancelCountdown: (() => void) | undefined

  constructor(clock: Clock) {
    this.#clock = clock
    this.since = clock.monotonic()
  }

  /** Makes the standstill spent after `ms`, unless a countdown runs already. */
  countDown(ms: number): void {
    if (!this.isSpent) this.#cancelCountdown ??= afterAwake(this.#clock, ms, () => (this.isSpent = true))
  }

  stopCountdown(): void {
    this.#cancelCountdown?.()
    this.#cancelCountdown = undefined
  }
}
