import type { PeerId } from '@mosaik/core'
import { appendOwn } from '../append.ts'
import { sameMember } from '../configuration.ts'
import { STAMPS_SESSION } from '../entry.ts'
import { isOfOtherLineage } from '../membership/reachability.ts'
import type { Peer } from '../peer.ts'
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import { STAMPS_VERSION } from '../versions.ts'

/**
 * Time within which a newly connected peer must announce its protocol version and capabilities, in heartbeat intervals.
 * A peer that stays silent for longer is assumed to speak version 1.
 */
const ANNOUNCEMENT = 2

/**
 * Makes the group start recording stamps. A stamp is the id of the write that stored a value: its client session and
 * sequence number. The states of two lineages can be merged only if they have stamps.
 *
 * - If no member has stamps yet, the leader appends a special log entry. Every member starts recording when it applies
 *   that entry, so all members get the same stamps.
 * - If some member already has stamps, the leader appends nothing. The members without stamps fetch them from a peer.
 */
export function beginStamps(s: State): void {
  const { leading, holdings } = s
  if (leading === undefined || holdings?.mergesStates !== true || holdings.hasStamps || leading.hasBegunStamps === true) return
  if (leading.start > 1 && !noPeerHasStamps(s, leading.start)) return
  leading.hasBegunStamps = true
  appendOwn(s, { kind: 'session-expire', session: STAMPS_SESSION })
}

function noPeerHasStamps(s: State, start: number): boolean {
  if (s.applied < start || s.leading?.transfer !== undefined || s.log.yieldIndex !== undefined) return false
  return s.peers.values().every((peer) => isOfOtherLineage(s, peer) || (hasAnnounced(s, peer) && !peer.hasStamps))
}

/**
 * Whether a peer's protocol version is known. A peer with a version above 1 announces it. A peer that has announced
 * none within `ANNOUNCEMENT` heartbeat intervals is assumed to have version 1.
 */
export function hasAnnounced({ now, options }: Readonly<State>, peer: Peer): boolean {
  return peer.version > 1 || now - peer.since >= ANNOUNCEMENT * options.timing.heartbeatInterval
}

/**
 * Whether every voter is connected and records stamps. Only then does the leader accept another lineage's state for
 * merging.
 *
 * A stamp is kept with each entry of the state, and identifies the write that created the entry. A voter without stamps
 * could not perform the merge.
 */
export function everyVoterHasStamps(s: State): boolean {
  return s.log.configuration.voters.every((voter) => {
    if (sameMember(voter, s.options.me)) return s.holdings?.hasStamps === true
    const peer = s.peers.get(voter.peerId)
    return sameMember(peer?.id, voter) && peer?.hasStamps === true
  })
}

/**
 * Whether a connected peer in the given lineage runs software that is too old to merge states. Only voters and peers
 * that could become voters count.
 */
export function hasOlderVoter(s: Readonly<State>, lineage: LineageId): boolean {
  return s.peers
    .values()
    .some((peer) => peer.introduction?.lineage === lineage && peer.mayVote && peer.version < STAMPS_VERSION && hasAnnounced(s, peer))
}

/**
 * Returns the peers among `peerIds` that can be asked for a snapshot's annex, the leader first. The annex is extra data
 * that is saved with the snapshot and is needed to merge lineages.
 *
 * A peer can be asked only if its protocol version supports annexes. So the function returns undefined while any
 * connected peer in `peerIds` has not announced its version yet.
 */
export function annexSources(s: Readonly<State>, peerIds: readonly PeerId[]): readonly PeerId[] | undefined {
  const peers = peerIds.flatMap((peerId) => s.peers.get(peerId) ?? [])
  const rank = ({ id, hasStamps }: Peer): number => (id.peerId === s.leader ? 0 : hasStamps ? 1 : 2)
  const sources = peers.filter(({ version }) => version >= STAMPS_VERSION).sort((a, b) => rank(a) - rank(b))
  return peers.some((peer) => !hasAnnounced(s, peer)) ? undefined : sources.map(({ id }) => id.peerId)
}
