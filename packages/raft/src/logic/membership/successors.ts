import { hasDurableVoters } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { isSilent } from './follower-health.ts'
import { isOfOtherLineage, reachesEnoughMembers } from './reachability.ts'

/**
 * Returns the peers that are expected to stay in the group. A peer must meet all of these conditions:
 * - It has not announced that it is leaving.
 * - It belongs to this lineage, or is about to join it.
 * - It is not a voter that has stopped responding. Only a leader checks this. A silent learner still counts as staying,
 *   because a learner may respond late while it catches up.
 */
export function stayingPeers(s: State): Peer[] {
  return [...s.peers.values()].filter((peer) => {
    if (peer.isLeaving) return false
    if (isOfOtherLineage(s, peer)) return isAboutToFollow(s, peer)
    return s.leading === undefined || !isVoterPeer(s, peer) || !isSilent(s, peer)
  })
}

/**
 * Whether a peer is expected to join this member's lineage soon. That is the case if both of these hold:
 * - This member leads a child lineage, which continues a parent lineage that has lost its majority.
 * - The peer is still in the parent lineage, and has no leader there.
 *
 * Such a peer normally joins within a round trip. It may not do so if it has log entries that the child lacks, so the
 * expectation ends after one election timeout.
 */
function isAboutToFollow(s: State, { introduction, since }: Peer): boolean {
  if (s.leading === undefined || introduction?.led !== false || introduction.lineage !== s.lineage?.parent) return false
  return s.now - Math.max(since, s.leading.since) < s.options.timing.electionTimeout
}

/** Returns the peers that stay in the group and could lead this lineage once they have caught up. */
export function leaderSuccessors(s: State): Peer[] {
  if (s.log.yieldIndex !== undefined || !reachesEnoughMembers(s)) return []
  const { durable, quorum } = s.options
  const staying = stayingPeers(s).filter((peer) => peer.mayVote)
  const disks = staying.filter((peer) => peer.introduction?.durable === true)
  if (s.log.configuration.isMixed === true) return disks
  const inMemory = staying.length - disks.length + (durable || s.closing !== undefined ? 0 : 1)
  // So many members in memory are no clients, but the replicas of a release without disks.
  const areReplicas = quorum > 1 && disks.length === 0 && inMemory >= quorum
  return hasDurableVoters(s.log.configuration) && !areReplicas ? disks : staying
}

/**
 * Whether the whole group is shutting down, which means that nobody is left to lead it. Both of these must hold:
 * - This member will not go on leading. Either it is closing, or it keeps its log only in memory while a majority of
 *   the voters keeps theirs on disk.
 * - No peer that could lead the group is staying.
 *
 * During such a shutdown, leaving voters are not removed from the configuration. Any majority of them can therefore
 * restart later and resume the group.
 */
export function isShuttingDown(s: State): boolean {
  if (s.closing === undefined && (s.options.durable || !hasDurableVoters(s.log.configuration))) return false
  return leaderSuccessors(s).length === 0
}
