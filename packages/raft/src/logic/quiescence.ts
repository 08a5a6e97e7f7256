import type { PeerId } from '@mosaik/core'
import type { Peer } from './peer.ts'
import { isVoterPeer, type State } from './state.ts'

// An idle group becomes quiescent: it stops sending heartbeats. This happens once all followers are up to date and have
// agreed. Any activity on the bond with the leader's node then counts as a heartbeat, and all groups share that bond. A
// leader that steps down still tells its followers.

/** Whether all followers have the whole log and nothing is pending, so that the leader can propose quiescence. */
export function isFullyReplicated(s: State): boolean {
  const { leading, log, commit, reads } = s
  if (leading === undefined || commit !== log.lastIndex || leading.transfer !== undefined || s.closing !== undefined) return false
  if (reads.round !== undefined || s.absences.size > 0 || s.writes.length > 0 || s.heard === undefined) return false
  // Stay active during a merge. A quiescent group gets few ticks, so its clock runs slowly and the merge's deadlines
  // would be delayed.
  if (s.now < s.merge.expectsStateUntil || log.binding.bound !== undefined) return false
  for (const peer of s.peers.values()) {
    const { progress, isLeaving } = peer
    if (progress === undefined || isLeaving || progress.state !== 'replicate') return false
    if (progress.match !== commit || progress.commitSent !== commit || awaitsVote(s, peer)) return false
  }
  return s.peers.size > 0
}

/**
 * Whether a new peer is still waiting for `newcomerDelay` to pass before it becomes a voter. The group must not become
 * quiescent meanwhile: it would get few ticks, so its clock would run slowly.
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
 * Whether a quiescent member can skip ticks. It must have nothing pending, and its bonds must have been active within
 * the last `ms`. A follower checks only the bond with its leader. `heard` maps each peer to the milliseconds since its
 * bond was last active.
 */
export function canQuiesce(s: State, heard: ReadonlyMap<PeerId, number>, ms: number): boolean {
  if (!s.isQuiescent || s.closing !== undefined || s.reads.asked !== undefined || s.installing !== undefined) return false
  const isOnTime = (peerId: PeerId): boolean => (heard.get(peerId) ?? Infinity) < ms
  if (s.leading === undefined) return s.leader !== undefined && isOnTime(s.leader)
  for (const peerId of s.peers.keys()) if (!isOnTime(peerId)) return false
  return true
}

/**
 * Counts activity on a bond as contact with that peer, while the group is quiescent. `heard` has the milliseconds since
 * each bond was last active.
 */
export function noteBondActivity(s: State, heard: ReadonlyMap<PeerId, number> | undefined): void {
  s.heard = heard
  if (!s.isQuiescent || heard === undefined) return
  if (s.leading !== undefined) {
    for (const peer of s.peers.values()) peer.lastContactAt = Math.max(peer.lastContactAt, s.now - (heard.get(peer.id.peerId) ?? Infinity))
  } else if (s.leader !== undefined) {
    // Use the bond's idle time as the time since the last contact with the leader. The core's own clock lags, because a
    // quiescent group gets few ticks. Trust the idle time only up to half an election timeout: a longer silence may
    // come from a stall of this process.
    const silence = heard.get(s.leader) ?? Infinity
    const counted = Math.max(s.now - s.lastContactAt, s.options.timing.electionTimeout / 2)
    s.lastContactAt = s.now - Math.min(silence, counted)
  }
}
