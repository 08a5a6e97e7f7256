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
const NAME = /^(?:diverged|merged-[\w-]+)\.(?:backup|items)$/
const KEPT = "a %s replaces this member's state, which is set aside in %s. Take from it what the group lacks, and then delete it"
const REPEATED = "a divergence replaces this member's state again. Only the state of the first one is kept, in %s"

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

  /** Keeps the machine's last checkpoint, which `meta` describes, and returns its path. Throws `ERR_STORAGE`. */
  async add(cause: AsideCause, { lineage, index }: SnapshotMeta): Promise<string> {
    const name = cause === 'divergence' ? 'diverged' : `merged-${shortId(lineage.id)}-${index}`
    const path = `${this.#directory}/${name}.${this.#disk.hasBackups ? 'backup' : 'items'}`
    const { logger } = this.#context.env
    try {
      await this.#list()
      const isNew = !this.paths.includes(path)
      if (isNew && !this.#disk.keepCheckpoint(path)) await this.#copy(path)
      if (isNew || cause === 'merge') logger.warn(KEPT, cause, path)
      else logger.warn(REPEATED, path)
      await this.#list()
      return path
    } catch (error) {
      if (MosaikError.is(error)) throw error
      throw storageError(`this member keeps its state, because it cannot set it aside in ${path}: ${thrownText(error)}`, error)
    }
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
