import { sleep } from 'mosaik/core'
import type { Discovery } from 'mosaik/discovery'
import type { Functions } from 'mosaik/functions'
import { Report } from './report.ts'

const MAX_PENDING = 1_000_000
const MAX_BATCH = 10_000

/** Reports readings until `signal` is aborted. `source` must be new at each start, such as the device's name and a UUID. */
export function startDevice({ discovery, functions }: { discovery: Discovery; functions: Functions }, source: string, signal: AbortSignal) {
  const { clock, logger } = discovery.endpoint
  const caller = functions.caller(Report)
  const pending: number[] = []
  let offset = 0

  async function report(): Promise<void> {
    while (!signal.aborted) {
      const values = pending.slice(0, MAX_BATCH)
      try {
        if (values.length > 0) await caller.call({ source, offset, values }, { signal })
        pending.splice(0, values.length)
        offset += values.length
      } catch (error) {
        logger.warn('%d readings are waiting: %o', pending.length, error)
      }
      await sleep(clock, 200)
    }
  }
  void report()

  /** Returns false if the buffer is full. */
  return function add(value: number): boolean {
    if (pending.length >= MAX_PENDING) return false
    pending.push(value)
    return true
  }
}
