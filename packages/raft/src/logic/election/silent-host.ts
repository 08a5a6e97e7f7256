import type { PeerId } from '@mosaik/core'
import { becomeFollower, startFastElection } from '../role.ts'
import { standingOf, type State } from '../state.ts'

// This file replaces a leader whose host has vanished, without waiting for the election timeout. A false report is as
// harmless as a broken connection: the voters that still hear the leader deny the pre-votes.

/** Time that the probes of a silent host take at least, ms. */
const PROBING_MS = 300

/**
 * Whether this member would gain from learning that the peer's host is silent. It would not if the others are no
 * majority, or if its election timeout comes first. While links are slow, probes may only be queued.
 */
export function watchesHost(s: Readonly<State>, peerId: PeerId): boolean {
  const { electionTimeout, heartbeatInterval } = s.options.timing
  if (peerId !== s.leader || s.roundTrip > 0 || electionTimeout <= heartbeatInterval + PROBING_MS) return false
  return s.log.configuration.voters.length > 2 && standingOf(s) === 'voter'
}

export function onHostSilent(s: State, peerId: PeerId): void {
  if (peerId !== s.leader) return
  const wasQuiescent = s.isQuiescent
  startFastElection(s)
  s.silentLeader = { peerId, wasQuiescent, until: s.now + s.options.timing.electionTimeout }
}

/**
 * Returns to a quiescent leader whose host was only late. That leader sends no heartbeat until it learns of the
 * pre-votes, so its heartbeat would arrive no sooner than the pre-votes that depose it.
 */
export function onHostHeard(s: State, peerId: PeerId): void {
  const silent = s.silentLeader
  if (silent?.peerId === peerId && silent.wasQuiescent && s.now < silent.until && s.peers.has(peerId)) becomeFollower(s, s.term, peerId)
}
