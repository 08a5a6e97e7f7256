import { MosaikError } from '@mosaik/node'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { sanitize } from '../../terminal/text.ts'
import { formatBytes } from '../../terminal/units.ts'
import type { Differences } from '../collections/replace.ts'
import type { SavedCollection } from './file.ts'

/** The restore of one collection. */
export interface Step {
  readonly saved: SavedCollection
  readonly target: CollectionState
  /** An estimate of the memory that the step frees, in bytes. It is negative if the collection grows. */
  readonly freed: number
  /** What the check has found to do. */
  readonly planned: Differences
}

/** The memory that an entry of a Map takes beyond its stored bytes. A Map's `bytes` also count leased entries, which stay. */
const MAP_ENTRY_BYTES = 48

/** Estimates `Step.freed`: the difference in stored bytes, and what the entries that go take beyond those. */
export function freedBy({ items, entries }: SavedCollection, { kind, size, bytes = 0 }: CollectionState, current: Uint8Array): number {
  const overhead = kind === 'map' ? MAP_ENTRY_BYTES : Math.max(0, bytes - current.length) / Math.max(1, size)
  return current.length - items.length + overhead * Math.max(0, size - entries)
}

/** Whether making room removes entries that must be written again. */
export function isRefilled({ saved: { kind, items, extra = items }, planned }: Step): boolean {
  return kind === 'vec' ? planned.written > 0 : (kind === 'work-queue' || kind === 'topic') && items.length + extra.length > 0
}

/**
 * Returns the steps that must make room ahead of all writes, because a voter is at its memory limit. Throws `ERR_FULL` if
 * that voter would stay there, so that a list, queue or topic could not be refilled.
 */
export function stepsToShrink(steps: readonly Step[], { nodes, groups }: Overview): ReadonlySet<Step> {
  const shrinking = new Set<Step>()
  for (const { peerId, name, report } of nodes) {
    const { used = 0, limit = Infinity } = report?.memory ?? {}
    if (used < limit) continue
    const votesIn = groups.filter(({ members }) => members.some((each) => each.peerId === peerId && each.standing === 'voter'))
    const own = steps.filter(({ target }) => votesIn.some(({ id }) => id === target.group))
    if (own.some(isRefilled) && own.reduce((left, { freed }) => left - freed, used) >= limit)
      throw new MosaikError(
        'ERR_FULL',
        `nothing was changed, since ${sanitize(name)} would stay above its memoryLimit of ${formatBytes(limit)}; remove other data, or raise the limit`,
      )
    for (const step of own) if (step.target.size > 0 && (step.freed > 0 || !isRefilled(step))) shrinking.add(step)
  }
  return shrinking
}
