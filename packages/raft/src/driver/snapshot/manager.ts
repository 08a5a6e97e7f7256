import { MosaikError, type PeerId } from '@mosaik/core'
import { assert, isBytes } from '@mosaik/core/internal'
import { snapshotSources } from '../../logic/membership/reachability.ts'
import type { SnapshotMeta, SnapshotSize } from '../../logic/snapshot/snapshot-meta.ts'
import type { Index, LineageId } from '../../logic/types.ts'
import type { SnapshotItem, SnapshotSource } from '../../types.ts'
import { AnnexReceiver, annexSections, type AnnexView, type Contribution, isAnnexChunk, type ReceivedAnnex } from '../../wire/annex.ts'
import { unpooledCopy } from '../../wire/bytes.ts'
import { Chunker, readItemRecords, recordSize, singleItem, Unchunker } from '../../wire/chunks.ts'
import { decodeSnapshotFrame } from '../../wire/snapshot-frames.ts'
import type { Applier } from '../apply/applier.ts'
import type { CallLimits } from '../calls/call.ts'
import type { PendingReads } from '../calls/pending-reads.ts'
import type { DriverContext } from '../context.ts'
import { AnnexFetcher, type AnnexRequest } from './annex-fetcher.ts'
import type { Contributor } from '../lineage/contributor.ts'
import {
  type BackupView,
  type FetchCallbacks,
  type FetchListener,
  type FormerState,
  installFailure,
  type LoadedBackup,
  type NextIncarnation,
  type RecoveredMember,
  stateHeadOf,
  type StateKeeper,
  type StoredContributions,
  type TakenSnapshot,
} from '../state/state-keeper.ts'
import type { SnapshotCounts } from '../status/metrics.ts'
import { discardStore, encodeStoredSnapshot, restoreFrom, type SizedChunks, unreadable } from '../log/store.ts'
import type { InitialState } from '../state/backup.ts'
import { type ChunkedState, chunkState } from '../state/chunked-state.ts'
import { DiskRoom } from '../state/disk-room.ts'
import { SnapshotFetcher } from '../state/fetcher.ts'
import { GuardedMemory } from './guarded-memory.ts'
import { ITEMS_PER_STEP, SnapshotInstaller } from '../state/installer.ts'
import { RemovedData } from '../state/removed-data.ts'
import { SnapshotSaver, type UnsavedSnapshot } from '../state/saver.ts'
import { SnapshotSender } from '../state/sender.ts'
import { SnapshotSkips } from '../state/skips.ts'

/**
 * Maximum number of this member's own snapshots that wait to be hashed, and of those that wait for a majority to confirm
 * their root hash. Above the limit, the oldest is dropped.
 */
const MAX_HELD = 4
const INCOMPLETE =
  'Its .annex file may be missing. Put that file back, or start this member with an empty directory if the other members have the data'
const REENCODED =
  'the state that was installed from the snapshot at index %d encodes to other bytes, so members of different releases will differ at the next snapshot, and the minority will rejoin%s'

interface SnapshotContext extends DriverContext {
  readonly applier: Applier
  readonly contributor: Contributor
  readonly reads: PendingReads
}

/** The state as of a `snapshot-mark` entry, with its {@link AnnexView annex}. */
interface Snapshot {
  readonly state: ChunkedState
  readonly annex: AnnexView | undefined
  /** The state's size in memory, in bytes, if the machine knows it. */
  readonly stateBytes?: number | undefined
}

type UnhashedSnapshot = Omit<Snapshot, 'state'> & { readonly sections: readonly SnapshotSource[] }

type Fetching = Omit<FetchCallbacks, 'onFetched'> & { onFetched(installer: SnapshotInstaller): Promise<void> }

/**
 * Manages a member's snapshots. It hashes each local snapshot, then stores and serves it once a majority has confirmed
 * its root hash. It also fetches snapshots from other members.
 */
