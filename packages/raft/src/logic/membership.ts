import { appendOwn } from './append.ts'
import { advanceCommit } from './commit.ts'
import { isVoter, withVoter, withoutVoter } from './configuration.ts'
import type { Configuration, Voter } from './configuration.ts'
import { byClaim, electorateOf } from './electorate.ts'
import type { Eligible } from './electorate.ts'
import { patience } from './options.ts'
import type { Peer } from './peer.ts'
import { isGoneForGood } from './reach.ts'
import { isVoterPeer } from './state.ts'
import type { State } from './state.ts'
import { transferLeadership } from './transfer.ts'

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

/** The leader changes the voters by one where that is due. A leader that should not vote hands over first: its successor removes it. */
export function reviewMembership(s: State): void {
  if (!mayReconfigure(s)) return
  const next = nextConfiguration(s)
  if (next === undefined) return handOverToElectorate(s)
  appendOwn(s, { kind: 'configuration', configuration: next })
  advanceCommit(s)
}

/**
 * The same voters but for one; undefined while all is well. Whoever is missing is added before anybody makes room, so for a moment there
 * may be one more than `maxVoters`.
 */
export function nextConfiguration(s: State): Configuration | undefined {
  const { configuration } = s.log
  const gone = configuration.voters.find((voter) => isToBeRemoved(s, voter))
  if (gone !== undefined) return withoutVoter(configuration, gone.peerId)
  const eligible = eligibleMembers(s)
  const electorate = electorateOf(eligible, s.options.maxVoters)
  const missing = electorate.find((member) => !member.isVoter)
  if (missing !== undefined && configuration.voters.length < MAX_NAMED) {
    const { peerId, incarnation, durable } = missing
    return withVoter(configuration, { peerId, incarnation, durable })
  }
  const surplus = eligible.filter((member) => member.isVoter && !member.isLeader && !electorate.includes(member))
  const last = surplus.toSorted(byClaim).at(-1)
  return last === undefined ? undefined : withoutVoter(configuration, last.peerId)
}

/** Gone for good, leaving, or silent for longer than the grace. */
function isToBeRemoved(s: State, voter: Voter): boolean {
  if (voter.peerId === s.options.me.peerId) return voter.incarnation !== s.options.me.incarnation
  const peer = s.peers.get(voter.peerId)
  if (peer !== undefined) return peer.isLeaving || isGoneForGood(s, voter)
  const absence = s.absences.get(voter.peerId)
  if (absence === undefined) return false
  return isGoneForGood(s, voter) || s.now - absence.since >= s.options.timing.memberGrace
}

type Candidate = Eligible & Voter

/** The voters, and the learners that may become one now. */
function eligibleMembers(s: State): Candidate[] {
  const { me, preference } = s.options
  const members: Candidate[] = s.log.configuration.voters.map((voter) => {
    const isLeader = voter.peerId === me.peerId
    const peer = s.peers.get(voter.peerId)
    return { ...voter, isLeader, isVoter: true, patience: isLeader ? patience(preference) : patienceOf(peer) }
  })
  for (const peer of s.peers.values()) {
    if (!isCaughtUp(s, peer) || !hasStayed(s, peer)) continue
    const durable = peer.introduction?.durable === true
    members.push({ ...peer.id, durable, isLeader: false, isVoter: false, patience: patienceOf(peer) })
  }
  return members
}

function patienceOf(peer: Peer | undefined): number {
  return peer?.introduction === undefined ? Infinity : patience(peer.introduction.preference)
}

/** A learner that lacks next to nothing. */
function isCaughtUp(s: State, peer: Peer): boolean {
  const { progress, introduction } = peer
  if (progress === undefined || introduction === undefined || peer.isLeaving || isVoterPeer(s, peer)) return false
  if (introduction.preference === 'observer' || progress.feeding !== 'replicate') return false
  if (s.now - peer.heardAt >= s.options.timing.electionTimeout) return false
  return progress.match >= (s.leading?.start ?? Infinity) && s.log.lastIndex - progress.match <= s.options.limits.promotionLag
}

/**
 * Whether a newcomer has been here for long enough to vote: a program that writes once and ends must hold nobody up. A leader that leaves
 * alone takes whom it finds, unless that means to leave a disk for a memory.
 */
function hasStayed(s: State, peer: Peer): boolean {
  if (!peer.isNewcomer(s.now, s.options.timing.newcomerDelay)) return true
  return s.closing !== undefined && (!s.options.durable || peer.introduction?.durable === true)
}

/** A leader in memory beside those who should decide without it: the first of them that has everything takes over. */
function handOverToElectorate(s: State): void {
  const { leading, options } = s
  if (leading === undefined || leading.transfer !== undefined || s.closing !== undefined) return
  // Meanwhile nothing is appended, so a successor that does not take over is not asked all the time.
  if (leading.offeredAt !== undefined && s.now - leading.offeredAt < options.timing.memberGrace) return
  const electorate = electorateOf(eligibleMembers(s), options.maxVoters)
  if (electorate.length === 0 || electorate.some((member) => member.isLeader)) return
  const heir = electorate.find(({ peerId }) => isReadyToLead(s, s.peers.get(peerId)))
  if (heir === undefined) return
  leading.offeredAt = s.now
  transferLeadership(s, heir.peerId)
}

function isReadyToLead(s: State, peer: Peer | undefined): boolean {
  if (peer?.progress === undefined || !isVoter(s.log.configuration, peer.id)) return false
  if (s.now - peer.heardAt >= s.options.timing.electionTimeout) return false
  return s.log.lastIndex - peer.progress.match <= s.options.limits.promotionLag
}
