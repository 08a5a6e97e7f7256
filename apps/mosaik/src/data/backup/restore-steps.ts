/** The steps of a restore, and their effect on the replicas' memory. */
import { CHARGED_BYTES, formatOf, lifetimesOf, type SplitSnapshot } from '@mosaik/collections/internal'
import { MosaikError } from '@mosaik/node'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { sanitize } from '../../terminal/text.ts'
import { formatBytes } from '../../terminal/units.ts'
import { hasAdapter } from '../collections/kinds.ts'
import type { Differences } from '../collections/replace.ts'
import type { SavedCollection } from './file.ts'

/** The restore of one collection. */
export interface Step {
  readonly inFile: SavedCollection
  /** The part of `inFile` that had not expired when the restore began. */
  readonly saved: SavedCollection
  readonly target: CollectionState
  /** The secret that opens the target, if it has one. */
  readonly secret: string | undefined
  /** An estimate of the memory that the step frees, in bytes. It is negative if the collection grows. */
  readonly freed: number
  /** The numbers of entries to write and to remove, as counted before the restore began. */
  readonly planned: Differences
}

/** Estimates `Step.freed`. Like a restore, `current` leaves out the leased entries of a Map. */
export function freedBy(saved: SavedCollection, { size, bytes = 0 }: CollectionState, current: SplitSnapshot): number {
  const { count, items, withLeased = items, overhead: typical = formatOf(saved.kind)?.overhead ?? 0 } = current
  const ttlBytes = ({ extra }: Pick<SplitSnapshot, 'extra'>): number =>
    saved.kind === 'map' ? CHARGED_BYTES.ttl * lifetimesOf(extra).size : 0
  // The reported bytes tell what the present entries take. For new ones, there are only typical figures.
  const overhead = count > saved.entries ? Math.max(0, bytes - withLeased.length - ttlBytes(current)) / Math.max(size, count) : typical
  return items.length - saved.items.length + ttlBytes(current) - ttlBytes(saved) + overhead * (count - saved.entries)
}

/** Whether shrinking removes entries that must be written again. */
export function isRefilled({ saved: { kind, items, extra = items }, planned }: Step): boolean {
  return kind === 'vec' ? planned.written > 0 : !hasAdapter(kind) && items.length + extra.length > 0
}

/**
 * Returns the steps that must shrink ahead of all writes, because a voter is at its memory limit. Throws `ERR_FULL` if
 * that voter would stay there, so that a list, queue or topic could not be refilled.
 */
export function stepsToShrink(steps: readonly Step[], { nodes, groups }: Overview): ReadonlySet<Step> {
  const shrinking = new Set<Step>()
  for (const { peerId, name, report } of nodes) {
    const { used = 0, limit = Infinity } = report?.memory ?? {}
    if (used < limit) continue
    const votesIn = groups.filter(({ members }) => members.some((each) => each.peerId === peerId && each.standing === 'voter'))
    // Any node can list this one as a member of its own group, so only this node's report says which groups take its memory.
    const held = votesIn.filter((group) => report?.groups.some(({ id }) => id === group.id))
    const own = steps.filter(({ target }) => held.some(({ id }) => id === target.group))
    if (own.some(isRefilled) && own.reduce((left, { freed }) => left - freed, used) >= limit)
      throw new MosaikError(
        'ERR_FULL',
        `nothing was changed, since by an estimate ${sanitize(name)} would stay above its memoryLimit of ${formatBytes(limit)}; clear a large collection first, or raise the limit`,
      )
    for (const step of own) if (step.target.size > 0 && (step.freed > 0 || !isRefilled(step))) shrinking.add(step)
  }
  return shrinking
}
