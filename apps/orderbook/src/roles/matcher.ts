import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { sleep, createWatch, type Clock } from '@mosaik/core'
import type { LogStore, Network, Consumer, Producer } from '@mosaik/node'
import { createOrderBook, type OrderBook } from '../market/order-book.ts'
import {
  type MarketAdmission,
  type Emit,
  Fills,
  marketOptions,
  Orders,
  ReplayRequests,
  Reports,
  type FillBatch,
  type ReplayRequest,
} from './protocol.ts'
import { type Matchers, takeOrders } from './take-orders.ts'
import { untilOneEnds } from './until-one-ends.ts'
import { openViews, updateViews, type Views } from './views.ts'

interface PublishFills {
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
async function publishFills({ clock, group, book, fills, replayRequests }: PublishFills, signal: AbortSignal): Promise<void> {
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

export interface MatcherOptions {
  readonly network: Network
  readonly admission?: MarketAdmission
  /** Stops the matcher when it aborts. */
  readonly signal: AbortSignal
  /**
   * Storage for the Raft log, so that the order book survives a restart of all matchers. A stored log can be reused
   * only with the same node key. Default: in memory.
   */
  readonly storage?: LogStore
  /** A backup from which the market starts, unless it exists. */
  readonly restore?: Uint8Array | undefined
  /**
   * Whether to verify the whole order book whenever it is idle. This is meant for demos and tests: the check takes
   * O(state) and can block for seconds. Default: false.
   */
  readonly isChecked?: boolean
  /** Whether to switch the market to this release's rules once all matchers have them. That rules out a rollback. Default: false. */
  readonly upgrades?: boolean
  /**
   * Receives the matcher's events:
   * - `leading` and `following`: the matcher's role has changed.
   * - `upgraded`: the market has this release's rules (see `upgrades`).
   * - `status`: twice a second.
   * - `streams`: twice a second, but only while this node leads.
   * - `state`: after each verification of the order book (see `isChecked`).
   */
  readonly emit: Emit
}

interface Matcher extends MatcherOptions {
  readonly book: OrderBook
  readonly group: Matchers
  readonly views: Views
}

const STATUS_MS = 500

/**
 * Runs a matcher: a voter of the group that replicates the order book. The leading matcher also accepts orders,
 * publishes trades (fills) and updates the derived collections (`Views`).
 *
 * Runs until the signal aborts or the group fails on this node, and rejects with that reason.
 */
export async function runMatcher(options: MatcherOptions): Promise<void> {
  const { network, signal, storage, admission, restore } = options
  const book = createOrderBook()
  const kept = storage !== undefined && { storage }
  await using group = network.groups.join({ ...marketOptions(admission), machine: book, restore, ...kept })
  await using views = openViews(network, admission)
  const matcher = { ...options, book, group, views }
  await untilOneEnds(
    signal,
    (over) => leadWheneverElected(matcher, over),
    (over) => emitStatus(matcher, over),
    (over) => upgrade(matcher, over),
  )
}

/** Switches to the newest rules if the options say so. Like the matcher's other tasks, it ends only with the signal. */
async function upgrade({ book, group, emit, upgrades = false }: Matcher, signal: AbortSignal): Promise<void> {
  if (upgrades) {
    await group.upgrade({ signal })
    emit('upgraded', { rulesVersion: book.rulesVersion })
  }
  if (!signal.aborted) await once(signal, 'abort')
}

async function leadWheneverElected(matcher: Matcher, signal: AbortSignal): Promise<void> {
  const { group, emit } = matcher
  for (;;) {
    await group.when.isLeader({ signal })
    const { term } = group
    emit('leading', { term })
    await lead(matcher, signal)
    emit('following', { after: term })
  }
}

/** Performs the leader's tasks until this member loses leadership. */
async function lead({ network, admission, book, group, views, emit }: Matcher, signal: AbortSignal): Promise<void> {
  const { streams } = network
  const { clock } = network.discovery.endpoint
  await using orders = streams.consume(Orders, admission)
  await using replayRequests = streams.consume(ReplayRequests, admission)
  await using reports = streams.produce(Reports, { ...admission, lagging: 'drop' })
  // A slow observer must not stop the market. It requests what it has missed.
  await using fills = streams.produce(Fills, { ...admission, lagging: 'disconnect' })
  await untilOneEnds(
    signal,
    (over) => group.when.isFollower({ signal: over }),
    (over) => takeOrders({ group, book, orders, reports, emit }, over),
    (over) => publishFills({ clock, group, book, fills, replayRequests }, over),
    (over) => updateViews({ clock, book, views, emit }, over),
    async (over) => {
      for (;;) {
        const [traders, observers] = [orders.producers.filter(({ state }) => state === 'connected').length, fills.consumers.length]
        emit('streams', { traders, observers })
        await sleep(clock, STATUS_MS, { signal: over })
      }
    },
  )
}

async function emitStatus({ network, book, group, emit, isChecked = false }: Matcher, signal: AbortSignal): Promise<void> {
  let before = 0
  let checked = 0
  for (;;) {
    const totals = book.read({ type: 'totals' })
    const { instructions, ordersOpen, fills, duplicates, gaps } = totals
    const { leader, isLeader, term } = group
    const members = group.members.value
    const voters = members.filter(({ standing }) => standing === 'voter').length
    emit('status', { leader, isLeader, term, members: members.length, voters, instructions, open: ordersOpen, fills })
    // Count the changes to the order book's state. If the count is the same as in the previous round, the book is idle,
    // and its state is reported below.
    //
    // Duplicate and out-of-order (`gaps`) instructions count too. They are not executed, but each one increments a
    // counter that is part of the state.
    const changes = instructions + duplicates + gaps
    if (isChecked && changes === before && changes !== checked) {
      emit('state', { ...totals, digest: digestOf(book), broken: book.brokenSums() })
      checked = changes
    }
    before = changes
    await sleep(network.discovery.endpoint.clock, STATUS_MS, { signal })
  }
}

/** Hashes the whole state in O(state). Members with the same state get the same digest. */
function digestOf(book: OrderBook): string {
  const hash = createHash('sha256')
  const length = Buffer.alloc(4)
  for (const item of book.source().items()) {
    for (const part of item) {
      length.writeUInt32BE(part.length)
      hash.update(length).update(part)
    }
  }
  return hash.digest('hex').slice(0, 32)
}
