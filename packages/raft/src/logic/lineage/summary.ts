import { majorityOf } from '../configuration.ts'
import type { State } from '../state.ts'
import type { Index, LineageId } from '../types.ts'
import { everyVoterKnows, STAMPS_VERSION } from '../versions.ts'
import type { LineageSummary, Lineage } from './lineage.ts'

/** The facts about a lineage's origin that are needed to work out which of its commands another lineage lacks. */
export interface Ancestry extends Pick<LineageSummary, 'id' | 'ancestors' | 'took'> {
  readonly forks: readonly Index[]
}

export function lineageSummaryOf(s: State, id: LineageId): LineageSummary {
  const { log, holdings } = s
  const { configuration, binding } = log
  const { forks, ...ancestry } = ancestryOf(id, binding.line, binding.took)
  const durable = configuration.voters.filter((voter) => voter.durable).length >= majorityOf(configuration)
  const claim = { ...ancestry, commands: log.commandsUpTo(s.commit), durable }
  if (holdings === undefined) return claim
  return { ...claim, handover: { mergesStates: holdings.hasStamps && everyVoterKnows(s, STAMPS_VERSION), first: holdings.first, forks } }
}

/**
 * Returns the ancestry of lineage `id`. `line` lists the lineages whose entries are in the log of `id`, oldest first.
 * `took` lists the lineages that `id` has absorbed in merges.
 */
export function ancestryOf(id: LineageId, line: readonly Lineage[], took: readonly LineageId[]): Ancestry {
  const ancestors = line.map((each) => each.id).filter((each) => each !== id)
  return { id, ancestors, took, forks: ancestors.map((_, i) => line[i + 1]?.shared ?? 0) }
}

/**
 * Returns how much of lineage `a`'s log is already in lineage `b`, as an index in `a`'s log. `b` is known to have every
 * command up to that index. It may have inherited those commands from a common ancestor, or received them in an earlier
 * merge.
 */
export function sharedIndex(a: Ancestry, b: Ancestry): Index {
  const shared = [...a.ancestors, a.id].map((lineage, i) => {
    const inOther = lineage === b.id || b.took.includes(lineage) ? Infinity : (b.forks[b.ancestors.indexOf(lineage)] ?? 0)
    return Math.min(a.forks[i] ?? Infinity, inOther)
  })
  return Math.max(...shared)
}
