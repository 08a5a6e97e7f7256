import type { Clock } from '@mosaik/core'

/**
 * Base length of the grace period, in ms. The grace period is how long sends may wait for a consumer with a full queue
 * while other consumers have room. Its full length is this value plus twice the consumer's round-trip time.
 */
const GRACE_MS = 500
/**
 * Amount of data after which a consumer gets a fresh grace period.
 *
 * The grace period is the total time for which sends may wait while the consumer's queue is full. It is reset to its
 * full length once this many items, or this many bytes, have been sent to the consumer.
 */
const RENEWAL = { datums: 1_024, bytes: 1024 * 1024 }

export interface GracePeriodOptions {
  readonly clock: Clock
  /** Live counts of the items and bytes sent to the consumer. */
  readonly sent: { readonly datums: number; readonly bytes: number }
  /**
   * Monotonic time at which this consumer becomes entitled to a grace period. From then on, sends wait for a while if
   * the consumer's queue is full. Before that time, a full queue makes the consumer count as slow at once.
   */
  readonly from: number
  readonly rtt: () => number | undefined
  readonly onSpent: () => void
}

/**
 * Limits how long sends wait for a consumer with a full queue, before that consumer is treated as slow.
 *
 * Sends wait at first because a full queue alone does not prove that a consumer is slow. In a burst, the queues of all
 * consumers fill up. The nearest consumer makes room first, and distant ones need up to a round trip longer.
 *
 * Only the time that sends spend waiting counts towards the limit. At other times, the producer's own event loop may be
 * too busy to receive the messages in which consumers report free room. That delay is not the consumers' fault.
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
   * Called when a send finds the consumer's queue full. Returns true if the send may wait for room, and false if the
   * consumer has no waiting time (grace period) left. The first waiting send starts a timer, which calls `onSpent` when
   * the remaining time is used up.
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