export class SnapshotManager implements StateKeeper {
  readonly counts: SnapshotCounts = { taken: 0, installed: 0, chunksServed: 0, bytesServed: 0, bytesFetched: 0, partsRefused: 0 }
  readonly room: DiskRoom
  readonly saver: SnapshotSaver
  readonly skips: SnapshotSkips
  readonly hasUnsavedChanges = false
  readonly diskBytes = 0
  readonly contributions: StoredContributions = { encode: () => this.#chunksOf(undefined), read: () => this.#storedContributions() }
  size: SnapshotSize | undefined
  readonly #context: SnapshotContext
  readonly #memory: GuardedMemory
  readonly #sender: SnapshotSender
  readonly #held = new Map<Index, Snapshot>()
  readonly #removedData: RemovedData
  readonly #unhashed = new Map<Index, UnhashedSnapshot>()
  #aborter = new AbortController()
  #fetch: SnapshotFetcher | undefined
  #annexFetch: { readonly root: string; readonly fetcher: AnnexFetcher } | undefined
  /**
   * The latest request to fetch a snapshot. A new request cancels the previous fetch, and this field tells whom to
   * notify of that.
   *
   * A snapshot is fetched either from this member's own lineage or from another one (`isOtherLineage`). The Raft core
   * tracks these two kinds of fetch separately, and does not know that one can cancel the other. So when a fetch of one
   * kind cancels a fetch of the other kind, the cancelled fetch's `listener` tells the core. Otherwise the core would
   * keep waiting for that fetch.
   */
  #requested: { readonly listener: Fetching; readonly isOtherLineage: boolean } | undefined
  /** Progress of an unfinished fetch, from which a later fetch of the same snapshot resumes. */
  #partial: { readonly meta: SnapshotMeta; readonly progress: SnapshotInstaller } | undefined
  #hashing: Promise<unknown> = Promise.resolve()
  /** Resolves when the saves that `close` has cancelled have ended. */
  #cancelled: Promise<void> = Promise.resolve()

  constructor(context: SnapshotContext) {
    this.#context = context
    this.#memory = new GuardedMemory(context.env.machine)
    this.#removedData = new RemovedData(context)
    this.#sender = new SnapshotSender(context, this.counts)
    this.room = new DiskRoom(context, this)
    this.saver = new SnapshotSaver(context, this.room)
    this.skips = new SnapshotSkips(context)
  }

  /** Returns the members of this lineage that may have a snapshot. */
  readonly #peers = (): readonly PeerId[] => {
    const { state } = this.#context
    return state === undefined ? [] : snapshotSources(state)
  }

  #newInstaller({ index, root }: SnapshotMeta, annex: ReceivedAnnex | undefined, isOwn: boolean = false): SnapshotInstaller {
    const { applier, env } = this.#context
    const receiver = applier.receiver(index, annex, this.#memory.receiver(annex?.stamps, isOwn))
    const commit = (): readonly SnapshotSource[] => {
      receiver.commit()
      return this.#view()
    }
    return new SnapshotInstaller({ ...receiver, commit }, env.settings.sync.fetchBatchSize, env.machine.profile.isOwn, root)
  }

