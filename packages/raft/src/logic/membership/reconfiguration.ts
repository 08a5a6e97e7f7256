import { appendOwn } from '../replication/append.ts'
import { advanceCommit } from '../replication/commit.ts'
import { type Configuration, isVoter, majorityOf, sameMember, type Voter, voterOf, withoutVoter, withVoter } from '../configuration.ts'
import { byReadiness, offerLeadership, transferLeadership } from '../election/leader-transfer.ts'
import type { Peer } from '../peer.ts'
import { sendHeartbeats } from '../replication/replication.ts'
import { isVoterPeer, type State } from '../state.ts'
import { hasRecentAbsence } from './absence.ts'
import { candidateOf, isOverdue, wantedVoters } from './candidates.ts'
import { canCommitWithout, isCaughtUp, isSilent, peerOfVoter } from './follower-health.ts'
import { isNewlyMixed } from './mixed-fleet.ts'
import { isGoneForGood } from './reachability.ts'
import { isShuttingDown, leaderSuccessors, stayingPeers } from './successors.ts'
import { byRank, coreSize, type VoterCandidate, seatCount, type VoterChoice } from './voter-selection.ts'

/** Maximum number of voters that a configuration entry can list. */
const MAX_NAMED = 255

/**
 * Whether the leader may change the voters now. It must have committed an entry of its own term (the erratum to the
 * Raft thesis, 4.1), and no other change may be pending.
 */
function mayReconfigure({ leading, commit, log }: State): boolean {
  if (leading === undefined || leading.transfer !== undefined) return false
  return commit >= leading.start && log.configurationIndex <= commit && log.yieldIndex === undefined
}

/**
 * Whether a voter is leaving, is absent or is about to be replaced. While that is so, the leader checks after every
 * event whether to change the voters, instead of only on ticks.
 */
export function isInTransition(s: State): boolean {
  return s.vacancy !== undefined || hasRecentAbsence(s) || isAnyoneLeaving(s)
}

function isAnyoneLeaving(s: State): boolean {
  if (s.closing !== undefined) return true
  for (const peer of s.peers.values()) if (peer.isLeaving) return true
  return false
}

/**
 * Makes the leader add or remove one voter, if a change is due.
 *
 * The leader never removes itself. If it should no longer be a voter, it transfers leadership, and the new leader then
 * removes it.
 *
 * `responder` is the peer whose heartbeat response triggered this call, if any.
 */
export function reviewMembership(s: State, responder?: Peer): void {
  // Zones take no seat from three voters, and room takes none from the `coreSize` best.
  const isSmall = s.peers.size < Math.min(3, coreSize(s.options))
  if (!mayReconfigure(s) || (isSmall && isSettled(s)) || handOverToSuccessor(s)) return
  for (const peer of s.peers.values()) if (isCaughtUp(s, peer)) peer.caughtUpAt = s.now
  const choice = wantedVoters(s)
  const next = nextConfiguration(s, choice)
  if (next === undefined) return handOverToWantedVoter(s, choice.voters)
  const learner = learnerToProbe(s, next)
  if (learner !== undefined && learner !== responder) return probeLearner(s, learner)
  // The last transfer may have failed because its target was dead, which says nothing about the new voters.
  if (s.leading !== undefined) s.leading.offeredAt = undefined
  appendOwn(s, { kind: 'configuration', configuration: next })
  advanceCommit(s)
}

/** Whether all members vote, are present and have the same kind of store, and the group has seats for them all. */
export function isSettled(s: State): boolean {
  const { voters } = s.log.configuration
  if (isInTransition(s) || s.peers.size + 1 !== voters.length || seatCount(voters.length, s.options) !== voters.length) return false
  return voters.every((voter) => voter.durable === voters[0]?.durable && !isGone(s, voter)) && areAllVoters(s)
}

/** Whether this member and all of its peers are voters. */
export function areAllVoters(s: State): boolean {
  for (const peer of s.peers.values()) if (!isVoterPeer(s, peer)) return false
  return isVoter(s.log.configuration, s.options.me)
}

