/**
 * Both leaders of a merge must reach the same verdict, whatever their releases. So the rules of `precedence.ts` never
 * change. A further rule shapes the summary that a leader sends, its claim, so that those rules give the wanted result.
 */
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import type { LineageSummary } from './lineage.ts'
import { discardsCommands, hasBackupUnknownTo, hasGivenUp, prefersDisks } from './origin.ts'
import { prevails } from './precedence.ts'
import type { Posture } from './state.ts'
import { lineageSummaryOf } from './summary.ts'

/** Decides how this lineage presents itself to the one that has sent the claim `other`. */
export function postureTowards(s: State, id: LineageId, other: LineageSummary): Posture {
  const { log, holdings } = s
  // An uncommitted command counts, because it would be acknowledged before a `yield` entry that follows it.
  const own = { ...lineageSummaryOf(s, id), commands: log.commandsUpTo(log.lastIndex) }
  // The other lineage's voters would stop in this one. That is better than to lose commands.
  if ((holdings?.level ?? 0) > other.maxLevel && (holdings?.mergesStates === true || own.commands === 0)) return 'defers'
  return postureOf(s, own, other)
}

/** `s` gives only what all members of the group have in common. */
function postureOf(s: State, own: LineageSummary, other: LineageSummary): Posture {
  const { holdings, options } = s
  const stands = hasGivenUp(own, other)
  if (discardsCommands(s) && stands !== hasGivenUp(other, own)) return stands ? 'insists' : 'defers'
  // A lineage without commands would survive if only its log is pruned, or if it is the parent.
  if (discardsCommands(s) && own.commands === 0 && other.commands > 0) return 'defers'
  if (holdings?.mergesStates !== true && hasBackupUnknownTo(options.groupId, own, other) && outweighs(own, other)) return 'insists'
  // An unrelated lineage in memory would survive once it has pruned its log, and the stored state would be dropped.
  const isStranger = !other.durable && !own.ancestors.includes(other.id) && !other.ancestors.includes(own.id)
  const wouldLoseData = own.durable && own.commands > 0 && holdings?.resubmits === false
  return prefersDisks(s) && isStranger && wouldLoseData ? 'withholds' : 'plain'
}

/** Whether `a` would continue if its leader and that of `b` negotiated a merge. Neither summary may be shaped. */
export function winsMerge(s: State, a: LineageSummary, b: LineageSummary): boolean {
  return prevails(shaped(a, b.id, postureOf(s, a, b)), shaped(b, a.id, postureOf(s, b, a)))
}

/** No number of commands says how much a backup holds, so only another backup is weighed against it. */
function outweighs(restored: LineageSummary, other: LineageSummary): boolean {
  if (restored.durable !== other.durable) return restored.durable
  return other.backupIndex === undefined || restored.commands + (restored.backupIndex ?? 0) > other.commands + other.backupIndex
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
