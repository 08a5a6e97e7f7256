import { appendOwn } from '../append.ts'
import { advanceCommit } from '../commit.ts'
import { type Configuration, countDurable, isVoter, type Voter, voterOf, withoutVoter, withVoter } from '../configuration.ts'
import { byReadiness, transferLeadership } from '../leader-transfer.ts'
import { electionDelayFactor } from '../options.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { hasRecentAbsence } from './absence.ts'
import { canCommitWithout, isCaughtUp, isPromotable, isSilent, peerOfVoter } from './follower-health.ts'
import { isGoneForGood } from './reachability.ts'
import { keepsSeat } from './seats.ts'
import { isShuttingDown, leaderSuccessors, stayingPeers } from './successors.ts'
import { fillVacancy } from './vacancy.ts'
import { byVotingPriority, ENOUGH_DISKS, selectVoters, type VoterCandidate, voterTarget } from './voter-selection.ts'

/** Maximum number of voters that a configuration entry can list. */
const MAX_NAMED = 255

/**
 * Whether the leader may change the voters now. It must have committed an entry of its own term (the erratum to the
 * Raft thesis, 4.1), and no other change may be pending.
 */
export function mayReconfigure({ leading, commit, log }: State): boolean {
  if (leading === undefined || leading.transfer !== undefined) return false
  return commit >= leading.start && log.configurationIndex <= commit && log.yieldIndex === undefined
}

/**
 * Whether a voter is leaving, is absent or is about to be replaced. While that is so, the leader checks after every
 * event whether to change the voters, instead of only on ticks.
 */
export function isInTransition(s: State): boolean {
  if (s.closing !== undefined || s.vacancy !== undefined || hasRecentAbsence(s)) return true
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
  if (!mayReconfigure(s) || isSettled(s) || handOverToSuccessor(s)) return
  const next = nextConfiguration(s)
  if (next === undefined) return handOverToSelectedVoter(s)
  if (awaitsResponse(s, next, responder)) return
  appendOwn(s, { kind: 'configuration', configuration: next })
  advanceCommit(s)
}

/**
 * Whether every current member is a voter and should remain one, so that no change is due. This is the usual case, and
 * much cheaper to check than running `nextConfiguration`.
 */
export function isSettled(s: State): boolean {
  const { voters } = s.log.configuration
  if (isInTransition(s) || s.peers.size + 1 !== voters.length || voterTarget(voters.length, s.options.maxVoters) !== voters.length)
    return false
  return voters.every((voter) => voter.durable === voters[0]?.durable && !isGone(s, voter)) && areAllVoters(s)
}

/** Whether this member and all of its peers are voters. */
export function areAllVoters(s: State): boolean {
  for (const peer of s.peers.values()) if (!isVoterPeer(s, peer)) return false
  return isVoter(s.log.configuration, s.options.me)
}

/**
 * Whether a sole voter must postpone a promotion until the learner is the `responder`. A majority of two needs both, so
 * promoting a dead learner would stop the group.
 */
function awaitsResponse(s: State, next: Configuration, responder: Peer | undefined): boolean {
  if (s.log.configuration.voters.length > 1 || s.isQuiescent || isInTransition(s)) return false
  return responder === undefined || !isVoter(next, responder.id)
}

/**
 * Returns the next configuration, or undefined if no change is due. It differs from the current one by one voter, so
 * replacing a voter takes two changes. Their order depends on the old voter:
 * - If it is healthy and no longer selected, or leaves three voters on disk, the new voter is added first. Four voters
 *   survive a fault, and two do not. The group may then briefly exceed `maxVoters`.
 * - Any other voter that is leaving or unresponsive is removed first.
 */
