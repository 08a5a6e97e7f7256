/** What a group does with the writes of a lineage that loses a merge. */
import { hasDurableVoters } from '../configuration.ts'
import type { State } from '../state.ts'

/**
 * - `merge`: its members merge their states into the winner's. Collections do that.
 * - `resubmit`: its members send their commands again.
 * - `keep`: it does not end while the winner lacks one of its commands. Both then stay until an operator chooses: see `conflict.ts`.
 * - `discard`: its commands are dropped and reported.
 */
export type ForkPolicy = 'merge' | 'resubmit' | 'keep' | 'discard'

/**
 * A group that can neither merge nor resubmit keeps its commands if a majority of its voters is on disk, unless the program has chosen
 * forks with `quorum: 1` and no `replicas`. A visitor's copy is never kept. Until the driver has reported, no write counts as lost.
 */
export function forkPolicyOf({ holdings, options, log }: Readonly<State>): ForkPolicy {
  if (holdings?.mergesStates === true) return 'merge'
  if (holdings === undefined || holdings.resubmits) return 'resubmit'
  const mayKeep = (prefersDisks(options) || options.quorum > 1) && options.isVisitor !== true
  return mayKeep && hasDurableVoters(log.configuration) ? 'keep' : 'discard'
}

/** Whether a member takes its writes along when it moves to another lineage. */
export function carriesWrites(policy: ForkPolicy): boolean {
  return policy === 'merge' || policy === 'resubmit'
}

/** Whether stored data wins against that of a lineage in memory. Only a `quorum` without `replicas` turns that off. */
export function prefersDisks(options: State['options']): boolean {
  return options.replicas !== undefined || options.isUnsized === true
}