/**
 * Returns the learner that `next` promotes, if it must first prove that it is alive. Adding to an odd number of voters
 * raises the majority. So a dead learner would stop a sole voter, or three of which one has just died too.
 */
function learnerToProbe(s: State, next: Configuration): Peer | undefined {
  const { configuration } = s.log
  if (majorityOf(next) <= majorityOf(configuration) || s.isQuiescent || isAnyoneLeaving(s)) return undefined
  return s.peers.values().find(({ id }) => isVoter(next, id) && !isVoter(configuration, id))
}

/**
 * Has the learner's next heartbeat response trigger a review. At a sole voter, every response does, so it sends an extra
 * heartbeat only while it replaces a voter.
 */
function probeLearner(s: State, learner: Peer): void {
  if (learner.isPromotionDue || (s.log.configuration.voters.length === 1 && !isInTransition(s))) return
  learner.isPromotionDue = true
  sendHeartbeats(s)
}

/**
 * Returns the next step towards the wanted voters, or undefined if none is due. The leader adds a voter before it
 * removes one, because four voters survive a fault and two do not. It removes first in two cases:
 * - The voter does not respond. It would raise the majority without ever being part of it.
 * - The group has 2 × `replicas` − 1 voters, at least five. With one more, its `replicas` best would be no majority.
 */
function nextConfiguration(s: State, { voters: wanted, excluded }: VoterChoice): Configuration | undefined {
  const { configuration } = s.log
  const { length } = configuration.voters
  const unwanted = [...excluded.keys()].filter((member) => member.isVoter).sort((a, b) => byRank(b, a))
  const gone = unwanted.find((voter) => isGone(s, voter))
  if (gone !== undefined) return withoutVoter(configuration, gone.peerId)
  if (unwanted.some((voter) => mayBeShuttingDown(s, voter)) || isShuttingDown(s)) return undefined
  if (isNewlyMixed(s, s.options.timing.newcomerDelay)) return { ...configuration, isMixed: true }
  const suspects = unwanted.filter(({ presence }) => presence === 'silent' || presence === 'absent')
  const learners = wanted.filter((member) => !member.isVoter)
  const caughtUp = learners.find((member) => isCaughtUp(s, peerOfVoter(s, member) as Peer))
  if (learners.length > 0 && caughtUp === undefined) return undefined
  const missing = s.closing === undefined ? caughtUp : missingSuccessor(s)
  const isAtLimit = length >= MAX_NAMED || (length >= 5 && length >= 2 * (s.options.replicas ?? Infinity) - 1 && s.closing === undefined)
  if (missing !== undefined && suspects.length === 0 && !isAtLimit) {
    const { peerId, incarnation, durable } = missing
    return withVoter(configuration, { peerId, incarnation, durable })
  }
  const removable = suspects.length > 0 ? suspects : inOrderOfRemoval(s, unwanted)
  const removed = removable.find((voter) => canCommitWithout(s, voter))
  return removed === undefined ? undefined : withoutVoter(configuration, removed.peerId)
}

/** Leaving voters go before the others. On disk that is the earliest, which may already have been released with its seat. */
function inOrderOfRemoval(s: State, unwanted: readonly VoterCandidate[]): VoterCandidate[] {
  const others = unwanted.filter(({ isLeader }) => !isLeader)
  if (!unwanted.some(({ presence }) => presence === 'leaving')) return others
  const leavers = others.filter(({ presence }) => presence === 'leaving')
  const [earliest] = leavers.filter(({ durable }) => durable).sort((a, b) => (leavingSince(s, a) ?? 0) - (leavingSince(s, b) ?? 0))
  return leavers.filter((voter) => !voter.durable || voter === earliest)
}

