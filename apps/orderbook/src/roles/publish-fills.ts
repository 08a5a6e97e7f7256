import { createWatch, sleep } from '@mosaik/core'
import type { Clock } from '@mosaik/core'
import type { Consumer, Producer } from '@mosaik/node'
import type { OrderBook } from '../market/order-book.ts'
import type { FillBatch, ReplayRequest } from './protocol.ts'
import type { Matchers } from './take-orders.ts'
import { untilOneEnds } from './until-one-ends.ts'

export interface PublishFills {
  readonly clock: Clock
  readonly group: Matchers
  readonly book: OrderBook
  readonly fills: Producer<FillBatch>
  readonly replayRequests: Consumer<ReplayRequest>
}

const MAX_FILLS_PER_BATCH = 256
/**
 * Interval at which the leader announces the total number of trades (fills), even if there are no new ones, ms. The
 * announcement lets an observer notice that it has missed the most recent fills.
 */
const REMINDER_MS = 200

/**
 * Publishes each new trade (fill) until the signal aborts. It does not publish earlier fills, not even those that the
 * previous leader failed to publish. An observer that lacks such fills must request them.
 */
export async function publishFills({ clock, group, book, fills, replayRequests }: PublishFills, signal: AbortSignal): Promise<void> {
  let from = book.fillsFrom(Number.MAX_SAFE_INTEGER).next
  let isReminderDue = true
  const news = createWatch(0)
  const tell = (): void => news.set(news.value + 1)
  await untilOneEnds(
    signal,
    async (over) => {
      for (; ; tell()) await group.position.changed({ signal: over })
    },
    async (over) => {
      for (; ; tell()) {
        const again = await replayRequests.receive({ signal: over })
        from = Math.min(from, again.from)
      }
    },
    async (over) => {
      for (; ; tell()) {
        await sleep(clock, REMINDER_MS, { signal: over })
        isReminderDue = true
      }
    },
    async (over) => {
      for (;;) {
        const seen = news.value
        const found = book.fillsFrom(from, MAX_FILLS_PER_BATCH)
        if (found.fills.length > 0 || isReminderDue) {
          // `from` is the number of the next fill to send. Advance it before the `await`, because an observer's replay
          // request may lower it during the send.
          from = (found.fills.at(-1)?.number ?? from - 1) + 1
          isReminderDue = false
          await fills.send(found, { signal: over })
        }
        if (found.fills.length < MAX_FILLS_PER_BATCH) await news.until((now) => now !== seen, { signal: over })
      }
    },
  )
}
