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

export interface VoterHealth {
  readonly voters: Clearance[0]
  /** Number of voters, without the learners. */
  readonly seats: number
  /** Number of voters that respond to the leader, including the leader. */
  readonly responding: number
  /** The present and former voters whose processes are silent but have not died. */
  readonly blocked: readonly PeerId[]
  readonly quorum: number
}

export function clearanceFor({ voters, seats, responding, blocked, quorum }: VoterHealth): Clearance {
  const spare = responding - Math.max(quorum, Math.floor(seats / 2) + 1)
  if (spare > 0) return [voters, spare, []]
  // A group of one or two can never spare a voter. Its suspect jobs must still run, so they run while all voters respond.
  const isWhole = responding === seats && blocked.length === 0
  return [voters, isWhole ? 1 : 0, blocked]
}
