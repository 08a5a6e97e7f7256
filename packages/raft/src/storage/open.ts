import { MosaikError, type Disk, type DiskLock } from '@mosaik/core'
import { archiveEnded, withEnded } from './archive.ts'
import { Journal } from './wal/journal.ts'
import { LogState } from './wal/state.ts'
import type { ControlRecord } from './wal/record.ts'
import { recover, type Recovered } from './wal/recover.ts'
import { thrownText, storageError } from './errors.ts'
import type { SnapshotFile } from './snapshot-file.ts'
import { SnapshotDirectory } from './snapshot-directory.ts'
import type { SnapshotWrites } from './snapshot-writes.ts'
import type { NextHistory, Opened } from './types.ts'

export interface StoreOptions {
  readonly directory: string
  readonly disk: Disk
  readonly segmentBytes: number
  readonly cacheBytes: number
  readonly snapshotWrites: SnapshotWrites
  /** See `RecoverOptions.pause`. */
  readonly pause?: (() => Promise<void>) | undefined
}

/** The peer and the group that a store belongs to. */
export interface StoreOwnership {
  readonly owner: string | undefined
  readonly group: string | undefined
}

/** A store directory that has been locked and recovered, and is ready for writes. */
export interface OpenStore {
  readonly state: LogState
  readonly journal: Journal
  readonly snapshots: SnapshotDirectory
  /**
   * Ends the current lineage and starts the next one from this snapshot. Returns the directory in which the ended
   * lineage is archived.
   */
  succeed(snapshot: SnapshotFile, next: NextHistory): Promise<string>
  close(): Promise<void>
}

/** Opens the store in a directory. On any failure, releases the lock and closes all files. */
export async function openDirectoryStore(options: StoreOptions, ownership: StoreOwnership): Promise<{ store: OpenStore; opened: Opened }> {
  const { disk, directory } = options
  return withStorageErrors(directory, 'opened', async () => {
    await disk.makeDirectory(directory)
    const lock = await disk.lock(`${directory}/lock`)
    const snapshots = new SnapshotDirectory(disk, directory, lock)
    try {
      const read = await readLog(options, ownership)
      await snapshots.open(read.state.snapshot)
      const log = await openLog(options, read, ownership, { lock, snapshots })
      const { found } = read
      const fresh = found.segments.length === 0
      const opened = { fresh, clean: (fresh || read.isSealed) && found.cut === undefined, cut: found.cut }
      return { store: new DirectoryStore(options, { lock, snapshots }, log), opened }
    } catch (error) {
      // Ignore errors during cleanup, so that the caller receives the original error.
      await snapshots.close().catch(() => {})
      await lock.unlock()
      throw error
    }
  })
}

interface ReadLog {
  readonly state: LogState
  readonly found: Recovered
  /** True if the store was last closed cleanly. */
  readonly isSealed: boolean
}

async function readLog({ directory, disk, cacheBytes, pause }: StoreOptions, ownership: StoreOwnership): Promise<ReadLog> {
  await archiveEnded(disk, directory, (start) => checkOwnership(directory, start, ownership))
  const state = new LogState(cacheBytes)
  const found = await recover(disk, directory, state, { pause, accept: () => checkOwnership(directory, state, ownership) })
  return { state, found, isSealed: state.sealed }
}

interface OpenLog {
  readonly state: LogState
  readonly journal: Journal
}

async function openLog(
  options: StoreOptions,
  { state, found }: ReadLog,
  ownership: StoreOwnership,
  { lock, snapshots }: Resources,
): Promise<OpenLog> {
  const { directory, disk, segmentBytes, snapshotWrites } = options
  const snapshotPaths = (number: number): readonly string[] => snapshots.pathsOf(number)
  const verify = lock.verify?.bind(lock)
  const journal = new Journal({ disk, directory, state, segmentBytes, verify, snapshotPaths, snapshotWrites }, found)
  try {
    await journal.open(found)
    const controls = ownershipRecords(state, ownership)
    if (controls.length > 0) await journal.submit({ controls, entries: [] }, 0)
  } catch (error) {
    await journal.close().catch(() => {})
    throw error
  }
  return { state, journal }
}

