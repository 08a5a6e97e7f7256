import type { PeerId } from '@mosaik/core'
import type { Role } from './effects.ts'
import { electionDelayFactor } from './options.ts'
import { requeueReads } from './read-index.ts'
import { standingOf } from './state.ts'
import type { State } from './state.ts'
import type { Term } from './types.ts'

/** Between the turns of two voters whose leader is gone, ms; twice as much each time. */
const SLOT_MS = 8
/** How often a voter may ask so early, for each leader that it loses. */
const FAST_ELECTIONS = 6

/** A new term has no vote yet. */
export function setTerm(s: State, term: Term): void {
  if (term === s.term) return
  s.term = term
  s.vote = undefined
  s.out.hardStateChanged()
}

export function setLeader(s: State, leader: PeerId | undefined): void {
  if (leader === s.leader) return
  // Members of other lineages, and who is about to recover this one, go by whether it is led.
  if ((leader === undefined) !== (s.leader === undefined)) s.mustSendHello = true
  s.leader = leader
  if (leader !== undefined) s.fastElectionsLeft = 0
  // A leader may make this log more advanced than the one that is being fetched, and a late response would then cut committed entries.
  if (leader !== undefined) s.recovery.fetching = undefined
  // Quiet is what a leader and its followers agree on. Who waits for an election looks often, or all would stand at once.
  if (leader === undefined) s.isQuiescent = false
  s.out.emit({ type: 'leader', leader, term: s.term })
}

export function setRole(s: State, role: Role): void {
  if (role === s.role) return
  s.role = role
  s.out.emit({ type: 'role', role, term: s.term })
}

/** Waits anew for a leader, for a time drawn at random so that not all stand at once. */
export function resetElectionTimer(s: State): void {
  s.lastContactAt = s.now
  randomizeElectionTimeout(s)
}

export function randomizeElectionTimeout(s: State): void {
  const { electionTimeout, electionJitter } = s.options.timing
  s.randomizedElectionTimeout = (electionTimeout + Math.floor(s.prng.float() * electionJitter)) * electionDelayFactor(s.options.preference)
  // A candidate waits as long as ever: a vote is written to disk before it is given.
  if (s.fastElectionsLeft === 0 || s.role === 'candidate' || standingOf(s) !== 'voter') return
  const before = s.log.configuration.voters.filter(({ peerId }) => campaignsBefore(s, peerId)).length
  s.randomizedElectionTimeout = SLOT_MS * 2 ** (FAST_ELECTIONS - s.fastElectionsLeft--) * (before + s.prng.float() / 2)
  s.out.emit({ type: 'tick-in', ms: s.randomizedElectionTimeout })
}

/**
 * The connection to the leader broke, which its kernel does when the process is gone: nobody has to wait for its silence to last. The voters ask in turn whether they
 * would be elected. If the leader is alive, those who hear it say no, and nothing has happened. After a few turns everybody waits as usual.
 */
export function startFastElection(s: State): void {
  setLeader(s, undefined)
  s.fastElectionsLeft = FAST_ELECTIONS
  resetElectionTimer(s)
}

/** Whether a bonded peer has its turn before this member: it leads more gladly, or as gladly with a lower id. */
export function campaignsBefore({ peers, options }: State, peerId: PeerId): boolean {
  const other = peers.get(peerId)?.introduction?.preference
  if (other === undefined) return false
  const [theirs, ours] = [electionDelayFactor(other), electionDelayFactor(options.preference)]
  return theirs < ours || (theirs === ours && peerId < options.me.peerId)
}

/** Whether a leader has been heard so recently that nobody else may be elected (th. 4.2.3). */
export function hasLiveLeader(s: State): boolean {
  return s.leader !== undefined && (s.role === 'leader' || s.now - s.lastContactAt < s.options.timing.electionTimeout)
}

/** Follows whoever leads `term`, if that is known. */
export function becomeFollower(s: State, term: Term, leader: PeerId | undefined): void {
  const hasLed = s.leading !== undefined
  const formerTerm = s.term
  s.isQuiescent = false
  setTerm(s, term)
  if (hasLed) stepDown(s)
  s.votes.clear()
  setRole(s, 'follower')
  if (leader !== s.leader || formerTerm !== term) requeueReads(s)
  setLeader(s, leader)
  resetElectionTimer(s)
}

function stepDown(s: State): void {
  s.leading = undefined
  requeueReads(s)
  for (const peer of s.peers.values()) {
    if (peer.progress === undefined) continue
    peer.progress = undefined
    s.out.send(peer.id.peerId, { type: 'heartbeat', commit: 0, round: 0, answer: false, hash: undefined, leading: false, idle: false })
  }
}
