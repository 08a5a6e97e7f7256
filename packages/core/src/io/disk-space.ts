import type { DiskSpace } from './disk.ts'

/** The fields of a result of `statfs` that describe a volume's capacity. */
interface BlockCounts {
  readonly bavail: number
  readonly blocks: number
  readonly bsize: number
  readonly frsize?: number
}

/** Converts a result of `statfs` to bytes. Throws if the file system reports no size, as ramfs and some of FUSE do. */
export function bytesOfVolume({ bavail, blocks, bsize, frsize }: BlockCounts): Pick<DiskSpace, 'free' | 'size'> {
  if (blocks === 0) throw Object.assign(new Error('ENOTSUP: the file system reports no size'), { code: 'ENOTSUP' })
  // Blocks are counted in fragments, whose size older versions of Node do not report.
  const unit = frsize || bsize
  return { free: bavail * unit, size: blocks * unit }
}
