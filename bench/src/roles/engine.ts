import type { TraderInstruction } from '@mosaik/orderbook/market/types'
import { createOrderBook } from '@mosaik/orderbook/market/order-book'
import { flow } from '@mosaik/orderbook/orders/flow'
import { SimpleEngine } from '../../../apps/orderbook/test/simple-engine.ts'
import { FLOW } from './market.ts'
import { tell } from './role.ts'

export interface EngineOptions {
  readonly engine: 'simple' | 'machine'
  readonly instructions: number
}

const BATCH = 500

/**
 * Runs the market's instructions through a matching engine in this process alone, and reports the instructions per
 * second.
 */
export function run({ engine, instructions }: EngineOptions): Promise<void> {
  const all = Array.from(flow(FLOW).take(instructions), ({ instruction }) => instruction)
  const take = engine === 'simple' ? simple() : machine()
  const begun = performance.now()
  for (let at = 0; at < all.length; at += BATCH) take(all.slice(at, at + BATCH))
  tell({ type: 'done', rate: (all.length / (performance.now() - begun)) * 1_000 })
  return Promise.resolve()
}

function simple(): (batch: readonly TraderInstruction[]) => void {
  const engine = new SimpleEngine()
  return (batch) => {
    for (const instruction of batch) engine.take(instruction)
  }
}

function machine(): (batch: readonly TraderInstruction[]) => void {
  const book = createOrderBook()
  return (batch) => void book.apply(batch, undefined as never) // The machine does not use the context.
}
