import { isVoter } from '../configuration.ts'
import { announceDeparture, sendHello } from '../hello.ts'
import { fetchFrom } from '../lineage/recovery-fetch.ts'
import { onPeerGone } from '../peer-events.ts'
import type { Peer } from '../peer.ts'
import { sendHeartbeats } from '../replication/replication.ts'
import { isVoterPeer, standingOf, type State } from '../state.ts'
import { isUpToDate, type MemberId } from '../types.ts'
import { probeFollowers } from './follower-health.ts'
import { awaitsLastMark, endsAtLastMark, owesLastMark, proposeLastMark } from './last-mark.ts'
import { isOfOtherLineage, reachesEnoughMembers, reachesQuorum } from './reachability.ts'
import { mayLeaveSeated } from './reconfiguration.ts'
import { isShuttingDown, stayingPeers, leaderSuccessors } from './successors.ts'

/** Least time between two reminders. Each makes its receiver tick, so closing members would multiply them. */
const REMINDER_MS = 20

/**
 * Announces to all peers that this member is leaving. With `force`, the member leaves at once without waiting for a
 * handover.
 */
export function beginClosing(s: State, force: boolean): void {
  if (s.closing === undefined) {
    s.closing = s.now
    for (const peerId of s.peers.keys()) announceDeparture(s, peerId)
    if (leaderSuccessors(s).length > 0) probeFollowers(s)
  }
  if (force) depart(s)
}

/**
 * Repeats this member's departure announcement, because the announcement or its response may be lost. The
 * announcement goes to the leader, or to all peers if there is no leader.
 */
export function remindLeader(s: State): void {
  if (s.closing === undefined || s.now < s.remindAt) return
  s.remindAt = s.now + REMINDER_MS
  for (const peerId of s.peers.keys()) {
    if (s.leader === undefined || s.leader === peerId) announceDeparture(s, peerId)
  }
}

/** Lets a closing member leave once it has nothing left to wait for. The driver enforces the timeout. */
export function advanceDeparture(s: State): void {
  if (s.closing !== undefined && s.halted === undefined && !mustStay(s) && !awaitsLastMark(s) && !owesLastMark(s)) depart(s)
}

function mustStay(s: State): boolean {
  if (s.leading !== undefined) return leaderSuccessors(s).length > 0 || laggingPeers(s).length > 0
  if (s.isReleased || s.log.yieldIndex !== undefined) return false
  if (peersBehind(s).length > 0) return true
  if (!reachesEnoughMembers(s) && s.options.preference !== 'observer') return false
  // There is a leader, so stay until it gives this member permission to leave. Even a non-voter waits, because the
  // leader may be promoting it to voter right now, or may be dead.
  if (s.leader !== undefined && s.peers.has(s.leader)) return true
  // There is no leader. Stay if this member is still a voter and an election is possible. Only a leader can remove this
  // member from the voters, and electing one may need this member's vote.
  return holdsVote(s, s.options.me) && reachesQuorum(s) && (s.options.durable ? leaderSuccessors(s) : stayingPeers(s)).length > 0
}

/**
 * Returns the peers that need this leaving member's log entries while there is no leader. These peers stay in the
 * group, and their logs are behind this member's. They fetch the missing entries when they learn that it is leaving.
 */
export function peersBehind(s: State): Peer[] {
  if (s.leader !== undefined) return []
  return stayingPeers(s).filter(
    ({ introduction }) => introduction?.lineage === s.lineage?.id && !isUpToDate(introduction?.last ?? s.log.last, s.log.last),
  )
}

/**
 * Keeps the log entries of a leaving peer from being lost while there is no leader to replicate them. If the peer has
 * entries that this member lacks, this member fetches them. It also tells the peer its own last log index, so that the
 * peer knows whether its entries are still needed.
 */
function helpLeaver(s: State, { id, introduction }: Peer): void {
  if (introduction === undefined || introduction.led || introduction.lineage !== s.lineage?.id) return
  sendHello(s, id.peerId)
  const isFree = s.leader === undefined && s.closing === undefined && s.installing === undefined && s.recovery.fetching === undefined
  if (isFree && s.ended === undefined && !isUpToDate(s.log.last, introduction.last)) fetchFrom(s, id.peerId)
}

/** Whether the member is still a voter. A removed voter counts as one until its removal is committed. */
function holdsVote({ log, commit }: State, member: MemberId): boolean {
  return isVoter(log.configuration, member) || (log.configurationIndex > commit && isVoter(log.formerConfiguration, member))
}

/**
 * Returns the peers that must catch up with the log before this leader leaves.
 *
 * Until they have caught up, the latest entries may exist only on the leader, and could be lost when it leaves. The
 * leader waits for them even if its own log is on disk, because that disk may never be used again.
 */
