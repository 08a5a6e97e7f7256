import { countDurable, majorityOf } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { isSilent } from './follower-health.ts'
import { isOfOtherLineage, reachesEnoughMembers } from './reachability.ts'

/** Bonded members that are not leaving and have this lineage, or are about to. A leader omits silent voters, but not a learner: a transfer can delay its responses. */
export function stayingPeers(s: State): Peer[] {
  return [...s.peers.values()].filter((peer) => {
    if (peer.isLeaving) return false
    if (isOfOtherLineage(s, peer)) return isAboutToFollow(s, peer)
    return s.leading === undefined || !isVoterPeer(s, peer) || !isSilent(s, peer)
  })
}

/** A member of the parent lineage follows a new child within a round trip, unless it has entries beyond the fork. */
function isAboutToFollow(s: State, { introduction, since }: Peer): boolean {
  if (s.leading === undefined || introduction?.led !== false || introduction.lineage !== s.lineage?.parent) return false
  return s.now - Math.max(since, s.leading.since) < s.options.timing.electionTimeout
}

/** Staying members that could lead this lineage once they have caught up. */
export function leaderSuccessors(s: State): Peer[] {
  if (s.log.yieldIndex !== undefined || !reachesEnoughMembers(s)) return []
  const needsDisk = hasDurableMajority(s)
  return stayingPeers(s).filter((peer) => peer.mayVote && (!needsDisk || peer.introduction?.durable === true))
}

/** Whether most voters are durable. Such a group is not handed to members in memory: it waits until the disks return. */
export function hasDurableMajority({ log }: State): boolean {
  return countDurable(log.configuration) >= majorityOf(log.configuration)
}

/** Whether nobody stays that could lead, this member included. The voters then remain as they are, so that any majority of them can resume. */
export function isShuttingDown(s: State): boolean {
  if (s.closing === undefined && (s.options.durable || !hasDurableMajority(s))) return false
  return leaderSuccessors(s).length === 0
}
