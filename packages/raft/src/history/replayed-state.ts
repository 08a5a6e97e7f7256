/** What a replay does with a state in memory, and with one on disk. */
import { join } from 'node:path'
import { type Clock, type GroupId, MosaikError } from '@mosaik/core'
import type { FileWork } from '../disk-machine.ts'
import type { Applier } from '../driver/apply/applier.ts'
import { valuesOf } from '../driver/checkpoint/backup.ts'
import { GuardedDisk } from '../driver/checkpoint/guarded-disk.ts'
import { loadNote } from '../driver/checkpoint/replay.ts'
import type { GuardedMachine } from '../driver/machine/guarded-machine.ts'
import { BackgroundQueue } from '../driver/node/background-queue.ts'
import { GuardedMemory } from '../driver/snapshot/guarded-memory.ts'
import { chunkState, rootOf } from '../driver/state/chunked-state.ts'
import type { Cursor, Index } from '../logic/types.ts'
import type { SnapshotItem, SnapshotSource } from '../types.ts'
import { AnnexReceiver, annexSections, NO_ITEMS } from '../wire/annex.ts'
import { decodeNote, encodeNote, type Note, packSection } from '../wire/checkpoint.ts'
import { readItemRecords } from '../wire/chunks.ts'
import { addBaseItems, BASE_PARTS, type BaseHead, type LogPosition } from '../wire/history.ts'

/** Number of marks that may wait for their root. */
const MAX_MARKS = 8

/** A state as a backup has it: the items of one in memory, or the file of one on disk. */
export type FinalState = { readonly items: Iterable<SnapshotItem> } | { readonly file: Iterable<Uint8Array> }

export interface ReplayedState {
  /** The last index at which the state had the root that the voters have agreed on. */
  readonly verifiedAt: Index | undefined
  readonly disk?: GuardedDisk
  onMark(index: Index): void
  onRoot(mark: Index, root: string): void
  /** `last` is undefined if no entry has followed the base. */
  finish(last: (LogPosition & Cursor) | undefined, group: GroupId): Promise<FinalState>
}

export class ReplayedMemory implements ReplayedState {
  verifiedAt: Index | undefined
  readonly #applier: Applier
  readonly #memory: GuardedMemory
  readonly #batchSize: number
  readonly #clock: Clock
  readonly #views = new Map<Index, readonly SnapshotSource[]>()
  /** Hashing a state is slow, so only the last agreed one is compared. */
  #agreed: { readonly mark: Index; readonly root: string; readonly view: readonly SnapshotSource[] } | undefined

