/**
 * Both leaders of a merge must reach the same verdict, whatever their releases. So the rules of `precedence.ts` never
 * change. A further rule shapes the summary that a leader sends, its claim, so that those rules give the outcome of `decideFork`.
 */
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import { guardsDisks, standsOnBackup } from './fork-outcome.ts'
import { carriesWrites, forkPolicyOf } from './fork-policy.ts'
import type { LineageSummary } from './lineage.ts'
import { hasGivenUp } from './origin.ts'
import type { Posture } from './state.ts'
import { lineageSummaryOf } from './summary.ts'

/** Decides how this lineage presents itself to the one that has sent the claim `other`. */
export function postureTowards(s: State, id: LineageId, other: LineageSummary): Posture {
  const { log, holdings, options } = s
  const policy = forkPolicyOf(s)
  // An uncommitted command counts, because it would be acknowledged before a `yield` entry that follows it.
  const own = { ...lineageSummaryOf(s, id), commands: log.commandsUpTo(log.lastIndex) }
  // The other lineage's voters would stop in this one. That is better than to lose commands.
  if ((holdings?.level ?? 0) > other.maxLevel && (policy === 'merge' || own.commands === 0)) return 'defers'
  if (!carriesWrites(policy)) {
    const stands = hasGivenUp(own, other)
    if (stands !== hasGivenUp(other, own)) return stands ? 'insists' : 'defers'
    // A lineage without commands would survive if only its log is pruned, or if it is the parent.
    if (own.commands === 0 && other.commands > 0) return 'defers'
  }
  if (standsOnBackup(own, other, policy, options)) return 'insists'
  return guardsDisks(own, other, policy, options) ? 'withholds' : 'plain'
}

/** Returns the summary with which this lineage negotiates with `other`. */
export function claimTowards(s: State, id: LineageId, other: LineageId): LineageSummary {
  return shaped(lineageSummaryOf(s, id), other, s.merge.postures.get(other) ?? 'plain')
}

function shaped(own: LineageSummary, other: LineageId, posture: Posture): LineageSummary {
  const withheld = { ...own.handover, first: Number.MAX_SAFE_INTEGER }
  switch (posture) {
    case 'plain':
      return own
    case 'defers':
      return { ...own, ancestors: [other], took: [], commands: 0, durable: false, handover: { ...own.handover, first: 0, forks: [0] } }
    case 'withholds':
      return { ...own, handover: withheld }
    case 'insists':
      return { ...own, took: [...own.took, other], handover: withheld }
  }
}
