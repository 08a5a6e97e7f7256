import type { PeerId } from '@mosaik/core'
import { isVoter, majorityOf } from './configuration.ts'
import { DISK, type DiskUse } from './disk-use.ts'
import type { State } from './state.ts'

// This file decides which shortages make a member refuse its callers' writes.
//
// One voter whose memory or disk is full of the group's data stops growth, since the other voters hold the same data. It announces a
// `memoryUse` of 10. A disk that another program has filled is a fault of one machine, which the group masks like any other: it counts
// only if the voters with room are not a majority.

/** Returns a member whose memory or disk is full and counts: a connected voter, or this member because of its disk. */
export function findFullVoter(s: Readonly<State>): PeerId | undefined {
  let hasFullDisk = s.diskUse >= DISK.full
  for (const { peerId } of s.log.configuration.voters) {
    const peer = s.peers.get(peerId)
    if (peer?.memoryUse === 10) return peerId
    hasFullDisk ||= peer !== undefined && peer.diskUse >= DISK.full
  }
  return hasFullDisk ? findFullDisk(s)?.peerId : undefined
}

/** Returns the fullest of the disks that are full and count. This member's comes first among equals. */
export function findFullDisk(s: Readonly<State>): { readonly peerId: PeerId; readonly use: DiskUse } | undefined {
  const { configuration } = s.log
  const own = { peerId: s.options.me.peerId, use: s.diskUse, memoryUse: s.memoryUse }
  const others = configuration.voters.flatMap(({ peerId }) => {
    const peer = s.peers.get(peerId)
    return peer === undefined ? [] : { peerId, use: peer.diskUse, memoryUse: peer.memoryUse }
  })
  const voters = isVoter(configuration, s.options.me) ? [own, ...others] : others
  const counts = (disk: typeof own, use: DiskUse): boolean =>
    disk.memoryUse === 10 || (voters.includes(disk) && voters.filter((each) => each.use < use).length < majorityOf(configuration))
  for (const use of [DISK.exhausted, DISK.full]) {
    const found = [own, ...others].find((disk) => disk.use >= use && counts(disk, use))
    if (found !== undefined) return { peerId: found.peerId, use }
  }
  return undefined
}
