import type { PeerId } from '@mosaik/core'
import { sameMember } from './configuration.ts'
import type { Peer, PeerStatus } from './peer.ts'
import type { State } from './state.ts'

export function onPeerVersion(s: State, peerId: PeerId, { version, hasStamps = false }: PeerStatus): void {
  const peer = s.peers.get(peerId)
  if (peer === undefined) return
  peer.version = version
  peer.hasStamps = hasStamps
}

/**
 * Whether every voter of the newest configuration knows `version`. Only then may a kind of entry, command or reply be used that is new in
 * it. A voter without a bond counts as one of version 1: it may return with an earlier program.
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
 * Whether no voter that is here is too old for `version`. Enough for what follows a merge, before which every voter knew it: the store of one
 * that is away opens with no earlier program.
 */
export function noVoterLacks(s: State, version: number): boolean {
  return s.log.configuration.voters.every((voter) => {
    const peer = s.peers.get(voter.peerId)
    return !sameMember(peer?.id, voter) || (peer as Peer).version >= version
  })
}

/** From this version on members merge histories without losing what either holds. */
export const MERGE_VERSION = 2

/** From this version on members keep stamps and merge states. */
export const STAMPS_VERSION = 3
