import { diskTroubleOf, logOnly } from '@mosaik/core/internal'
import { majorityOf } from '../../logic/configuration.ts'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import { isVoterPeer, type State } from '../../logic/state.ts'
import type { Index } from '../../logic/types.ts'
import type { LogWrite } from '../../storage/types.ts'
import type { DriverContext } from '../context.ts'
import { discardStore, encodeStoredSnapshot, type SizedChunks } from '../log/store.ts'
import type { DiskRoom } from './disk-room.ts'

/** The pause before a failed save is repeated, ms. It doubles with each failure. */
const RETRY_MS = { min: 1_000, max: 16_000 }
const FAILED = 'the snapshot at index %d could not be saved, so the log keeps growing until a later attempt succeeds; check the disk: %s'
const DISCARDED =
  "this node rejoins as a new member, because its disk has no free space for the group's snapshot in addition to its outdated data"

export interface UnsavedSnapshot {
  readonly meta: SnapshotMeta
  /** The state's size in memory, in bytes, if the machine knows it. */
  readonly stateBytes: number | undefined
  chunks(signal: AbortSignal): Promise<SizedChunks>
}

/** Writes a member's snapshots to its store, one at a time. Only the newest snapshot waits for its turn. */
export class SnapshotSaver {
  readonly #context: DriverContext
  readonly #room: DiskRoom
  #aborter = new AbortController()
  #saves: Promise<void> = Promise.resolve()
  #waiting: UnsavedSnapshot | undefined
  #newest: Index = 0
  /** Number of consecutive failures to save one of this member's own snapshots. */
  #failures = 0
  #cancelRetry = (): void => {}
  /** Whether the last fetched snapshot did not fit. */
  #hasFetchFailed = false
  #mustDiscard = false

  constructor(context: DriverContext, room: DiskRoom) {
    this.#context = context
    this.#room = room
  }

  /** Saves a snapshot that this member has taken. The log holds the same data, so a failure only delays its pruning. */
  saveOwn(snapshot: UnsavedSnapshot): void {
    if (snapshot.meta.index < this.#newest) return
    const isQueued = this.#waiting !== undefined
    this.#supersede(snapshot)
    this.#waiting = snapshot
    if (!isQueued) this.#saves = this.#saves.then(() => this.#saveWaiting())
  }

  /** Saves a fetched snapshot, which replaces the log. Rejects with the store's error. */
  saveFetched(snapshot: UnsavedSnapshot): Promise<void> {
    const { signal } = this.#aborter
    const { term, index } = snapshot.meta
    this.#supersede(snapshot)
    let bytes = 0
    const save = async (): Promise<void> => {
      try {
        const chunks = await snapshot.chunks(signal)
        bytes = chunks.bytes
        await this.#save(snapshot, chunks, signal, { reset: { term, index } })
      } catch (error) {
        if (!signal.aborted && diskTroubleOf(error) === 'full') await this.#onFetchedTooLarge(bytes)
        if (!signal.aborted) throw error
      }
    }
    const saved = this.#saves.then(save)
    this.#saves = saved.catch(() => {}) // the caller receives the error through `saved`
    return saved
  }

  /** Empties a store that has just been reopened, if its outdated data leaves no room for the group's snapshot. */
  async discardIfInTheWay(): Promise<void> {
    if (!this.#mustDiscard) return
    this.#mustDiscard = false
    const { store, logger, metrics } = this.#context.env
    await discardStore(store, this.#context.newIncarnationId())
    logger.warn(DISCARDED)
    metrics.count('raft.returns')
  }

  /** Cancels all saves. Resolves when none is running. */
  cancel(reason: Error): Promise<void> {
    this.#aborter.abort(reason)
    this.#aborter = new AbortController()
    this.#cancelRetry()
    this.#waiting = undefined
    this.#newest = 0
    this.#failures = 0
    return this.#saves
  }

  #supersede({ meta }: UnsavedSnapshot): void {
    this.#cancelRetry()
    this.#waiting = undefined
    this.#newest = meta.index
  }

  async #saveWaiting(): Promise<void> {
    const snapshot = this.#waiting
    if (snapshot === undefined) return
    this.#waiting = undefined
    const { signal } = this.#aborter
    try {
      await this.#save(snapshot, await snapshot.chunks(signal), signal)
    } catch (error) {
      if (!signal.aborted) this.#onFailed(snapshot, error)
    }
  }

  async #save({ meta, stateBytes }: UnsavedSnapshot, given: SizedChunks, signal: AbortSignal, also?: LogWrite): Promise<void> {
    const { env, incarnation } = this.#context
    // A snapshot is stored with the id of its incarnation, and a restart accepts no other.
    if (incarnation === undefined) return
    const described = { at: { term: meta.term, index: meta.index }, meta: encodeStoredSnapshot(incarnation.id, meta) }
    const save = (chunks: SizedChunks['chunks']): Promise<unknown> => {
      signal.throwIfAborted()
      return env.store.saveSnapshot({ ...described, chunks }, also)
    }
    await (env.store.durable ? this.#room.whileSaving(given.bytes, given.chunks, save) : save(given.chunks))
    this.#room.onStored(stateBytes)
    this.#hasFetchFailed = false
    if (signal.aborted || this.#context.incarnation !== incarnation) return
    if (this.#failures > 0) env.logger.info('snapshots can be saved again')
    this.#failures = 0
    incarnation.writer.onSnapshotSaved(meta.index)
    await this.#room.afterSave()
  }

  #onFailed(snapshot: UnsavedSnapshot, error: unknown): void {
    const { clock, logger, metrics } = this.#context.env
    const pause = Math.min(RETRY_MS.min * 2 ** this.#failures++, RETRY_MS.max)
    metrics.count('snapshots.failed')
    if (Number.isInteger(Math.log2(this.#failures))) logger.warn(FAILED, snapshot.meta.index, logOnly(error))
    this.#context.incarnation?.writer.checkStore()
    this.#room.lacksRoom = diskTroubleOf(error) === 'full'
    if (this.#room.lacksRoom) void this.#room.measure()
    if (snapshot.meta.index === this.#newest) this.#cancelRetry = clock.after(pause, () => this.saveOwn(snapshot))
  }

  /**
   * Decides whether to give up the stored data. A majority has stored all that the fetched snapshot covers, so no write is
   * lost. The member loses its vote, though, so the other voters must be a majority without it. One failure may be a
   * passing one.
   */
  async #onFetchedTooLarge(bytes: number): Promise<void> {
    const free = (await this.#room.measure()) ?? Infinity
    const state = this.#context.state as State | undefined
    const voters = state === undefined ? 0 : [...state.peers.values()].filter((peer) => isVoterPeer(state, peer)).length
    const { held } = this.#room
    const isDispensable = state !== undefined && voters >= majorityOf(state.log.configuration)
    this.#mustDiscard = this.#hasFetchFailed && isDispensable && held > 0 && bytes <= free + held
    this.#hasFetchFailed = true
  }
}