export function nextConfiguration(s: State): Configuration | undefined {
  const { configuration } = s.log
  const { voters } = configuration
  const removable = voters.filter((voter) => !keepsSeat(s, voter))
  const gone = removable.find((voter) => isGone(s, voter))
  if (gone !== undefined) return withoutVoter(configuration, gone.peerId)
  const leavers = removable.filter((voter) => leavingSince(s, voter) !== undefined)
  if (leavers.some((voter) => mayBeShuttingDown(s, voter)) || isShuttingDown(s)) return undefined
  const learners = [...s.peers.values()].filter((peer) => isPromotable(s, peer)).sort((a, b) => a.since - b.since)
  const isReplaceable = (voter: Voter): boolean => leavers.length > 0 || learners.some((peer) => isDurable(peer) || !voter.durable)
  const suspect = removable.find((voter) => isSuspect(s, voter) && isReplaceable(voter) && canCommitWithout(s, voter))
  if (suspect !== undefined) return withoutVoter(configuration, suspect.peerId)
  const heir = learners.find(isDurable)
  const isSeatPassed = countDurable(configuration) === ENOUGH_DISKS && leavers.some(({ durable }) => durable)
  if (heir !== undefined && isSeatPassed && !voters.some((voter) => isSuspect(s, voter)))
    return withVoter(configuration, { ...heir.id, durable: true })
  const eligible = eligibleMembers(s, learners)
  const electorate = selectVoters(eligible, s.options.maxVoters)
  const missing = s.closing === undefined ? electorate.find((member) => !member.isVoter) : missingSuccessor(s, learners)
  // If voters are leaving, remove one of them before adding a voter. That gets the replacement in sooner: a removal
  // leaves a free seat (`s.vacancy`), which even a member that has just joined may take at once. Without a free seat,
  // such a member must wait for `newcomerDelay` before it becomes a voter.
  //
  // This order is not enforced while this leader is itself leaving (`s.closing`).
  const mayAdd = leavers.length === 0 || s.vacancy !== undefined || s.closing !== undefined
  if (missing !== undefined && mayAdd && voters.length < MAX_NAMED) {
    const { peerId, incarnation, durable } = missing
    return withVoter(configuration, { peerId, incarnation, durable })
  }
  const surplus = eligible.filter((member) => member.isVoter && !member.isLeader && !electorate.includes(member))
  const removed = leavers.length === 0 ? surplus.toSorted(byVotingPriority).at(-1) : nextLeaver(s, leavers)
  return removed === undefined ? undefined : withoutVoter(configuration, removed.peerId)
}

/** Returns the leaver to remove. On disk that is the earliest, which may already have been released with its seat. */
function nextLeaver(s: State, leavers: readonly Voter[]): Voter | undefined {
  const others = leavers.filter(({ peerId }) => peerId !== s.options.me.peerId)
  const [earliest] = others.filter(({ durable }) => durable).sort((a, b) => (leavingSince(s, a) ?? 0) - (leavingSince(s, b) ?? 0))
  return others.find((voter) => (!voter.durable || voter === earliest) && canCommitWithout(s, voter))
}

/** Whether a closing voter may leave with its seat. The leader first learns whether others leave or have failed too. */
export function mayLeaveSeated(s: State, peer: Peer): boolean {
  const voter = voterOf(s.log.configuration, peer.id.peerId)
  if (voter === undefined || s.closing !== undefined || !mayReconfigure(s) || !keepsSeat(s, voter) || mayBeShuttingDown(s, voter))
    return false
  // A learner that is still catching up may be this voter's replacement.
  if (stayingPeers(s).some((other) => other.mayVote && !isVoterPeer(s, other) && !isCaughtUp(s, other))) return false
  return !s.peers.values().some((other) => isVoterPeer(s, other) && other.isProbed && !isSilent(s, other))
}

/**
 * Whether a voter counts as gone: either it is known that it will not return, or it has been disconnected for at least
 * `memberGrace`.
 */
function isGone(s: State, voter: Voter): boolean {
  if (isGoneForGood(s, voter)) return true
  const absence = s.absences.get(voter.peerId)
  return absence !== undefined && s.now - absence.since >= s.options.timing.memberGrace
}

function isSuspect(s: State, voter: Voter): boolean {
  if (voter.peerId === s.options.me.peerId) return false
  const peer = peerOfVoter(s, voter)
  return peer === undefined || isSilent(s, peer)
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
  return voter.durable && s.now - (leavingSince(s, voter) as number) < s.options.timing.heartbeatInterval / 2
}

function isDurable(peer: Peer): boolean {
  return peer.introduction?.durable === true
}

type Candidate = VoterCandidate & Voter

