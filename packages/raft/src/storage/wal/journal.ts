import { type Disk, type DiskFile, MosaikError } from '@mosaik/core'
import { diskTroubleOf, isFileBusy } from '@mosaik/core/internal'
import type { Index, Term } from '../../logic/types.ts'
import { thrownText, storageError } from '../errors.ts'
import { WAL_BATCH_BYTES, MAX_WAITING_BYTES } from '../limits.ts'
import type { SnapshotWrites } from '../snapshot-writes.ts'
import { encodeWalFrame, type FramePart, SEGMENT_FORMAT } from './frame.ts'
import type { SegmentStart } from './record.ts'
import type { Recovered } from './recover.ts'
import { fileOffset } from './sectors.ts'
import { newSegment, type Segment } from './segment.ts'
import { type LogState, readRange } from './state.ts'

/**
 * Block of zeros that is written to the end of the log file to preallocate space. Later frames overwrite the zeros, so
 * they do not make the file grow, and that makes syncing them faster.
 *
 * Space is preallocated only for small frames. For large frames it would cost too much, because their space would be
 * written twice: first with zeros, then with the frame.
 */
const PREALLOCATION = Buffer.alloc(512 * 1024)
const SMALL_FRAME_BYTES = 64 * 1024
/** The limit while a snapshot is being written. On a throttled disk, the zeros would take the bandwidth that it needs. */
const TINY_FRAME_BYTES = 8 * 1024
/**
 * Maximum size of the buffer that is reused for encoding frames. A frame exceeds this size only if it holds a single
 * very large write.
 */
const MAX_KEPT_BYTES = WAL_BATCH_BYTES + 512 * 1024
/** Approximate overhead of one entry or control record, on disk and in the queue, in bytes. */
const RECORD_BYTES = 64
/** Maximum size of the entries that a compaction copies, in bytes. */
const MAX_COPIED_BYTES = 64 * 1024
const URGENT = { isUrgent: true }

export interface JournalOptions {
  readonly disk: Disk
  readonly directory: string
  readonly state: LogState
  /** Size in bytes at which a new segment is started. */
  readonly segmentBytes: number
  /** Checks the store's directory and the given files. Rejects if any of them has been deleted, moved or replaced. */
  readonly verify: ((paths: readonly string[]) => Promise<void>) | undefined
  /** Returns the paths of the files of the snapshot with this number. */
  readonly snapshotPaths: (number: number) => readonly string[]
  readonly snapshotWrites: SnapshotWrites
}

/** Queued writes that are stored in one frame of the log, and therefore become durable with the same sync. */
interface Batch {
  readonly parts: FramePart[]
  bytes: number
  readonly done: PromiseWithResolvers<void>
  /** True for the batch of `compact`, which takes no writes. */
  readonly isCompaction: boolean
}

interface ActiveSegment {
  readonly segment: Segment
  readonly file: DiskFile
  salt: number
  /**
   * Offset at which the next frame is written, or 0 before the first frame. Every disk sector of the file ends in a
   * marker byte, and the offset does not count those bytes.
   */
  end: number
  /** Size of the file, including preallocated space. */
  size: number
  /** True once preallocation has failed for this segment, as it does on a full disk. */
  isDiskFull: boolean
}

/**
 * Appends frames to the write-ahead log, one at a time and with one sync each. Writes that arrive meanwhile are
 * combined into the next frame (group commit).
 */
export class Journal {
  /** The error that has stopped all writing, if any. */
  failure: MosaikError | undefined
  /** Number of compactions so far. Each may have moved entries to another file. */
  compactions = 0
  readonly #options: JournalOptions
  readonly #segments: Segment[]
  #active: ActiveSegment | undefined
  /** The segment that was active when an old one was too busy to be deleted. Deleting resumes with the next segment. */
  #busyDuring: ActiveSegment | undefined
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

  /**
   * Reopens the last segment file for appending. A segment in an older file format is not reopened. The next write then
   * starts a new segment.
   */
  async open({ segments, end, size, salt }: Recovered): Promise<void> {
    await this.#verify()
    const segment = segments.at(-1)
    if (segment?.format !== SEGMENT_FORMAT) return
    this.#active = { segment, file: await this.#options.disk.open(segment.path, 'write', URGENT), salt, end, size, isDiskFull: false }
  }

