import type { GroupCondition } from '@mosaik/core/internal'
import type { CollectionLog } from './log.ts'
import type { MemoryBudget } from './memory-budget.ts'

/**
 * Returns what the node's list of groups says of a database or a standalone collection whose group works, or undefined if
 * it serves. `isOnline` is the result that the program sees. `memory` is undefined if no limit applies.
 */
export function conditionOf(log: CollectionLog, isOnline: boolean, memory: MemoryBudget | undefined): GroupCondition | undefined {
  const missing = log.client && log.missing
  const error = log.client?.error
  if (error !== undefined) return { state: 'waiting', reason: missing ?? error.message, error }
  if (!isOnline) return { state: 'loading', reason: missing ?? 'it is catching up' }
  // A copy that the program has opened later takes no node out of service.
  if (missing !== undefined) return { state: 'loading', reason: missing, isExcusedSoon: true }
  return memory?.isFull(log) === true ? { state: 'full', reason: memory.whyFull(log) } : undefined
}
