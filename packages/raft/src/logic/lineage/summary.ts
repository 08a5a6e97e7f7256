import { majorityOf } from '../configuration.ts'
import type { State } from '../state.ts'
import type { Index, LineageId } from '../types.ts'
import { everyVoterKnows, STAMPS_VERSION } from '../versions.ts'
import type { LineageSummary, Lineage } from './lineage.ts'

/** A leader of version 2 does not say how far back its log reaches. With at most this many commands, it has pruned none. */
const UNPRUNED_COMMANDS = 4_096

/** The ancestry of a lineage, as far as it decides which commands another one lacks. */
export interface Ancestry extends Pick<LineageSummary, 'id' | 'ancestors' | 'took'> {
  readonly forks: readonly Index[]
}

export function summaryOf(s: State, id: LineageId): LineageSummary {
  const { log, holdings } = s
  const { configuration, binding } = log
  const { forks, ...ancestry } = ancestryOf(id, binding.line, binding.took)
  const durable = configuration.voters.filter((voter) => voter.durable).length >= majorityOf(configuration)
  const claim = { ...ancestry, commands: log.commandsUpTo(s.commit), durable }
  if (holdings === undefined) return claim
  return { ...claim, handover: { mergesStates: holdings.hasStamps && everyVoterKnows(s, STAMPS_VERSION), first: holdings.first, forks } }
}

/** `line`: the lineages in the log of the one named `id`, oldest first. */
export function ancestryOf(id: LineageId, line: readonly Lineage[], took: readonly LineageId[]): Ancestry {
  const ancestors = line.map((each) => each.id).filter((each) => each !== id)
  return { id, ancestors, took, forks: ancestors.map((_, i) => line[i + 1]?.shared ?? 0) }
}

/** Returns the last index up to which `b` is known to have the commands of `a`. */
export function sharedIndex(a: Ancestry, b: Ancestry): Index {
  const shared = [...a.ancestors, a.id].map((lineage, i) => {
    const inOther = lineage === b.id || b.took.includes(lineage) ? Infinity : (b.forks[b.ancestors.indexOf(lineage)] ?? 0)
    return Math.min(a.forks[i] ?? Infinity, inOther)
  })
  return Math.max(...shared)
}

/** Whether `b` would get everything that `a` holds if `a` yielded to it. */
export function canHandOver(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover === undefined) return a.commands <= UNPRUNED_COMMANDS
  if (a.handover.mergesStates && b.handover?.mergesStates === true) return true
  return a.handover.first <= 1 + sharedIndex({ ...a, forks: a.handover.forks }, { ...b, forks: b.handover?.forks ?? [] })
}

/**
 * Whether `a` continues and `b` yields, when both could commit: the one that outranks the other; otherwise the one with more commands, then
 * the one with the lower id.
 */
export function prevails(a: LineageSummary, b: LineageSummary): boolean {
  if (outranks(a, b) || outranks(b, a)) return outranks(a, b)
  return a.commands === b.commands ? a.id < b.id : a.commands > b.commands
}

/**
 * A lineage that cannot hand over everything comes before one that can, if both leaders know this rule. Then an ancestor, or the lineage that
 * took it in, comes before its descendant; a lineage with commands before an empty one; and one on disk before one in memory. Unlike the
 * number of commands, these facts hardly ever change while two lineages merge.
 */
export function outranks(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover !== undefined && b.handover !== undefined && canHandOver(a, b) !== canHandOver(b, a)) return canHandOver(b, a)
  const [older, younger] = [coversAncestorOf(a, b), coversAncestorOf(b, a)]
  if (older !== younger) return older
  if (a.commands > 0 !== b.commands > 0) return a.commands > 0
  return a.durable && !b.durable
}

/** Whether a merge must wait for an upgrade: one side merges states, and the side that would yield could hand over only some commands. */
export function awaitsUpgrade(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover?.mergesStates !== true && b.handover?.mergesStates !== true) return false
  return prevails(a, b) ? !canHandOver(b, a) : !canHandOver(a, b)
}

function coversAncestorOf(a: LineageSummary, b: LineageSummary): boolean {
  return b.ancestors.some((each) => each === a.id || a.took.includes(each))
}
