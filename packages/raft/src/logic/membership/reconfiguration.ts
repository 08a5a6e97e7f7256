import { appendOwn } from '../append.ts'
import { advanceCommit } from '../commit.ts'
import { type Configuration, isVoter, type Voter, withoutVoter, withVoter } from '../configuration.ts'
import { byReadiness, transferLeadership } from '../leader-transfer.ts'
import { electionDelayFactor } from '../options.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { canCommitWithout, isCaughtUp, isSilent, peerOfVoter } from './follower-health.ts'
import { isGoneForGood } from './reachability.ts'
import { isShuttingDown, leaderSuccessors } from './successors.ts'
import { fillVacancy } from './vacancy.ts'
import { byVotingPriority, selectVoters, type VoterCandidate, voterTarget } from './voter-selection.ts'

/** Most voters that an entry can name. */
const MAX_NAMED = 255

/**
 * Whether the voters may be changed now: the leader has committed an entry of its own term (the erratum to th. 4.1),
 * and no change is on its way.
 */
export function mayReconfigure({ leading, commit, log }: State): boolean {
  if (leading === undefined || leading.transfer !== undefined) return false
  return commit >= leading.start && log.configurationIndex <= commit && log.yieldIndex === undefined
}

/** Whether a voter is leaving, absent or to be replaced. The leader then reviews the voters after every event, and not only on ticks. */
export function isInTransition(s: State): boolean {
  if (s.closing !== undefined || s.vacancy !== undefined || s.absences.size > 0) return true
  for (const peer of s.peers.values()) if (peer.isLeaving) return true
  return false
}

/** The leader changes the voters by one where that is due. A leader that should not vote hands over first: its successor removes it. `responder` has just responded to a heartbeat. */
export function reviewMembership(s: State, responder?: Peer): void {
  if (!mayReconfigure(s) || isSettled(s) || handOverToSuccessor(s)) return
  const next = nextConfiguration(s)
  if (next === undefined) return handOverToSelectedVoter(s)
  if (awaitsResponse(s, next, responder)) return
  appendOwn(s, { kind: 'configuration', configuration: next })
  advanceCommit(s)
}

/** Whether the members are exactly the voters that the group should have. It is the usual case, and much cheaper to test than to derive. */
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

/** A dead second voter would stop the group, so a lone voter promotes a learner only at the moment when that responds. */
function awaitsResponse(s: State, next: Configuration, responder: Peer | undefined): boolean {
  if (s.log.configuration.voters.length > 1 || s.isQuiescent || isInTransition(s)) return false
  return responder === undefined || !isVoter(next, responder.id)
}

/**
 * The same voters but for one; undefined while all is well. A voter that leaves or does not respond is removed before its replacement is added.
 * A surplus voter is removed afterwards, so for a moment there may be more than `maxVoters`.
 */
export function nextConfiguration(s: State): Configuration | undefined {
  const { configuration } = s.log
  const { voters } = configuration
  const gone = voters.find((voter) => isGone(s, voter))
  if (gone !== undefined) return withoutVoter(configuration, gone.peerId)
  const leavers = voters.filter((voter) => leavingSince(s, voter) !== undefined)
  if (leavers.some((voter) => mayBeShuttingDown(s, voter)) || isShuttingDown(s)) return undefined
  const learners = [...s.peers.values()].filter((peer) => isPromotable(s, peer)).sort((a, b) => a.since - b.since)
  const isReplaceable = (voter: Voter): boolean => leavers.length > 0 || learners.some((peer) => isDurable(peer) || !voter.durable)
  const suspect = voters.find((voter) => isSuspect(s, voter) && isReplaceable(voter) && canCommitWithout(s, voter))
  if (suspect !== undefined) return withoutVoter(configuration, suspect.peerId)
  const eligible = eligibleMembers(s, learners)
  const electorate = selectVoters(eligible, s.options.maxVoters)
  const missing = s.closing === undefined ? electorate.find((member) => !member.isVoter) : missingSuccessor(s, learners)
  // The first leaver is removed before any addition, so that newcomers are considered for its place.
  const mayAdd = leavers.length === 0 || s.vacancy !== undefined || s.closing !== undefined
  if (missing !== undefined && mayAdd && voters.length < MAX_NAMED) {
    const { peerId, incarnation, durable } = missing
    return withVoter(configuration, { peerId, incarnation, durable })
  }
  const surplus = eligible.filter((member) => member.isVoter && !member.isLeader && !electorate.includes(member))
  const removed =
    leavers.length === 0
      ? surplus.toSorted(byVotingPriority).at(-1)
      : leavers.find((voter) => voter.peerId !== s.options.me.peerId && canCommitWithout(s, voter))
  return removed === undefined ? undefined : withoutVoter(configuration, removed.peerId)
}

