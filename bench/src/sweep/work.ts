/** The loops and waits from which the suites build their work. */
import { pause } from '../pause.ts'
import { times } from './inputs.ts'

const WAIT_MS = 60_000

/** Makes `total` calls, `width` at a time. */
export async function inFlight(total: number, call: (i: number) => unknown, width: number = 64): Promise<void> {
  let next = 0
  const work = async (): Promise<void> => {
    while (next < total) await call(next++)
  }
  await Promise.all(times(Math.min(width, total), work))
}

/** Makes `total` calls, one after another. */
export const inTurn = (total: number, call: (i: number) => unknown): Promise<void> => inFlight(total, call, 1)
/** Starts `total` calls at once. */
export const atOnce = <T>(total: number, call: (i: number) => Promise<T>): Promise<T[]> => Promise.all(times(total, call))

export async function closeAll(all: readonly { close(): unknown }[]): Promise<void> {
  await Promise.all(all.map(async (each) => await each.close()))
}

export async function reached(holds: () => boolean): Promise<void> {
  const deadline = performance.now() + WAIT_MS
  while (!holds()) {
    if (performance.now() > deadline) throw new Error(`the condition is still false after ${WAIT_MS / 1_000} s`)
    await pause(5)
  }
}

/** Reads all items, and returns their number. */
export function count(items: Iterable<unknown>): number {
  let seen = 0
  for (const _ of items) seen++
  return seen
}

export async function countAsync(items: AsyncIterable<unknown>): Promise<number> {
  let seen = 0
  for await (const _ of items) seen++
  return seen
}

/** Reads one item, and ends the iteration. */
export async function readFirst(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) break
}