/**
 * Returns the members that are candidates for the set of voters: the current voters that are not leaving, and those
 * `learners` that may be promoted now. `learners` must be sorted by the time at which they joined.
 */
function eligibleMembers(s: State, learners: readonly Peer[]): Candidate[] {
  const { me, preference, timing } = s.options
  const staying = s.log.configuration.voters.filter((voter) => leavingSince(s, voter) === undefined || keepsSeat(s, voter))
  const voters = staying.map((voter): Candidate => {
    const isLeader = voter.peerId === me.peerId
    return {
      ...voter,
      isLeader,
      isVoter: true,
      delayFactor: isLeader ? electionDelayFactor(preference) : delayFactorOf(s.peers.get(voter.peerId)),
    }
  })
  // A newly joined member waits for `newcomerDelay` before it may vote. Otherwise a short-lived program could become a
  // voter, exit, and leave the group without a majority. The wait is skipped if the member can replace a recently
  // removed voter, or brings a disk that a group with a quorum still lacks.
  const lacksDisk = s.options.quorum > 1 && voters.filter(({ durable }) => durable).length < 2 * s.options.quorum - 1
  const isNew = (peer: Peer): boolean => !(lacksDisk && isDurable(peer)) && peer.isNewcomer(s.now, timing.newcomerDelay)
  const stayed = learners.filter((peer) => !isNew(peer)).map(candidateOf)
  const newcomers = learners.filter(isNew).map(candidateOf)
  const early = fillVacancy(s, stayed, newcomers)
  // Promote the newcomers in `early` without their usual wait, but only if the group can then reach three voters. Two
  // voters are fragile, because losing either one stops the group. For example, a sole voter promotes no newcomer early
  // until two newcomers are available.
  //
  // To judge that, count the newcomers that can become voters soon (`coming`). They are those in `early`, plus one more
  // newcomer for each voter that is leaving and will need a replacement.
  const coming = Math.min(newcomers.length, early.length + s.log.configuration.voters.length - voters.length)
  return [...voters, ...stayed, ...(voters.length + stayed.length + coming < 3 ? [] : early)]
}

function candidateOf(peer: Peer): Candidate {
  return { ...peer.id, durable: isDurable(peer), isLeader: false, isVoter: false, delayFactor: delayFactorOf(peer) }
}

function delayFactorOf(peer: Peer | undefined): number {
  return peer?.introduction === undefined ? Infinity : electionDelayFactor(peer.introduction.preference)
}

/**
 * Returns the learner that a leaving leader should promote to voter, so that it can hand over leadership. Returns
 * undefined if a voter that stays can take over. The learner is promoted without the usual wait for new members,
 * `newcomerDelay`.
 */
function missingSuccessor(s: State, learners: readonly Peer[]): Candidate | undefined {
  const successors = leaderSuccessors(s)
  if (successors.some((peer) => isVoterPeer(s, peer))) return undefined
  const ready = learners.filter((peer) => successors.includes(peer))
  const best = ready.find(isDurable) ?? ready[0]
  return best && candidateOf(best)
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
 * Transfers leadership to a caught-up voter if the rules for choosing voters would no longer choose this leader. For
 * example, this leader may keep its log only in memory, while other members keep theirs on disk.
 */
function handOverToSelectedVoter(s: State): void {
  const { leading, options } = s
  if (leading === undefined || leading.transfer !== undefined || s.closing !== undefined) return
  // After a failed leadership transfer, wait for `memberGrace` before trying again. The leader accepts no proposals
  // during a transfer, so constant retries would stall the group.
  if (leading.offeredAt !== undefined && s.now - leading.offeredAt < options.timing.memberGrace) return
  const electorate = selectVoters(
    eligibleMembers(
      s,
      [...s.peers.values()].filter((peer) => isPromotable(s, peer)),
    ),
    options.maxVoters,
  )
  if (electorate.length === 0 || electorate.some((member) => member.isLeader)) return
  const successor = electorate.find((member) => {
    const peer = peerOfVoter(s, member)
    return member.isVoter && peer !== undefined && isCaughtUp(s, peer)
  })
  if (successor === undefined) return
  leading.offeredAt = s.now
  transferLeadership(s, successor.peerId)
}
