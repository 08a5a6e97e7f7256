import { noteAbsences } from './absence.ts'
import { forgetAudit } from './audit.ts'
import { driveBridge } from './bridge.ts'
import type { PeerId } from '@mosaik/core'
import { hearByBonds, isQuiet, wake } from './idle.ts'
import { isVoter, majorityOf } from './configuration.ts'
import { remindLeader } from './departure.ts'
import { mayStand, preCampaign } from './election.ts'
import { driveFounding } from './founding.ts'
import { driveMeeting } from './meeting.ts'
import { driveRecovery } from './recovery.ts'
import { driveSuccession } from './succession.ts'
import { isSettled, reviewMembership } from './membership.ts'
import { retryReads } from './read-index.ts'
import { sendHeartbeats } from './replication.ts'
import { becomeFollower, setLeader } from './role.ts'
import { proposeMark } from './snapshots.ts'
import { watchStore } from './stall.ts'
import { hasQuorumOf, isVoterPeer } from './state.ts'
import type { Leadership, State } from './state.ts'
import { ageVacancy } from './vacancy.ts'

/** Appends replace heartbeats for at most this many intervals, since only a heartbeat compares the hashes of the logs. */
const MAX_INTERVALS = 4

/** Time passes. A node that stood still for long has not been left alone for long. */
export function onTick(s: State, elapsed: number, heard: ReadonlyMap<PeerId, number> | undefined): void {
  s.now += Math.min(elapsed, s.options.timing.heartbeatInterval)
  ageVacancy(s, elapsed)
  hearByBonds(s, heard)
  if (s.leading !== undefined) lead(s, s.leading)
  else if (s.lineage !== undefined) follow(s)
  else driveFounding(s)
  driveMeeting(s)
  driveSuccession(s)
  driveRecovery(s)
  retryReads(s)
  forgetAudit(s)
  watchStore(s)
  remindLeader(s)
}

function lead(s: State, leading: Leadership): void {
  if (!hasQuorum(s, leading)) return becomeFollower(s, s.term, undefined)
  if (s.isIdle && !isQuiet(s)) wake(s)
  if (!s.isIdle && isHeartbeatDue(s, leading)) sendHeartbeats(s)
  noteAbsences(s)
  proposeMark(s)
  reviewMembership(s)
}

/** Appends that every follower receives and acknowledges do what a heartbeat would, unless a read or a change of voters waits for one. */
function isHeartbeatDue(s: State, leading: Leadership): boolean {
  const { heartbeatInterval } = s.options.timing
  const elapsed = s.now - leading.heartbeatAt
  if (elapsed < heartbeatInterval) return false
  if (elapsed >= MAX_INTERVALS * heartbeatInterval || s.reads.round !== undefined || s.peers.size === 0) return true
  for (const { progress } of s.peers.values()) if (progress?.hasReplicatedAfter(s.now - heartbeatInterval) !== true) return true
  return !isSettled(s)
}

function follow(s: State): void {
  const silence = s.now - s.heardAt
  noteAbsences(s)
  driveBridge(s)
  if (s.leader !== undefined && silence >= s.options.timing.electionTimeout) setLeader(s, undefined)
  if (silence >= s.patience && mayStand(s)) preCampaign(s)
}

/** Whether a majority, and `quorum` members, have been heard within an election timeout (th. 6.2). */
function hasQuorum(s: State, leading: Leadership): boolean {
  const { electionTimeout } = s.options.timing
  if (s.now - leading.since < electionTimeout) return true
  let heard = isVoter(s.log.configuration, s.options.me) ? 1 : 0
  for (const peer of s.peers.values()) if (isVoterPeer(s, peer) && s.now - peer.heardAt < electionTimeout) heard++
  if (heard < majorityOf(s.log.configuration)) return false
  return hasQuorumOf(s, (peer) => peer.progress !== undefined && s.now - peer.heardAt < electionTimeout)
}
