import { UNREAD_MS } from './lagging.ts'

/** Time that a closing producer gives every consumer, even one that is disconnected or has stopped reading, ms. */
export const CATCH_UP_MS = 2_000
/** A consumer's node gets this head start to pass over one of several consumers that share a subscription, ms. */
const HEAD_START_MS = 1_000
/** Speed of the slowest link for which a producer waits. The limit matters only for a peer that stays connected and confirms nothing. */
const MIN_BYTES_PER_MS = 1

/**
 * Returns how long a producer waits for a sign that a connected consumer is reading, in ms. A consumer cannot read items that are
 * still on their way, so `unconfirmedBytes` add the time that a slow link needs for them.
 */
export function patienceMs(unconfirmedBytes: number): number {
  return UNREAD_MS + HEAD_START_MS + unconfirmedBytes / MIN_BYTES_PER_MS
}

/**
 * Returns how much longer a closing producer waits for a connected consumer, in ms. `silentMs` is the time since the consumer's
 * last sign of reading. That time does not count while items are on their way, because the consumer may have had nothing to read.
 */
export function closingPatienceMs(silentMs: number, unconfirmed: { readonly items: number; readonly bytes: number }): number {
  if (unconfirmed.items > 0) return patienceMs(unconfirmed.bytes)
  return Math.max(CATCH_UP_MS, patienceMs(0) - silentMs)
}
