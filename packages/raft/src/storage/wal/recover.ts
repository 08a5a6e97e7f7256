import type { Disk } from '@mosaik/core'
import { corrupt, laterVersion, storageError } from '../errors.ts'
import { MAX_SEGMENT_BYTES } from '../limits.ts'
import type { CutTail } from '../types.ts'
import { isBlank, isMarked, diagnoseFrame, diagnoseSegment, type Diagnosis } from './diagnose.ts'
import { type FrameItem, openSegment, readHead, readItems, type SegmentBytes } from './frame.ts'
import { decodeEntryRecord, RECORD_HEAD } from './record.ts'
import { fileOffset, insertMarks } from './sectors.ts'
import { newSegment, type Segment, segmentNumber, segmentPath } from './segment.ts'
import type { LogState } from './state.ts'

const PAUSE_BYTES = 512 * 1024

/** The result of reading all segments of a log. */
export interface Recovered {
  readonly segments: Segment[]
  /**
   * Offset at which the frames of the last segment end, not counting the marker byte at the end of each disk sector.
   */
  readonly end: number
  /** File size of the last segment. */
  readonly size: number
  readonly salt: number
  /** Sequence number of the last frame. */
  readonly sequence: number
  readonly cut: CutTail | undefined
}

export interface RecoverOptions {
  /**
   * True if the directory holds the archived log of a lineage that has ended. Recovery then changes no file, and treats
   * an incomplete write as corruption.
   */
  readonly isEnded?: boolean
  /**
   * Called after all segments have been read and before any file is changed. It may throw to abort opening the store.
   */
  readonly accept?: () => void
  /** Lets the event loop run. It is awaited after every `PAUSE_BYTES` of frames. */
  readonly pause?: (() => Promise<void>) | undefined
}

/** Replays all segments into `state`, and removes a write that a crash has torn. Throws `ERR_STORAGE` on corruption. */
export async function recover(
  disk: Disk,
  directory: string,
  state: LogState,
  { isEnded = false, accept = () => {}, pause }: RecoverOptions = {},
): Promise<Recovered> {
  const names = await disk.list(directory)
  const numbers = names.map(segmentNumber).filter((number) => number !== undefined)
  const reader = new SegmentReader(disk, directory, state, accept, pause)
  for (const number of numbers) await reader.read(number, !isEnded && number === numbers.at(-1))
  const { segments, end, size, salt, sequence, cut } = reader
  if (state.window.before > state.boundary.index) {
    const lost = `entries up to ${state.window.before} are missing, but the log was only pruned up to ${state.boundary.index}`
    // The record of the last pruning is near the end of the log, so a lost end looks like a lost beginning.
    const cause = 'the last segment file has been cut short, as by an incomplete copy, or an earlier one has been removed'
    throw corrupt(segments[0]?.path ?? directory, 0, `${lost}: ${cause}`)
  }
  return { segments, end, size, salt, sequence, cut }
}

/** A segment that is being read, with its content. */
interface Reading extends SegmentBytes {
  readonly segment: Segment
}

class SegmentReader {
  readonly segments: Segment[] = []
  end = 0
  size = 0
  salt = 0
  sequence = 0
  cut: CutTail | undefined
  readonly #disk: Disk
  readonly #directory: string
  readonly #state: LogState
  readonly #accept: () => void
  readonly #pause: RecoverOptions['pause']

  constructor(disk: Disk, directory: string, state: LogState, accept: () => void, pause: RecoverOptions['pause']) {
    this.#pause = pause
    this.#disk = disk
    this.#directory = directory
    this.#state = state
    this.#accept = accept
  }

  /** Reads one segment. `mayBeCut` is true for the last segment, the only one that may end in a torn write. */
  async read(number: number, mayBeCut: boolean): Promise<void> {
    const path = segmentPath(this.#directory, number)
    const raw = await this.#load(path)
    const { length } = raw
    const isEmpty = isBlank({ bytes: raw, marks: undefined }, 0)
    const found = isEmpty ? undefined : openSegment(path, raw)
    const read =
      found === undefined ? undefined : await this.#frames({ ...found, segment: newSegment(this.#directory, number, found.format) })
    const diagnosis = read === undefined && !isEmpty ? diagnoseSegment(raw, this.sequence + 1) : read?.diagnosis
    const offset = read === undefined ? 0 : fileOffsetIn(read.reading, read.end)
    if (diagnosis?.torn === false) throw corrupt(path, offset, diagnosis.detail)
    const isWhole = diagnosis === undefined && read?.lastFrame !== undefined
    if (!isWhole && !mayBeCut)
      throw corrupt(path, offset, `${diagnosis?.detail ?? 'the log segment is empty'}, although the file had been written completely`)
    if (diagnosis !== undefined) this.cut = { file: path, offset, bytes: length - offset }
    if (mayBeCut) this.#accept()
    // If a crash interrupted the segment's first frame, the segment holds no data. Delete it.
    if (read?.lastFrame === undefined) return this.#remove(path)
    if (mayBeCut) await this.#settle(read.reading, read.lastFrame, read.end)
    this.segments.push(read.reading.segment)
    this.end = read.end
    this.salt = read.reading.salt
    this.size = this.cut === undefined ? length : offset
  }

  /** Replays a segment's frames, up to the first unreadable one. */
  async #frames(
    reading: Reading,
  ): Promise<{ reading: Reading; end: number; lastFrame: number | undefined; diagnosis: Diagnosis | undefined }> {
    let [end, lastFrame]: [number, number | undefined] = [reading.begin, undefined]
    while (!isBlank(reading, end)) {
      const next = this.#frame(reading, end)
      if (typeof next !== 'number') return { reading, end, lastFrame, diagnosis: next }
      if (Math.floor(next / PAUSE_BYTES) > Math.floor(end / PAUSE_BYTES)) await this.#pause?.()
      ;[end, lastFrame] = [next, end]
    }
    return { reading, end, lastFrame, diagnosis: undefined }
  }

