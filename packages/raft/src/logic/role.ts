import type { PeerId } from '@mosaik/core'
import type { Role } from './effects.ts'
import { electionDelayFactor } from './options.ts'
import { requeueReads } from './read-index.ts'
import { standingOf } from './state.ts'
import type { State } from './state.ts'
import type { Term } from './types.ts'

/** Delay between two voters' first attempts in a fast election, in ms. It doubles with each attempt. */
const SLOT_MS = 8
/** Number of fast election attempts that a voter makes after losing its leader. */
const FAST_ELECTIONS = 6

/** Moves to `term`, and clears the vote if that is a new term. */
export function setTerm(s: State, term: Term): void {
  if (term === s.term) return
  s.term = term
  s.vote = undefined
  s.out.hardStateChanged()
}

export function setLeader(s: State, leader: PeerId | undefined): void {
  if (leader === s.leader) return
  // Other lineages and recovering members need to know whether this lineage has a leader.
  if ((leader === undefined) !== (s.leader === undefined)) s.mustSendHello = true
  s.leader = leader
  if (leader !== undefined) s.fastElectionsLeft = 0
  // Cancel any recovery fetch. The leader may advance this log beyond the fetched one, and a late response would then
  // truncate committed entries.
  if (leader !== undefined) s.recovery.fetching = undefined
  // Quiescence requires a leader. A member that awaits an election needs frequent ticks, or all voters would campaign
  // at the same moment.
  if (leader === undefined) s.isQuiescent = false
  s.out.emit({ type: 'leader', leader, term: s.term })
}

export function setRole(s: State, role: Role): void {
  if (role === s.role) return
  s.role = role
  s.out.emit({ type: 'role', role, term: s.term })
}

/** Restarts the election timer with a new random timeout, so that voters do not all campaign at once. */
export function resetElectionTimer(s: State): void {
  s.lastContactAt = s.now
  randomizeElectionTimeout(s)
}

export function randomizeElectionTimeout(s: State): void {
  const { electionTimeout, electionJitter } = s.options.timing
  s.randomizedElectionTimeout = (electionTimeout + Math.floor(s.prng.float() * electionJitter)) * electionDelayFactor(s.options.preference)
  // A candidate always waits for the full timeout, because voters write their vote to disk before they respond.
  if (s.fastElectionsLeft === 0 || s.role === 'candidate' || standingOf(s) !== 'voter') return
  const before = s.log.configuration.voters.filter(({ peerId }) => campaignsBefore(s, peerId)).length
  s.randomizedElectionTimeout = SLOT_MS * 2 ** (FAST_ELECTIONS - s.fastElectionsLeft--) * (before + s.prng.float() / 2)
  s.out.emit({ type: 'tick-in', ms: s.randomizedElectionTimeout })
}

/**
 * Starts a fast election after the connection to the leader broke, which usually means that its process has died.
 * Instead of waiting for the election timeout, the voters request pre-votes in turn. If the leader is alive, its other
 * followers deny them and nothing changes. After `FAST_ELECTIONS` attempts, the usual timeout applies again.
 */
export function startFastElection(s: State): void {
  setLeader(s, undefined)
  s.fastElectionsLeft = FAST_ELECTIONS
  resetElectionTimer(s)
}

/**
 * Whether a peer campaigns before this member: it has a higher preference, or the same preference and a lower peer id.
 */
export function campaignsBefore({ peers, options }: State, peerId: PeerId): boolean {
  const other = peers.get(peerId)?.introduction?.preference
  if (other === undefined) return false
  const [theirs, ours] = [electionDelayFactor(other), electionDelayFactor(options.preference)]
  return theirs < ours || (theirs === ours && peerId < options.me.peerId)
}

/**
 * Whether this member is the leader or had contact with it within an election timeout. It then denies votes (Raft
 * thesis, 4.2.3).
 */
export function hasLiveLeader(s: State): boolean {
  return s.leader !== undefined && (s.role === 'leader' || s.now - s.lastContactAt < s.options.timing.electionTimeout)
}

/** Makes this member a follower in `term`. `leader` is undefined if the leader is not known. */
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
