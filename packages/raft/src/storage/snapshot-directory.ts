import { type Clock, type Disk, type DiskLock, MosaikError } from '@mosaik/core'
import { notOpen, thrownText, storageError } from './errors.ts'
import { countChunks, openSnapshot, readChunk, type SnapshotFile, TEMPORARY, writeSnapshot } from './snapshot-file.ts'
import type { SnapshotWrites } from './snapshot-writes.ts'
import type { NewSnapshot } from './types.ts'

const ENDINGS = ['.snap', '.annex', TEMPORARY]

/** An open snapshot and the number of its active readers. */
interface Held {
  readonly file: SnapshotFile
  readers: number
}

/**
 * Manages the snapshot files of a store. One snapshot is current; older ones stay open until their last reader has
 * finished.
 */
export class SnapshotDirectory {
  readonly #disk: Disk
  readonly #directory: string
  readonly #lock: DiskLock
  #isClosed = false
  #aborter: AbortController | undefined
  #writing: Promise<unknown> | undefined
  readonly #held = new Map<SnapshotFile, Held>()
  #current: SnapshotFile | undefined
  #number = 0

  constructor(disk: Disk, directory: string, lock: DiskLock) {
    this.#lock = lock
    this.#disk = disk
    this.#directory = directory
  }

  /**
   * Opens and verifies the current snapshot. `current` is its number, or 0 if there is none. Deletes all other snapshot
   * files and temporary files.
   */
  async open(current: number): Promise<void> {
    this.#number = current
    const list = (): Promise<readonly string[]> => this.#disk.list(this.#directory)
    if (current > 0) this.#current = this.#add(await openSnapshot(this.#disk, this.#directory, current, await list()))
    const kept = this.#current?.parts.map(({ path }) => path) ?? []
    for (const path of (await list()).map((name) => `${this.#directory}/${name}`)) {
      if (ENDINGS.some((ending) => path.endsWith(ending)) && !kept.includes(path)) await this.#disk.remove(path)
    }
  }

  /** Returns the paths of the files that an open snapshot cannot do without. `open` restores an empty main file from its annex. */
  pathsOf(number: number): readonly string[] {
    const parts = this.#held.keys().find((file) => file.number === number)?.parts ?? []
    return parts.filter((part, i) => i === 0 || countChunks(part) > 0).map(({ path }) => path)
  }

  get current(): SnapshotFile | undefined {
    return this.#current
  }

  /** Writes a new snapshot, without making it current. As one of `writes`, it gives way to a log. */
  async write(snapshot: NewSnapshot, writes: SnapshotWrites | undefined, clock: Clock | undefined): Promise<SnapshotFile> {
    this.#aborter = new AbortController()
    const { signal } = this.#aborter
    const pace = (write: Promise<void>): Promise<void> => (clock && writes?.pace(write, clock, signal)) ?? write
    const work = { snapshot, signal, pace, verify: async () => this.#lock.verify?.([]) }
    const writing = writeSnapshot(this.#disk, this.#directory, ++this.#number, work)
    this.#writing = writing
    writes?.add(this.#aborter, writing)
    return this.#add(await writing)
  }

  /** Makes `file` the current snapshot, and deletes the previous one. */
  async use(file: SnapshotFile): Promise<void> {
    const before = this.#current
    this.#current = file
    if (before !== undefined) await this.discard(before)
  }

  /** Makes `file` the current snapshot without deleting the previous one, which has been moved to an archive. */
  async succeed(file: SnapshotFile): Promise<void> {
    const before = this.#current
    this.#current = file
    if (before !== undefined) await this.#release(before)
  }

  /** Deletes a snapshot that is not current, and closes its files once it has no readers. */
  async discard(file: SnapshotFile): Promise<void> {
    for (const { path } of file.parts) {
      // A failure to delete is ignored, because leftover snapshot files are removed when the store is next opened.
      if (!this.#isClosed) await this.#disk.remove(path).catch(() => {})
    }
    await this.#release(file)
  }

  /** Returns the chunks of the current snapshot. They stay readable even if a newer snapshot replaces it meanwhile. */
  read(from: number): AsyncIterable<Uint8Array> {
    const file = this.#current
    const held = file === undefined ? undefined : this.#held.get(file)
    if (held === undefined) return nothing()
    held.readers += 1
    return this.#chunks(held, from)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#aborter?.abort(notOpen(this.#directory))
    // Wait for a snapshot that is being written. Its error is ignored here, because the caller of `write` receives it.
    await this.#writing?.catch(() => {})
    const files = [...this.#held.keys()].flatMap(({ parts }) => parts)
    this.#held.clear()
    this.#current = undefined
    for (const { file } of files) await file.close()
  }

  #add(file: SnapshotFile): SnapshotFile {
    this.#held.set(file, { file, readers: 0 })
    return file
  }

  async *#chunks(held: Held, from: number): AsyncGenerator<Uint8Array, void, undefined> {
    const { file } = held
    try {
      let skipped = from
      for (const part of file.parts) {
        for (let i = skipped; i < countChunks(part); i++) {
          if (!this.#held.has(file)) throw new MosaikError('ERR_CLOSED', `${part.path} was closed while it was being read`)
          yield await readChunk(part, i).catch((error: unknown) => {
            throw MosaikError.is(error) ? error : storageError(`${part.path} cannot be read: ${thrownText(error)}`, error)
          })
        }
        skipped = Math.max(0, skipped - countChunks(part))
      }
    } finally {
      held.readers -= 1
      await this.#release(file)
    }
  }

  async #release(file: SnapshotFile): Promise<void> {
    if (file === this.#current || this.#held.get(file)?.readers !== 0) return
    this.#held.delete(file)
    for (const part of file.parts) await part.file.close()
  }
}

async function* nothing(): AsyncGenerator<Uint8Array, void, undefined> {}