export function laggingPeers(s: State): Peer[] {
  if (s.leading === undefined) return []
  const disks = [...s.peers.values()].filter((peer) => peer.isLeaving && !peer.isReleased && outlivesLeader(s, peer))
  return [...stayingPeers(s), ...disks].filter(({ progress }) => progress === undefined || progress.match < s.log.lastIndex)
}

/**
 * Whether a leaving peer's disk may end up holding the only copy of the log. That is possible if the peer keeps its log
 * on disk, while this leader keeps it only in memory. The leader's copy is then lost as soon as the leader shuts down
 * too.
 */
function outlivesLeader(s: State, { introduction, progress }: Peer): boolean {
  return !s.options.durable && introduction?.durable === true && progress !== undefined
}

/**
 * Whether this member would still be listed as a voter if it left now, while other members carry on.
 *
 * That would put those members at risk. An absent voter still counts towards the size of a majority but never votes, so
 * they might be unable to form one.
 */
export function leavesVoteBehind(s: State): boolean {
  return !s.isReleased && standingOf(s) === 'voter' && leaderSuccessors(s).length > 0
}

/**
 * Whether this member's in-memory state would be lost if the member left now. That is the case if the member has no
 * leader, and the only peers that remain in the group belong to other lineages. Those peers have no copy of this
 * lineage's state.
 */
export function leavesLastCopy(s: State): boolean {
  if (s.options.durable || s.leader !== undefined || s.log.lastIndex === 0 || stayingPeers(s).length > 0) return false
  return s.peers.values().some((peer) => !peer.isLeaving && isOfOtherLineage(s, peer))
}

/** Whether this member holds the last copy of writes that it has accepted apart from the voters of its parent lineage. */
export function leavesForkBehind(s: State): boolean {
  return !s.options.durable && s.forkedAt !== undefined && s.log.commandsUpTo(s.commit) > s.forkedAt && stayingPeers(s).length === 0
}

function depart(s: State): void {
  if (s.leading !== undefined) {
    sendHeartbeats(s) // Tell the followers the final commit index.
    if (isShuttingDown(s)) for (const peer of s.peers.values()) release(s, peer)
  }
  for (const peerId of s.peers.keys()) s.out.send(peerId, { type: 'departure', isLeaving: false }, 'nothing')
  s.halted = 'left'
  s.out.emit({ type: 'departed' })
}

/**
 * Lets each leaving peer go that has lost its vote or keeps its seat. If the whole group shuts down, all keep theirs.
 */
export function releaseLeavers(s: State): void {
  if (endsAtLastMark(s) && awaitsLastMark(s)) return proposeLastMark(s)
  for (const peer of s.peers.values()) {
    if (!peer.isLeaving || peer.isReleased) continue
    const needed = s.closing === undefined ? peer.leavingIndex : s.log.lastIndex
    if (outlivesLeader(s, peer) && (peer.progress?.match ?? 0) < needed) continue
    if (!holdsVote(s, peer.id) || mayLeaveSeated(s, peer) || (s.closing === undefined && isShuttingDown(s))) {
      proposeLastMark(s)
      release(s, peer)
    }
  }
}

function release(s: State, peer: Peer): void {
  if (!peer.isLeaving) return
  peer.isReleased = true
  s.out.send(peer.id.peerId, { type: 'departure-answer' }, 'nothing')
}

export function onDepartureResponse(s: State): void {
  s.isReleased = s.closing !== undefined && !knowsMissedSuccessor(s)
}

/**
 * Whether the leader shuts the group down although this voter knows a learner that could continue it. A new learner may
 * have no bond with the leader yet. The voter then stays for another election.
 */
function knowsMissedSuccessor(s: State): boolean {
  const isLeaderLeaving = s.leader === undefined || s.peers.get(s.leader)?.isLeaving !== false
  return isLeaderLeaving && standingOf(s) === 'voter' && leaderSuccessors(s).some((peer) => !isVoterPeer(s, peer))
}

/**
 * Handles a message that a peer sends when it leaves the group. `isLeaving` is true for the announcement that it wants
 * to leave, and false for its final goodbye.
 */
export function onDeparture(s: State, peer: Peer, isLeaving: boolean): void {
  if (!isLeaving) return onPeerGone(s, peer.id, true)
  peer.isReleased = false
  helpLeaver(s, peer)
  if (peer.isLeaving) return
  peer.leavingSince = s.now
  peer.leavingIndex = s.log.lastIndex
  if (isVoterPeer(s, peer)) probeFollowers(s)
}