  /** Replays the frame at `at`. Returns the offset at which it ends, or the reason why it is unreadable. */
  #frame(reading: Reading, at: number): number | Diagnosis {
    const { segment, bytes, salt, begin } = reading
    const head = readHead(bytes, at, salt)
    const items = head === undefined ? undefined : readItems(bytes, at, head)
    const expected = this.sequence + 1
    // Frames are numbered consecutively across segments. Allow a gap before the first frame of a segment if the
    // previous segment file is missing. That is not damage: a segment is deleted once none of its entries is needed.
    const skips = at === begin && this.segments.at(-1)?.number !== segment.number - 1
    const isNext = head !== undefined && (skips ? head.sequence >= expected : head.sequence === expected)
    if (items === undefined || !isNext || !isMarked(reading, at, head.end)) {
      return diagnoseFrame(reading, at, skips ? Math.max(head?.sequence ?? 0, expected) : expected)
    }
    for (const item of items) if ('unknown' in item) throw laterVersion(segment.path, `the log segment has ${item.unknown}`)
    const first = items[0]
    const starts =
      first !== undefined && 'control' in first && first.control.type === 'start' && first.control.start.segment === segment.number
    if (starts !== (at === begin)) return { torn: false, detail: "the segment's start record is missing or misplaced" }
    for (const item of items) this.#take(item, reading)
    this.sequence = head.sequence
    return head.end
  }

  #take(item: FrameItem, reading: Reading): void {
    if ('unknown' in item) return
    if ('control' in item) return this.#state.apply(item.control)
    const { segment } = reading
    const offset = item.entry.at - RECORD_HEAD
    const { index, term, bytes } = decodeEntryRecord(item.entry.body)
    const expected = this.#state.window.last + 1
    if (index !== expected) throw corrupt(segment.path, fileOffsetIn(reading, offset), `expected entry ${expected}, found entry ${index}`)
    this.#state.push({ term, length: bytes.length, segment, offset, bytes: undefined })
  }

  async #load(path: string): Promise<Buffer> {
    const file = await this.#disk.open(path, 'read')
    try {
      const size = await file.size()
      if (size > MAX_SEGMENT_BYTES)
        throw storageError(`${path} has ${size} bytes, so it is not a segment of a log; the limit is ${MAX_SEGMENT_BYTES}`)
      const bytes = await file.read(0, size)
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    } finally {
      await file.close()
    }
  }

  /**
   * Makes the log's last frame durable, and truncates any partly written data after it. `lastFrame` and `end` are the
   * offsets at which that frame starts and ends.
   *
   * The frame may exist only in the page cache, because its sync was never requested or has failed. Syncing alone would
   * not be enough: after a failed sync, another sync has no effect unless the data is written again. So this method
   * first rewrites the frame, and then syncs it.
   */
  async #settle(reading: Reading, lastFrame: number, end: number): Promise<void> {
    // If the last frame is also the segment's first, rewrite the segment's header too, because the two were written
    // together.
    const at = lastFrame === reading.begin ? 0 : lastFrame
    const [from, to] = [fileOffsetIn(reading, at), fileOffsetIn(reading, end)]
    const block = Buffer.alloc(to - from)
    reading.bytes.copy(block, block.length - (end - at), at, end)
    if (reading.marks !== undefined) insertMarks(block, block.length - (end - at), at)
    const file = await this.#disk.open(reading.segment.path, 'write')
    try {
      await file.write(from, block)
      if (this.cut !== undefined) await file.truncate(to)
      await file.datasync()
    } finally {
      await file.close()
    }
    await this.#disk.syncDirectory(this.#directory)
  }

  async #remove(path: string): Promise<void> {
    await this.#disk.remove(path)
    await this.#disk.syncDirectory(this.#directory)
  }
}

function fileOffsetIn({ marks }: SegmentBytes, offset: number): number {
  return marks === undefined ? offset : fileOffset(offset)
}
