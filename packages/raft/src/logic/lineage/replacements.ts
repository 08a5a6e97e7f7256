/**
 * An unsized group cannot tell killed voters from those behind a partition. It continues without them only if it has as many
 * members as before, which no side of a partition has, or if a rollout has evidently replaced them.
 */
import { joinTimeOf } from '../membership/age.ts'
import { isGoneForGood, isOfOtherLineage, missingVoters } from '../membership/reachability.ts'
import type { State } from '../state.ts'
import type { MemberId } from '../types.ts'
import { peakHeadcount } from './headcount.ts'

/** A replacement has joined within this time before the loss, in ms. */
const ROLLOUT_MS = 600_000
/** A replacement is at least this much younger than every silent voter, in ms. Members that start together replace nobody. */
const GENERATION_MS = 60_000

/** Returns the time by the clock that has dated this member's incarnation, in ms. */
export function wallTimeOf({ options, uptime }: Readonly<State>): number {
  return (options.startedAt ?? joinTimeOf(options.me.incarnation)) + uptime
}

/** Returns how many members an unsized group needs to continue without its majority. */
export function membersToContinue(s: State): number {
  const silent = missingVoters(s).filter((voter) => !isGoneForGood(s, voter))
  if (silent.length === 0) return 1
  const normal = Math.max(s.log.configuration.voters.length, peakHeadcount(s))
  const lostAt = s.recovery.lostAt ?? wallTimeOf(s)
  const survivors = joinTimesBefore(s, lostAt)
  const earliest = Math.max(lostAt - ROLLOUT_MS, Math.max(...silent.map(({ incarnation }) => joinTimeOf(incarnation))) + GENERATION_MS)
  const replacements = survivors.filter((joinedAt) => joinedAt >= earliest).length
  // A member that arrives while the loss is being noticed is in no headcount, but must not count twice.
  const during = Math.max(normal, silent.length + survivors.length)
  return Math.min(normal, Math.max(during - replacements, Math.ceil(during / 2)))
}

/**
 * Returns the join times of the present members that joined before the loss. A member that has never had a leader joined after
 * it, and takes all older members for survivors. Each of those judges for itself, and a recovery needs the consent of all.
 */
function joinTimesBefore(s: State, lostAt: number): number[] {
  const { me, preference } = s.options
  const hasHadLeader = s.headcounts.size > 0
  const peers = [...s.peers.values()].filter((peer) => peer.mayVote && !isOfOtherLineage(s, peer)).map(({ id }) => id)
  const timeOf = ({ incarnation }: MemberId): number => joinTimeOf(incarnation)
  const others = peers.map(timeOf).filter((joinedAt) => joinedAt < (hasHadLeader ? lostAt : timeOf(me)))
  return hasHadLeader && preference !== 'observer' ? [...others, timeOf(me)] : others
}
