import type { PeerId } from '@mosaik/core'
import { sameMember } from './configuration.ts'
import type { Peer, PeerStatus } from './peer.ts'
import type { State } from './state.ts'

/** The first protocol version that merges lineages without losing the commands of either. */
export const MERGE_VERSION = 2

/**
 * The first protocol version that can merge the states of two lineages. For this, it records which write stored each
 * entry of the state; these records are called stamps. This version also added the `absences` and `departure-answer`
 * messages.
 */
export const STAMPS_VERSION = 3

export function onPeerVersion(s: State, peerId: PeerId, { version, hasStamps = false }: PeerStatus): void {
  const peer = s.peers.get(peerId)
  if (peer === undefined) return
  peer.version = version
  peer.hasStamps = hasStamps
}

/**
 * Whether every voter supports protocol `version`. Only then may the group use the entry kinds, commands and replies
 * that this version added. A voter that is not connected to this member counts as version 1, because it may come back
 * with older software.
 */
export function everyVoterKnows(s: State, version: number): boolean {
  const { me } = s.options
  return s.log.configuration.voters.every((voter) => {
    if (sameMember(voter, me)) return true
    const peer = s.peers.get(voter.peerId)
    return (sameMember(peer?.id, voter) ? (peer as Peer).version : 1) >= version
  })
}

/**
 * Whether every connected voter supports protocol `version`. Unlike `everyVoterKnows`, this ignores absent voters.
 *
 * Use it only after a merge of lineages, and only for a version that the merge required. Only then are the absent
 * voters certain to support that version. They all did when the merge happened. And none of them can have been
 * downgraded since, because an older release could not open that voter's log store.
 */
export function noVoterLacks(s: State, version: number): boolean {
  return s.log.configuration.voters.every((voter) => {
    const peer = s.peers.get(voter.peerId)
    return !sameMember(peer?.id, voter) || (peer as Peer).version >= version
  })
}
