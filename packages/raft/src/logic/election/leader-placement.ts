import type { PeerId } from '@mosaik/core'
import { majorityOf } from '../configuration.ts'
import { fitSuccessors, offerLeadership, transferLeadership } from './leader-transfer.ts'
import { missingVoters } from '../membership/reachability.ts'
import { type RoundTrip, roundTripTo } from '../messages.ts'
import { type Leadership, standingOf, type State } from '../state.ts'

// This file moves the leadership to the middle of the voters. A commit takes the leader's round trip to a majority, so
// a leader in a far region slows down every write. Only one end of a bond can time its heartbeats. Each member
// therefore announces the round trips that it knows, and the leader puts them together.

/** A voter takes over if its round trip to a majority is less than `share` of the leader's, and `ms` less. */
const GAIN = { share: 0.5, ms: 10 }
/** How long that must hold, in ms. */
const STEADY_MS = 60_000
/** How long the leadership stays where it is after such a move or a requested transfer, in ms. */
const PINNED_MS = 600_000
/** A round trip is announced again when it has changed by more than both of these. A local network announces none. */
const NOISE = { share: 0.2, ms: 2 }
/** The round trip to a voter without a bond, in ms. */
const UNREACHABLE_MS = 60_000

/** Returns the round trips to announce, or undefined if the announced ones still hold. `measured` has them in ms. */
export function changedRoundTrips(s: Readonly<State>, measured: (peerId: PeerId) => number | undefined): RoundTrip[] | undefined {
  if (standingOf(s) !== 'voter') return undefined
  const trips = s.log.configuration.voters.map(({ peerId }) => {
    const isMissing = peerId !== s.options.me.peerId && !s.peers.has(peerId)
    return { peerId, ms: isMissing ? UNREACHABLE_MS : Math.round(measured(peerId) ?? 0) }
  })
  const hasChanged = ({ peerId, ms }: RoundTrip): boolean => {
    const before = roundTripTo(s.roundTrips, peerId)
    return Math.abs(ms - before) > Math.max(NOISE.ms, NOISE.share * before)
  }
  return trips.some(hasChanged) ? trips.filter(({ ms }) => ms > 0) : undefined
}

export function announceRoundTrips(s: State, trips: readonly RoundTrip[]): void {
  s.roundTrips = trips
  s.mustSendHello = true
}

/** Starts a transfer that a program or a follower has requested. The leader does not undo it by a move to the middle. */
export function onTransferRequest(s: State, to: PeerId | undefined): void {
  pinLeadership(s)
  transferLeadership(s, to)
}

/** Keeps the leadership from moving to the middle. All members learn of that, since any of them may lead next. */
function pinLeadership(s: State): void {
  s.pinnedFor = PINNED_MS
  s.mustSendHello = true
}

/** `elapsed` is real time, because the core's clock runs slow in a quiescent group. */
export function tickPlacement(s: State, elapsed: number): void {
  s.pinnedFor = Math.max(0, s.pinnedFor - elapsed)
  const { leading } = s
  if (leading === undefined) return
  const nearer = nearerVoters(s)
  if (nearer.length === 0) return void (leading.nearerFor = undefined)
  const before = leading.nearerFor
  leading.nearerFor = new Map(nearer.map((peerId) => [peerId, (before?.get(peerId) ?? -elapsed) + elapsed]))
  if (s.pinnedFor === 0) moveToMiddle(s, leading)
}

function moveToMiddle(s: State, leading: Leadership): void {
  const fit = fitSuccessors(s)
  for (const [peerId, ms] of leading.nearerFor ?? []) {
    if (ms < STEADY_MS || !fit.includes(peerId)) continue
    pinLeadership(s)
    s.out.emit({ type: 'relieved', by: peerId, cause: 'distance' })
    return offerLeadership(s, leading, peerId)
  }
}

/** Returns the voters that would commit much sooner than this leader, the nearest first. */
function nearerVoters(s: State): PeerId[] {
  const { configuration } = s.log
  const { me } = s.options
  const tripsOf = (peerId: PeerId): readonly RoundTrip[] | undefined =>
    peerId === me.peerId ? s.roundTrips : s.peers.get(peerId)?.introduction?.roundTrips
  if (!configuration.voters.some(({ peerId }) => tripsOf(peerId)?.some(({ ms }) => ms >= GAIN.ms))) return []
  const missing = missingVoters(s)
  const present = configuration.voters.filter((voter) => !missing.includes(voter)).map(({ peerId }) => peerId)
  // A member of release 0.6 announces no round trips.
  if (present.some((peerId) => tripsOf(peerId) === undefined)) return []
  const toMajority = (from: PeerId): number => {
    const trips = present.map((to) => Math.max(roundTripTo(tripsOf(from), to), roundTripTo(tripsOf(to), from)))
    return trips.sort((a, b) => a - b)[majorityOf(configuration) - 1] ?? Infinity
  }
  const own = toMajority(me.peerId)
  const isNearer = (ms: number): boolean => ms < GAIN.share * own && ms <= own - GAIN.ms
  return present.filter((peerId) => isNearer(toMajority(peerId))).sort((a, b) => toMajority(a) - toMajority(b))
}
