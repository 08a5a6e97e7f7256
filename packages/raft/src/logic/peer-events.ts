import type { PeerId } from '@mosaik/core'
import { sameMember, voterOf } from './configuration.ts'
import { requestVote } from './election/election.ts'
import { announceDeparture, sendHello } from './hello.ts'
import { discountMember } from './lineage/headcount.ts'
import { lowerPeak } from './lineage/hold.ts'
import { followChild, joinKnownLineage } from './lineage/join.ts'
import { greetLineage } from './lineage/merge.ts'
import { abandonFetch } from './lineage/recovery-fetch.ts'
import { forgetAbsence, noteAbsences, sendAbsences, witnessAbsence } from './membership/absence.ts'
import { probeFollowers } from './membership/follower-health.ts'
import type { DiskUse } from './disk-use.ts'
import type { MemoryUse } from './membership/voter-selection.ts'
import type { Envelope, HelloMessage } from './messages.ts'
import { electionDelayFactor, type Preference } from './options.ts'
import { Peer, type PeerStatus } from './peer.ts'
import { unquiesce } from './quiescence.ts'
import { forgetReadsOf } from './read-index.ts'
import { startReplication } from './replication/replication.ts'
import { randomizeElectionTimeout } from './election/election-timeout.ts'
import { becomeFollower, startFastElection } from './role.ts'
import { noteDeparted } from './rules.ts'
import { presentCommit } from './snapshot/divergence.ts'
import type { State } from './state.ts'
import type { MemberId } from './types.ts'

export function onBondUp(s: State, member: MemberId): void {
  const voter = voterOf(s.log.configuration, member.peerId)
  const peer = new Peer(member, s.now, voter !== undefined)
  peer.commitAtBond = s.commit
  s.peers.set(member.peerId, peer)
  forgetAbsence(s, member)
  // If this member is waiting for this peer's consent to a recovery from a lost majority, discard the pending request.
  // That makes this member ask again. The peer has just reconnected, so the request or its response may have been lost
  // with the previous connection.
  if (s.recovery.ask?.asked.includes(member.peerId) === true) s.recovery.ask = undefined
  if (voter !== undefined && voter.incarnation !== member.incarnation) noteAbsences(s)
  presentCommit(s, peer) // before the hello, to which a leader responds with entries or a snapshot
  sendHello(s, member.peerId)
  if (s.absences.size > 0) sendAbsences(s, member.peerId)
  if (s.closing !== undefined) announceDeparture(s, member.peerId)
}

export function onPeerStatus(
  s: State,
  peerId: PeerId,
  { version, mayLackWrites, quorum = 0, isCalm = false, memoryUse = 0, diskUse = 0, diskRoom }: PeerStatus,
): void {
  const peer = s.peers.get(peerId)
  if (peer === undefined) return
  const isFirst = peer.version === undefined
  peer.version = version
  if (isFirst) sendHello(s, peerId)
  peer.mayLackWrites = mayLackWrites
  peer.quorum = quorum
  peer.isCalm = isCalm
  peer.diskRoom = diskRoom
  setMemoryUse(s, peer, memoryUse, diskUse)
}

/** Records how much memory and disk this member or a peer uses. A quiescent leader wakes, since the voters may have to change. */
export function setMemoryUse(s: State, member: State | Peer, use: MemoryUse, diskUse: DiskUse): void {
  if (use !== member.memoryUse && s.leading !== undefined) unquiesce(s)
  member.memoryUse = use
  member.diskUse = diskUse
}

