import { type Disk, MosaikError } from '@mosaik/core'
import { check, createSlabAllocator, optionNames, retryingBusyFiles } from '@mosaik/core/internal'
import { systemDisk } from '@mosaik/core/system'
import type { Cursor, Index, Term } from '../logic/types.ts'
import { endedLog, retainedLineages } from './archive.ts'
import { checkNewSnapshot, checkNextHistory, checkPrune, checkWrite, copyWrite, type Extent, warnUnknownStoreOptions } from './checks.ts'
import { lineageEndedError, notOpen, pruned, thrownText, storageError } from './errors.ts'
import { MAX_OWNER_LENGTH } from './limits.ts'
import { openDirectoryStore, type OpenStore, type StoreOptions } from './open.ts'
import type { SnapshotFile } from './snapshot-file.ts'
import { SnapshotWrites } from './snapshot-writes.ts'
import type {
  EndedLog,
  LogEntry,
  LogStore,
  LogWrite,
  NewSnapshot,
  NextHistory,
  Opened,
  OpenOptions,
  SnapshotMark,
  StoreSpace,
} from './types.ts'
import type { ControlRecord } from './wal/record.ts'
import { readRange } from './wal/state.ts'

const MIB = 2 ** 20

export interface FileLogOptions {
  /** The file system that holds the directory. Default: this host's. */
  readonly disk?: Disk
  /** Size in bytes at which the log continues in a new segment file. 4 KiB to 256 MiB, default 16 MiB. */
  readonly segmentBytes?: number
  /**
   * Size in bytes of the in-memory cache of the newest entries. Each entry counts with 128 bytes of overhead. Default 8
   * MiB.
   */
  readonly cacheBytes?: number
}

const OPTIONS = optionNames<FileLogOptions>('fileLog', { disk: true, segmentBytes: true, cacheBytes: true })

/**
 * Creates a durable log store in a directory of its own. The directory is created if it does not exist, and a relative
 * path is resolved at this call.
 *
 * A write is acknowledged after it has been synced to disk. Writes that arrive while the disk is busy share the next
 * sync. If the directory or a file in it is deleted, moved or replaced, further writes are rejected with `ERR_STORAGE`.
 *
 * Only one process can open the store at a time. It holds a lock, which the kernel releases when the process ends.
 *
 * If a crash has left a write incomplete, `open` removes that write, and reports it in `cut`. If any other data is
 * unreadable, `open` rejects with `ERR_STORAGE`, naming the file and the byte offset.
 *
 * In addition to `cacheBytes`, the store uses about 100 bytes of memory per entry.
 *
 * ```ts
 * const group = groups.join({ key, machine, storage: fileLog('/var/lib/orders') })
 * ```
 *
 * Throws `ERR_INVALID_OPTION`.
 */
export function fileLog(directory: string, options: FileLogOptions = {}): LogStore {
  check.text('directory', directory)
  const disk = check.having('disk', check.options('options', options).disk, ['makeDirectory', 'open', 'lock']) ?? systemDisk
  const segmentBytes = check.integer('segmentBytes', options.segmentBytes, { min: 4096, max: 256 * MIB, default: 16 * MIB })
  const cacheBytes = check.integer('cacheBytes', options.cacheBytes, { min: 0, default: 8 * MIB })
  const snapshotWrites = SnapshotWrites.on(disk)
  return new FileLog({ directory: disk.absolute?.(directory) ?? directory, disk, segmentBytes, cacheBytes, snapshotWrites }, options)
}

class FileLog implements LogStore {
  readonly durable = true
  readonly #options: StoreOptions
  readonly #given: FileLogOptions
  readonly #slabs = createSlabAllocator()
  #store: OpenStore | undefined
  #clock: OpenOptions['clock']
  #opening = false
  #closing: Promise<void> | undefined
  #saving = false
  /** True while the store switches from the ended lineage to the next one (see the method `succeed`). */
  #isEnding = false
  /** The index range that the log will have once all accepted writes have completed. */
  #planned: Extent = { before: 0, last: 0 }

  constructor(options: StoreOptions, given: FileLogOptions) {
    this.#given = given
    this.#options = options
  }