  /**
   * Queues a write, and resolves when it is durable and applied to the in-memory state. `payload` is the write's size
   * in bytes. Writes that go to disk together in one frame get the same promise.
   */
  submit(part: FramePart, payload: number): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    const bytes = payload + RECORD_BYTES * (part.controls.length + part.entries.length)
    if (this.#waitingBytes + bytes > MAX_WAITING_BYTES) {
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `${this.#waitingBytes} bytes are already queued for the disk; wait for earlier writes to complete`,
      )
    }
    let batch = this.#waiting.at(-1)
    // An empty write completes when all earlier writes have completed.
    if (part.controls.length === 0 && part.entries.length === 0) return (batch ?? this.#current)?.done.promise ?? Promise.resolve()
    if (batch === undefined || batch.isCompaction || batch.bytes + bytes > WAL_BATCH_BYTES) {
      batch = { parts: [], bytes: 0, done: Promise.withResolvers(), isCompaction: false }
      this.#waiting.push(batch)
    }
    batch.parts.push(part)
    batch.bytes += bytes
    this.#waitingBytes += bytes
    this.#running ??= this.#run()
    return batch.done.promise
  }

  /**
   * Starts a new segment, so that the current one can be deleted. A short log is copied into the new segment, which frees
   * all others at once. A longer one frees them when it is pruned.
   */
  compact(): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    const done = Promise.withResolvers<void>()
    this.#waiting.push({ parts: [], bytes: 0, done, isCompaction: true })
    this.#running ??= this.#run()
    return done.promise
  }

  /** Returns the term of an entry, even if the entry is not durable yet. */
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

  /** Resolves when every queued write has either completed or failed. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  /** Returns the open file of a segment if it is the one being written. */
  fileOf(segment: Segment): DiskFile | undefined {
    return this.#active?.segment === segment ? this.#active.file : undefined
  }

  /** Number of the next segment to be created. */
  get nextSegment(): number {
    return (this.#segments.at(-1)?.number ?? 0) + 1
  }

  /**
   * Starts a new lineage by durably writing a new segment file. That file contains only the record `start`, which holds
   * the lineage's initial state. This journal object writes nothing afterwards: the caller opens the log again, and
   * continues with a new journal.
   */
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

  /** Stops all writing, and rejects the queued writes. */
  fail(cause: unknown): MosaikError {
    const where = this.#active?.segment.path ?? this.#options.directory
    this.failure ??= storageError(`${where}: ${thrownText(cause)}; nothing more is written until the store is opened again`, cause)
    for (const { done } of this.#waiting.splice(0)) done.reject(this.failure)
    this.#waitingBytes = 0
    return this.failure
  }

  /**
   * Appends a `sealed` record, which marks a clean shutdown, and closes the file. The record tells the next `open` that
   * no crash interrupted a write, so any unreadable bytes must be corruption.
   */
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
    const { logBatches } = this.#options.snapshotWrites
    await Promise.resolve() // Yield once, so that writes submitted in the same synchronous run share a frame.
    for (let batch = this.#waiting.shift(); batch !== undefined; batch = this.#waiting.shift()) {
      this.#current = batch
      logBatches.add(batch.done.promise)
      try {
        await (batch.isCompaction ? this.#compact() : this.#commit(batch.parts))
        this.#current = undefined
        this.#waitingBytes -= batch.bytes
        batch.done.resolve()
        if (this.#busyDuring !== this.#active) await this.#removeEmpty()
      } catch (cause) {
        batch.done.reject(this.fail(cause))
      }
      logBatches.delete(batch.done.promise)
    }
    this.#current = undefined
    this.#running = undefined
  }

  async #compact(): Promise<void> {
    const { disk, state } = this.#options
    const { before, last } = state.window
    if (this.#segments.length === 0) return
    const isShort = last > before && state.bytes + RECORD_BYTES * (last - before) <= MAX_COPIED_BYTES
    const entries = isShort ? await readRange(disk, state, { from: before + 1, to: last }, (segment) => this.fileOf(segment)) : []
    this.compactions++
    await this.#commit(isShort ? [{ controls: [{ type: 'truncate', from: before + 1 }], entries }] : [], true, true)
    await this.#removeEmpty()
  }

  /**
   * Writes and syncs one frame, then applies it to the in-memory state. `isAcknowledged` is true if a caller waits to
   * learn that the frame is durable. For such a frame, the method also checks that the store's files have not been
   * deleted, moved or replaced.
   */
  async #commit(given: readonly FramePart[], isAcknowledged = true, startsSegment = false): Promise<void> {
    const { state, segmentBytes, disk, directory, snapshotWrites } = this.#options
    const isNew = startsSegment || this.#active === undefined || this.#active.end >= segmentBytes
    const active = isNew ? await this.#roll() : (this.#active as ActiveSegment)
    const start = { type: 'start', start: state.start(active.segment.number) } as const
    const parts = isNew ? [{ controls: [start], entries: [] }, ...given] : given
    const sequence = this.#sequence + 1
    const offsets: number[] = []
    const { block, salt, end } = encodeWalFrame(sequence, parts, active, (at) => offsets.push(at), this.#allocate)
    // Check that the store's files are still in place. The check runs in parallel with the write and is faster, so it
    // adds no delay.
    const verified = isAcknowledged ? this.#verify() : undefined
    verified?.catch(() => {}) // Avoids an unhandled rejection if the write fails first.
    const { ended } = snapshotWrites
    try {
      await this.#write(active, block)
    } catch (error) {
      if (diskTroubleOf(error) !== 'full') throw error
      await snapshotWrites.giveWay(error)
      if (snapshotWrites.ended === ended) throw error
      // A snapshot had taken the room. Unlike a second sync, writing the whole frame again is safe.
      await this.#write(active, block)
    }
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

  /**
   * Checks that the store's files have not been deleted, moved or replaced. Returns undefined if the disk does not
   * support this check.
   */
  #verify(): Promise<void> | undefined {
    const { verify, snapshotPaths, state } = this.#options
    if (verify === undefined) return undefined
    return verify([...this.#segments.map(({ path }) => path), ...snapshotPaths(state.snapshot)])
  }

  /** Returns a buffer for a frame. Only one frame is written at a time, so frames reuse the same memory. */
  readonly #allocate = (size: number): Buffer => {
    if (size > MAX_KEPT_BYTES) return Buffer.allocUnsafe(size)
    if (size > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(Math.min(MAX_KEPT_BYTES, Math.max(size * 2, 4096)))
    return this.#memory.subarray(0, size)
  }

  async #write(active: ActiveSegment, block: Buffer): Promise<void> {
    const { file } = active
    const at = fileOffset(active.end)
    const after = at + block.length
    if (after > active.size && this.#isSmall(block) && (await this.#preallocate(active, at, after))) {
      await file.write(at, block)
      return file.datasync()
    }
    await file.writeDurably(at, block)
    active.size = Math.max(active.size, after)
  }

  #isSmall({ length }: Buffer): boolean {
    return length < (this.#options.snapshotWrites.isRunning ? TINY_FRAME_BYTES : SMALL_FRAME_BYTES)
  }

  /**
   * Extends the segment file with zeros before a write, so that later writes need not grow the file. A sync is faster
   * if the file has not grown. The write will start at offset `at` and end at offset `after`.
   *
   * Returns false if the file was not extended. Either the zeros would not have reached beyond `after`, or the disk is
   * too full for them.
   */
  async #preallocate(active: ActiveSegment, at: number, after: number): Promise<boolean> {
    const end = Math.min(at + PREALLOCATION.length, this.#options.segmentBytes)
    if (end <= after || active.isDiskFull) return false
    try {
      await active.file.write(at, PREALLOCATION.subarray(0, end - at))
      active.size = end
    } catch {
      active.isDiskFull = true
      // Preallocation has failed, so truncate the file to release any space that the partial write has taken.
      await active.file.truncate(active.size)
    }
    return !active.isDiskFull
  }

  async #roll(): Promise<ActiveSegment> {
    const { disk, directory } = this.#options
    // Check first that the store's directory has not been replaced. Otherwise the new segment file would be created in
    // the wrong directory.
    await this.#verify()
    const previous = this.#segments.at(-1)
    const segment = newSegment(directory, this.nextSegment, SEGMENT_FORMAT)
    const file = await disk.open(segment.path, 'create', URGENT)
    if (previous?.live === 0) previous.isObsolete = true
    await this.#active?.file.close()
    this.#active = { segment, file, salt: 0, end: 0, size: 0, isDiskFull: false }
    this.#segments.push(segment)
    return this.#active
  }

  /**
   * Deletes the segment files that are no longer needed. An entry is "live" while it is still part of the log. Two
   * kinds of segment are deleted:
   * - All segments before the first one that has a live entry.
   * - Any segment that already had no live entry when the next segment was started (`isObsolete`).
   */
  async #removeEmpty(): Promise<void> {
    const segments = this.#segments
    const front = segments.findIndex((segment) => segment.live > 0 || segment === this.#active?.segment)
    const empty = segments.filter((segment, i) => i < front || segment.isObsolete)
    try {
      for (const segment of empty) {
        await this.#options.disk.remove(segment.path)
        segments.splice(segments.indexOf(segment), 1)
      }
    } catch (error) {
      if (!isFileBusy(error)) throw error
      this.#busyDuring = this.#active
    }
  }
}
