import { isVoter, sameMember, type Voter } from '../configuration.ts'
import { electionDelayFactor } from '../options.ts'
import type { Peer } from '../peer.ts'
import { isVoterPeer, type State } from '../state.ts'
import { joinTimeOf } from './age.ts'
import { isCaughtUp, isSilent, peerOfVoter, wasCaughtUp } from './follower-health.ts'
import { awaitsSecondDisk } from './mixed-fleet.ts'
import { isGoneForGood } from './reachability.ts'
import { type VoterCandidate, chooseVoters, type VoterPresence, type VoterChoice } from './voter-selection.ts'

// This file describes the members to `chooseVoters`, as the leader sees them.

/** Returns who should vote among the voters and this leader's other followers. */
export function wantedVoters(s: State): VoterChoice {
  const { configuration } = s.log
  const members = configuration.voters.map((voter) => candidateOfVoter(s, voter))
  const youngest = Math.max(...members.map(({ joinedAt }) => joinedAt))
  // A voter that must be replaced does not wait for a learner that lags.
  const mayWait = members.every(({ presence }) => presence === 'ready')
  for (const peer of s.peers.values()) {
    if (peer.progress !== undefined && !isVoterPeer(s, peer))
      members.push(candidateOf(peer, presenceOfLearner(s, peer, youngest, mayWait), false))
  }
  const { replicas, quorum, maxVoters } = s.options
  const isMixed = configuration.isMixed === true || awaitsSecondDisk(s)
  return chooseVoters(members, { replicas, quorum, maxVoters, isMixed, vacancy: s.vacancy })
}

export function ownCandidate(s: State): VoterCandidate {
  const { me, durable, zone, memoryLimit, preference } = s.options
  return {
    peerId: me.peerId,
    incarnation: me.incarnation,
    durable,
    presence: s.closing === undefined ? 'ready' : 'leaving',
    isVoter: isVoter(s.log.configuration, me),
    isLeader: true,
    zone,
    memoryLimit,
    memoryUse: s.memoryUse,
    joinedAt: joinTimeOf(me.incarnation),
    delayFactor: electionDelayFactor(preference),
    absence: 0,
  }
}

export function candidateOf({ id, introduction, memoryUse }: Peer, presence: VoterPresence, votes: boolean): VoterCandidate {
  return {
    peerId: id.peerId,
    incarnation: id.incarnation,
    durable: introduction?.durable === true,
    presence,
    isVoter: votes,
    isLeader: false,
    zone: introduction?.zone,
    memoryLimit: introduction?.memoryLimit,
    memoryUse,
    joinedAt: joinTimeOf(id.incarnation),
    delayFactor: electionDelayFactor(introduction?.preference ?? 'observer'),
    absence: 0,
  }
}

function candidateOfVoter(s: State, voter: Voter): VoterCandidate {
  if (sameMember(voter, s.options.me)) return ownCandidate(s)
  const peer = peerOfVoter(s, voter)
  const presence = presenceOfVoter(s, voter, peer)
  if (peer?.introduction !== undefined) return { ...candidateOf(peer, presence, true), durable: voter.durable }
  const { since = s.now, zone } = s.absences.get(voter.peerId) ?? {}
  const { peerId, incarnation, durable } = voter
  const unknown = { memoryLimit: undefined, memoryUse: 0, delayFactor: Infinity } as const
  const joinedAt = joinTimeOf(incarnation)
  return { peerId, incarnation, durable, presence, isVoter: true, isLeader: false, zone, joinedAt, absence: s.now - since, ...unknown }
}

function presenceOfVoter(s: State, voter: Voter, peer: Peer | undefined): VoterPresence {
  if (isGoneForGood(s, voter)) return 'gone'
  if (peer === undefined) return s.absences.get(voter.peerId)?.hasLeft === true || isOverdue(s, voter) ? 'absent' : 'silent'
  if (isSilent(s, peer)) return peer.isLeaving ? 'absent' : 'silent'
  return peer.isLeaving ? 'leaving' : 'ready'
}

/** Whether a voter has been disconnected for `memberGrace`. */
export function isOverdue(s: State, { peerId }: Voter): boolean {
  const absence = s.absences.get(peerId)
  return absence !== undefined && s.now - absence.since >= s.options.timing.memberGrace
}

/** `youngest` is the latest time at which a voter has joined. A member on disk that is older is back from a restart. */
function presenceOfLearner(s: State, peer: Peer, youngest: number, mayWait: boolean): VoterPresence {
  if (!peer.mayVote) return 'observer'
  if (peer.isLeaving) return 'leaving'
  if (!isCaughtUp(s, peer) && !(mayWait && wasCaughtUp(s, peer))) return 'behind'
  const isBack = peer.introduction?.durable === true && joinTimeOf(peer.id.incarnation) < youngest
  return !isBack && peer.isNewcomer(s.now, s.options.timing.newcomerDelay) ? 'new' : 'ready'
}
