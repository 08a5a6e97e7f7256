import { countDurable, majorityOf } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { isSilent } from './follower-health.ts'
import { isOfOtherLineage, reachesEnoughMembers } from './reachability.ts'

/**
 * Returns the peers that are not leaving the group, and that belong to this lineage or are about to join it. On a
 * leader, the result omits unresponsive voters. Unresponsive learners are included, because a learner may respond late
 * while it catches up.
 */
export function stayingPeers(s: State): Peer[] {
  return [...s.peers.values()].filter((peer) => {
    if (peer.isLeaving) return false
    if (isOfOtherLineage(s, peer)) return isAboutToFollow(s, peer)
    return s.leading === undefined || !isVoterPeer(s, peer) || !isSilent(s, peer)
  })
}

/**
 * Whether a peer that is still in the parent lineage is expected to join the child lineage that this member now leads.
 * A peer normally joins within a round trip, unless it has log entries that the child did not inherit.
 */
function isAboutToFollow(s: State, { introduction, since }: Peer): boolean {
  if (s.leading === undefined || introduction?.led !== false || introduction.lineage !== s.lineage?.parent) return false
  return s.now - Math.max(since, s.leading.since) < s.options.timing.electionTimeout
}

/** Returns the peers that stay in the group and could lead this lineage once they have caught up. */
export function leaderSuccessors(s: State): Peer[] {
  if (s.log.yieldIndex !== undefined || !reachesEnoughMembers(s)) return []
  const needsDisk = hasDurableMajority(s)
  return stayingPeers(s).filter((peer) => peer.mayVote && (!needsDisk || peer.introduction?.durable === true))
}

/**
 * Whether a majority of the voters keeps its log on disk. Leadership of such a group is never handed to in-memory
 * members; the group waits for the durable voters to return.
 */
export function hasDurableMajority({ log }: State): boolean {
  return countDurable(log.configuration) >= majorityOf(log.configuration)
}

/**
 * Whether the whole group is shutting down: every member that could lead is leaving, this one included. The
 * configuration then stays unchanged, so that any majority of its voters can resume later.
 */
export function isShuttingDown(s: State): boolean {
  if (s.closing === undefined && (s.options.durable || !hasDurableMajority(s))) return false
  return leaderSuccessors(s).length === 0
}
