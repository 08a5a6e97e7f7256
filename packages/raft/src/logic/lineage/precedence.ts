import type { LineageSummary } from './lineage.ts'
import { sharedIndex } from './summary.ts'

/**
 * Number of commands up to which a lineage's log is certain not to have been pruned. A merge must know that, because
 * pruned commands cannot be resubmitted to the other lineage.
 *
 * The number is needed only for a leader with protocol version 2. Later versions report the first index that their log
 * still has, which shows directly what has been pruned.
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
 * Whether lineage `a` should survive a merge with `b`, and absorb it. The first of these rules that separates the two
 * lineages decides:
 * 1. Avoid losing writes. If only one lineage can be absorbed without loss, the other one survives. This rule applies
 *    only if the software of both leaders supports it.
 * 2. An ancestor outranks a lineage that was forked from it, directly or indirectly. So does a lineage that has
 *    absorbed such an ancestor.
 * 3. A lineage with commands outranks an empty one.
 * 4. A lineage on disk outranks one in memory.
 *
 * The rules use only facts that rarely change while the two leaders negotiate the merge.
 */
export function outranks(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover !== undefined && b.handover !== undefined && canHandOver(a, b) !== canHandOver(b, a)) return canHandOver(b, a)
  const [older, younger] = [coversAncestorOf(a, b), coversAncestorOf(b, a)]
  if (older !== younger) return older
  if (a.commands > 0 !== b.commands > 0) return a.commands > 0
  return a.durable && !b.durable
}

/**
 * Whether the merge of two lineages must wait until members run newer software. It must wait if merging now would lose
 * some commands of the absorbed lineage, and an upgrade can prevent that loss.
 *
 * Nothing is lost if both lineages can merge whole states, rather than only resubmit logged commands. So if one lineage
 * can already merge states, upgrading the members of the other one helps. If neither can, the merge does not wait.
 */
export function awaitsUpgrade(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover?.mergesStates !== true && b.handover?.mergesStates !== true) return false
  return prevails(a, b) ? !canHandOver(b, a) : !canHandOver(a, b)
}

function coversAncestorOf(a: LineageSummary, b: LineageSummary): boolean {
  return b.ancestors.some((each) => each === a.id || a.took.includes(each))
}
