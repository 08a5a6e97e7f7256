import type { PeerId } from '@mosaik/core'

/**
 * Threshold for choosing voters only among durable members (those with a log on disk). If at least this many eligible
 * members are durable, no in-memory member is chosen.
 */
export const ENOUGH_DISKS = 3

/** The facts that decide whether a member is chosen as a voter. */
export interface VoterCandidate {
  readonly peerId: PeerId
  /** Whether the member's log is on disk. */
  readonly durable: boolean
  readonly isLeader: boolean
  readonly isVoter: boolean
  /**
   * The factor by which the member's leadership preference lengthens its election timeout, or `Infinity` if the member
   * is unreachable. Lower is preferred.
   */
  readonly delayFactor: number
}

/**
 * Returns how many of the eligible members should vote. If there are only one or two, they all vote; otherwise an odd
 * number of them does. The result never exceeds `maxVoters`.
 */
export function voterTarget(eligible: number, maxVoters: number): number {
  const most = Math.min(eligible, maxVoters)
  return most <= 2 || most % 2 === 1 ? most : most - 1
}

/**
 * Returns the members that should vote, in the order of `byVotingPriority`.
 *
 * A durable member keeps its log on disk. The other members keep it in memory, and are typically clients. Only the
 * durable members vote in two cases:
 * - There are three or more durable members.
 * - There is just one durable and one in-memory member. If both voted, a majority would need both. The durable member
 *   could then not commit while the in-memory one is down.
 */
export function selectVoters<T extends VoterCandidate>(eligible: readonly T[], maxVoters: number): T[] {
  const durable = eligible.filter((member) => member.durable)
  const onlyDurable = durable.length >= ENOUGH_DISKS || (durable.length === 1 && eligible.length === 2)
  const entitled = onlyDurable ? durable : [...eligible]
  return entitled.sort(byVotingPriority).slice(0, voterTarget(entitled.length, maxVoters))
}

/**
 * Sorts members so that the best choices for voter come first. The criteria are, in order:
 * 1. The member has a durable log.
 * 2. It is the leader.
 * 3. It is already a voter, which avoids needless replacements.
 * 4. It has a higher preference.
 * 5. It has a lower peer id.
 */
export function byVotingPriority(a: VoterCandidate, b: VoterCandidate): number {
  const first = (holds: (member: VoterCandidate) => boolean): number => Number(holds(b)) - Number(holds(a))
  return (
    first(({ durable }) => durable) ||
    first(({ isLeader }) => isLeader) ||
    first(({ isVoter }) => isVoter) ||
    (a.delayFactor === b.delayFactor ? 0 : a.delayFactor - b.delayFactor) ||
    (a.peerId < b.peerId ? -1 : 1)
  )
}
