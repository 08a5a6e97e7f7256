import type { PeerId } from '@mosaik/core'

/** The leader's decision on where a job may run after it has lost a worker, so that it cannot cost the group its majority. */
export type Clearance = readonly [
  /** The voters, and the learners, which may become voters at any time. */
  voters: readonly PeerId[],
  /** Number of voters that may run a suspect job at the same time. See `isSuspect`. */
  suspects: number,
  /** The peers whose lost jobs no voter may get. */
  withheld: readonly PeerId[],
]

/** Longest time for which a job waits for the voters, ms. */
export const MAX_HOLD_MS = 300_000

/**
 * How the process of a present or future voter has fallen silent:
 * - `blocked`: its connection has outlasted its bond.
 * - `crashed`: it has died as soon as it had started a job, and had started no other for seconds.
 * - `died`: it has died at another moment. A job may be the cause, but more often it was killed or cut off.
 */
export type Silencing = 'blocked' | 'crashed' | 'died'

/** A voter that has lost its bond, and that neither is back nor has been replaced. */
export interface AbsentVoter {
  readonly peer: PeerId
  readonly cause: Silencing
  /** Time since the bond ended, ms. */
  readonly absence: number
  /** Whether the voter or its replacement has connected, and has yet to catch up and get its seat. */
  readonly isReturning: boolean
}

export interface VoterHealth {
  readonly voters: Clearance[0]
  /** Number of voters, without the learners. */
  readonly seats: number
  /** Number of voters that respond to the leader, including the leader. */
  readonly responding: number
  /** The voters and learners that have a bond, but do not respond. */
  readonly silent: readonly PeerId[]
  readonly absent: readonly AbsentVoter[]
  /** Time since a worker or a voter was last lost, ms. */
  readonly calm: number
  readonly quorum: number
  /** Time for which the group waits for a voter without a bond, ms. */
  readonly memberGrace: number
}

export function clearanceFor({ voters, seats, responding, silent, absent, calm, quorum, memberGrace }: VoterHealth): Clearance {
  const spare = responding - Math.max(quorum, Math.floor(seats / 2) + 1)
  if (calm >= MAX_HOLD_MS) return [voters, Math.max(1, spare), []]
  // Nothing tells a crash from a kill for sure. A supervisor restarts a crashed process within seconds, so that wait is short.
  const isAwaited = ({ cause, absence, isReturning }: AbsentVoter): boolean =>
    cause === 'crashed' || (spare <= 0 && (cause === 'blocked' || isReturning || absence < memberGrace))
  const withheld = absent.filter(isAwaited).map(({ peer }) => peer)
  if (spare > 0) return [voters, withheld.length > 0 ? 0 : spare, withheld]
  // A group of one or two can never spare a voter. Its suspect jobs must still run, so they run while all voters respond.
  const isWhole = responding === seats && silent.length + absent.length === 0
  return [voters, isWhole ? 1 : 0, [...silent, ...withheld]]
}
