import type { Clock } from '@mosaik/core'

/**
 * Base length of a consumer's grace period, in ms; twice its round-trip time is added. The grace period is how long
 * sends may wait for a consumer with a full queue while other consumers have room.
 */
export const GRACE_MS = 500
/**
 * Amount of sent data that renews a consumer's grace period: either this many items or this many bytes. The grace
 * period is the limited time for which sends may wait while the consumer's queue is full.
 */
const RENEWAL = { datums: 1_024, bytes: 1024 * 1024 }

export interface GracePeriodOptions {
  readonly clock: Clock
  /** Live counts of the items and bytes sent to the consumer. */
  readonly sent: { readonly datums: number; readonly bytes: number }
  /** Monotonic time before which no send waits for the consumer. */
  readonly from: number
  readonly rtt: () => number | undefined
  readonly onSpent: () => void
}

/**
 * Limits how long sends wait for a consumer with a full queue, before that consumer is treated as slow.
 *
 * Some waiting is needed. In a burst, the nearest consumer frees its queue first, and distant ones follow a round trip
 * later without being slow.
 *
 * Only the time that sends spend waiting counts towards the limit. At other times the producer may keep its event loop
 * busy, and so cannot receive the consumers' credit messages.
 */
export class GracePeriod {
  readonly #options: GracePeriodOptions
  #spentMs = 0
  #renewedAt = { datums: 0, bytes: 0 }
  #waiting: { readonly since: number; readonly cancel: () => void } | undefined

  constructor(options: GracePeriodOptions) {
    this.#options = options
  }

  /**
   * Lets a send wait until the consumer has room, and starts the timer that limits this wait unless it is already
   * running. Returns false if the consumer has no waiting time (grace period) left.
   */
  wait(): boolean {
    if (this.#waiting !== undefined) return true
    const { clock, sent, from, rtt, onSpent } = this.#options
    if (sent.datums - this.#renewedAt.datums >= RENEWAL.datums || sent.bytes - this.#renewedAt.bytes >= RENEWAL.bytes) {
      this.#renewedAt = { datums: sent.datums, bytes: sent.bytes }
      this.#spentMs = 0
    }
    const since = clock.monotonic()
    const left = GRACE_MS + 2 * (rtt() ?? 0) - this.#spentMs
    if (left <= 0 || since < from) return false
    const cancel = clock.after(left, () => {
      this.#waiting = undefined
      this.#spentMs = Number.POSITIVE_INFINITY
      onSpent()
    })
    this.#waiting = { since, cancel }
    return true
  }

  /** Stops the wait, because the consumer has room again or has left. */
  stop(): void {
    if (this.#waiting === undefined) return
    this.#waiting.cancel()
    this.#spentMs += this.#options.clock.monotonic() - this.#waiting.since
    this.#waiting = undefined
  }
}