  constructor(machine: GuardedMachine, applier: Applier, { index, batchSize }: BaseHead, base: Uint8Array, clock: Clock) {
    this.#applier = applier
    this.#memory = new GuardedMemory(machine)
    this.#batchSize = batchSize
    this.#clock = clock
    const items = readItemRecords(base)
    const annexed = new AnnexReceiver()
    addBaseItems(items, BASE_PARTS.annex, annexed)
    const annex = annexed.annex()
    const receiver = applier.receiver(index, annex, this.#memory.receiver(annex?.stamps))
    addBaseItems(items, BASE_PARTS.state, receiver)
    receiver.commit()
  }

  onMark(index: Index): void {
    remember(this.#views, index, this.#applier.view(this.#memory.view()))
  }

  onRoot(mark: Index, root: string): void {
    const view = this.#views.get(mark)
    if (view !== undefined) this.#agreed = { mark, root, view }
  }

  async finish(): Promise<FinalState> {
    if (this.#agreed !== undefined) {
      const { mark, root, view } = this.#agreed
      const own = await chunkState(view, this.#batchSize, { background: new BackgroundQueue(this.#clock) })
      this.verifiedAt = verified(mark, own.root, root)
    }
    return { items: this.#memory.source().items() }
  }
}

/** The place of a replay on disk. */
export interface ReplayFiles extends FileWork {
  /** An empty directory of the real file system. */
  readonly directory: string
  /** Writes the base to a file. */
  write(path: string): Promise<void>
}

export class ReplayedDisk implements ReplayedState {
  verifiedAt: Index | undefined
  readonly disk: GuardedDisk
  readonly #applier: Applier
  readonly #encodedNote: Uint8Array
  readonly #note: Note
  readonly #roots = new Map<Index, string>()
  #root: string

  static async open(machine: GuardedMachine, applier: Applier, files: ReplayFiles): Promise<ReplayedDisk> {
    const disk = new GuardedDisk(machine)
    try {
      const note = machine.levelHooks === undefined ? await loadAsBackup(disk, files) : await openInPlace(machine, disk, files)
      if (note === undefined) throw new MosaikError('ERR_INVALID_DATUM', `the state machine '${machine.name}' finds no note in its base`)
      return new ReplayedDisk(disk, applier, note)
    } catch (error) {
      await disk.close()
      throw error
    }
  }

  private constructor(disk: GuardedDisk, applier: Applier, note: Uint8Array) {
    this.disk = disk
    this.#applier = applier
    this.#encodedNote = note
    this.#note = decodeNote(note)
    this.#root = this.#note.meta.root
    loadNote(applier, this.#note)
    this.#roots.set(this.#note.meta.index, disk.compared(this.#note.meta).root)
  }

  /** Computes the root as `CheckpointManager` does. The root does not cover the note, so the base's note serves for all. */
  onMark(index: Index): void {
    this.#root = rootOf(Buffer.concat([Buffer.from(this.#root, 'hex'), this.disk.digest()]))
    this.disk.checkpoint(this.#encodedNote)
    remember(this.#roots, index, this.disk.compared({ ...this.#note.meta, root: this.#root }).root)
  }

  onRoot(mark: Index, root: string): void {
    const own = this.#roots.get(mark)
    if (own !== undefined) this.verifiedAt = verified(mark, own, root)
  }

  async finish(last: (LogPosition & Cursor) | undefined, group: GroupId): Promise<FinalState> {
    const note = encodeNote({
      ...this.#note,
      meta: { ...this.#note.meta, ...last },
      rulesVersion: this.#applier.rulesVersion,
      sections: this.#applier.view(NO_ITEMS).map(packSection),
      annex: annexSections(this.#applier.annex()).map(packSection),
    })
    this.disk.checkpoint(note)
    const view = await this.disk.view()
    return { file: view.backup?.(group) ?? valuesOf(view) }
  }
}

/** Loading a backup changes a SQLite file, so its base becomes the checkpoint itself. It is converted as at a member's start. */
async function openInPlace({ levelHooks }: GuardedMachine, disk: GuardedDisk, files: ReplayFiles): Promise<Uint8Array | undefined> {
  const { directory, signal, mustBlock } = files
  await files.write(join(directory, levelHooks?.firstCheckpoint as string))
  await levelHooks?.convert?.({ directory }, { signal, mustBlock })
  return disk.recover(directory, false)
}

async function loadAsBackup(disk: GuardedDisk, files: ReplayFiles): Promise<Uint8Array | undefined> {
  const path = join(files.directory, 'mosaik-base')
  disk.recover(files.directory, false)
  await files.write(path)
  const backup = disk.openBackup(path)
  if (backup.note === undefined) return undefined
  const loaded = await disk.load(backup, files.signal, decodeNote(backup.note).rulesVersion)
  loaded.commit()
  disk.checkpoint(backup.note)
  return backup.note
}

function remember<T>(marks: Map<Index, T>, index: Index, value: T): void {
  marks.set(index, value)
  if (marks.size > MAX_MARKS) marks.delete(marks.keys().next().value as Index)
}

function verified(mark: Index, own: string, agreed: string): Index {
  if (own === agreed) return mark
  const advice = 'use the release of the state machine and the version of Node that the replicas ran then, or choose an earlier time'
  throw new MosaikError('ERR_GROUP_FAILED', `at index ${mark}, the replay has another state than the replicas had; ${advice}`)
}
