import { MosaikError } from '@mosaik/core'

const MIN_BYTES = 2 ** 20
/** What a process takes before it holds any data. */
const RUNTIME_BYTES = 128 * 2 ** 20
const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i?))?b?$/i

/** Parses a number of bytes, or text such as `200MiB`, `200Mi` or `1.5 GB`. Throws `ERR_INVALID_OPTION`. */
export function memoryLimitOf(name: string, value: unknown): number | undefined {
  if (value === undefined) return undefined
  const [, amount, prefix = ' ', binary] = (typeof value === 'string' && SIZE.exec(value.trim())) || []
  const bytes = typeof value === 'number' ? value : Number(amount) * (binary ? 1_024 : 1_000) ** ' kmgt'.indexOf(prefix.toLowerCase())
  if (bytes >= MIN_BYTES) return Math.floor(bytes)
  const given = typeof value === 'string' ? JSON.stringify(value) : typeof value === 'number' ? value : `of the type ${typeof value}`
  throw new MosaikError('ERR_INVALID_OPTION', `${name} is ${given}; it must be a size of at least 1MiB, such as 200MiB or 2GB`, { value })
}

interface Limits {
  readonly memoryLimit: number
  readonly heapLimit: number
}

/**
 * Returns the limits for the collections of a process with this much `memory`. The rest is for the application, the
 * logs, the previous snapshot and a transfer.
 */
export function memoryLimits(given: unknown, memory: { total: number; heap: number }): Limits {
  const memoryLimit = memoryLimitOf('memoryLimit', given) ?? Math.floor(Math.max(memory.total - RUNTIME_BYTES, memory.total / 2) / 4)
  return { memoryLimit, heapLimit: given === Infinity ? Infinity : Math.floor(memory.heap / 2) }
}

/** Returns the log line that states the limits, and where they come from. */
export function describeLimits({ memoryLimit, heapLimit }: Limits, memory: { total: number; source: string }, isSet: boolean): string {
  const size = (bytes: number): string => (bytes === Infinity ? 'any size' : `${Math.round(bytes / 2 ** 20)} MiB`)
  const heap = heapLimit < memoryLimit ? `, of which ${size(heapLimit)} in the heap` : ''
  const collections = `its collections may take ${size(memoryLimit)} (${isSet ? '' : 'the default of '}memoryLimit)${heap}`
  return `this process may use ${size(memory.total)} according to ${memory.source}, and ${collections}`
}
