import { stat } from 'node:fs/promises'
import { traderFlow } from '../orders/flow.ts'
import { readOrders } from '../orders/read-orders.ts'
import type { ReadOptions } from '../orders/read-orders.ts'
import type { TraderInstruction } from '../market/types.ts'

/**
 * Generates `count` random orders and cancels of one trader. It uses `traderFlow`, the generator that also produced the
 * sample order file.
 */
export async function* generated(trader: string, seed: string, pairs: readonly string[], count: number): AsyncGenerator<TraderInstruction> {
  if (count === 0) return
  let left = count
  for (const { instruction } of traderFlow({ seed, traders: [trader], pairs }, trader)) {
    yield instruction
    if (--left === 0) return
  }
}

/** Yields the first `count` items, waits for `goOn` to resolve, and then yields the rest. */
export async function* heldAfter<T>(source: AsyncIterable<T>, count: number, goOn: () => Promise<unknown>): AsyncGenerator<T> {
  let passed = 0
  for await (const item of source) {
    if (passed++ === count) await goOn()
    yield item
  }
}

/** Yields the instructions of a file, for all traders in it. */
export async function* fromFile(file: string, options: ReadOptions): AsyncGenerator<TraderInstruction> {
  for await (const { instruction } of readOrders(file, options)) yield instruction
}

/**
 * Validates a whole file before any of it is sent, so that a mistake near its end does not leave it partly sent. Throws
 * the same errors as `readOrders`. A pipe is not validated, because it can be read only once.
 */
export async function checkFile(file: string, options: ReadOptions): Promise<void> {
  const found = await stat(file)
  if (found.isDirectory()) throw new Error(`${file} is a directory; pass a file of orders`)
  if (!found.isFile()) return
  for await (const _ of readOrders(file, options));
}
