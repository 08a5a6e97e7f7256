import type { PeerId } from '@mosaik/core'
import type { Peer } from './peer.ts'
import { isVoterPeer, type State } from './state.ts'

// An idle group becomes quiescent: it stops sending heartbeats. This happens once all followers are up to date and have
// agreed to it. A follower then treats any traffic on its bond with the leader's node as a heartbeat. (A bond is the
// link between two nodes, shared by all their groups.) A quiescent leader that steps down tells its followers
// explicitly.

/**
 * Whether all followers have the whole log and nothing is pending. The leader can then propose that the group stop
 * sending heartbeats (become quiescent).
 */
export function isFullyReplicated(s: State): boolean {
  const { leading, log, commit, reads } = s
  if (leading === undefined || commit !== log.lastIndex || leading.transfer !== undefined || s.closing !== undefined) return false
  if (reads.round !== undefined || s.absences.size > 0 || s.writes.length > 0 || s.heard === undefined) return false
  // Do not let the group become quiescent (idle, without heartbeats) during a merge. A quiescent group gets few timer
  // ticks, and its clock advances only with ticks, so the merge's timeouts would fire late.
  if (s.now < s.merge.expectsStateUntil || log.binding.bound !== undefined) return false
  for (const peer of s.peers.values()) {
    const { progress, isLeaving } = peer
    if (progress === undefined || isLeaving || progress.state !== 'replicate') return false
    if (progress.match !== commit || progress.commitSent !== commit || awaitsVote(s, peer)) return false
  }
  return s.peers.size > 0
}

/**
 * Whether a new peer is still waiting for `newcomerDelay` to pass before it becomes a voter. Meanwhile the group must
 * not become quiescent (idle, without heartbeats). A quiescent group gets few timer ticks, so its clock runs slowly and
 * the peer would wait too long.
 */
function awaitsVote(s: State, peer: Peer): boolean {
  if (peer.introduction?.preference === 'observer' || isVoterPeer(s, peer)) return false
  return peer.isNewcomer(s.now, s.options.timing.newcomerDelay)
}

/** Ends quiescence on the leader. Heartbeats resume until all followers have agreed to quiesce again. */
export function unquiesce(s: State): void {
  s.isQuiescent = false
  for (const peer of s.peers.values()) peer.isQuiescent = false
}

/** Makes the leader quiescent if all followers have agreed to it. */
export function tryQuiesce(s: State): void {
  if (!isFullyReplicated(s)) return
  for (const peer of s.peers.values()) if (!peer.isQuiescent) return
  s.isQuiescent = true
}

/**
 * Whether a quiescent (idle) member can skip ticks. The member must have nothing pending, and its bonds (links to
 * peers) must have been active within the last `ms`. A leader checks all its bonds, a follower only the one with its
 * leader. `heard` maps each peer to the milliseconds since its bond was last active.
 */
export function canQuiesce(s: State, heard: ReadonlyMap<PeerId, number>, ms: number): boolean {
  if (!s.isQuiescent || s.closing !== undefined || s.reads.asked !== undefined || s.installing !== undefined) return false
  const isOnTime = (peerId: PeerId): boolean => (heard.get(peerId) ?? Infinity) < ms
  if (s.leading === undefined) return s.leader !== undefined && isOnTime(s.leader)
  for (const peerId of s.peers.keys()) if (!isOnTime(peerId)) return false
  return true
}

/**
 * Counts any traffic on the link to a peer (its bond) as contact with that peer. This applies only while the group is
 * quiescent: idle, and sending no heartbeats. `heard` holds the milliseconds since each bond was last active.
 */
export function noteBondActivity(s: State, heard: ReadonlyMap<PeerId, number> | undefined): void {
  s.heard = heard
  if (!s.isQuiescent || heard === undefined) return
  if (s.leading !== undefined) {
    for (const peer of s.peers.values()) peer.lastContactAt = Math.max(peer.lastContactAt, s.now - (heard.get(peer.id.peerId) ?? Infinity))
  } else if (s.leader !== undefined) {
    // Work out the last contact with the leader from how long the link to it has been silent. The core's own clock
    // lags, because an idle group gets few ticks. Trust the link's silence only up to half an election timeout: a
    // longer one may come from a stall of this process.
    const silence = heard.get(s.leader) ?? Infinity
    const counted = Math.max(s.now - s.lastContactAt, s.options.timing.electionTimeout / 2)
    s.lastContactAt = s.now - Math.min(silence, counted)
  }
}
