import { type Clock, sleep } from '@mosaik/core'
import type { Consumer, Network } from '@mosaik/node'
import { createOrderBook, type OrderBook } from '../market/order-book.ts'
import type { Fill } from '../market/types.ts'
import { LeaderLine } from './leader-line.ts'
import { readOr } from './views.ts'
import {
  type MarketAdmission,
  defineViews,
  type Emit,
  type FillBatch,
  Fills,
  marketOptions,
  type ReplayRequest,
  ReplayRequests,
} from './protocol.ts'
import { untilOneEnds } from './until-one-ends.ts'

export interface ObserverOptions {
  readonly network: Network
  readonly admission?: MarketAdmission
  /** The pairs whose best prices are reported. */
  readonly pairs: readonly string[]
  readonly signal: AbortSignal
  /**
   * Receives events. `status` is emitted ten times a second. `lost` gives the number of missed trades (fills) that are
   * too old to be resent.
   */
  readonly emit: Emit
  /** Receives each fill exactly once and in order. */
  readonly onFills?: (fills: readonly Fill[]) => void
}

const STATUS_MS = 100
const CHECK_MS = 50
/** Time that the observer waits before it repeats a request for trades (fills) that it has missed, ms. */
const ASK_MS = 500

/**
 * Runs an observer of the market. It reads trades from the `Fills` stream, and best prices from its own replica of the
 * order book. It also reads the derived collections (`Views`).
 *
 * Runs until the signal aborts or the group fails on this node, and rejects with that reason.
 */
export async function runObserver(options: ObserverOptions): Promise<void> {
  const { network, signal, admission } = options
  const { streams, collections } = network
  const { clock } = network.discovery.endpoint
  const book = createOrderBook()
  await using group = network.groups.join({ ...marketOptions(admission), machine: book, preference: 'observer' })
  const { LastPrices, Positions } = defineViews(admission)
  await using prices = collections.reader(LastPrices)
  await using positions = collections.reader(Positions)
  await using fills = streams.consume(Fills, admission)
  await using replayRequests = new LeaderLine(network, ReplayRequests, admission)
  const log = new FillLog()
  const status = (): Record<string, unknown> => ({
    leader: group.leader,
    members: group.members.value.length,
    fills: log.seen,
    lots: log.lots,
    notional: log.notional,
    lost: log.lost,
    repeated: log.repeated,
    top: topOf(book, options.pairs),
    prices: Object.fromEntries(Object.entries(readOr(undefined, () => prices.get()) ?? {}).map(([pair, { price }]) => [pair, price])),
    positions: readOr(0, () => positions.size),
  })
  await untilOneEnds(
    signal,
    (over) => receiveFills(fills, log, options, over),
    (over) => requestMissingFills(clock, log, replayRequests, over),
    async (over) => {
      for (;;) {
        options.emit('status', status())
        await sleep(clock, STATUS_MS, { signal: over })
      }
    },
  )
}

async function receiveFills(
  fills: Consumer<FillBatch>,
  log: FillLog,
  { emit, onFills }: ObserverOptions,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const { fresh, lost } = log.take(await fills.receive({ signal }))
    if (lost > 0) emit('lost', { fills: lost, before: log.next - fresh.length })
    if (fresh.length > 0) onFills?.(fresh)
  }
}

/** Asks the leader to resend fills that this observer missed, for example those that a previous leader published. */
async function requestMissingFills(
  clock: Clock,
  log: FillLog,
  replayRequests: LeaderLine<ReplayRequest>,
  signal: AbortSignal,
): Promise<void> {
  await replayRequests.online(signal)
  for (;;) {
    await sleep(clock, CHECK_MS, { signal })
    if (!log.isBehind) continue
    const from = log.next
    await sleep(clock, CHECK_MS, { signal }) // the missing fills may still be in transit
    if (log.next !== from) continue
    await replayRequests.send({ from }, signal)
    await sleep(clock, ASK_MS, { signal })
  }
}

function topOf(book: OrderBook, pairs: readonly string[]): Record<string, unknown> {
  const best = pairs.map((pair) => {
    const { bids, asks } = book.read({ type: 'top', pair, levels: 1 })
    return [pair, { bid: bids[0]?.price, ask: asks[0]?.price }] as const
  })
  return Object.fromEntries(best)
}

/** The result of passing one batch of fills to a `FillLog`. */
export interface Taken {
  /** Fills that were not seen before. */
  readonly fresh: readonly Fill[]
  /**
   * Number of missed trades (fills) that will never arrive, because the order book has already discarded them as too
   * old.
   */
  readonly lost: number
}

/**
 * Deduplicates and orders trades (fills). Each fill is passed on once, even if the leader publishes it repeatedly or in
 * different batches.
 */
export class FillLog {
  /** Number of the next fill expected. */
  next = 1
  seen = 0
  lost = 0
  /** Running totals of all trades (fills) seen: the quantity in lots, and the value (price times quantity) in ticks. */
  lots = 0n
  notional = 0n
  /** Number of duplicate fills received. */
  repeated = 0
  #published = 1

  /**
   * Whether this log is still waiting for trades (fills) that the leader has announced. Fills that were given up as
   * lost do not count.
   */
  get isBehind(): boolean {
    return this.#published > this.next
  }

  take({ fills, first, next }: FillBatch): Taken {
    this.#published = Math.max(this.#published, next)
    const lost = Math.max(0, first - this.next)
    this.lost += lost
    this.next += lost
    const from = fills.findIndex(({ number }) => number === this.next)
    const fresh = from === -1 ? [] : fills.slice(from)
    this.repeated += fills.filter(({ number }) => number < this.next).length
    this.next += fresh.length
    this.seen += fresh.length
    for (const { price, quantity } of fresh) {
      this.lots += BigInt(quantity)
      this.notional += BigInt(price) * BigInt(quantity)
    }
    return { fresh, lost }
  }
}
