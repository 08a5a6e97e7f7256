import type { Endpoint } from '@mosaik/core'
import { check, optionNames, systemMemory, warnUnknownOptions } from '@mosaik/core/internal'
import type { MemoryLimits } from './memory-budget.ts'

/** What a process takes before it holds any data. */
const RUNTIME_BYTES = 128 * 2 ** 20
/** What a heap needs besides the data: for the program's code, and for the gaps between large values. */
const SPARE_HEAP_BYTES = 48 * 2 ** 20
const MEMORY = optionNames<MemoryLimits>('createCollections', { total: true, heap: true })

type GivenLimits = { readonly [Name in keyof MemoryLimits]?: number | undefined }

/** Completes the limits from the memory of the endpoint's process, and logs them. Throws `ERR_INVALID_OPTION`. */
export function chooseLimits({ logger, memory = systemMemory() }: Endpoint, given: GivenLimits): MemoryLimits {
  const { total, heap } = check.options('memory', given)
  warnUnknownOptions(logger, MEMORY, given)
  for (const [name, limit] of Object.entries({ total, heap })) {
    if (limit !== Infinity) check.integer(`memory.${name}`, limit, { min: 1, default: undefined })
  }
  const limits = memoryLimits({ total, heap }, memory)
  if (memory.total !== Infinity) logger.info('%s', describeLimits(limits, memory, total !== undefined))
  return limits
}

/**
 * Returns the limits for the collections of a process with this much `memory`. The rest is for the application, the
 * logs, the previous snapshot and a transfer.
 */
export function memoryLimits(given: GivenLimits, memory: { total: number; heap: number }): MemoryLimits {
  const total = given.total ?? Math.floor(Math.max(memory.total - RUNTIME_BYTES, memory.total / 2) / 4)
  const heap = given.heap ?? (given.total === Infinity ? Infinity : shareOfHeap(memory.heap))
  return { total, heap }
}

/** Returns half of the heap, or less of one so small that the other half is not enough. It is at least a quarter. */
function shareOfHeap(heap: number): number {
  const available = Math.max(heap - SPARE_HEAP_BYTES, heap / 4)
  return Math.floor(Math.min(heap / 2, available))
}

/** Returns the log line that states the limits, and where they come from. */
export function describeLimits({ total, heap }: MemoryLimits, memory: { total: number; source: string }, isSet: boolean): string {
  const size = (bytes: number): string => (bytes === Infinity ? 'any size' : `${Math.round(bytes / 2 ** 20)} MiB`)
  const inHeap = heap < total ? `, of which ${size(heap)} in the heap` : ''
  const collections = `its collections may take ${size(total)} (${isSet ? '' : 'the default of '}memoryLimit)${inHeap}`
  return `this process may use ${size(memory.total)} according to ${memory.source}, and ${collections}`
}
