import type { Version } from '@mosaik/collections'
import type { Applied, GroupOracle } from '../../groups/world/oracle.ts'
import type { CollectionRun } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'

/** Returns the write that was committed at a version, if any. */
export function writeAt(oracle: GroupOracle, { lineage, index }: Version): Applied | undefined {
  return oracle.lineages.get(lineage)?.committed.get(index)?.applied.at(-1)
}

/** Returns the state of the collection at a version, as JSON. */
export function shownAt({ oracle, kind, plan }: Pick<CollectionRun, 'oracle' | 'kind' | 'plan'>, { lineage, index }: Version): string {
  for (let at = index; at > 0; at--) {
    const write = writeAt(oracle, { lineage, index: at })
    if (write !== undefined) return String(write.chain)
    const entry = oracle.lineages.get(lineage)?.committed.get(at)
    const merge = entry && oracle.merges.get(entry)
    if (merge !== undefined) return merge.chain
  }
  return jsonOf(kind.model(plan).shown())
}

export function inWords({ lineage, index }: Version): string {
  return `${index} of ${lineage.slice(0, 8)}`
}

/** Whether the state at version `here` includes the write at version `wanted`. */
export function isPast({ oracle }: CollectionRun, wanted: Version, here: Version): boolean {
  const write = writeAt(oracle, wanted)
  return write !== undefined && here.index >= wanted.index && oracle.isCommittedIn(here.lineage, write.entry)
}

/** Whether a lineage between `wanted` and `here` has inherited the index of `wanted` without knowing it to be committed. */
export function isInDoubt({ oracle }: CollectionRun, wanted: Version, here: Version): boolean {
  let at = oracle.lineages.get(here.lineage)
  for (; at?.parent !== undefined && at.id !== wanted.lineage; at = oracle.lineages.get(at.parent))
    if (wanted.index > (at.shared ?? Infinity)) return true
  return false
}