export function onBondDown(s: State, peerId: PeerId, isBroken: boolean): void {
  s.refused.delete(peerId)
  const peer = s.peers.get(peerId)
  if (peer === undefined) return
  s.peers.delete(peerId)
  noteDeparted(s, peer)
  if (peerId === s.leader) {
    // The leader may come back as a restarted process, which has not agreed to quiesce.
    s.isQuiescent = false
    if (isBroken) startFastElection(s)
  }
  // A quiescent leader gets few ticks, and would notice late that it has lost its majority.
  if (s.leading !== undefined && s.isQuiescent) unquiesce(s)
  s.leading?.reports.delete(peerId)
  forgetReadsOf(s, peerId)
  if (s.recovery.fetching?.peerId === peerId) abandonFetch(s)
  const absence = witnessAbsence(s, peer.id)
  if (absence !== undefined) {
    absence.version = peer.version
    absence.zone = peer.introduction?.zone
    absence.rulesVersion = peer.introduction && (peer.introduction.rulesVersion ?? 0)
    probeFollowers(s)
  }
  noteAbsences(s)
}

export function onPeerRefused(s: State, peerId: PeerId): void {
  onBondDown(s, peerId, false)
  s.refused.add(peerId)
}

/**
 * Handles a member that has announced that it is leaving (`hasLeft`), or whose process has ended. If the member is a
 * voter, what happens depends on where it keeps its log:
 *
 * - In memory: the log is lost, so the voter is marked as gone for good. The other members may then continue without
 *   it.
 * - On disk: the voter is not marked, because it may restart as the same member. If the others continued without it,
 *   the group could split into two histories when it returns.
 */
export function onPeerGone(s: State, member: MemberId, hasLeft: boolean): void {
  const peer = s.peers.get(member.peerId)
  if (peer !== undefined && sameMember(peer.id, member)) {
    if (hasLeft && peer.mayVote) {
      discountMember(s)
      lowerPeak(s)
    }
    onBondDown(s, member.peerId, true)
  }
  const absence = witnessAbsence(s, member)
  if (absence === undefined) return
  absence.hasLeft ||= hasLeft
  absence.isForGood ||= voterOf(s.log.configuration, member.peerId)?.durable === false
}

/** Handles a peer's `hello` message. A leader starts replicating to a peer that has the same lineage, or none yet. */
export function onHello(s: State, peer: Peer, m: Envelope & HelloMessage): void {
  // A new member may be handed the leadership before it has bonds with enough voters.
  if (s.role === 'candidate' && peer.introduction === undefined && !s.votes.has(peer.id.peerId)) requestVote(s, peer)
  peer.applied = m.applied ?? (m.lineage === peer.introduction?.lineage ? peer.applied : 0)
  peer.introduction = m
  if (m.asksApplied === true) sendHello(s, peer.id.peerId, { applied: s.applied })
  s.pinnedFor = Math.max(s.pinnedFor, m.pinnedFor ?? 0)
  peer.leaderlessSince = m.led || m.lineage === undefined || m.lineage !== s.lineage?.id ? undefined : (peer.leaderlessSince ?? s.now)
  // A peer without a leader wakes a quiescent group. If that peer was the leader, it evidently no longer leads.
  if (s.isQuiescent && !m.led) {
    if (s.leading !== undefined) unquiesce(s)
    else if (s.leader === peer.id.peerId) becomeFollower(s, s.term, undefined)
  }
  if (s.lineage === undefined) {
    joinKnownLineage(s)
  } else if (m.origin !== undefined && m.origin.id !== s.lineage.id) {
    peer.progress = undefined
    if (!followChild(s, peer)) greetLineage(s, peer.id.peerId)
  } else startReplication(s, peer, m.last)
}

/**
 * Changes this node's `preference`, but only to one that is more willing to vote and lead. If the node was an observer
 * (a member that never votes), it becomes a learner. The leader learns of the change from this node's next `hello`
 * message, and may then promote it to voter.
 *
 * A less willing `preference` is ignored. Otherwise a voter could turn into an observer, and would still count towards
 * the majority although it never votes.
 */
export function prefer(s: State, preference: Preference): void {
  const before = s.options.preference
  if (electionDelayFactor(preference) >= electionDelayFactor(before)) return
  s.options = { ...s.options, preference }
  // An observer cannot bootstrap, so its time does not count towards the bootstrap delay.
  if (before === 'observer') s.bootstrap.startedAt = s.now
  randomizeElectionTimeout(s)
  s.mustSendHello = true
}
