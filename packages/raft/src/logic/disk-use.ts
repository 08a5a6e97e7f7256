import type { DiskSpace } from '@mosaik/core'
import { DISK, type DiskUse } from '@mosaik/core/internal'

export { DISK, type DiskUse }

/** What the commands of a machine on disk may do with the room on the volumes. The log says so, because members lay out equal rows differently. */
export interface Shortage {
  /** Most bytes of rows that one command may change. */
  readonly maxBytes: number
  /** Whether a command is undone if it makes the state grow. */
  readonly isFull: boolean
}

/** Each step with the free space below which it begins, as multiples of the next snapshots and of the reserve. */
const STEPS = [
  [DISK.exhausted, 17 / 16, 1 / 2],
  [DISK.full, 9 / 8, 1],
  [DISK.short, 3 / 2, 2],
] as const
export const MAX_RESERVE: number = 128 * 1024 * 1024

/** Returns the bytes that a volume keeps free for writes that are under way, and for those that free room. */
export function reserveOf({ size }: DiskSpace): number {
  return Math.min(size / 8, MAX_RESERVE)
}

/** Free bytes in coarse steps, which a member announces: 0 for less than 4 KiB, and then eight steps for each doubling, up to 255. */
export type RoomStep = number

export const roomStepOf = (bytes: number): RoomStep => (bytes < 4_096 ? 0 : Math.min(255, 1 + Math.floor(8 * Math.log2(bytes / 4_096))))
export const bytesOfRoom = (step: RoomStep): number => (step === 0 ? 0 : 4_096 * 2 ** ((step - 1) / 8))

/** Returns the step of a volume whose next snapshots take `needed` bytes. A step ends an eighth of the reserve late. */
export function diskUseOf(space: DiskSpace, needed: number, before: DiskUse): DiskUse {
  const reserve = reserveOf(space)
  return (
    STEPS.find(([use, snapshots, reserves]) => space.free < snapshots * needed + (reserves + (before >= use ? 1 / 8 : 0)) * reserve)?.[0] ??
    0
  )
}

/** Whether stores of `held` bytes take at least a third of what is used on a volume. Otherwise other programs fill it. */
export function areStoresTheCause({ size, free }: DiskSpace, held: number): boolean {
  return 3 * held >= size - free
}

/**
 * Estimates the size of a collection's next snapshot. The last one took `stored` bytes, when the collection took `then`
 * bytes of memory. Data is smaller on disk than in memory, so growth counts in full and shrinkage only where it must.
 */
export function nextSnapshotBytes(stored: number, then: number, now: number): number {
  return Math.min(stored + Math.max(0, now - then), now + Math.max(0, stored - then))
}
