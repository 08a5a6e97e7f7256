import { countDurable, majorityOf } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { isSilent } from './follower-health.ts'
import { isOfOtherLineage, reachesEnoughMembers } from './reachability.ts'

/**
 * Returns the peers that are not leaving and belong to this lineage, or are about to join it. A leader omits silent
 * voters but keeps silent learners, whose responses may be delayed while they catch up.
 */
export function stayingPeers(s: State): Peer[] {
  return [...s.peers.values()].filter((peer) => {
    if (peer.isLeaving) return false
    if (isOfOtherLineage(s, peer)) return isAboutToFollow(s, peer)
    return s.leading === undefined || !isVoterPeer(s, peer) || !isSilent(s, peer)
  })
}

/**
 * Whether a peer in the parent lineage is expected to switch to this new child. It does so within a round trip, unless
 * it has entries beyond the fork.
 */
function isAboutToFollow(s: State, { introduction, since }: Peer): boolean {
  if (s.leading === undefined || introduction?.led !== false || introduction.lineage !== s.lineage?.parent) return false
  return s.now - Math.max(since, s.leading.since) < s.options.timing.electionTimeout
}

/** Returns the staying peers that could lead this lineage once they have caught up. */
export function leaderSuccessors(s: State): Peer[] {
  if (s.log.yieldIndex !== undefined || !reachesEnoughMembers(s)) return []
  const needsDisk = hasDurableMajority(s)
  return stayingPeers(s).filter((peer) => peer.mayVote && (!needsDisk || peer.introduction?.durable === true))
}

/**
 * Whether a majority of the voters is durable. Such a group is never handed to in-memory members; it waits for the
 * durable voters to return.
 */
export function hasDurableMajority({ log }: State): boolean {
  return countDurable(log.configuration) >= majorityOf(log.configuration)
}

/**
 * Whether no member that could lead is staying, this one included. The configuration then stays unchanged, so that any
 * majority of its voters can resume later.
 */
export function isShuttingDown(s: State): boolean {
  if (s.closing === undefined && (s.options.durable || !hasDurableMajority(s))) return false
  return leaderSuccessors(s).length === 0
}
