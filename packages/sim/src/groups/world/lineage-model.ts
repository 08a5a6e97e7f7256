/** What the manual says about two lineages of a machine that discards commands, from the entries that the stores have seen. */
import type { Index, LineageId } from '@mosaik/raft'
import type { LogMirror } from './mirror.ts'
import type { GroupOracle, LineageRecord, SeenEntry } from './oracle.ts'

/** The part of a lineage that one member has. */
interface HeldLog {
  readonly lineage: LineageId
  readonly last: Index
}

/** The end of the id of a lineage from `recover()` (docs/protocol/groups.md, merging lineages). */
const FORCED = /f{16}[\da-f]{16}$/

/** Returns a lineage's ancestors, oldest first, and then the lineage. */
function lineOf(oracle: GroupOracle, id: LineageId | undefined): LineageRecord[] {
  const record = id === undefined ? undefined : oracle.lineages.get(id)
  return record === undefined ? [] : [...lineOf(oracle, record.parent), record]
}

function entriesOf(line: readonly LineageRecord[]): SeenEntry[] {
  return line.flatMap(({ entries }) => [...entries.values()].flat())
}

const commandsIn = (entries: Iterable<SeenEntry>): number =>
  Iterator.from(entries).reduce((sum, { data }) => sum + (data.kind === 'commands' ? data.payloads.length : 0), 0)

/** Returns the entries with commands that a log of `lineage` has, or has pruned. */
export function commandsOfLog(oracle: GroupOracle, lineage: LineageId, { boundary, entries }: LogMirror): SeenEntry[] {
  const pruned = [...(oracle.lineages.get(lineage)?.committed.values() ?? [])].filter(({ index }) => index <= boundary.index)
  // A client's fence is a batch without commands.
  return [...pruned, ...entries].filter(({ data }) => data.kind === 'commands' && data.payloads.length > 0)
}

/** Returns the ids of the applied changes that a member has, and that the lineage `other` lacks. */
export function changesOnlyIn(oracle: GroupOracle, { lineage, last }: HeldLog, other: LineageId): number[] {
  return [...oracle.changesOf(lineage, last)].map(({ change }) => change.id).filter((id) => !oracle.includes(other, id))
}

/** Whether `heir` descends from `former`, or may have absorbed it. */
function continues(oracle: GroupOracle, heir: LineageId, former: LineageId): boolean {
  const line = lineOf(oracle, heir)
  // What an ancestor has absorbed after the fork is not its child's.
  const inherited = line.flatMap((record, i) => entriesOf([record]).filter(({ index }) => index <= (line[i + 1]?.fork?.index ?? Infinity)))
  return line.some(({ id }) => id === former) || inherited.some(({ data }) => data.kind === 'meet' && data.other === former)
}

/** Whether a recovery in the line of `a` has given up `b`, and any log of that line has had a command since. */
export function mayHaveGivenUp(oracle: GroupOracle, a: LineageId, b: LineageId): boolean {
  const line = lineOf(oracle, a)
  const isRelated = (record: LineageRecord): boolean => continues(oracle, b, record.id)
  return line.some(
    ({ id }, i) =>
      FORCED.test(id) &&
      line.slice(0, i).some(isRelated) &&
      !lineOf(oracle, b).includes(line[i] as LineageRecord) &&
      commandsIn(entriesOf(line.slice(i))) > 0,
  )
}
