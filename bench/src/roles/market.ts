import { createNetwork } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import type { Fill, OrderId, TraderInstruction } from '@mosaik/orderbook/market/types'
import { flow } from '@mosaik/orderbook/orders/flow'
import { runMatcher } from '@mosaik/orderbook/roles/matcher'
import { runObserver } from '@mosaik/orderbook/roles/observer'
import { runTrader } from '@mosaik/orderbook/roles/trader'
import { LISTEN } from '../listen.ts'
import { now, tell, told } from './role.ts'

export interface MarketOptions {
  readonly part: 'matcher' | 'observer' | 'trader'
  readonly bootstrap: readonly string[]
  /** The trader's instructions per second. Default: as fast as the matchers accept them. */
  readonly rate?: number
  /**
   * Number of the trader's instructions. They are created before the measurement, because creating one costs more than
   * sending it. Default 0.
   */
  readonly instructions?: number
}

/** An order's id and a time, in ms on the machine's monotonic clock. */
export type Moment = readonly [order: string, at: number]

/** The fills that the observer received during one measurement. */
export interface Seen {
  readonly fills: number
  readonly seconds: number
  /** The time of the first fill of each order that matched a resting order. Only the newest `MOST_MOMENTS` are kept. */
  readonly moments: readonly Moment[]
}

/** The trader's acknowledged instructions per second. */
export interface Taken {
  readonly rate: number
}

/** The same parameters as the order book's sample data. */
export const FLOW = {
  seed: 'bench',
  traders: Array.from({ length: 24 }, (_, i) => `trader-${i + 1}`),
  pairs: ['APPLE/EUR', 'PEAR/EUR', 'PLUM/EUR', 'APPLE/PEAR'],
}

const MOST_MOMENTS = 65_536
const NEVER = new AbortController().signal

/** Runs one role of the real order book, and records when orders are sent and fills are received. */
export async function run({ part, bootstrap, rate, instructions = 0 }: MarketOptions): Promise<void> {
  const readyMade = Array.from(flow(FLOW).take(instructions), ({ instruction }) => instruction)
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap } })
  tell({ type: 'listening', addresses: network.local.addresses })
  if (part === 'matcher') await match(network)
  else if (part === 'observer') await observe(network)
  else await trade(network, readyMade, rate)
}

function match(network: Network): Promise<void> {
  return runMatcher({ network, signal: NEVER, emit: (event, { voters } = {}) => tell({ type: event, voters }) })
}

async function observe(network: Network): Promise<void> {
  let fills = 0
  const moments = new Map<string, number>()
  void serve(async ({ ms }) => {
    fills = 0
    moments.clear()
    const begun = now()
    await new Promise((resolve) => setTimeout(resolve, ms))
    const seen: Seen = { fills, seconds: (now() - begun) / 1_000, moments: [...moments].slice(-MOST_MOMENTS) }
    tell({ type: 'seen', ...seen })
  })
  const onFills = (fresh: readonly Fill[]): void => {
    const at = now()
    fills += fresh.length
    for (const { taker, buyer, seller } of fresh) {
      const order = nameOf(taker === 'buy' ? buyer : seller)
      if (!moments.has(order)) moments.set(order, at)
    }
  }
  await runObserver({ network, pairs: FLOW.pairs, signal: NEVER, emit: () => {}, onFills })
}

async function trade(network: Network, instructions: readonly TraderInstruction[], rate?: number): Promise<void> {
  const numbers = new Map(instructions.map((instruction, i) => [nameOf(instruction), i]))
  const sent = new Float64Array(instructions.length)
  const source = async function* (): AsyncGenerator<TraderInstruction> {
    yield* instructions
  }
  const onSend = (batch: readonly TraderInstruction[]): void => {
    const at = now()
    for (const instruction of batch) sent[numbers.get(nameOf(instruction)) as number] ||= at
  }
  process.on('message', ({ type, orders }: { readonly type: string; readonly orders: readonly string[] }) => {
    if (type === 'when') tell({ type: 'sent', at: orders.map((order) => sent[numbers.get(order) as number]) })
  })
  let isOver = false
  const statuses: { readonly acknowledged: number; readonly at: number }[] = []
  void serve(async ({ ms }) => {
    statuses.length = 0
    await new Promise((resolve) => setTimeout(resolve, ms))
    const [first, last] = [statuses[0], statuses.at(-1)]
    if (first === undefined || last === undefined || isOver)
      throw new Error('the trader ran out of instructions before the measurement ended; use a smaller --seconds')
    const taken: Taken = { rate: ((last.acknowledged - first.acknowledged) / (last.at - first.at)) * 1_000 }
    tell({ type: 'taken', ...taken })
  })
  const emit = (type: string, { acknowledged }: { readonly acknowledged?: unknown } = {}): void => {
    statuses.push({ acknowledged: Number(acknowledged), at: now() })
    tell({ type, acknowledged })
  }
  await runTrader({ network, source, signal: NEVER, emit, onSend, ...(rate !== undefined && { rate }) })
  isOver = true
}

/** Calls `measure` for each 'measure' message from the parent. */
async function serve(measure: (order: { readonly ms: number }) => Promise<void>): Promise<never> {
  for (;;) await measure(await told('measure'))
}

const nameOf = ({ trader, sequence }: OrderId): string => `${trader}:${sequence}`
