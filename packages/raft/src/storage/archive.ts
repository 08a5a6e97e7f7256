import type { Disk } from '@mosaik/core'
import { annexName, snapshotName } from './snapshot-file.ts'
import type { EndedLog } from './types.ts'
import { SEGMENT_HEADER_BYTES, openSegment, readHead, readItems } from './wal/frame.ts'
import type { ArchivedLineage, SegmentStart } from './wal/record.ts'
import { recover } from './wal/recover.ts'
import { fileOffset } from './wal/sectors.ts'
import { segmentNumber, segmentPath } from './wal/segment.ts'
import { LogState, readRange } from './wal/state.ts'

/**
 * Limits on the number of ended lineages (former histories of the group) whose logs stay on disk.
 *
 * The limit depends on whether a lineage is "handed over", which means that its commands have been resubmitted to the
 * current lineage:
 * - If it is, its log is kept while it is among the 3 most recently ended lineages.
 * - If it is not, its log is kept while it is among the 16 most recently ended lineages.
 */
const MAX_HANDED_OVER = 3
const MAX_NOT_HANDED_OVER = 16

/**
 * Returns the list of ended lineages with `next` appended.
 *
 * The result may include lineages whose archived logs are now too old to keep. That is intended: `archiveEnded` reads
 * this list to find the archives that it must delete.
 */
export function withEnded(ended: readonly ArchivedLineage[], next: ArchivedLineage): readonly ArchivedLineage[] {
  return [...ended, next].slice(-MAX_NOT_HANDED_OVER - 1)
}

export function retainedLineages(ended: readonly ArchivedLineage[]): readonly ArchivedLineage[] {
  return ended.filter(({ isHandedOver }, i) => i >= ended.length - (isHandedOver ? MAX_HANDED_OVER : MAX_NOT_HANDED_OVER))
}

/**
 * Finishes the switch from one lineage to the next on disk. It also completes a switch that a crash has interrupted.
 *
 * The switch has already taken effect once the new lineage's first segment file is durable. All earlier segment files
 * belong to the lineage that has ended. This function cleans up afterwards:
 *
 * 1. It passes the first record of the new segment to `accept`, which may throw to abort before any file is changed.
 * 2. It moves the ended lineage's remaining files into that lineage's archive directory.
 * 3. It deletes the archives that are too old to keep.
 */
export async function archiveEnded(disk: Disk, directory: string, accept: (start: SegmentStart) => void): Promise<void> {
  const names = await disk.list(directory)
  const number = names.map(segmentNumber).findLast((found) => found !== undefined)
  const start = number === undefined ? undefined : await readStart(disk, directory, number)
  if (start === undefined || start.since !== number) return
  accept(start)
  const newest = start.ended.at(-1)
  const left = newest === undefined ? [] : names.filter((name) => belongsToLineage(newest, name, start))
  if (newest !== undefined && left.length > 0) {
    await makeDurable(disk, directory, segmentPath(directory, number))
    await move(disk, directory, newest, left)
  }
  const kept = retainedLineages(start.ended)
  for (const old of start.ended) if (!kept.includes(old)) await remove(disk, `${directory}/${old.directory}`)
}

function belongsToLineage({ snapshot }: ArchivedLineage, name: string, { since }: SegmentStart): boolean {
  return (segmentNumber(name) ?? since) < since || name === snapshotName(snapshot) || name === annexName(snapshot)
}

/** Writes a file again. After a kill or a failed sync it may be in the page cache only, and a sync alone may skip it. */
async function makeDurable(disk: Disk, directory: string, path: string): Promise<void> {
  const file = await disk.open(path, 'write')
  try {
    await file.writeDurably(0, await file.read(0, await file.size()))
  } finally {
    await file.close()
  }
  await disk.syncDirectory(directory)
}

async function move(disk: Disk, directory: string, to: ArchivedLineage, names: readonly string[]): Promise<void> {
  const into = `${directory}/${to.directory}`
  await disk.makeDirectory(into)
  for (const name of names) await disk.rename(`${directory}/${name}`, `${into}/${name}`)
  await disk.syncDirectory(into)
  await disk.syncDirectory(directory)
}

/** Deletes an archive directory. Errors are ignored, because the deletion is retried when the store is next opened. */
async function remove(disk: Disk, directory: string): Promise<void> {
  const names = await disk.list(directory).catch(() => undefined)
  if (names === undefined) return
  for (const name of names) await disk.remove(`${directory}/${name}`).catch(() => {})
  await disk.remove(directory).catch(() => {})
}

/**
 * Returns a read-only view of a log that is archived below `root`. Its files are read when entries are first requested.
 */
export function endedLog(disk: Disk, root: string, ended: ArchivedLineage, handedOver: () => Promise<void>): EndedLog {
  const directory = `${root}/${ended.directory}`
  let reading: Promise<LogState> | undefined
  const read = async (): Promise<LogState> => {
    const state = new LogState(0)
    await recover(disk, directory, state, { isEnded: true })
    return state
  }
  return {
    name: ended.name,
    directory,
    first: ended.first,
    last: ended.last,
    handedOver,
    entries: async (from, to, maxBytes) => {
      reading ??= read()
      const state = await reading.catch((error: unknown) => {
        // Forget the failed read, so that the next call reads the archive again. The disk may have recovered by then.
        reading = undefined
        throw error
      })
      return readRange(disk, state, { from, to, maxBytes })
    },
  }
}

/** The bytes at the start of a segment file that cover its header and the header of its first frame. */
const HEAD_BYTES = 512

/**
 * Returns a segment's start record if its first frame holds nothing else, as in the first segment of a lineage. Throws
 * if the segment has a newer format than this release can read.
 */
async function readStart(disk: Disk, directory: string, number: number): Promise<SegmentStart | undefined> {
  const path = segmentPath(directory, number)
  const file = await disk.open(path, 'read')
  try {
    const read = async (length: number): Promise<ReturnType<typeof openSegment>> => {
      const bytes = await file.read(0, length)
      return openSegment(path, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    }
    const top = await read(HEAD_BYTES)
    if (top === undefined || top.format === 1) return undefined
    const head = readHead(top.bytes, SEGMENT_HEADER_BYTES, top.salt)
    if (head === undefined) return undefined
    const items = readItems((await read(fileOffset(head.end)))?.bytes ?? top.bytes, SEGMENT_HEADER_BYTES, head)
    const first = items?.length === 1 ? items[0] : undefined
    return first !== undefined && 'control' in first && first.control.type === 'start' ? first.control.start : undefined
  } finally {
    await file.close()
  }
}
