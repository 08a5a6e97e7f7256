import type { EntryData } from '../entry.ts'
import type { Meet, SnapshotMeta } from '../snapshot/snapshot-meta.ts'
import type { Index, LineageId } from '../types.ts'
import { bareLineage, type Lineage } from './lineage.ts'

/**
 * A lineage's ancestry and merge status, derived from the log entries up to `index`.
 *
 * The merge status is recorded in log entries of kind `meet`, each of which names one lineage. For example, in the log
 * of lineage A:
 * - A first entry that names B is A's promise to absorb B.
 * - A second entry that names B records that the merge is complete.
 * - An entry that names A itself cancels the promise.
 */
export interface Binding {
  /**
   * Index of the log entry that last changed the lineage's ancestry or merge status (the fields below), or 0 if none
   * has.
   */
  readonly index: Index
  /** This lineage's ancestors, oldest first, followed by the lineage itself. Only the latest 16 are kept. */
  readonly line: readonly Lineage[]
  /**
   * The lineage that this one has promised to absorb in a merge. While the promise stands, no other lineage can absorb
   * this one.
   */
  readonly bound: LineageId | undefined
  /** Ids of the lineages that this one has most recently absorbed in merges, oldest first. */
  readonly took: readonly LineageId[]
}

/**
 * Maximum length of each of a lineage's two lists: its ancestors (`Binding.line`), and the lineages that it has
 * absorbed in merges (`Binding.took`). Adding to a full list drops the oldest item.
 */
const MAX_KNOWN = 16

export const UNBOUND: Binding = { index: 0, line: [], bound: undefined, took: [] }

/** Returns the lineage's ancestry and merge status after an entry, or undefined if the entry changes neither. */
export function bindingAfter(before: Binding, index: Index, data: EntryData): Binding | undefined {
  const { line, bound, took } = before
  if (data.kind === 'founding') {
    return { index, line: [...line, bareLineage({ ...data, id: data.lineage })].slice(-MAX_KNOWN), bound: undefined, took }
  }
  if (data.kind !== 'meet') return undefined
  if (data.other === line.at(-1)?.id) return { index, line, bound: undefined, took }
  if (data.other !== bound) return { index, line, bound: data.other, took }
  return { index, line, bound: undefined, took: [...took.filter((each) => each !== bound), bound].slice(-MAX_KNOWN) }
}

/**
 * Returns the two fields of a snapshot's metadata that describe the history of a lineage. `ancestors` lists the
 * lineages that it descends from. `meets` lists the lineages that it has absorbed in merges, or is about to absorb.
 * `bindingOf` is the inverse.
 */
export function snapshotFieldsOf({ index, line, bound, took }: Binding): Pick<SnapshotMeta, 'meets' | 'ancestors'> {
  const ancestors = line.slice(0, -1)
  return { meets: meetsOf({ index, bound, took }), ...(ancestors.length > 0 && { ancestors }) }
}

/**
 * Builds the `meets` field of a snapshot's metadata, which lists this lineage's merges. It has one record for each
 * lineage that this one has absorbed (`took`), and one for the lineage that it has promised to absorb next (`bound`).
 *
 * In each record, `facts.id` repeats the other lineage's id. This lets `bindingOf` tell these records from those of
 * protocol version 1, which it must skip. Version 1 used the same format, but set `facts.id` to the id of the
 * snapshot's own lineage.
 */
function meetsOf({ index, bound, took }: Pick<Binding, 'index' | 'bound' | 'took'>): Meet[] {
  const meet = (other: LineageId, isBound: boolean, entries: Index): Meet => ({
    other,
    facts: { id: other, commands: 0, entries, quorum: isBound },
  })
  const meets = took.map((other, i) => meet(other, false, i))
  return bound === undefined ? meets : [...meets, meet(bound, true, index)]
}

export function bindingOf({ lineage, index, meets, ancestors = [] }: SnapshotMeta): Binding {
  const known = meets.filter(({ other, facts }) => facts.id === other)
  const took = known.filter(({ facts }) => !facts.quorum).sort((a, b) => a.facts.entries - b.facts.entries)
  const bound = known.find(({ facts }) => facts.quorum)?.other
  return { index, line: [...ancestors, lineage], bound, took: took.map(({ other }) => other) }
}