  async open(options: OpenOptions = {}): Promise<Opened> {
    warnUnknownStoreOptions(OPTIONS, this.#given, options)
    const { owner, group, clock } = options
    check.text('owner', owner, { max: MAX_OWNER_LENGTH, default: undefined })
    check.text('group', group, { max: MAX_OWNER_LENGTH, default: undefined })
    const { directory } = this.#options
    if (this.#opening || this.#store !== undefined) throw storageError(`${directory} is locked: this store is already open`)
    this.#opening = true
    try {
      // Wait for a running `close`. Its error is ignored here, because the caller of `close` receives it.
      await this.#closing?.catch(() => {})
      const disk = clock === undefined ? this.#options.disk : retryingBusyFiles(this.#options.disk, clock)
      const pause = clock && (() => new Promise<void>((resolve) => clock.after(0, resolve)))
      const { store, opened } = await openDirectoryStore({ ...this.#options, disk, pause }, { owner, group })
      this.#store = store
      this.#clock = clock
      this.#plan(store)
      return opened
    } finally {
      this.#opening = false
    }
  }

  get location(): StoreOptions {
    return this.#options
  }

  get first(): Index {
    return (this.#store?.state.boundary.index ?? 0) + 1
  }

  get last(): Cursor {
    return this.#store?.state.last ?? { term: 0, index: 0 }
  }

  get bytes(): number {
    return this.#store?.state.bytes ?? 0
  }

  get hardState(): Uint8Array | undefined {
    return this.#store?.state.hardState
  }

  get snapshot(): SnapshotMark | undefined {
    return this.#store?.snapshots.current?.mark
  }

  write(write: LogWrite): Promise<void> {
    try {
      return this.#submit(this.#needWritable(), copyWrite(write, this.#slabs))
    } catch (error) {
      return Promise.reject(error as Error)
    }
  }

  append(entries: readonly LogEntry[]): Promise<void> {
    return this.write({ entries })
  }

  truncate(from: Index): Promise<void> {
    return this.write({ truncateFrom: from })
  }

  setHardState(bytes: Uint8Array): Promise<void> {
    return this.write({ hardState: bytes })
  }

  async entries(from: Index, to: Index, maxBytes?: number): Promise<readonly LogEntry[]> {
    const { state, journal } = this.#needOpen()
    const { compactions } = journal
    try {
      return await readRange(this.#options.disk, state, { from, to, maxBytes }, (segment) => journal.fileOf(segment))
    } catch (error) {
      if (MosaikError.is(error, 'ERR_INVALID_OPTION')) throw error
      if (this.#needOpen().state !== state) throw lineageEndedError(`entries ${from} to ${to} cannot be read`)
      if (from < this.first) throw pruned(`entries ${from} to ${to} cannot be read`, this.first)
      if (journal.compactions !== compactions) return this.entries(from, to, maxBytes)
      throw MosaikError.is(error) ? error : storageError(`entries ${from} to ${to} cannot be read: ${thrownText(error)}`, error)
    }
  }

  async termAt(index: Index): Promise<Term | undefined> {
    const { boundary, window } = this.#needOpen().state
    return index === boundary.index ? boundary.term : window.get(index)?.term
  }

  async prune(upTo: Index): Promise<void> {
    const { journal } = this.#needWritable()
    if (!checkPrune(upTo, this.#planned)) return journal.submit({ controls: [], entries: [] }, 0)
    const at = { index: upTo, term: journal.termOf(upTo) as Term }
    const done = journal.submit({ controls: [{ type: 'prune', at }], entries: [] }, 0)
    this.#planned = { ...this.#planned, before: upTo }
    return done
  }

  async compact(): Promise<void> {
    return this.#needWritable().journal.compact()
  }

  async saveSnapshot(snapshot: NewSnapshot, also: LogWrite = {}): Promise<SnapshotMark> {
    const write = copyWrite(also, this.#slabs)
    return this.#save(snapshot, write.reset === undefined, async (store, file) => {
      let done: Promise<void>
      try {
        this.#needOpen()
        done = this.#submit(store, write, [{ type: 'snapshot', number: file.number }])
      } catch (error) {
        await store.snapshots.discard(file)
        throw error
      }
      // If this write fails, either the old or the new snapshot may be current on disk. Only the next `open` can tell
      // which, so keep the files of both.
      await done
      await store.snapshots.use(file)
      return file.mark
    })
  }

  async succeed(snapshot: NewSnapshot, next: NextHistory): Promise<{ readonly directory: string }> {
    checkNextHistory(next)
    const lineage = { name: next.name, hardState: new Uint8Array(next.hardState) }
    return this.#save(snapshot, false, async (store, file) => {
      this.#isEnding = true
      try {
        const directory = await store.succeed(file, lineage)
        if (this.#store === store) this.#plan(store)
        return { directory }
      } finally {
        this.#isEnding = false
      }
    })
  }

  async ended(): Promise<readonly EndedLog[]> {
    const { directory, disk } = this.#options
    const waiting = retainedLineages(this.#needOpen().state.ended).filter(({ isHandedOver }) => !isHandedOver)
    return waiting.map((each) => {
      const control = { type: 'handedOver', directory: each.directory } as const
      return endedLog(disk, directory, each, async () => this.#needWritable().journal.submit({ controls: [control], entries: [] }, 0))
    })
  }

  async space(): Promise<StoreSpace> {
    const { directory, disk } = this.#options
    const space = await disk.space?.(directory)
    if (space === undefined) throw storageError(`${directory}: this disk cannot report its free space`)
    return { directory, ...space }
  }

  readSnapshot(from = 0): AsyncIterable<Uint8Array> {
    check.integer('from', from, { min: 0 })
    return this.#needOpen().snapshots.read(from)
  }

  close(): Promise<void> {
    const store = this.#store
    if (store === undefined) return this.#closing ?? Promise.resolve()
    this.#store = undefined
    this.#closing = store.close().finally(() => (this.#closing = undefined))
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /**
   * Writes a snapshot's files, and then passes them to the callback `use`, which must make the new snapshot the current
   * one. A snapshot that `canWait` gives way to a log that finds the disk full.
   */
  async #save<T>(snapshot: NewSnapshot, canWait: boolean, use: (store: OpenStore, file: SnapshotFile) => Promise<T>): Promise<T> {
    const store = this.#needOpen()
    checkNewSnapshot(snapshot)
    if (this.#saving) throw new MosaikError('ERR_ALREADY_EXISTS', `${this.#options.directory}: another snapshot is being saved`)
    if (store.journal.failure !== undefined) throw store.journal.failure
    this.#saving = true
    try {
      const { at, meta = [], chunks } = snapshot
      const copy = { at: { ...at }, meta: new Uint8Array(meta), chunks }
      return await use(store, await store.snapshots.write(copy, canWait ? this.#options.snapshotWrites : undefined, this.#clock))
    } finally {
      this.#saving = false
    }
  }

  #plan({ state: { window } }: OpenStore): void {
    this.#planned = { before: window.before, last: window.last }
  }

  #submit(store: OpenStore, write: LogWrite, also: readonly ControlRecord[] = []): Promise<void> {
    const { bytes, ...planned } = checkWrite(write, this.#planned)
    const done = store.journal.submit({ controls: [...controlsOf(write), ...also], entries: write.entries ?? [] }, bytes)
    this.#planned = planned
    return done
  }

  #needWritable(): OpenStore {
    if (this.#isEnding) throw lineageEndedError(`${this.#options.directory} cannot be written`)
    return this.#needOpen()
  }

  #needOpen(): OpenStore {
    if (this.#store === undefined) throw notOpen(this.#options.directory)
    return this.#store
  }
}

function controlsOf({ reset, truncateFrom, hardState }: LogWrite): ControlRecord[] {
  const controls: ControlRecord[] = []
  if (reset !== undefined) controls.push({ type: 'reset', at: reset })
  if (truncateFrom !== undefined) controls.push({ type: 'truncate', from: truncateFrom })
  if (hardState !== undefined) controls.push({ type: 'hardState', bytes: hardState })
  return controls
}
