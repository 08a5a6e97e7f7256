import type { EntryData } from '../entry.ts'
import type { Meet, SnapshotMeta } from '../snapshot-meta.ts'
import type { Index, LineageId } from '../types.ts'
import { bareLineage, type Lineage } from './lineage.ts'

/**
 * Where a history comes from, and what it is bound to, by the entries up to `index`. A `meet` entry that names another history binds this one
 * to take it in; the same name again says that this is done, and the history's own id that nothing has come of it.
 */
export interface Binding {
  /** The entry that set it; 0: none. */
  readonly index: Index
  /** This history, after those that it continues, oldest first; the newest 16. */
  readonly line: readonly Lineage[]
  /** The history that is to be taken in. Until that is done this one yields to nobody. */
  readonly bound: LineageId | undefined
  /** The newest histories that have been taken in, oldest first. */
  readonly took: readonly LineageId[]
}

/** Ancestors, and histories taken in, that are remembered. */
const MAX_KNOWN = 16

export const UNBOUND: Binding = { index: 0, line: [], bound: undefined, took: [] }

/** The binding after an entry; undefined where the entry does not change it. */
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

/** For the metadata of a snapshot. */
export function snapshotFieldsOf({ index, line, bound, took }: Binding): Pick<SnapshotMeta, 'meets' | 'ancestors'> {
  const ancestors = line.slice(0, -1)
  return { meets: meetsOf({ index, bound, took }), ...(ancestors.length > 0 && { ancestors }) }
}

/**
 * In the form of the first release, whose members wrote facts of their own history there; entries of this form name the other history in
 * both places.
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
