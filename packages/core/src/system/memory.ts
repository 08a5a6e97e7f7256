import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'

/** @internal Returns the bytes that this process may use in its container or machine, and in its JavaScript heap. */
export function systemMemory(): { readonly total: number; readonly heap: number } {
  // Without a limit, `constrainedMemory` is 0 or 2⁶⁴. Deno lacks it.
  const constrained = (process as Partial<typeof process>).constrainedMemory?.() || Infinity
  return { total: Math.min(constrained, totalmem()), heap: getHeapStatistics().heap_size_limit || Infinity }
}
