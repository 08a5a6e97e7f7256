import type { Clock } from '@mosaik/core'
import { patienceMs } from '../../logic/patience.ts'
import type { Downstream } from './downstream.ts'
import { Standstill } from './standstill.ts'

/** Time for which a consumer blocks sends before the producer warns, ms. */
const WARN_MS = 10_000
/** Interval at which a blocked send is tried again, ms. */
const REVIEW_MS = 1_000

export interface BackpressureOptions {
  readonly clock: Clock
  readonly consumers: () => readonly Downstream[]
  /** Tries the waiting sends again. */
  readonly retry: () => void
  /** Called once for each standstill that has lasted `WARN_MS`. */
  readonly onBlocked: (consumer: Downstream) => void
}

/** Decides for which full queues a send waits under `lagging: 'backpressure'`. */
export class Backpressure {
  readonly #options: BackpressureOptions
  #cancelReview: (() => void) | undefined

  constructor(options: BackpressureOptions) {
    this.#options = options
  }

  /** Whether a datum is accepted although some of `matching` have no room. Those are then cut off. */
  mayPass(matching: readonly Downstream[], canWait: boolean): boolean {
    if (!canWait) return matching.some((consumer) => consumer.hasRoom && isReading(consumer))
    const isAnotherStarved = this.#options.consumers().some(isStarved)
    const blockers = matching.filter((consumer) => consumer.connected && !consumer.hasRoom && this.#waitsFor(consumer, isAnotherStarved))
    if (blockers.length === 0) return true
    this.#cancelReview ??= this.#options.clock.after(REVIEW_MS, () => {
      this.#cancelReview = undefined
      this.#options.retry()
    })
    return false
  }

  close(): void {
    this.#cancelReview?.()
  }

  #waitsFor(consumer: Downstream, isAnotherStarved: boolean): boolean {
    const { clock } = this.#options
    const standstill = (consumer.standstill ??= new Standstill(clock))
    if (!standstill.hasWarned && clock.monotonic() - standstill.since >= WARN_MS) {
      standstill.hasWarned = true
      this.#options.onBlocked(consumer)
    }
    if (!isAnotherStarved || consumer.hasCredit) {
      standstill.stopCountdown()
      return true
    }
    standstill.countDown(patienceMs(consumer.unconfirmed.bytes))
    return !standstill.isSpent
  }
}

function isReading(consumer: Downstream): boolean {
  return consumer.connected && consumer.standstill?.isSpent !== true
}

/** Whether a consumer has been sent all its items. One with a backlog of its own loses no time by waiting. */
function isStarved(consumer: Downstream): boolean {
  return isReading(consumer) && consumer.channel.queued() === 0
}
