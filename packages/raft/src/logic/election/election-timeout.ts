import type { PeerId } from '@mosaik/core'
import { majorityOf } from '../configuration.ts'
import { electionDelayFactor } from '../options.ts'
import { standingOf } from '../state.ts'
import type { State } from '../state.ts'

/**
 * Delay between the campaigns of two successive voters in a fast election, in ms.
 *
 * A fast election starts when the connection to the leader breaks. The voters do not wait for the normal election
 * timeout, but campaign one after another, this far apart. The delay doubles with each further attempt.
 */
const SLOT_MS = 8
/**
 * Maximum number of fast election attempts per voter. These attempts use a short timeout, and start when the connection
 * to the leader breaks.
 */
export const FAST_ELECTIONS = 6
/** Longest election timeout that slow links cause, ms. Locks rely on a leader without a majority stepping down within 15 s. */
const MAX_STRETCHED_MS = 10_000

/** Restarts the election timer with a new random timeout, so that voters do not all campaign at once. */
export function resetElectionTimer(s: State): void {
  s.lastContactAt = s.now
  randomizeElectionTimeout(s)
}

/**
 * Returns the round trip that this member's election timeout must allow for: that to its leader or to a majority of the
 * voters, whichever is longer. `measured` has each peer's in ms. A slow link to a minority thus delays no failover.
 */
export function decisiveRoundTrip(s: Readonly<State>, measured: (peerId: PeerId) => number | undefined): number {
  const { configuration } = s.log
  const trips = configuration.voters.flatMap(({ peerId }) => (peerId === s.options.me.peerId ? 0 : (measured(peerId) ?? [])))
  const toMajority = trips.sort((a, b) => a - b)[majorityOf(configuration) - 1] ?? 0
  return Math.max(toMajority, (s.leader === undefined ? undefined : measured(s.leader)) ?? 0)
}

/** Returns the lowest multiple of the `configured` election timeout that lasts two round trips, up to `MAX_STRETCHED_MS`. */
export function stretchedTimeout(configured: number, roundTrip: number): number {
  return Math.max(configured, Math.min(MAX_STRETCHED_MS, configured * Math.ceil((2 * roundTrip) / configured)))
}

export function setElectionTimeout(s: State, electionTimeout: number, roundTrip = 0): void {
  s.roundTrip = roundTrip
  if (electionTimeout === s.options.timing.electionTimeout) return
  s.options = { ...s.options, timing: { ...s.options.timing, electionTimeout } }
  // Slow links do not postpone a campaign that is already due, since no leader can still be heard.
  if (s.fastElectionsLeft === 0 && (roundTrip === 0 || s.leader !== undefined)) randomizeElectionTimeout(s)
}

export function randomizeElectionTimeout(s: State): void {
  const { electionTimeout, electionJitter } = s.options.timing
  s.randomizedElectionTimeout = (electionTimeout + Math.floor(s.prng.float() * electionJitter)) * electionDelayFactor(s.options.preference)
  // The lines below shorten the timeout for a fast election. A fast election starts when the connection to the leader
  // breaks. Each voter then gets its own time slot, so that the voters campaign one after another.
  //
  // A member that is already a candidate keeps the full timeout. It needs that time to collect votes, because voters
  // write their vote to disk before they respond.
  if (s.fastElectionsLeft === 0 || s.role === 'candidate' || standingOf(s) !== 'voter') return
  const before = s.log.configuration.voters.filter(({ peerId }) => campaignsBefore(s, peerId)).length
  s.randomizedElectionTimeout = SLOT_MS * 2 ** (FAST_ELECTIONS - s.fastElectionsLeft--) * (before + s.prng.float() / 2)
  s.out.emit({ type: 'tick-in', ms: s.randomizedElectionTimeout })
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