/** Gone for good, or without a bond for longer than the grace. */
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

/** When the voter announced that it leaves, or said goodbye. */
function leavingSince(s: State, voter: Voter): number | undefined {
  if (voter.peerId === s.options.me.peerId) return s.closing
  const absence = s.absences.get(voter.peerId)
  return absence?.hasLeft === true ? absence.since : peerOfVoter(s, voter)?.leavingSince
}

/** Members that are closed together learn of each other one by one. A durable leaver keeps its vote until the others have had time to announce it. */
function mayBeShuttingDown(s: State, voter: Voter): boolean {
  return voter.durable && s.now - (leavingSince(s, voter) as number) < s.options.timing.heartbeatInterval / 2
}

function isPromotable(s: State, peer: Peer): boolean {
  return peer.mayVote && !peer.isLeaving && !isVoterPeer(s, peer) && isCaughtUp(s, peer)
}

function isDurable(peer: Peer): boolean {
  return peer.introduction?.durable === true
}

type Candidate = VoterCandidate & Voter

/** The voters that stay, and those of `learners` (longest-staying first) that may become one now. */
function eligibleMembers(s: State, learners: readonly Peer[]): Candidate[] {
  const { me, preference, timing } = s.options
  const staying = s.log.configuration.voters.filter((voter) => leavingSince(s, voter) === undefined)
  const voters = staying.map((voter): Candidate => {
    const isLeader = voter.peerId === me.peerId
    return {
      ...voter,
      isLeader,
      isVoter: true,
      delayFactor: isLeader ? electionDelayFactor(preference) : delayFactorOf(s.peers.get(voter.peerId)),
    }
  })
  // A program that writes once and ends must hold nobody up, so a newcomer waits unless a place is vacant.
  const isNew = (peer: Peer): boolean => peer.isNewcomer(s.now, timing.newcomerDelay)
  const stayed = learners.filter((peer) => !isNew(peer)).map(candidateOf)
  const newcomers = learners.filter(isNew).map(candidateOf)
  const early = fillVacancy(s, stayed, newcomers)
  // Of two voters either one can stop the other, so a lone voter promotes newcomers only in pairs. A leaver's place is about to be free.
  const coming = Math.min(newcomers.length, early.length + s.log.configuration.voters.length - voters.length)
  return [...voters, ...stayed, ...(voters.length + stayed.length + coming < 3 ? [] : early)]
}

function candidateOf(peer: Peer): Candidate {
  return { ...peer.id, durable: isDurable(peer), isLeader: false, isVoter: false, delayFactor: delayFactorOf(peer) }
}

function delayFactorOf(peer: Peer | undefined): number {
  return peer?.introduction === undefined ? Infinity : electionDelayFactor(peer.introduction.preference)
}

/** The learner that a leaving leader promotes, however new it is, when no voter stays. */
function missingSuccessor(s: State, learners: readonly Peer[]): Candidate | undefined {
  const successors = leaderSuccessors(s)
  if (successors.some((peer) => isVoterPeer(s, peer))) return undefined
  const ready = learners.filter((peer) => successors.includes(peer))
  const best = ready.find(isDurable) ?? ready[0]
  return best && candidateOf(best)
}

/** A leaving leader transfers leadership to a voter that stays and has caught up. Returns whether it has begun to. */
function handOverToSuccessor(s: State): boolean {
  if (s.closing === undefined) return false
  const ready = leaderSuccessors(s).filter((peer) => isVoterPeer(s, peer) && isCaughtUp(s, peer) && !peer.isProbed)
  const [best] = ready.sort(byReadiness)
  if (best !== undefined) transferLeadership(s, best.id.peerId)
  return best !== undefined
}

/** A leader in memory beside those who should decide without it: the first of them that has everything takes over. */
function handOverToSelectedVoter(s: State): void {
  const { leading, options } = s
  if (leading === undefined || leading.transfer !== undefined || s.closing !== undefined) return
  // Meanwhile nothing is appended, so a successor that does not take over is not asked all the time.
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