function checkOwnership(directory: string, state: StoreOwnership, { owner, group }: StoreOwnership): void {
  if (owner !== undefined && state.owner !== undefined && owner !== state.owner) {
    const advice = `Start this node with the secretKey of that peer, or with a directory of its own`
    throw storageError(`${directory} belongs to ${state.owner}, not to ${owner}. ${advice}`)
  }
  if (group !== undefined && state.group !== undefined && group !== state.group) {
    throw storageError(`${directory} belongs to group ${state.group}, not to ${group}. Use a separate directory for each group`)
  }
}

/**
 * Returns the log records needed to store the owner and the group id. A value that is already stored needs no record.
 */
function ownershipRecords(state: StoreOwnership, { owner, group }: StoreOwnership): ControlRecord[] {
  const controls: ControlRecord[] = []
  if (owner !== undefined && state.owner === undefined) controls.push({ type: 'owner', owner })
  if (group !== undefined && state.group === undefined) controls.push({ type: 'group', group })
  return controls
}

interface Resources {
  readonly lock: DiskLock
  readonly snapshots: SnapshotDirectory
}

class DirectoryStore implements OpenStore {
  readonly snapshots: SnapshotDirectory
  readonly #options: StoreOptions
  readonly #lock: DiskLock
  #log: OpenLog
  #succeeding: Promise<unknown> | undefined

  constructor(options: StoreOptions, { lock, snapshots }: Resources, log: OpenLog) {
    this.#options = options
    this.#lock = lock
    this.snapshots = snapshots
    this.#log = log
  }

  get state(): LogState {
    return this.#log.state
  }

  get journal(): Journal {
    return this.#log.journal
  }

  succeed(snapshot: SnapshotFile, next: NextHistory): Promise<string> {
    const done = this.#succeed(snapshot, next)
    this.#succeeding = done
    return done
  }

  async close(): Promise<void> {
    // If `succeed` is still switching the store to a new lineage, wait for it. Its error is ignored here, because the
    // caller of `succeed` receives it.
    await this.#succeeding?.catch(() => {})
    const { directory } = this.#options
    const both = Promise.allSettled([this.snapshots.close(), this.journal.close()])
    const failed = (await both).find((outcome) => outcome.status === 'rejected')
    await this.#lock.unlock()
    if (failed !== undefined) throw storageError(`${directory} cannot be closed: ${thrownText(failed.reason)}`, failed.reason)
  }

  async #succeed(file: SnapshotFile, { hardState, name }: NextHistory): Promise<string> {
    const { state, journal } = this.#log
    await journal.idle()
    if (journal.failure !== undefined) {
      await this.snapshots.discard(file)
      throw journal.failure
    }
    const { owner, group, window, last, snapshot } = state
    const since = journal.nextSegment
    const path = `ended/${String(since).padStart(10, '0')}-${name}`
    const old = { name, directory: path, snapshot, first: window.before + 1, last, isHandedOver: false }
    const { at } = file.mark
    const log = { hardState, snapshot: file.number, boundary: at, last: at.index, since, ended: withEnded(state.ended, old) }
    await journal.succeed({ segment: since, owner, group, ...log })
    try {
      const ownership = { owner, group }
      this.#log = await openLog(this.#options, await readLog(this.#options, ownership), ownership, {
        lock: this.#lock,
        snapshots: this.snapshots,
      })
    } catch (cause) {
      throw journal.fail(cause)
    }
    await this.snapshots.succeed(file)
    return `${this.#options.directory}/${path}`
  }
}

/** Runs `work`, and wraps any file system error in `ERR_STORAGE`. */
async function withStorageErrors<T>(directory: string, what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    throw MosaikError.is(error) ? error : storageError(`${directory} cannot be ${what}: ${thrownText(error)}`, error)
  }
}
