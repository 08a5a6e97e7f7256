import type { Clock } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import { READING_REPORT_MS } from '../../wire/protocol.ts'

/**
 * Decides when a consumer tells its producers that the program is reading. The items of all producers share one queue, so
 * a producer whose items are at the back gets no credit for a long time, and could not tell this consumer from a stuck one.
 *
 * The first read after a pause is reported at once, and further reads together at the end of each interval.
 */
export class ReadingReports {
  readonly #clock: Clock
  readonly #report: () => void
  /** Cancels the timer of the current interval. Undefined during a pause. */
  #cancelInterval: (() => void) | undefined
  #hasUnreportedRead = false

  constructor(clock: Clock, report: () => void) {
    this.#clock = clock
    this.#report = report
  }

  onRead(): void {
    this.#hasUnreportedRead = true
    if (this.#cancelInterval === undefined) withoutContext(this.#nextInterval)
  }

  close(): void {
    this.#cancelInterval?.()
  }

  readonly #nextInterval = (): void => {
    this.#cancelInterval = undefined
    if (!this.#hasUnreportedRead) return
    this.#hasUnreportedRead = false
    this.#cancelInterval = this.#clock.after(READING_REPORT_MS, this.#nextInterval)
    this.#report()
  }
}