  #view(): readonly SnapshotSource[] {
    return this.#context.applier.view(this.#memory.view())
  }

  describe(): Record<never, never> {
    return {}
  }

  /** Like `restoreFrom`, but first discards the snapshot of a founder that stopped before it had created its lineage. */
  async readStore(): Promise<RecoveredMember | undefined> {
    const { store, background } = this.#context.env
    const stored = await restoreFrom(store, () => background.next())
    if (stored?.restored.snapshot?.configuration.voters.length !== 0 || stored.restored.hardState.lineage !== undefined) return stored
    await discardStore(store, this.#context.newIncarnationId())
    return restoreFrom(store)
  }

  clear(): void {
    this.#memory.clear()
    this.#context.applier.startAt(0)
  }

  read<Result>(query: () => Result): Result {
    return query()
  }

  async setAside(_ended: unknown, _cause: unknown, needsValue: boolean): Promise<FormerState> {
    return needsValue ? { state: this.#memory.state() } : {}
  }

  async loadBackup({ index, rulesVersion, items }: InitialState, signal: AbortSignal): Promise<LoadedBackup> {
    assert(isBytes(items), 'the backup of a machine in memory consists of items')
    const { env, applier } = this.#context
    const { background, machine, settings } = env
    const receiver = this.#memory.receiver()
    for (let at = 0; at < items.length;) {
      const size = readItemRecords(items.subarray(at), ITEMS_PER_STEP).reduce((sum, item) => sum + recordSize(item), 0)
      // A machine may keep an item, and a view would keep the whole backup in memory.
      receiver.add(readItemRecords(unpooledCopy(items.subarray(at, (at += size)))))
      await background.next()
      signal.throwIfAborted()
    }
    receiver.commit()
    applier.startAt(rulesVersion)
    const state = await chunkState(this.#view(), settings.sync.fetchBatchSize, { background, signal }).catch((error: unknown) => {
      if (machine.isKeyed || signal.aborted) throw error
      // The machine gives no complete snapshot, but the backup is one.
      this.skips.add(index, error as Error)
      const saved = singleItem(unpooledCopy((readItemRecords(items)[0] as SnapshotItem)[1]))
      return chunkState(applier.view(saved), settings.sync.fetchBatchSize, { background, signal })
    })
    return { root: state.root, save: (meta) => this.#saveFirst(meta, state) }
  }

  async openBackup(limits?: CallLimits): Promise<BackupView> {
    const open = (): BackupView => {
      const source = this.#memory.source()
      return { head: { ...stateHeadOf(this.#context), count: source.count }, items: () => source.items(), close: () => {} }
    }
    return limits === undefined ? open() : this.#context.reads.read(open, limits)
  }

  /**
   * Takes a snapshot of the state and computes its root hash. The snapshot is kept until a majority confirms it.
   *
   * Snapshots are hashed one at a time, so this one may have to wait. The promise resolves with undefined in these
   * cases:
   * - Too many later snapshots are waiting.
   * - This member stops, or starts over with a new log, before the hashing is done.
   *
   * Rejects if the machine gives no complete snapshot.
   */
  take({ index }: SnapshotMeta): Promise<TakenSnapshot | undefined> {
    const { applier, env } = this.#context
    const { signal } = this.#aborter
    this.#unhashed.set(index, { sections: this.#view(), annex: applier.annex(), stateBytes: this.#noteSnapshot() })
    for (const oldest of this.#unhashed.keys()) {
      if (this.#unhashed.size < MAX_HELD) break
      this.#unhashed.delete(oldest)
      env.logger.warn('skipping the snapshot at index %d, since %d later ones wait to be hashed', oldest, this.#unhashed.size)
    }
    const work = this.#hashing.then(() => this.#hold(index, signal))
    this.#hashing = work.catch(() => {}) // the caller receives the error through `work`
    return work
  }

  /**
   * Saves a snapshot that this member has taken, and offers it to other members. Called once a majority has confirmed
   * that their snapshots at this index have the same root hash.
   */
  settle(meta: SnapshotMeta): void {
    const snapshot = this.#held.get(meta.index)
    if (snapshot === undefined) return
    for (const index of this.#held.keys()) if (index <= meta.index) this.#held.delete(index)
    if (this.#partial !== undefined && this.#partial.meta.index <= meta.index) this.#partial = undefined
    this.#offer(meta, snapshot)
    this.saver.saveOwn(this.#unsaved(meta, snapshot))
  }

  /**
   * Installs the stored snapshot, a chunk per iteration, and returns the stored contributions. Throws `ERR_STORAGE`.
   */
  async installStored(meta: SnapshotMeta): Promise<Contribution[]> {
    const { store, background } = this.#context.env
    const annex = new AnnexReceiver()
    const unchunker = new Unchunker()
    let installer: SnapshotInstaller | undefined
    const begin = (): SnapshotInstaller => (installer ??= this.#newInstaller(meta, annex.annex(), true))
    try {
      for await (const chunk of store.readSnapshot()) {
        await background.next()
        if (installer === undefined && isAnnexChunk(chunk)) {
          const { section, items } = unchunker.read(chunk)
          annex.add(section, items)
        } else begin().add(chunk)
      }
      const { root } = begin()
      if (root !== meta.root)
        throw new MosaikError('ERR_STORAGE', `the stored snapshot's root hash is ${root} instead of ${meta.root}. ${INCOMPLETE}`)
      this.#offer(meta, { state: begin().commit(), annex: this.#context.applier.annex() })
      this.room.onStored(this.#noteSnapshot())
      return annex.contributions()
    } catch (cause) {
      if (MosaikError.is(cause, 'ERR_GROUP_FAILED')) throw cause
      throw new MosaikError('ERR_STORAGE', `the snapshot at index ${meta.index} in the store cannot be installed: ${String(cause)}`, {
        cause,
      })
    }
  }

  /** Stores and serves the snapshot with which a new group begins. Rejects with the store's error. */
  #saveFirst(meta: SnapshotMeta, state: ChunkedState): Promise<void> {
    const snapshot = { state, annex: this.#context.applier.annex(), stateBytes: this.#noteSnapshot() }
    this.#offer(meta, snapshot)
    return this.saver.saveFetched(this.#unsaved(meta, snapshot))
  }

  get signal(): AbortSignal {
    return this.#aborter.signal
  }

  /** Fetches and installs a snapshot whose root hash a majority has confirmed. Cancels any fetch in progress. */
  fetch(meta: SnapshotMeta, listener: FetchListener): void {
    const onFetched = (installer: SnapshotInstaller): Promise<void> => this.#install(meta, installer, listener)
    this.#begin(meta, { ...listener, peers: this.#peers, onFetched }, false)
  }

  fetchFromOtherLineage(meta: SnapshotMeta, listener: FetchCallbacks & { readonly lineage: LineageId | undefined }): void {
    const onFetched = (installer: SnapshotInstaller): Promise<void> => {
      let state: ChunkedState
      return listener.onFetched({
        meta,
        commit: () => void (state = installer.commit()),
        succeed: (next) => this.#succeed(meta, state, next),
      })
    }
    this.#begin(meta, { ...listener, onFetched }, true)
  }

  async #succeed(meta: SnapshotMeta, state: ChunkedState, { incarnation, ...next }: NextIncarnation): Promise<string | undefined> {
    const { store } = this.#context.env
    const held = { state, annex: this.#context.applier.annex() }
    this.#offer(meta, held)
    this.room.onStored(this.#noteSnapshot())
    const at = { term: meta.term, index: meta.index }
    const { chunks } = await this.#chunksOf(held)
    const snapshot = { at, meta: encodeStoredSnapshot(incarnation, meta), chunks }
    if (store.succeed !== undefined) return (await store.succeed(snapshot, next)).directory
    await store.saveSnapshot(snapshot, { reset: at, hardState: next.hardState })
    return undefined
  }

  async #storedContributions(): Promise<Contribution[]> {
    const annex = new AnnexReceiver()
    const unchunker = new Unchunker()
    try {
      for await (const chunk of this.#context.env.store.readSnapshot()) {
        const { section, items } = unchunker.read(chunk)
        annex.add(section, items)
      }
      return annex.contributions()
    } catch (cause) {
      throw unreadable('unfinished merge', cause)
    }
  }

  /** Starts to fetch a snapshot. The annex comes first, so that a sender that stops leaves no state without one. */
  #begin(meta: SnapshotMeta, listener: Fetching, isOtherLineage: boolean): void {
    const replaced = this.#fetch === undefined && this.#annexFetch === undefined ? undefined : this.#requested
    this.#stopFetching()
    if (replaced?.isOtherLineage === !isOtherLineage) replaced.listener.onGivenUp()
    this.#requested = { listener, isOtherLineage }
    const left = this.#partial?.meta.root === meta.root && this.#partial.meta.index === meta.index ? this.#partial.progress : undefined
    if (left?.total !== undefined) return this.#fetchState(meta, left, listener, isOtherLineage)
    const onDone = (annex: ReceivedAnnex | undefined): void => {
      try {
        this.#fetchState(meta, this.#newInstaller(meta, annex), listener, isOtherLineage)
      } catch (error) {
        listener.onError(installFailure(meta, error))
      }
    }
    this.#fetchAnnex(meta, { ...listener, onDone })
  }

  #fetchAnnex(meta: SnapshotMeta, listener: Pick<AnnexRequest, 'peers' | 'onDone' | 'onGivenUp'>): void {
    const fetcher = new AnnexFetcher(this.#context, {
      meta,
      peers: listener.peers,
      onVerified: (bytes) => void (this.counts.bytesFetched += bytes),
      onDone: (annex) => {
        this.#annexFetch = undefined
        listener.onDone(annex)
      },
      onGivenUp: () => {
        this.#annexFetch = undefined
        listener.onGivenUp()
      },
    })
    this.#annexFetch = { root: meta.root, fetcher }
  }

  #stopFetching(): void {
    this.#fetch?.stop()
    this.#annexFetch?.fetcher.stop()
    this.#fetch = undefined
    this.#annexFetch = undefined
  }

  #fetchState(
    meta: SnapshotMeta,
    progress: SnapshotInstaller,
    { peers, onFetched, onGivenUp, onError }: Fetching,
    isOtherLineage: boolean,
  ): void {
    this.#partial = { meta, progress }
    const { signal } = this.#aborter
    this.#fetch = new SnapshotFetcher(this.#context, {
      peers,
      needsSource: isOtherLineage,
      meta,
      progress,
      onVerified: (bytes) => void (this.counts.bytesFetched += bytes),
      onRefused: () => void this.counts.partsRefused++,
      onDone: () => {
        this.#fetch = undefined
        this.#partial = undefined
        onFetched(progress).catch((error: unknown) => {
          if (!signal.aborted) onError(installFailure(meta, error))
        })
      },
      onGivenUp: () => {
        this.#fetch = undefined
        onGivenUp()
      },
      onError: (error) => onError(installFailure(meta, error)),
    })
  }

  receive(peer: PeerId, bytes: Uint8Array): void {
    const frame = decodeSnapshotFrame(bytes)
    if (frame.type === 'ask') this.#sender.ask(peer, frame.index, frame.part, frame.annexOf)
    else if (frame.annexOf === undefined) this.#fetch?.answer(peer, frame)
    else if (frame.annexOf === this.#annexFetch?.root) this.#annexFetch.fetcher.answer(peer, frame)
  }

  get hasFetched(): boolean {
    return this.#requested !== undefined
  }

  tick(now: number): void {
    this.room.tick(now)
    this.skips.tick(now)
    this.#removedData.tick(now)
  }

  disconnected(peer: PeerId): void {
    this.#fetch?.disconnected(peer)
    this.#annexFetch?.fetcher.disconnected(peer)
  }

  async reset(): Promise<void> {
    this.close()
    this.#aborter = new AbortController()
    await this.#cancelled
  }

  close(): void {
    this.#aborter.abort(new MosaikError('ERR_CLOSED', 'work on snapshots was cancelled because this member has stopped or is being reset'))
    this.#cancelled = this.saver.cancel(this.#aborter.signal.reason as Error)
    this.room.reset()
    this.#unhashed.clear()
    this.#stopFetching()
    this.#partial = undefined
    this.#requested = undefined
    this.#held.clear()
    this.size = undefined
    this.#sender.close()
  }

  /** Notes that the current state is that of a snapshot, and returns its size in memory. */
  #noteSnapshot(): number | undefined {
    this.#removedData.snapshotTaken()
    return this.#context.env.machine.bytes
  }

  async #hold(index: Index, signal: AbortSignal): Promise<TakenSnapshot | undefined> {
    const unhashed = signal.aborted ? undefined : this.#unhashed.get(index)
    if (unhashed === undefined) return undefined
    this.#unhashed.delete(index)
    const { sections, ...rest } = unhashed
    const { settings, background } = this.#context.env
    try {
      const state = await chunkState(sections, settings.sync.fetchBatchSize, { background, signal })
      this.#held.set(index, { state, ...rest })
      for (const oldest of this.#held.keys()) if (this.#held.size > MAX_HELD) this.#held.delete(oldest)
      this.counts.taken++
      this.skips.end()
      return { root: state.root, chunks: state.count, bytes: state.bytes }
    } catch (error) {
      if (signal.aborted) return undefined
      throw error
    }
  }

  async #install(meta: SnapshotMeta, installer: SnapshotInstaller, listener: FetchListener): Promise<void> {
    const snapshot = { state: installer.commit(), annex: this.#context.applier.annex(), stateBytes: this.#noteSnapshot() }
    this.counts.installed++
    listener.onSwapped(meta)
    this.#offer(meta, snapshot)
    await this.saver.saveFetched(this.#unsaved(meta, snapshot))
    listener.onDone(meta)
  }

  #offer(meta: SnapshotMeta, { state, annex }: Snapshot): void {
    const { settings, background, logger, machine } = this.#context.env
    const { signal } = this.#aborter
    this.size = { chunks: state.count, bytes: state.bytes }
    state.verify(background, signal).then(
      (isSame) => isSame || logger.warn(REENCODED, meta.index, machine.adviceOnState),
      (error: unknown) => signal.aborted || this.skips.add(meta.index, error as Error),
    )
    let held: Promise<ChunkedState> | undefined
    this.#sender.offer(
      meta.index,
      state,
      annex && (() => (held ??= chunkState(annexSections(annex), settings.sync.fetchBatchSize, { background }))),
    )
  }

  /** Returns the chunks to store: first the annex, then the state. Returns none if the store is not durable. */
  async #chunksOf(snapshot: Snapshot | undefined, signal?: AbortSignal): Promise<SizedChunks> {
    const { store, background, settings, machine } = this.#context.env
    if (!store.durable) return { chunks: [], bytes: 0 }
    const chunker = new Chunker(annexSections(snapshot?.annex, this.#context.contributor.pending), settings.sync.fetchBatchSize)
    const leading: Uint8Array[] = []
    for (let chunk = chunker.next(); chunk !== undefined; chunk = chunker.next()) {
      leading.push(chunk.bytes)
      await background.next()
      signal?.throwIfAborted()
    }
    const onChanged = machine.profile.isOwn ? (error: Error): void => this.#context.fail(error) : undefined
    return {
      chunks: snapshot === undefined ? leading : until(signal, leading, snapshot.state.chunks(background, onChanged)),
      bytes: leading.reduce((sum, { length }) => sum + length, snapshot?.state.bytes ?? 0),
    }
  }

  #unsaved(meta: SnapshotMeta, snapshot: Snapshot): UnsavedSnapshot {
    return { meta, stateBytes: snapshot.stateBytes, chunks: (signal) => this.#chunksOf(snapshot, signal) }
  }
}

async function* until(
  signal: AbortSignal | undefined,
  leading: readonly Uint8Array[],
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield* leading
  for await (const chunk of chunks) {
    signal?.throwIfAborted()
    yield chunk
  }
}
