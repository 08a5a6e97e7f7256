import { countDurable, hasDurableVoters } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import type { State } from '../state.ts'
import { coreSize } from './voter-selection.ts'

/**
 * Whether this unsized group was founded with one disk, which is still its only voter. Members in memory then get no vote,
 * because two of them could commit writes that no disk has. The first change of the voters, which adds a second disk, ends that.
 */
export function awaitsSecondDisk({ options, lineage, log: { configuration, configurationIndex } }: State): boolean {
  if (options.isUnsized !== true || lineage === undefined || lineage.parent !== undefined) return false
  // The founding entry follows the backup, if the group has started from one.
  const hasFirstVoters = configurationIndex === (lineage.shared ?? 0) + 1
  return hasFirstVoters && configuration.voters.length === 1 && countDurable(configuration) === 1
}

/**
 * Whether this leader has yet to record that the group is mixed: two members in memory have run for `ms` beside all its
 * replicas on disk. The members of a release from disks to memory overlap only briefly.
 */
export function isNewlyMixed({ options, peers, log: { configuration }, closing, now }: State, ms: number): boolean {
  const size = coreSize(options)
  if (peers.size <= size || configuration.isMixed === true || closing !== undefined || !hasDurableVoters(configuration)) return false
  const responds = (peer: Peer): boolean => peer.progress !== undefined && now - peer.lastContactAt < options.timing.electionTimeout
  const running = [...peers.values()].filter((peer) => peer.mayVote && !peer.isLeaving && responds(peer) && now - peer.since >= ms)
  const disks = running.filter(({ introduction }) => introduction?.durable === true).length + Number(options.durable)
  return disks >= size && running.length + 1 - disks >= 2
}
