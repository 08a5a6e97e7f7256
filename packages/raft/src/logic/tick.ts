import type { PeerId } from '@mosaik/core'
import { isVoter, majorityOf } from './configuration.ts'
import { forgetAudit } from './divergence.ts'
import { mayStand, preCampaign } from './election.ts'
import { driveBridge, watchStore } from './leader-transfer.ts'
import { driveFounding } from './lineage/bootstrap.ts'
import { driveSuccession } from './lineage/merge-handoff.ts'
import { driveMeeting } from './lineage/merge.ts'
import { driveRecovery } from './lineage/recovery.ts'
import { noteAbsences } from './membership/absence.ts'
import { remindLeader } from './membership/departure.ts'
import { isSettled, reviewMembership } from './membership/reconfiguration.ts'
import { ageVacancy } from './membership/vacancy.ts'
import { hearByBonds, isQuiet, wake } from './quiescence.ts'
import { retryReads } from './read-index.ts'
import { sendHeartbeats } from './replication.ts'
import { becomeFollower, setLeader } from './role.ts'
import { proposeMark } from './snapshot.ts'
import { hasQuorumOf, isVoterPeer, type Leadership, type State } from './state.ts'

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
