/** Decides a fork from the true summaries of both lineages. Two leaders reach the same outcome from their claims: see `claim.ts`. */
import type { CoreOptions } from '../options.ts'
import { carriesWrites, type ForkPolicy, prefersDisks } from './fork-policy.ts'
import type { LineageSummary } from './lineage.ts'
import { hasBackupUnknownTo, hasGivenUp } from './origin.ts'
import { canHandOver, coversAncestorOf } from './precedence.ts'

export interface ForkOutcome {
  /** Whether our lineage continues. Under the policy `keep`, the loser yields only if `mayLeaveFor` allows it too. */
  readonly action: 'absorb' | 'yield'
  readonly reason: GroundName | 'lower-id'
}

type GroundName = 'recovery' | 'only-writes' | 'backup' | 'cannot-hand-over' | 'ancestor' | 'has-commands' | 'on-disks' | 'more-commands'
type Ground = (own: LineageSummary, other: LineageSummary, policy: ForkPolicy, options: CoreOptions) => boolean

/** The grounds on which a lineage wins, in descending order of rank. The first that only one side has decides. */
const GROUNDS: Readonly<Record<GroundName, Ground>> = {
  recovery: (own, other, policy) => !carriesWrites(policy) && hasGivenUp(own, other),
  'only-writes': (own, _, policy) => !carriesWrites(policy) && own.commands > 0,
  backup: (own, other, policy, options) => standsOnBackup(own, other, policy, options) && !other.took.includes(own.id),
  'cannot-hand-over': (own, other, policy, options) => {
    if (standsOnBackup(other, own, policy, options)) return false
    return guardsDisks(own, other, policy, options) ? !other.took.includes(own.id) : !canHandOver(own, other)
  },
  ancestor: (own, other) => coversAncestorOf(own, other),
  'has-commands': (own) => own.commands > 0,
  'on-disks': (own) => own.durable,
  'more-commands': (own, other) => own.commands > other.commands,
}

/** Returns what becomes of our lineage in a merge with theirs. Neither summary may be shaped. Only the `options` that all members share count. */
export function decideFork(policy: ForkPolicy, ours: LineageSummary, theirs: LineageSummary, options: CoreOptions): ForkOutcome {
  for (const [reason, holds] of Object.entries(GROUNDS) as [ForkOutcome['reason'], Ground][]) {
    const isOurs = holds(ours, theirs, policy, options)
    if (isOurs !== holds(theirs, ours, policy, options)) return { action: isOurs ? 'absorb' : 'yield', reason }
  }
  return { action: ours.id < theirs.id ? 'absorb' : 'yield', reason: 'lower-id' }
}

/** Whether `own` has started from a backup that `other` lacks. No number of commands says how much a backup holds, so only another backup is weighed against it. */
export function standsOnBackup(own: LineageSummary, other: LineageSummary, policy: ForkPolicy, options: CoreOptions): boolean {
  if (policy === 'merge' || !hasBackupUnknownTo(options.groupId, own, other)) return false
  if (own.durable !== other.durable) return own.durable
  return other.backupIndex === undefined || own.commands + (own.backupIndex ?? 0) > other.commands + other.backupIndex
}

/** Whether `own` has stored commands that it would lose to an unrelated lineage in memory, once that has pruned its log. */
export function guardsDisks(own: LineageSummary, other: LineageSummary, policy: ForkPolicy, options: CoreOptions): boolean {
  const isStranger = !other.durable && !own.ancestors.includes(other.id) && !other.ancestors.includes(own.id)
  return prefersDisks(options) && isStranger && own.durable && own.commands > 0 && !carriesWrites(policy)
}
