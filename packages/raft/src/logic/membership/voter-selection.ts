import type { PeerId } from '@mosaik/core'

/** Beside this many voters with a disk, members in memory do not vote. */
const ENOUGH_DISKS = 3

/** What decides on whether a member votes. */
export interface VoterCandidate {
  readonly peerId: PeerId
  /** Its log outlives its process. */
  readonly durable: boolean
  readonly isLeader: boolean
  readonly isVoter: boolean
  /** How many times longer than others it waits before it leads; `Infinity` for one that is unreachable. */
  readonly delayFactor: number
}

/** Number of voters among this many eligible members: an odd number from three on, both of two. */
export function voterTarget(eligible: number, maxVoters: number): number {
  const most = Math.min(eligible, maxVoters)
  return most <= 2 || most % 2 === 1 ? most : most - 1
}

/**
 * The members that should vote, best first. Clients do not decide: a member in memory does not vote beside a single durable one, which it
 * could only hold up, nor beside three or more. Otherwise durable members come first, then the leader, then present voters, so that
 * nobody is replaced without need; then the most willing to lead, then the lowest peer id.
 */
export function selectVoters<T extends VoterCandidate>(eligible: readonly T[], maxVoters: number): T[] {
  const durable = eligible.filter((member) => member.durable)
  const onlyDurable = durable.length >= ENOUGH_DISKS || (durable.length === 1 && eligible.length === 2)
  const entitled = onlyDurable ? durable : [...eligible]
  return entitled.sort(byVotingPriority).slice(0, voterTarget(entitled.length, maxVoters))
}

/** The one with the better claim to a vote first. */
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
