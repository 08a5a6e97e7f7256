import { MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { sanitize } from '../../terminal/text.ts'
import { formatBytes } from '../../terminal/units.ts'
import type { Differences } from '../collections/replace.ts'
import type { SavedCollection } from './file.ts'
import { refreshGroups } from './selection.ts'

/** The restore of one collection. */
export interface Step {
  readonly saved: SavedCollection
  readonly target: CollectionState
  /** Stored bytes by which the collection shrinks. */
  readonly freed: number
  /** What the check has found to do. */
  readonly planned: Differences
}

interface Removals {
  /** Removes the entries that the file lacks. */
  readonly shrink: (step: Step) => Promise<void>
  /** Also removes entries that must be written again. */
  readonly empty: (step: Step) => Promise<void>
  readonly signal: AbortSignal
}

/** The kinds that are rewritten instead of changed key by key. */
const REWRITTEN = new Set(['vec', 'work-queue', 'topic'])

/**
 * If a member is at its memory limit, does the removals of all steps ahead of their writes. Rejects with `ERR_FULL`
 * rather than empty a collection that could not be refilled.
 */
export async function makeRoom(client: NetworkClient, steps: readonly Step[], { shrink, empty, signal }: Removals): Promise<void> {
  const fullest = (targets: readonly CollectionState[]): NonNullable<CollectionState['memory']> | undefined =>
    targets
      .flatMap(({ memory }) => (memory !== undefined && memory.used >= memory.limit ? [memory] : []))
      .sort((a, b) => b.used - a.used)[0]
  if (fullest(steps.map(({ target }) => target)) === undefined) return
  const changed = steps.filter(({ target, planned }) => target.size > 0 && planned.written + planned.removed > 0)
  const isRefilled = ({ target, planned }: Step): boolean => REWRITTEN.has(target.kind) && planned.written > 0
  for (const step of changed) if (!isRefilled(step)) await shrink(step)
  const refilled = changed.filter(isRefilled)
  const memory = refilled.length === 0 ? undefined : fullest(statesOf(steps, await refreshGroups(client, signal)))
  if (memory === undefined) return
  if (memory.used - refilled.reduce((sum, { target }) => sum + (target.bytes ?? 0), 0) >= memory.limit)
    throw new MosaikError(
      'ERR_FULL',
      `the restore has only removed entries that the file lacks, because ${sanitize(memory.node)} would stay above its memoryLimit of ${formatBytes(memory.limit)}; remove other data or raise the limit, and repeat the restore`,
    )
  for (const step of refilled) await empty(step)
}

function statesOf(steps: readonly Step[], { collections, databases }: Overview): CollectionState[] {
  const groups = new Set(steps.map(({ target }) => target.group))
  return [...databases, ...collections].filter(({ group }) => groups.has(group))
}
