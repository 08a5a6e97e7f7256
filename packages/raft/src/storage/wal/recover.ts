import type { Disk } from '@mosaik/core'
import { corrupt, laterVersion, storageError } from '../errors.ts'
import { MAX_SEGMENT_BYTES } from '../limits.ts'
import type { CutTail } from '../types.ts'
import { isBlank, isMarked, diagnoseFrame, diagnoseSegment, type Diagnosis } from './corruption.ts'
import { type FrameItem, openSegment, readHead, readItems, type SegmentBytes } from './frame.ts'
import { decodeEntry, RECORD_HEAD } from './record.ts'
import { fileOffset, insertMarks } from './sectors.ts'
import { newSegment, type Segment, segmentNumber, segmentPath } from './segment.ts'
import type { LogState } from './state.ts'

/** What was found in the segments of a log. */
export interface Recovered {
  readonly segments: Segment[]
  /** Of the last segment: where its frames end, in the log's bytes. */
  readonly end: number
  /** Of its file. */
  readonly size: number
  readonly salt: number
  /** Of the last frame. */
  readonly sequence: number
  readonly cut: CutTail | undefined
}

export interface RecoverOptions {
  /** The history has ended: nothing may be half written, and nothing is changed. */
  readonly isEnded?: boolean
  /** Called once all is read, before anything is changed; refuses the store by throwing. */
  readonly accept?: () => void
}

/** Reads all segments into `state`, cuts what a crash has left half written, and refuses what is corrupt. */
export async function recover(
  disk: Disk,
  directory: string,
  state: LogState,
  { isEnded = false, accept = () => {} }: RecoverOptions = {},
): Promise<Recovered> {
  const names = await disk.list(directory)
  const numbers = names.map(segmentNumber).filter((number) => number !== undefined)
  const reader = new SegmentReader(disk, directory, state, accept)
  for (const number of numbers) await reader.read(number, !isEnded && number === numbers.at(-1))
  const { segments, end, size, salt, sequence, cut } = reader
  if (state.window.before > state.boundary.index) {
    const lost = `entries up to ${state.window.before} are missing (pruned up to ${state.boundary.index})`
    throw corrupt(segments[0]?.path ?? directory, 0, `${lost}: a segment before it has been removed`)
  }
  return { segments, end, size, salt, sequence, cut }
}

/** A segment while it is read. */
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

  constructor(disk: Disk, directory: string, state: LogState, accept: () => void) {
    this.#disk = disk
    this.#directory = directory
    this.#state = state
    this.#accept = accept
  }

  /** `mayBeCut`: it is the last one, in whose end a crash may have left something. */
  async read(number: number, mayBeCut: boolean): Promise<void> {
    const path = segmentPath(this.#directory, number)
    const raw = await this.#load(path)
    const { length } = raw
    const isEmpty = isBlank({ bytes: raw, marks: undefined }, 0)
    const found = isEmpty ? undefined : openSegment(path, raw)
    const read = found === undefined ? undefined : this.#frames({ ...found, segment: newSegment(this.#directory, number, found.format) })
    const diagnosis = read === undefined && !isEmpty ? diagnoseSegment(raw, this.sequence + 1) : read?.diagnosis
    const offset = read === undefined ? 0 : fileOffsetIn(read.reading, read.end)
    if (diagnosis?.torn === false) throw corrupt(path, offset, diagnosis.detail)
    const isWhole = diagnosis === undefined && read?.lastFrame !== undefined
    if (!isWhole && !mayBeCut) throw corrupt(path, offset, `${diagnosis?.detail ?? 'it is empty'}, though it had been written whole`)
    if (diagnosis !== undefined) this.cut = { file: path, offset, bytes: length - offset }
    if (mayBeCut) this.#accept()
    // What a crash has left of a segment's first frame is not a segment.
    if (read?.lastFrame === undefined) return this.#remove(path)
    if (mayBeCut) await this.#settle(read.reading, read.lastFrame, read.end)
    this.segments.push(read.reading.segment)
    this.end = read.end
    this.salt = read.reading.salt
    this.size = this.cut === undefined ? length : offset
  }

  /** Takes in all frames, up to the first one that is unreadable. */
  #frames(reading: Reading): { reading: Reading; end: number; lastFrame: number | undefined; diagnosis: Diagnosis | undefined } {
    let [end, lastFrame]: [number, number | undefined] = [reading.begin, undefined]
    while (!isBlank(reading, end)) {
      const next = this.#frame(reading, end)
      if (typeof next !== 'number') return { reading, end, lastFrame, diagnosis: next }
      ;[end, lastFrame] = [next, end]
    }
    return { reading, end, lastFrame, diagnosis: undefined }
  }

  /** Takes in the frame at `at` and answers where it ends, or why it is unreadable. */
  #frame(reading: Reading, at: number): number | Diagnosis {
    const { segment, bytes, salt, begin } = reading
    const head = readHead(bytes, at, salt)
    const items = head === undefined ? undefined : readItems(bytes, at, head)
    const expected = this.sequence + 1
    // A segment that held nothing any more may have been removed, with the numbers of its frames.
    const skips = at === begin && this.segments.at(-1)?.number !== segment.number - 1
    const isNext = head !== undefined && (skips ? head.sequence >= expected : head.sequence === expected)
    if (items === undefined || !isNext || !isMarked(reading, at, head.end)) {
      return diagnoseFrame(reading, at, skips ? Math.max(head?.sequence ?? 0, expected) : expected)
    }
    for (const item of items) if ('unknown' in item) throw laterVersion(segment.path, `it has ${item.unknown}`)
    const first = items[0]
    const starts =
      first !== undefined && 'control' in first && first.control.type === 'start' && first.control.start.segment === segment.number
    if (starts !== (at === begin)) return { torn: false, detail: 'a segment starts at the wrong place' }
    for (const item of items) this.#take(item, reading)
    this.sequence = head.sequence
    return head.end
  }

  #take(item: FrameItem, reading: Reading): void {
    if ('unknown' in item) return
    if ('control' in item) return this.#state.apply(item.control)
    const { segment } = reading
    const offset = item.entry.at - RECORD_HEAD
    const { index, term, bytes } = decodeEntry(item.entry.body)
    const expected = this.#state.window.last + 1
    if (index !== expected) throw corrupt(segment.path, fileOffsetIn(reading, offset), `entry ${index} stands where ${expected} belongs`)
    this.#state.push({ term, length: bytes.length, segment, offset, bytes: undefined })
  }

  async #load(path: string): Promise<Buffer> {
    const file = await this.#disk.open(path, 'read')
    try {
      const size = await file.size()
      if (size > MAX_SEGMENT_BYTES) throw storageError(`${path} has ${size} bytes: it is not a segment of a log`)
      const bytes = await file.read(0, size)
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    } finally {
      await file.close()
    }
  }

  /**
   * Makes the last frame durable, which may have been read from memory of the system only: its sync may never have been asked
   * for, or have failed, after which another sync alone would do nothing. Cuts what comes after it.
   */
  async #settle(reading: Reading, lastFrame: number, end: number): Promise<void> {
    const at = lastFrame === reading.begin ? 0 : lastFrame // the header is written with the first frame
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
