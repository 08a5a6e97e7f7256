import type { LineageSummary } from './lineage.ts'
import { sharedIndex } from './summary.ts'

/**
 * Largest number of commands that a lineage can have while its log is certain not to have been pruned.
 *
 * A merge must know whether a log is complete, because pruned commands cannot be resubmitted to the other lineage. A
 * leader normally reports the first index that its log still has. A leader with protocol version 2 does not. Its log
 * counts as complete if its number of commands is within this limit.
 */
const UNPRUNED_COMMANDS = 4_096

/**
 * Whether lineage `b` could absorb lineage `a` without losing any of `a`'s writes. That is true in either of these
 * cases:
 * - Both lineages can merge their states.
 * - The log of `a` still has all the commands that `b` lacks, so that they can be resubmitted to `b`.
 */
export function canHandOver(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover === undefined) return a.commands <= UNPRUNED_COMMANDS
  if (a.handover.mergesStates && b.handover?.mergesStates === true) return true
  return a.handover.first <= 1 + sharedIndex({ ...a, forks: a.handover.forks }, { ...b, forks: b.handover?.forks ?? [] })
}

/**
 * Whether lineage `a` wins a merge and absorbs `b`. The rules of `outranks` decide first. If they tie, the lineage with
 * more commands wins, then the one with the lower id.
 */
export function prevails(a: LineageSummary, b: LineageSummary): boolean {
  if (outranks(a, b) || outranks(b, a)) return outranks(a, b)
  return a.commands === b.commands ? a.id < b.id : a.commands > b.commands
}

/**
 * Whether lineage `a` should survive a merge with `b`, and absorb it. The decision uses only facts that rarely change
 * while the two leaders negotiate the merge. The first rule that separates the two lineages decides:
 * 1. If only one of them can be absorbed without losing writes, the other one survives. This rule is skipped unless the
 *    software of both leaders supports it.
 * 2. If one was forked from the other, directly or indirectly, the ancestor survives. A lineage also counts as the
 *    ancestor if it has absorbed that ancestor.
 * 3. A lineage with commands outranks an empty one.
 * 4. A lineage on disk outranks one in memory.
 */
export function outranks(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover !== undefined && b.handover !== undefined && canHandOver(a, b) !== canHandOver(b, a)) return canHandOver(b, a)
  const [older, younger] = [coversAncestorOf(a, b), coversAncestorOf(b, a)]
  if (older !== younger) return older
  if (a.commands > 0 !== b.commands > 0) return a.commands > 0
  return a.durable && !b.durable
}

/**
 * Whether the merge of two lineages must wait until members run newer software. It must wait if both conditions hold:
 *
 * - Merging now would lose some commands of the absorbed lineage.
 * - An upgrade can prevent that loss. Nothing is lost if both lineages can merge whole states, rather than only
 *   resubmit logged commands. So an upgrade helps if at least one of them can already do so.
 */
export function awaitsUpgrade(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover?.mergesStates !== true && b.handover?.mergesStates !== true) return false
  return prevails(a, b) ? !canHandOver(b, a) : !canHandOver(a, b)
}

function coversAncestorOf(a: LineageSummary, b: LineageSummary): boolean {
  return b.ancestors.some((each) => each === a.id || a.took.includes(each))
}
