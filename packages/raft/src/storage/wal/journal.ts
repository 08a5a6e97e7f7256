import { type Disk, type DiskFile, MosaikError } from '@mosaik/core'
import type { Index, Term } from '../../logic/types.ts'
import { thrownText, storageError } from '../errors.ts'
import { WAL_BATCH_BYTES, MAX_WAITING_BYTES } from '../limits.ts'
import { encodeWalFrame, type FramePart, SEGMENT_FORMAT } from './frame.ts'
import type { SegmentStart } from './record.ts'
import type { Recovered } from './recover.ts'
import { fileOffset } from './sectors.ts'
import { newSegment, type Segment } from './segment.ts'
import type { LogState } from './state.ts'

/** Room is taken ahead of small frames: a file that does not grow is synced faster. Large frames would be written twice. */
const PREALLOCATION = Buffer.alloc(512 * 1024)
const SMALL_FRAME_BYTES = 64 * 1024
/** Memory for frames that is kept: for all but those of one very large write. */
const MAX_KEPT_BYTES = WAL_BATCH_BYTES + 512 * 1024
/** What an entry or a mark costs besides its bytes, on disk and while it waits, roughly. */
const RECORD_BYTES = 64

export interface JournalOptions {
  readonly disk: Disk
  readonly directory: string
  readonly state: LogState
  /** A segment that has reached this size is the last but one. */
  readonly segmentBytes: number
  /** Rejects when the directory or one of these files was deleted, moved or replaced. */
  readonly verify: ((paths: readonly string[]) => Promise<void>) | undefined
  /** Paths of the files of the snapshot with this number. */
  readonly snapshotPaths: (number: number) => readonly string[]
}

/** Parts that become durable together. */
interface Batch {
  readonly parts: FramePart[]
  bytes: number
  readonly done: PromiseWithResolvers<void>
}

interface ActiveSegment {
  readonly segment: Segment
  readonly file: DiskFile
  salt: number
  /** Where the next frame goes, in the log's bytes; 0 before the first one. */
  end: number
  /** Of the file, with the room taken ahead. */
  size: number
  /** The disk had no room to take ahead. */
  isDiskFull: boolean
}

/** Writes frames one after the other; what comes while one is under way is joined into the next. One sync for each. */
export class Journal {
  /** Why nothing can be written any more. */
  failure: MosaikError | undefined
  readonly #options: JournalOptions
  readonly #segments: Segment[]
  #active: ActiveSegment | undefined
  #sequence: number
  #waiting: Batch[] = []
  #current: Batch | undefined
  #waitingBytes = 0
  #running: Promise<void> | undefined
  #memory: Buffer = Buffer.alloc(0)

  constructor(options: JournalOptions, { segments, sequence }: Recovered) {
    this.#options = options
    this.#segments = segments
    this.#sequence = sequence
  }

  /** Continues the last segment. After one of an earlier format another one begins with the next write. */
  async open({ segments, end, size, salt }: Recovered): Promise<void> {
    await this.#verify()
    const segment = segments.at(-1)
    if (segment?.format !== SEGMENT_FORMAT) return
    this.#active = { segment, file: await this.#options.disk.open(segment.path, 'write'), salt, end, size, isDiskFull: false }
  }

  /** Resolves when `part` is durable and in the state. All that share a frame get the same promise. */
  submit(part: FramePart, payload: number): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    const bytes = payload + RECORD_BYTES * (part.controls.length + part.entries.length)
    if (this.#waitingBytes + bytes > MAX_WAITING_BYTES) {
      throw new MosaikError('ERR_TOO_LARGE', `${this.#waitingBytes} bytes wait for the disk already; wait for earlier writes`)
    }
    let batch = this.#waiting.at(-1)
    // Nothing to write: it is done when what came before it is.
    if (part.controls.length === 0 && part.entries.length === 0) return (batch ?? this.#current)?.done.promise ?? Promise.resolve()
    if (batch === undefined || batch.bytes + bytes > WAL_BATCH_BYTES) {
      batch = { parts: [], bytes: 0, done: Promise.withResolvers() }
      this.#waiting.push(batch)
    }
    batch.parts.push(part)
    batch.bytes += bytes
    this.#waitingBytes += bytes
    this.#running ??= this.#run()
    return batch.done.promise
  }

  /** The term of an entry, also of one that is not durable yet. */
  termOf(index: Index): Term | undefined {
    const batches = this.#current === undefined ? this.#waiting : [this.#current, ...this.#waiting]
    for (const { parts } of batches.toReversed()) {
      for (const { entries } of parts.toReversed()) {
        const entry = entries[index - (entries[0]?.index ?? 0)]
        if (entry?.index === index) return entry.term
      }
    }
    return this.#options.state.window.get(index)?.term
  }

  /** Resolves when nothing waits or is under way, whatever became of it. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  /** The handle of a segment's file when it is the one being written. */
  fileOf(segment: Segment): DiskFile | undefined {
    return this.#active?.segment === segment ? this.#active.file : undefined
  }

