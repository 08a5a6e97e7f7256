import { MosaikError, shortId } from '@mosaik/core'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import { storageError, thrownText } from '../../storage/errors.ts'
import type { LogStore } from '../../storage/types.ts'
import { packSection } from '../../wire/checkpoint.ts'
import type { DriverContext } from '../context.ts'
import type { AsideCause } from '../state/state-keeper.ts'
import type { GuardedDisk } from './guarded-disk.ts'
import { type Files, writeWhole } from './whole-file.ts'

/** Interval at which a member looks whether an operator has removed its files, ms. */
const LIST_MS = 10_000
const NAME = /^(?:diverged(?:-\d+)?|merged-[\w-]+)\.(?:backup|items)$/
const KEPT = "a %s replaces this member's state, which is set aside in %s. Take from it what the group lacks, and then delete it"
const REPEATED =
  "a divergence replaces this member's state again, and that state is not kept, because %s. Take from the earlier files in %s what the group lacks, and then delete them"
/** The names of the states that divergences have replaced. Each takes as much room as the state. */
const DIVERGED = ['diverged', 'diverged-2', 'diverged-3']

/** The states that a merge or a divergence has replaced. Only an operator removes them. */
export class AsideFiles {
  paths: readonly string[] = []
  readonly #context: DriverContext
  readonly #disk: GuardedDisk
  #directory = ''
  #listAt = 0

  constructor(context: DriverContext, disk: GuardedDisk) {
    this.#context = context
    this.#disk = disk
  }

  get #location(): NonNullable<LogStore['location']> {
    return this.#context.env.store.location as NonNullable<LogStore['location']>
  }

  get #files(): Files {
    const { disk } = this.#location
    return (disk.realDirectory && disk.realFiles) ?? disk
  }

  /** Finds the files. They are in the machine's directory only if the machine expects them there. */
  async open(ofMachine: string): Promise<void> {
    const { disk, directory } = this.#location
    const own = `${directory}/aside`
    this.#directory = ofMachine
    try {
      if (!this.#disk.keepsCheckpoints) {
        await disk.makeDirectory(own)
        this.#directory = disk.realDirectory?.(own, () => {}) ?? own
      }
      await this.#list()
    } catch (cause) {
      throw storageError(`${directory} cannot be used: ${thrownText(cause)}`, cause)
    }
  }

  tick(now: number): void {
    if (this.paths.length === 0 || now < this.#listAt) return
    this.#listAt = now + LIST_MS
    this.#list().catch(() => {}) // the store reports a failing disk
  }

  /**
   * Keeps the machine's last checkpoint, which `meta` describes, and returns its path. If too many divergences have left a file, it
   * returns that of an earlier one. `free` is the volume's free space in bytes. Throws `ERR_STORAGE`.
   */
  async add(cause: AsideCause, { lineage, index }: SnapshotMeta, free: number = Infinity): Promise<string> {
    try {
      await this.#list()
      if (cause === 'merge') return await this.#keep(cause, this.#pathOf(`merged-${shortId(lineage.id)}-${index}`))
      const all = DIVERGED.map((name) => this.#pathOf(name))
      const earlier = all.findLast((path) => this.paths.includes(path))
      const next = all.find((path) => !this.paths.includes(path))
      // The volume must still take the state that this member fetches, and leave as much for the next fetch.
      const hasRoom = earlier === undefined || free >= 2 * this.#disk.bytes
      if (next !== undefined && hasRoom) return await this.#keep(cause, next)
      const why = next === undefined ? `${all.length} earlier ones are` : 'the volume lacks the room'
      this.#context.env.logger.warn(REPEATED, why, this.#directory)
      return earlier as string
    } catch (error) {
      if (MosaikError.is(error)) throw error
      throw storageError(`this member keeps its state, because it cannot set it aside in ${this.#directory}: ${thrownText(error)}`, error)
    }
  }

  #pathOf(name: string): string {
    return `${this.#directory}/${name}.${this.#disk.hasBackups ? 'backup' : 'items'}`
  }

  async #keep(cause: AsideCause, path: string): Promise<string> {
    if (!this.paths.includes(path) && !this.#disk.keepCheckpoint(path)) await this.#copy(path)
    this.#context.env.logger.warn(KEPT, cause, path)
    await this.#list()
    return path
  }

  async #copy(path: string): Promise<void> {
    const view = await this.#disk.view()
    // Only a machine with backups promises that the values alone are its state.
    const pieces = Iterator.from(view.items()).map((item) =>
      this.#disk.hasBackups ? item[1] : packSection({ count: 1, items: () => [item] }),
    )
    await writeWhole(this.#files, path, pieces, { id: this.#context.newId() }).finally(() => view.close())
  }

  async #list(): Promise<void> {
    const names = await this.#files.list(this.#directory)
    this.paths = names.filter((name) => NAME.test(name)).map((name) => `${this.#directory}/${name}`)
  }
}