/** Whether a closing voter may leave with its seat. The leader first learns whether others leave or have failed too. */
export function mayLeaveSeated(s: State, peer: Peer): boolean {
  const voter = voterOf(s.log.configuration, peer.id.peerId)
  if (voter?.durable !== true || s.closing !== undefined || !mayReconfigure(s) || mayBeShuttingDown(s, voter)) return false
  if (!wantedVoters(s).voters.some((member) => sameMember(member, voter))) return false
  // A learner that is still catching up may be this voter's replacement.
  if (stayingPeers(s).some((other) => other.mayVote && !isVoterPeer(s, other) && !isCaughtUp(s, other))) return false
  return !s.peers.values().some((other) => isVoterPeer(s, other) && other.isProbed && !isSilent(s, other))
}

function isGone(s: State, voter: Voter): boolean {
  return isGoneForGood(s, voter) || isOverdue(s, voter)
}

/**
 * Returns the time at which the voter announced that it is leaving the group or has left it. Returns undefined if it
 * has done neither.
 */
function leavingSince(s: State, voter: Voter): number | undefined {
  if (voter.peerId === s.options.me.peerId) return s.closing
  const absence = s.absences.get(voter.peerId)
  return absence?.hasLeft === true ? absence.since : peerOfVoter(s, voter)?.leavingSince
}

/**
 * Whether the leader should wait before it removes a leaving voter, because the whole group may be shutting down.
 *
 * When the whole group shuts down, its voters must not be removed, so that they can resume the group after a restart.
 * But the leader recognizes a shutdown only once all members have announced their departure. So after one voter's
 * announcement, it waits half a heartbeat interval for the other announcements. It waits only for a voter whose log is
 * on disk.
 */
function mayBeShuttingDown(s: State, voter: Voter): boolean {
  return voter.durable && s.now - (leavingSince(s, voter) ?? -Infinity) < s.options.timing.heartbeatInterval / 2
}

/**
 * Returns the learner that a leaving leader should promote to voter, so that it can hand over leadership. Returns
 * undefined if a voter that stays can take over. The learner is promoted however new or full it is.
 */
function missingSuccessor(s: State): VoterCandidate | undefined {
  const successors = leaderSuccessors(s)
  if (successors.some((peer) => isVoterPeer(s, peer))) return undefined
  const ready = successors.filter((peer) => isCaughtUp(s, peer)).map((peer) => candidateOf(peer, 'ready', false))
  return ready.sort((a, b) => Number(b.durable) - Number(a.durable) || a.memoryUse - b.memoryUse || byRank(a, b))[0]
}

/**
 * Makes a leaving leader transfer leadership to a caught-up voter that stays. Returns whether a transfer has started.
 */
function handOverToSuccessor(s: State): boolean {
  if (s.closing === undefined) return false
  const ready = leaderSuccessors(s).filter((peer) => isVoterPeer(s, peer) && isCaughtUp(s, peer) && !peer.isProbed)
  const [best] = ready.sort(byReadiness)
  if (best !== undefined) transferLeadership(s, best.id.peerId)
  return best !== undefined
}

/**
 * Transfers leadership to a caught-up voter if this leader is not among the `wanted` voters. For example, it may keep
 * its log only in memory, while other members keep theirs on disk.
 */
function handOverToWantedVoter(s: State, wanted: readonly VoterCandidate[]): void {
  const { leading, options } = s
  if (leading === undefined || s.closing !== undefined || wanted.some(({ isLeader }) => isLeader)) return
  // After a failed leadership transfer, wait for `memberGrace` before trying again. The leader accepts no proposals
  // during a transfer, so constant retries would stall the group.
  if (leading.offeredAt !== undefined && s.now - leading.offeredAt < options.timing.memberGrace) return
  const ready = wanted.filter((member) => {
    const peer = peerOfVoter(s, member)
    return member.isVoter && peer !== undefined && !peer.isLeaving && isCaughtUp(s, peer)
  })
  const [successor] = ready.sort((a, b) => Number(b.durable) - Number(a.durable) || a.delayFactor - b.delayFactor)
  if (successor !== undefined) offerLeadership(s, leading, successor.peerId)
}
