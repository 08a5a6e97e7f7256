import type { PeerId } from '@mosaik/core'
import type { MemberId } from './types.ts'

/** A voting member, as listed in a configuration. */
export interface Voter extends MemberId {
  /** Whether the voter's log is on disk, so that the voter can return after a restart. */
  readonly durable: boolean
}

/** The set of voters. It changes by only one voter at a time. */
export interface Configuration {
  readonly voters: readonly Voter[]
  /**
   * Whether members in memory have run beside all replicas on disk. They are then no replacements for those replicas,
   * and never vote. Releases up to 0.6 ignore the field.
   */
  readonly isMixed?: boolean
}

export const NO_VOTERS: Configuration = { voters: [] }

export function voterOf(configuration: Configuration, peerId: PeerId): Voter | undefined {
  for (const voter of configuration.voters) if (voter.peerId === peerId) return voter
  return undefined
}

/**
 * Whether `member` is a voter. Both its peer id and its incarnation id must match. A peer that has restarted without
 * its log has a new incarnation id, and so is no longer a voter.
 */
export function isVoter(configuration: Configuration, member: MemberId): boolean {
  return voterOf(configuration, member.peerId)?.incarnation === member.incarnation
}

/** Returns the number of voters that form a majority. */
export function majorityOf(configuration: Configuration): number {
  return Math.floor(configuration.voters.length / 2) + 1
}

/** Returns the number of voters whose log is on disk. */
export function countDurable(configuration: Configuration): number {
  return configuration.voters.filter(({ durable }) => durable).length
}

/** Whether a lineage is on disks: a majority of its voters keeps its log there. */
export function hasDurableVoters(configuration: Configuration): boolean {
  return countDurable(configuration) >= majorityOf(configuration)
}

export function withVoter(configuration: Configuration, voter: Voter): Configuration {
  const voters = [...configuration.voters, voter]
  return { ...configuration, voters: voters.sort((a, b) => (a.peerId < b.peerId ? -1 : 1)) }
}

export function withoutVoter(configuration: Configuration, peerId: PeerId): Configuration {
  return { ...configuration, voters: configuration.voters.filter((voter) => voter.peerId !== peerId) }
}

export function sameMember(a: MemberId | undefined, b: MemberId | undefined): boolean {
  return a?.peerId === b?.peerId && a?.incarnation === b?.incarnation
}
