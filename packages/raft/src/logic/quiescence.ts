import type { PeerId } from '@mosaik/core'
import { hasRecentAbsence } from './membership/absence.ts'
import { isNewlyMixed } from './membership/mixed-fleet.ts'
import { isOfOtherLineage } from './membership/reachability.ts'
import type { Peer } from './peer.ts'
import { isVoterPeer, type Leadership, type State } from './state.ts'

// This file lets an idle group stop sending heartbeats. Such a group is called quiescent. A group becomes quiescent
// once all followers are up to date and have agreed to it.
//
// A follower still needs to know that the leader is alive. So it treats any traffic on its link to the leader's node
// (the bond) as a heartbeat. All groups of the two nodes share that link.
//
// The traffic shows only that the node is alive, not that it still leads. A quiescent leader that steps down must
// therefore tell its followers explicitly.

/**
 * Whether all followers have the whole log and nothing is pending. The leader can then propose that the group stop
 * sending heartbeats (become quiescent).
 */
export function isFullyReplicated(s: State): boolean {
  const { leading, log, commit, reads } = s
  if (leading === undefined || commit !== log.lastIndex || leading.transfer !== undefined || s.closing !== undefined) return false
  if (reads.round !== undefined || hasRecentAbsence(s) || s.writes.length > 0 || s.heard === undefined) return false
  // A quiescent group gets few ticks, so the steps and timeouts of a merge would come late.
  if (log.binding.bound !== undefined || log.yieldIndex !== undefined) return false
  for (const peer of s.peers.values()) {
    const { progress, isLeaving } = peer
    if (progress === undefined || isLeaving || progress.state !== 'replicate') return false
    if (progress.match !== commit || progress.commitSent !== commit || awaitsVote(s, peer)) return false
  }
  return s.peers.size > 0 && !isNewlyMixed(s, 0)
}

/** Whether a new peer still waits for `newcomerDelay`. The core's clock would run slow in a quiescent group. */
function awaitsVote(s: State, peer: Peer): boolean {
  if (peer.introduction?.preference === 'observer' || isVoterPeer(s, peer)) return false
  return peer.isNewcomer(s.now, s.options.timing.newcomerDelay)
}

/** Ends quiescence on the leader. Heartbeats resume until all followers have agreed to quiesce again. */
export function unquiesce(s: State): void {
  s.isQuiescent = false
  for (const peer of s.peers.values()) peer.isQuiescent = false
}

/**
 * Makes the leader quiescent, which means that it stops sending heartbeats while the group is idle. This happens only
 * if the log is fully replicated and all followers have agreed.
 */
export function tryQuiesce(s: State): void {
  if (!isFullyReplicated(s)) return
  for (const peer of s.peers.values()) if (!peer.isQuiescent) return
  s.isQuiescent = true
  if (s.leading !== undefined) s.leading.quiescentUntil = Infinity
}

/**
 * Whether a member of an idle (quiescent) group can skip ticks. It can if it has nothing pending, and its links to
 * other members were active within the last `ms`. A leader checks the links to all peers, and a follower only the link
 * to its leader.
 *
 * The links are checked because an idle group sends no heartbeats, so only other traffic shows that a peer is alive.
 * `heard` maps each peer to the milliseconds since its link was last active.
 */
export function canQuiesce(s: State, heard: ReadonlyMap<PeerId, number>, ms: number): boolean {
  if (!s.isQuiescent || s.closing !== undefined || s.reads.asked !== undefined || s.installing !== undefined) return false
  if (s.applied < s.commit || needsTicks(s)) return false
  const isOnTime = (peerId: PeerId): boolean => (heard.get(peerId) ?? Infinity) < ms
  if (s.leading === undefined) return s.leader !== undefined && isOnTime(s.leader)
  for (const peerId of s.peers.keys()) if (!isOnTime(peerId)) return false
  return true
}

/** Whether a switch of the rules would wait for the end of `memberGrace`. See `rulesObstacle`. */
function awaitsGrace({ departed, leading, options, uptime }: State): boolean {
  if (departed.size > 0) return true
  return leading !== undefined && (options.rulesVersion ?? 0) > 0 && uptime < options.timing.memberGrace
}

/**
 * Whether a quiescent member has work that advances on ticks: storing its commit index, a divergence check, the wait before a switch
 * of the rules, or negotiating a merge.
 */
export function needsTicks(s: State): boolean {
  if (s.out.owesCommit || s.divergenceCheck !== undefined || awaitsGrace(s)) return true
  return s.merge.heard.size > 0 || s.peers.values().some((peer) => isOfOtherLineage(s, peer))
}

/**
 * Counts any traffic on the link to a peer as contact with that peer, even traffic of other groups. This replaces the
 * group's own heartbeats while the group is idle and sends none (quiescent). `heard` holds, for each peer, the
 * milliseconds since the link was last active.
 */
export function noteBondActivity(s: State, heard: ReadonlyMap<PeerId, number> | undefined): void {
  s.heard = heard
  if (!s.isQuiescent || heard === undefined) return
  if (s.leading !== undefined) {
    for (const peer of s.peers.values()) peer.lastContactAt = Math.max(peer.lastContactAt, s.now - (heard.get(peer.id.peerId) ?? Infinity))
  } else if (s.leader !== undefined) {
    // In an idle group, the leader sends no Raft heartbeats, so any activity on the link to the leader counts as
    // contact. Set `lastContactAt` from how long that link has been silent (`silence`). The Raft core cannot measure
    // this itself: its clock advances only on ticks, and an idle group gets few of them.
    //
    // A long silence does not prove that the leader is gone, because this process itself may have been stalled. So
    // count at most the longer of these two times as silence:
    // - the time since the last contact, by the core's own clock;
    // - half an election timeout.
    //
    // A leader with the lower id sets the pace of the bond, and acknowledges a beat only with its next one. That wait is
    // not silence, and must not shorten the time for which its event loop may be blocked.
    const wait = s.leader < s.options.me.peerId ? s.options.timing.heartbeatInterval : 0
    const silence = Math.max(0, (heard.get(s.leader) ?? Infinity) - wait)
    const counted = Math.max(s.now - s.lastContactAt, s.options.timing.electionTimeout / 2)
    s.lastContactAt = s.now - Math.min(silence, counted)
  }
}

/**
 * Notes which followers have acknowledged, in the last `elapsed` ms, a beat that was sent while the group was quiescent.
 * `lastContactAt` has such a beat's send time. By that time alone, a distant voter would seem silent whenever the group
 * rests, and would lose and regain its seat for ever.
 */
export function noteIdleBeats(s: State, leading: Leadership, elapsed: number): void {
  if (leading.quiescentUntil === undefined) return
  if (!s.isQuiescent) leading.quiescentUntil = Math.min(leading.quiescentUntil, s.uptime)
  const { heartbeatInterval } = s.options.timing
  // Ticks may have been skipped. Only a leader of two voters must assume the worst, to act before it steps down.
  const sinceTick = s.log.configuration.voters.length > 2 ? Math.min(elapsed, heartbeatInterval) : elapsed
  for (const [peerId, peer] of s.peers) {
    const ago = s.heard?.get(peerId) ?? Infinity
    const sentAt = s.uptime - ago
    // The driver reads its clock separately for `elapsed` and `heard`, so the same beat may seem a little later.
    const isNew = sentAt > (peer.idleBeat?.sentAt ?? -Infinity) + heartbeatInterval / 10
    if (isNew && sentAt <= leading.quiescentUntil) peer.idleBeat = { sentAt, ackedAt: s.now - Math.min(ago, sinceTick) }
  }
}
