import { majorityOf, sameMember, type Voter, withoutVoter } from '../configuration.ts'
import { roundTripTo } from '../messages.ts'
import type { Peer } from '../peer.ts'
import { sendHeartbeats } from '../replication/replication.ts'
import type { State } from '../state.ts'

// This file holds the leader's checks of whether a follower is responsive and up to date.

/** Time for which a follower that was caught up may lag before the choice of voters changes, in election timeouts. */
const LAG_TIMEOUTS = 5

/** Returns the bonded peer that is this voter, in the same incarnation. */
export function peerOfVoter(s: State, voter: Voter): Peer | undefined {
  const peer = s.peers.get(voter.peerId)
  return sameMember(peer?.id, voter) ? peer : undefined
}

/**
 * Whether the peer has missed several heartbeats.
 *
 * A leader steps down after one election timeout without a majority. In a group of two voters, one dead voter is enough
 * to cause that. The threshold here is shorter than the election timeout, so that the leader notices the dead voter
 * before it has to step down.
 */
export function isSilent(s: State, peer: Peer): boolean {
  const { electionTimeout, heartbeatInterval } = s.options.timing
  // On a new leader, `lastContactAt` may not reveal a dead peer, because the leader may have had no contact with it
  // yet. So in that case, also check how long the connection to the peer has been silent (`s.heard`).
  //
  // The case applies while the peer has acknowledged no entry (`match === 0`) and the leader is waiting for its
  // response (`isProbed`).
  const ofBond = peer.progress?.match === 0 && peer.isProbed ? bondSilence(s, peer) : 0
  return Math.max(s.now - peer.heardAt, ofBond) >= Math.max(0.75 * electionTimeout, 3 * heartbeatInterval)
}

/** Returns how long a peer's bond has been silent, in ms. `s.heard` also counts the round trip of the last beat. */
function bondSilence(s: State, { id, introduction }: Peer): number {
  const roundTrip = Math.max(roundTripTo(s.roundTrips, id.peerId), roundTripTo(introduction?.roundTrips, s.options.me.peerId))
  return (s.heard?.get(id.peerId) ?? 0) - roundTrip
}

/**
 * Whether a follower is keeping up with the leader. It need not have the very latest committed entries, which may still
 * be in flight. It is enough that it had all committed entries less than half an election timeout ago.
 */
export function isCaughtUp(s: State, peer: Peer): boolean {
  const { progress } = peer
  if (progress?.state !== 'replicate' || progress.match < (s.leading?.start ?? Infinity) || isSilent(s, peer)) return false
  return progress.match >= s.commit || s.now - progress.currentAt < s.options.timing.electionTimeout / 2
}

/**
 * Whether a follower responds and was caught up recently. A change of the voters is an entry too, which a distant follower
 * lacks for a while. If that changed the choice of voters, each change would cause the next.
 */
export function wasCaughtUp(s: State, peer: Peer): boolean {
  const isRecent = s.now - peer.caughtUpAt < LAG_TIMEOUTS * s.options.timing.electionTimeout
  return isRecent && peer.progress?.state === 'replicate' && !isSilent(s, peer)
}

/**
 * Checks which followers are still alive: sends heartbeats at once, and marks each follower as unconfirmed (`isProbed`)
 * until it responds.
 *
 * The leader does this before it removes a voter. Other followers may have failed together with that voter, and the
 * removal could then not be committed.
 */
export function probeFollowers(s: State): void {
  if (s.leading === undefined) return
  for (const peer of s.peers.values()) peer.isProbed = true
  sendHeartbeats(s)
}

/**
 * Whether the voters that currently respond would still form a majority after `removed` is taken out of the
 * configuration. Without such a majority, the removal could not commit. That would block every later change of the
 * configuration, because only one change may be pending at a time.
 */
export function canCommitWithout(s: State, removed: Voter): boolean {
  const rest = withoutVoter(s.log.configuration, removed.peerId)
  const responsive = rest.voters.filter((voter) => {
    if (sameMember(voter, s.options.me)) return true
    const peer = peerOfVoter(s, voter)
    return peer?.progress !== undefined && !peer.isProbed && s.now - peer.lastContactAt < s.options.timing.electionTimeout / 2
  })
  return responsive.length >= majorityOf(rest)
}
