import type { LineageSummary } from './lineage.ts'
import { sharedIndex } from './summary.ts'

/**
 * Whether lineage `b` could absorb lineage `a` without losing any of `a`'s writes. That is true in either of these
 * cases:
 * - Both lineages can merge their states.
 * - The log of `a` still has all the commands that `b` lacks, so that they can be resubmitted to `b`.
 */
export function canHandOver(a: LineageSummary, b: LineageSummary): boolean {
  if (a.handover.mergesStates && b.handover.mergesStates) return true
  return a.handover.first <= 1 + sharedIndex({ ...a, forks: a.handover.forks }, { ...b, forks: b.handover.forks })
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
 * 1. Avoid losing writes. If only one lineage can be absorbed without loss, the other one survives.
 * 2. An ancestor outranks a lineage that was forked from it, directly or indirectly. So does a lineage that has
 *    absorbed such an ancestor.
 * 3. A lineage with commands outranks an empty one.
 * 4. A lineage on disk outranks one in memory.
 *
 * The rules use only facts that rarely change while the two leaders negotiate the merge.
 */
export function outranks(a: LineageSummary, b: LineageSummary): boolean {
  if (canHandOver(a, b) !== canHandOver(b, a)) return canHandOver(b, a)
  const isAncestor = coversAncestorOf(a, b)
  if (isAncestor !== coversAncestorOf(b, a)) return isAncestor
  if (a.commands > 0 !== b.commands > 0) return a.commands > 0
  return a.durable && !b.durable
}

export function coversAncestorOf(a: LineageSummary, b: LineageSummary): boolean {
  return b.ancestors.some((each) => each === a.id || a.took.includes(each))
}
