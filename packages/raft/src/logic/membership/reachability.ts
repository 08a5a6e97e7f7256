import type { PeerId } from '@mosaik/core'
import { majorityOf, type Voter } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { hasQuorumOf, type State } from '../state.ts'
import { MERGE_VERSION } from '../versions.ts'

/** The voters of the newest configuration with whom there is no bond, or who belong to another history now. */
export function missingVoters(s: State): Voter[] {
  const { me } = s.options
  return s.log.configuration.voters.filter((voter) => {
    const peer = s.peers.get(voter.peerId)
    const present = voter.peerId === me.peerId ? me : peer?.id
    return present?.incarnation !== voter.incarnation || observes(s, voter) || (peer !== undefined && isOfOtherLineage(s, peer))
  })
}

/** Whether a voter's store has been opened again by an observer, which has its log but never votes. */
function observes({ options, peers }: State, { peerId }: Voter): boolean {
  return (peerId === options.me.peerId ? options.preference : peers.get(peerId)?.introduction?.preference) === 'observer'
}

/** Of another history: this life of it does not come back to this one. */
export function isOfOtherLineage(s: State, peer: Peer): boolean {
  const other = peer.introduction?.lineage
  return other !== undefined && other !== s.lineage?.id
}

/** Whether a peer belongs to another lineage that has a leader and can take members in. */
export function isOfLiveLineage(s: State, peer: Peer): boolean {
  return isOfOtherLineage(s, peer) && peer.introduction?.led === true && peer.version >= MERGE_VERSION
}

/** Whether this member has bonds with enough others for a majority of the voters and for `quorum`. It says nothing about a leader. */
export function reachesQuorum(s: State): boolean {
  const { configuration } = s.log
  return configuration.voters.length - missingVoters(s).length >= majorityOf(configuration) && reachesEnoughMembers(s)
}

/** Whether this member has bonds with enough members of its lineage, or of none, for `quorum`. */
export function reachesEnoughMembers(s: State): boolean {
  return hasQuorumOf(s, (peer) => !isOfOtherLineage(s, peer))
}

/** This life of the voter has ended for good: it said goodbye, or its peer is somebody else or elsewhere now. */
export function isGoneForGood(s: State, voter: Voter): boolean {
  if (observes(s, voter)) return true
  if (voter.peerId === s.options.me.peerId) return voter.incarnation !== s.options.me.incarnation
  const peer = s.peers.get(voter.peerId)
  if (peer !== undefined && (peer.id.incarnation !== voter.incarnation || isOfOtherLineage(s, peer))) return true
  const absence = s.absences.get(voter.peerId)
  return absence?.incarnation === voter.incarnation && absence.isForGood
}

/** Returns the peers to ask for a snapshot of this lineage. A member of another one lacks it, and may take long to say so. */
export function snapshotSources(s: State): PeerId[] {
  const own = [...s.peers.values()].filter((peer) => !isOfOtherLineage(s, peer))
  return own.length > 0 ? own.map(({ id }) => id.peerId) : [...s.peers.keys()]
}
