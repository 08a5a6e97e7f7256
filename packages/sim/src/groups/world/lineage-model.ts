/** What the manual says about two lineages of a machine that discards commands, from the entries that the stores have seen. */
import type { Index, LineageId } from '@mosaik/raft'
import type { GroupOracle, LineageRecord, SeenEntry } from './oracle.ts'

/** The part of a lineage that one member has. */
export interface HeldLog {
  readonly lineage: LineageId
  readonly last: Index
  /** Whether the member's log has lost its first entries. */
  readonly isPruned: boolean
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

/** Returns the ids of the applied changes that a member has, and that the lineage `other` lacks. */
export function changesOnlyIn(oracle: GroupOracle, { lineage, last }: HeldLog, other: LineageId): number[] {
  return [...oracle.changesOf(lineage, last)].map(({ change }) => change.id).filter((id) => !oracle.includes(other, id))
}

/** Whether `heir` descends from `former`, or may have absorbed it. */
export function continues(oracle: GroupOracle, heir: LineageId, former: LineageId): boolean {
  const line = lineOf(oracle, heir)
  // What an ancestor has absorbed after the fork is not its child's.
  const inherited = line.flatMap((record, i) => entriesOf([record]).filter(({ index }) => index <= (line[i + 1]?.fork?.index ?? Infinity)))
  return line.some(({ id }) => id === former) || inherited.some(({ data }) => data.kind === 'meet' && data.other === former)
}

/** Returns the lineages of `a`'s line from the first forced recovery that has left the line of `b`. */
function recoveredLine(oracle: GroupOracle, a: LineageId, b: LineageId): LineageRecord[] {
  const line = lineOf(oracle, a)
  const shared = line.findLastIndex(({ id }) => continues(oracle, b, id))
  const own = shared < 0 ? [] : line.slice(shared + 1)
  const first = own.findIndex(({ id }) => FORCED.test(id))
  return first < 0 ? [] : own.slice(first)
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

/** Says why a member's lineage would win a merge with `other`, if it would whatever the pruning of the other's logs. */
export function whyWins(oracle: GroupOracle, own: HeldLog, other: LineageId, { countsCommands = true } = {}): string | undefined {
  if (continues(oracle, other, own.lineage) || mayHaveGivenUp(oracle, other, own.lineage)) return undefined
  const held = [...(oracle.lineages.get(own.lineage)?.committed.values() ?? [])].filter(({ index }) => index <= own.last)
  const [recovery] = recoveredLine(oracle, own.lineage, other)
  if (recovery !== undefined && commandsIn(held.filter(({ index }) => index > (recovery.fork?.index ?? 0))) > 0)
    return 'its recovery has taken a command, and has given that lineage up'
  const theirs = commandsIn(entriesOf(lineOf(oracle, other)))
  if (theirs === 0 && commandsIn(held) > 0) return 'that lineage has never had a command'
  const isRelated = lineOf(oracle, own.lineage).some(({ id }) => continues(oracle, other, id))
  if (!countsCommands || isRelated || !own.isPruned || commandsIn(held) <= theirs) return undefined
  return `it has ${commandsIn(held)} commands, and that lineage at most ${theirs}`
}
