import { describe, it } from 'node:test' // vitest works too
import { stateMachineSuite } from 'mosaik/raft/testing'
import { orderBook } from '../tutorials/orderbook/book.ts'

const SIDES = ['buy', 'sell'] as const

stateMachineSuite(
  'order book',
  () => ({
    create: orderBook,
    command: (prng) => ({
      trader: `trader ${prng.uint32() % 5}`,
      side: SIDES[prng.uint32() % 2]!,
      price: 700 + (prng.uint32() % 20),
      quantity: 1 + (prng.uint32() % 10),
    }),
    query: (prng) => SIDES[prng.uint32() % 2]!,
  }),
  { describe, it },
)
