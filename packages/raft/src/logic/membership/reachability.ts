import type { PeerId } from '@mosaik/core'
import { isVoter, majorityOf, type Voter } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { countMembers, hasQuorumOf, isVoterPeer, type State } from '../state.ts'

/** Time after which a leader without a majority has stepped down, in election timeouts. */
const STEP_DOWN_TIMEOUTS = 1.5

/** Returns the voters that cannot vote now: those without a bond, in another lineage, or restarted as observers. */
export function missingVoters(s: State): Voter[] {
  const { me } = s.options
  return s.log.configuration.voters.filter((voter) => {
    const peer = s.peers.get(voter.peerId)
    const present = voter.peerId === me.peerId ? me : peer?.id
    return present?.incarnation !== voter.incarnation || observes(s, voter) || (peer !== undefined && isOfOtherLineage(s, peer))
  })
}

/** Whether a voter has restarted as an observer. It still has its log, but never votes. */
function observes({ options, peers }: State, { peerId }: Voter): boolean {
  return (peerId === options.me.peerId ? options.preference : peers.get(peerId)?.introduction?.preference) === 'observer'
}

/**
 * Whether a peer belongs to another lineage. Such a peer never comes back to this lineage with its current log. It can
 * return only as a new member (a new incarnation).
 */
export function isOfOtherLineage(s: State, peer: Peer): boolean {
  const other = peer.introduction?.lineage
  return other !== undefined && other !== s.lineage?.id
}

/** Whether a peer belongs to another lineage that has a leader, so that this member could move there. */
export function isOfLiveLineage(s: State, peer: Peer): boolean {
  return isOfOtherLineage(s, peer) && peer.introduction?.led === true
}

/**
 * Whether this member is connected to a majority of the voters, and also to as many members as the `quorum` option
 * requires. It does not matter whether there is a leader.
 */
export function reachesQuorum(s: State): boolean {
  const { configuration } = s.log
  return configuration.voters.length - missingVoters(s).length >= majorityOf(configuration) && reachesEnoughMembers(s)
}

/** Returns the ms within which a majority of the voters and `quorum` members were heard. `heard` has that time for each peer. */
export function quorumSilenceOf(s: State, heard: ReadonlyMap<PeerId, number>): number {
  const { configuration } = s.log
  const peers = [...s.peers.values()].filter((peer) => peer.mayVote && !isOfOtherLineage(s, peer))
  const silenceOf = (some: readonly Peer[], needed: number): number =>
    needed <= 0 ? 0 : (some.map(({ id }) => heard.get(id.peerId) ?? Infinity).sort((a, b) => a - b)[needed - 1] ?? Infinity)
  const voters = peers.filter((peer) => isVoterPeer(s, peer))
  const mayLead = isVoter(configuration, s.options.me)
  const silence = Math.max(
    silenceOf(voters, majorityOf(configuration) - Number(mayLead)),
    silenceOf(peers, s.options.quorum - Number(s.options.preference !== 'observer')),
  )
  if (mayLead || s.leader === undefined || s.leader === s.options.me.peerId) return silence
  // The voters may have lost each other. A member that cannot lead them learns of that only when their leader steps down.
  return Math.max(silence, heard.get(s.leader) ?? Infinity) + STEP_DOWN_TIMEOUTS * s.options.timing.electionTimeout
}

/**
 * Whether this member is bonded with enough members for the `quorum` option. Members of other lineages do not count.
 */
export function reachesEnoughMembers(s: State): boolean {
  return hasQuorumOf(s, (peer) => !isOfOtherLineage(s, peer))
}

/** Like `reachesEnoughMembers`, but with the members of other leaderless lineages, which a recovery can bring together. */
export function mayGatherQuorum(s: State): boolean {
  return hasQuorumOf(s, (peer) => !isOfLiveLineage(s, peer))
}

/** Counts the members that could take part in a bootstrap or recovery with this member. */
export function presentMembers(s: State): number {
  return countMembers(s, (peer) => !isOfOtherLineage(s, peer))
}

/** Whether a voter can never vote again: its incarnation has ended, observes, or has joined another lineage. */
export function isGoneForGood(s: State, voter: Voter): boolean {
  if (observes(s, voter)) return true
  if (voter.peerId === s.options.me.peerId) return voter.incarnation !== s.options.me.incarnation
  const peer = s.peers.get(voter.peerId)
  if (peer !== undefined && (peer.id.incarnation !== voter.incarnation || isOfOtherLineage(s, peer))) return true
  const absence = s.absences.get(voter.peerId)
  return absence?.incarnation === voter.incarnation && absence.isForGood
}

/**
 * Returns the peers to ask for a snapshot of this member's lineage. Peers that belong to other lineages are returned
 * only if there is nobody else. They do not have the snapshot, and may be slow to say so.
 */
export function snapshotSources(s: State): PeerId[] {
  const own = [...s.peers.values()].filter((peer) => !isOfOtherLineage(s, peer))
  return own.length > 0 ? own.map(({ id }) => id.peerId) : [...s.peers.keys()]
}
