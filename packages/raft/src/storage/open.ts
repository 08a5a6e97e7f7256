import { MosaikError, type Disk, type DiskLock } from '@mosaik/core'
import { setAside, withEnded } from './archive.ts'
import { Journal } from './wal/journal.ts'
import { LogState } from './wal/state.ts'
import type { Mark } from './wal/record.ts'
import { recover, type Recovered } from './wal/recover.ts'
import { reasonOf, storageError } from './errors.ts'
import type { SnapshotFile } from './snapshot-file.ts'
import { Snapshots } from './snapshot-directory.ts'
import type { NextHistory, Opened } from './types.ts'

export interface StoreOptions {
  readonly directory: string
  readonly disk: Disk
  readonly segmentBytes: number
  readonly cacheBytes: number
}

/** Whose a store must be. */
export interface Whose {
  readonly owner: string | undefined
  readonly group: string | undefined
}

/** A directory that is locked, read and ready to be written. */
export interface OpenStore {
  readonly state: LogState
  readonly journal: Journal
  readonly snapshots: Snapshots
  /** Ends the history, and begins the next one with this snapshot. Answers the directory of the ended one. */
  succeed(snapshot: SnapshotFile, next: NextHistory): Promise<string>
  close(): Promise<void>
}

/** Opens the store in a directory. Whatever fails, the lock and all files are given back. */
export async function openStore(options: StoreOptions, whose: Whose): Promise<{ store: OpenStore; opened: Opened }> {
  const { disk, directory } = options
  return told(directory, 'opened', async () => {
    await disk.makeDirectory(directory)
    const lock = await disk.lock(`${directory}/lock`)
    const snapshots = new Snapshots(disk, directory, lock)
    try {
      const read = await readLog(options, whose)
      await snapshots.open(read.state.snapshot)
      const log = await openLog(options, read, whose, { lock, snapshots })
      const { found } = read
      const fresh = found.segments.length === 0
      const opened = { fresh, clean: (fresh || read.isSealed) && found.cut === undefined, cut: found.cut }
      return { store: new DirectoryStore(options, { lock, snapshots }, log), opened }
    } catch (error) {
      await snapshots.close().catch(() => {}) // what failed first is told
      await lock.unlock()
      throw error
    }
  })
}

interface ReadLog {
  readonly state: LogState
  readonly found: Recovered
  /** It was closed in an orderly way. */
  readonly isSealed: boolean
}

async function readLog({ directory, disk, cacheBytes }: StoreOptions, whose: Whose): Promise<ReadLog> {
  await setAside(disk, directory, (start) => checkWhose(directory, start, whose))
  const state = new LogState(cacheBytes)
  const found = await recover(disk, directory, state, { accept: () => checkWhose(directory, state, whose) })
  return { state, found, isSealed: state.sealed }
}

interface OpenLog {
  readonly state: LogState
  readonly journal: Journal
}

async function openLog(options: StoreOptions, { state, found }: ReadLog, whose: Whose, { lock, snapshots }: Held): Promise<OpenLog> {
  const { directory, disk, segmentBytes } = options
  const snapshotPaths = (number: number): readonly string[] => snapshots.pathsOf(number)
  const journal = new Journal({ disk, directory, state, segmentBytes, verify: lock.verify?.bind(lock), snapshotPaths }, found)
  try {
    await journal.open(found)
    const marks = newMarks(state, whose)
    if (marks.length > 0) await journal.submit({ marks, entries: [] }, 0)
  } catch (error) {
    await journal.close().catch(() => {})
    throw error
  }
  return { state, journal }
}

function checkWhose(directory: string, state: Whose, { owner, group }: Whose): void {
  if (owner !== undefined && state.owner !== undefined && owner !== state.owner) {
    const advice = `Start this node with the secretKey of that peer, or give it a directory of its own`
    throw storageError(`${directory} belongs to ${state.owner}, not to ${owner}. ${advice}`)
  }
  if (group !== undefined && state.group !== undefined && group !== state.group) {
    throw storageError(`${directory} belongs to group ${state.group}, not to ${group}. Give each group a directory of its own`)
  }
}

/** What the store does not know yet about whose it is. */
function newMarks(state: Whose, { owner, group }: Whose): Mark[] {
  const marks: Mark[] = []
  if (owner !== undefined && state.owner === undefined) marks.push({ type: 'owner', owner })
  if (group !== undefined && state.group === undefined) marks.push({ type: 'group', group })
  return marks
}

interface Held {
  readonly lock: DiskLock
  readonly snapshots: Snapshots
}

class DirectoryStore implements OpenStore {
  readonly snapshots: Snapshots
  readonly #options: StoreOptions
  readonly #lock: DiskLock
  #log: OpenLog
  #succeeding: Promise<unknown> | undefined

  constructor(options: StoreOptions, { lock, snapshots }: Held, log: OpenLog) {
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
    await this.#succeeding?.catch(() => {}) // whoever called it is told
    const { directory } = this.#options
    const both = Promise.allSettled([this.snapshots.close(), this.journal.close()])
    const failed = (await both).find((outcome) => outcome.status === 'rejected')
    await this.#lock.unlock()
    if (failed !== undefined) throw storageError(`${directory} cannot be closed: ${reasonOf(failed.reason)}`, failed.reason)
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
    const place = `ended/${String(since).padStart(10, '0')}-${name}`
    const old = { name, directory: place, snapshot, first: window.before + 1, last, isHandedOver: false }
    const { at } = file.mark
    const log = { hardState, snapshot: file.number, boundary: at, last: at.index, since, ended: withEnded(state.ended, old) }
    await journal.succeed({ segment: since, owner, group, ...log })
    try {
      const whose = { owner, group }
      this.#log = await openLog(this.#options, await readLog(this.#options, whose), whose, { lock: this.#lock, snapshots: this.snapshots })
    } catch (cause) {
      throw journal.fail(cause)
    }
    await this.snapshots.succeed(file)
    return `${this.#options.directory}/${place}`
  }
}

/** What the disk says becomes `ERR_STORAGE`. */
async function told<T>(directory: string, what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    throw MosaikError.is(error) ? error : storageError(`${directory} cannot be ${what}: ${reasonOf(error)}`, error)
  }
}