  /** Number of the segment that comes next. */
  get nextSegment(): number {
    return (this.#segments.at(-1)?.number ?? 0) + 1
  }

  /** Begins the next segment with `start` alone, durably: another history. Nothing else is written after it. */
  async succeed(start: SegmentStart): Promise<void> {
    try {
      const { file } = await this.#roll()
      const { block } = encodeWalFrame(
        this.#sequence + 1,
        [{ controls: [{ type: 'start', start }], entries: [] }],
        { end: 0, salt: 0 },
        () => {},
      )
      await file.writeDurably(0, block)
      await this.#options.disk.syncDirectory(this.#options.directory)
      await file.close()
    } catch (cause) {
      throw this.fail(cause)
    }
  }

  /** Nothing more is written; what waits is refused. */
  fail(cause: unknown): MosaikError {
    const where = this.#active?.segment.path ?? this.#options.directory
    this.failure ??= storageError(`${where}: ${thrownText(cause)}; nothing more is written until the store is opened again`, cause)
    for (const { done } of this.#waiting.splice(0)) done.reject(this.failure)
    this.#waitingBytes = 0
    return this.failure
  }

  /** Seals what is there, so that the next `open` knows of every byte whether it is right. */
  async close(): Promise<void> {
    await this.idle()
    try {
      if (this.#segments.length === 0 || this.failure !== undefined) return
      if (!this.#options.state.sealed) await this.#commit([{ controls: [{ type: 'sealed' }], entries: [] }], false)
      if (this.#active === undefined) return
      const { file, end, size } = this.#active
      if (size === fileOffset(end)) return
      await file.truncate(fileOffset(end))
      await file.datasync()
    } finally {
      await this.#active?.file.close()
    }
  }

  async #run(): Promise<void> {
    await Promise.resolve() // what is written in this turn shares a frame
    for (let batch = this.#waiting.shift(); batch !== undefined; batch = this.#waiting.shift()) {
      this.#current = batch
      try {
        await this.#commit(batch.parts)
        this.#current = undefined
        this.#waitingBytes -= batch.bytes
        batch.done.resolve()
        await this.#removeEmpty()
      } catch (cause) {
        batch.done.reject(this.fail(cause))
      }
    }
    this.#current = undefined
    this.#running = undefined
  }

  /** `isAcknowledged`: a caller relies on the frame, so the files must still be in place. */
  async #commit(given: readonly FramePart[], isAcknowledged = true): Promise<void> {
    const { state, segmentBytes, disk, directory } = this.#options
    const isNew = this.#active === undefined || this.#active.end >= segmentBytes
    const active = isNew ? await this.#roll() : (this.#active as ActiveSegment)
    const start = { type: 'start', start: state.start(active.segment.number) } as const
    const parts = isNew ? [{ controls: [start], entries: [] }, ...given] : given
    const sequence = this.#sequence + 1
    const offsets: number[] = []
    const { block, salt, end } = encodeWalFrame(sequence, parts, active, (at) => offsets.push(at), this.#allocate)
    const verified = isAcknowledged ? this.#verify() : undefined // runs beside the write, which takes longer
    verified?.catch(() => {}) // awaited below, unless the write fails
    await this.#write(active, block)
    if (verified !== undefined) await verified
    if (isNew) await disk.syncDirectory(directory)
    this.#sequence = sequence
    active.salt = salt
    active.end = end
    let next = 0
    for (const { controls, entries } of parts) {
      for (const control of controls) state.apply(control)
      for (const { term, bytes } of entries) {
        state.push({ term, length: bytes.length, segment: active.segment, offset: offsets[next++] as number, bytes })
      }
    }
  }

  /** Undefined on a disk that cannot verify. */
  #verify(): Promise<void> | undefined {
    const { verify, snapshotPaths, state } = this.#options
    if (verify === undefined) return undefined
    return verify([...this.#segments.map(({ path }) => path), ...snapshotPaths(state.snapshot)])
  }

  /** One frame is under way at a time, so all use the same memory. */
  readonly #allocate = (size: number): Buffer => {
    if (size > MAX_KEPT_BYTES) return Buffer.allocUnsafe(size)
    if (size > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(Math.min(MAX_KEPT_BYTES, Math.max(size * 2, 4096)))
    return this.#memory.subarray(0, size)
  }

  async #write(active: ActiveSegment, block: Buffer): Promise<void> {
    const { file } = active
    const at = fileOffset(active.end)
    const after = at + block.length
    if (after > active.size && block.length < SMALL_FRAME_BYTES && (await this.#preallocate(active, at, after))) {
      await file.write(at, block)
      return file.datasync()
    }
    await file.writeDurably(at, block)
    active.size = Math.max(active.size, after)
  }

  /** Extends the file with zeros beyond `after`. False when it does not: there is no need for it, or the disk is nearly full. */
  async #preallocate(active: ActiveSegment, at: number, after: number): Promise<boolean> {
    const end = Math.min(at + PREALLOCATION.length, this.#options.segmentBytes)
    if (end <= after || active.isDiskFull) return false
    try {
      await active.file.write(at, PREALLOCATION.subarray(0, end - at))
      active.size = end
    } catch {
      active.isDiskFull = true
      await active.file.truncate(active.size) // gives back what it has got
    }
    return !active.isDiskFull
  }

  async #roll(): Promise<ActiveSegment> {
    const { disk, directory } = this.#options
    await this.#verify() // no file is made in a directory that has replaced this one
    const previous = this.#segments.at(-1)
    const segment = newSegment(directory, this.nextSegment, SEGMENT_FORMAT)
    const file = await disk.open(segment.path, 'create')
    if (previous?.live === 0) previous.isObsolete = true
    await this.#active?.file.close()
    this.#active = { segment, file, salt: 0, end: 0, size: 0, isDiskFull: false }
    this.#segments.push(segment)
    return this.#active
  }

  /** Removes the oldest segments that hold nothing any more, and those that held nothing when the next one began. */
  async #removeEmpty(): Promise<void> {
    const segments = this.#segments
    const front = segments.findIndex((segment) => segment.live > 0 || segment === this.#active?.segment)
    const empty = segments.filter((segment, i) => i < front || segment.isObsolete)
    for (const segment of empty) {
      await this.#options.disk.remove(segment.path)
      segments.splice(segments.indexOf(segment), 1)
    }
  }
}
