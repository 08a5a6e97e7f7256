import { canonical, MosaikError, type PeerId } from '@mosaik/core'
import { snapshotSources } from '../../logic/membership/reachability.ts'
import type { SnapshotMeta } from '../../logic/snapshot-meta.ts'
import type { Index } from '../../logic/types.ts'
import type { SnapshotSource } from '../../types.ts'
import { AnnexReceiver, annexSections, type AnnexView, type Contribution, isAnnexChunk, type ReceivedAnnex } from '../../wire/annex.ts'
import { Chunker, Unchunker } from '../../wire/chunks.ts'
import { toCanonical } from '../../wire/shape.ts'
import { decodeSnapshotFrame } from '../../wire/snapshot-frames.ts'
import type { Applier, ApplyOptions } from '../applier.ts'
import type { DriverContext } from '../context.ts'
import { AnnexFetcher, type AnnexRequest } from '../lineage/annex-fetcher.ts'
import type { Contributor } from '../lineage/contributor.ts'
import type { SnapshotCounts } from '../status/metrics.ts'
import { type StoredChunks, unreadable } from '../store.ts'
import { type ChunkedState, chunkState } from './chunked-state.ts'
import { type FetchProgress, SnapshotFetcher } from './fetcher.ts'
import { SnapshotInstaller } from './installer.ts'
import { SnapshotSender } from './sender.ts'

/** Own snapshots kept while their root is not settled, and views that wait to be hashed. */
const MAX_HELD = 4
const NO_INCARNATION = '0000000000000000'

interface SnapshotContext extends DriverContext {
  readonly applier: Applier
  readonly contributor: Contributor
}

/** A state at a mark. */
interface Snapshot {
  readonly state: ChunkedState
  readonly annex: AnnexView | undefined
}

/** A state that has been built again from the newest snapshot, with stamps. */
export interface RebuiltState {
  readonly meta: SnapshotMeta
  readonly installer: SnapshotInstaller
}

export interface FetchListener {
  /** It is the machine's state from now on; nothing of it is stored yet. */
  onSwapped(): void
  /** It is stored in place of the log. */
  onDone(): void
  /** Nobody has it (any more). */
  onGivenUp(): void
  /** The group cannot go on here. */
  onError(error: Error): void
}

export interface FetchCallbacks {
  /** Who may have it. */
  readonly peers: () => readonly PeerId[]
  /** All of it has come and has been verified. */
  onFetched(installer: SnapshotInstaller): Promise<void>
  /** Nobody has it (any more). */
  onGivenUp(): void
  onError(error: Error): void
}

/** What a member begins with in another history, besides its state. */
interface NextIncarnation {
  readonly incarnation: string
  readonly hardState: Uint8Array
  /** Of the history that has ended. */
  readonly name: string
}

/** An own snapshot, hashed. */
export interface TakenSnapshot {
  readonly root: string
  /** How many it has: how much work that was. */
  readonly chunks: number
}

/** Takes part in handing states from member to member: hashes and keeps the own ones, serves the settled ones, fetches from others. */
export class SnapshotManager {
  readonly counts: SnapshotCounts = { taken: 0, installed: 0, chunksServed: 0, bytesServed: 0, bytesFetched: 0, partsRefused: 0 }
  readonly #context: SnapshotContext
  readonly #sender: SnapshotSender
  readonly #held = new Map<Index, Snapshot>()
  /** The newest snapshot that is served. */
  #newest: { readonly meta: SnapshotMeta; readonly state: ChunkedState } | undefined
  #aborter = new AbortController()
  #fetch: SnapshotFetcher | undefined
  #annexFetch: { readonly root: string; readonly fetcher: AnnexFetcher; readonly onStopped: () => void } | undefined
  /** The latest request for a state. The core tracks requests within and across lineages apart, so it is told when one replaces the other. */
  #requested: { readonly listener: FetchCallbacks; readonly isOtherLineage: boolean } | undefined
  /** Of a fetch that was given up. */
  #left: { readonly meta: SnapshotMeta; readonly progress: FetchProgress } | undefined
  #hashing: Promise<unknown> = Promise.resolve()
  #waiting = 0
  #saves: Promise<void> = Promise.resolve()

  constructor(context: SnapshotContext) {
    this.#context = context
    this.#sender = new SnapshotSender(context, this.counts)
  }

  /** Returns the members of this lineage that may have a snapshot. */
  readonly #peers = (): readonly PeerId[] => {
    const { state } = this.#context
    return state === undefined ? [] : snapshotSources(state)
  }

  #newInstaller(annex: ReceivedAnnex | undefined, options?: ApplyOptions): SnapshotInstaller {
    const { applier, env } = this.#context
    return new SnapshotInstaller(applier.receiver(annex, options), env.settings.sync.fetchBatchSize)
  }

  /**
   * An own snapshot, from the views of its sections, hashed after those before it; kept until it is known whether it is everyone's.
   * Undefined when this life is over first, or when too many wait already. Throws `ERR_GROUP_FAILED`.
   */
  take({ index }: SnapshotMeta, sections: readonly SnapshotSource[]): Promise<TakenSnapshot | undefined> {
    if (this.#waiting >= MAX_HELD) {
      this.#context.env.logger.warn('no snapshot is taken at %d: %d others are still being hashed', index, this.#waiting)
      return Promise.resolve(undefined)
    }
    this.#waiting++
    const { signal } = this.#aborter
    const annex = this.#context.applier.merger.view()
    const work = this.#hashing.then(() => this.#hold(index, sections, annex, signal)).finally(() => this.#waiting--)
    this.#hashing = work.catch(() => {}) // whoever asked is told
    return work
  }

  /** A majority has this root: it is served, and stored. */
  async settle(meta: SnapshotMeta): Promise<void> {
    const snapshot = this.#held.get(meta.index)
    if (snapshot === undefined) return
    for (const index of this.#held.keys()) if (index <= meta.index) this.#held.delete(index)
    if (this.#left !== undefined && this.#left.meta.index <= meta.index) this.#left = undefined
    this.#offer(meta, snapshot)
    await this.#save(meta, snapshot)
  }

  /**
   * Installs the state that the store holds, a chunk in a turn, and returns the contributions that were stored with it. Throws `ERR_STORAGE` when
   * the state is not what it was.
   */
  async installStored(meta: SnapshotMeta): Promise<Contribution[]> {
    const { store, background } = this.#context.env
    const [annex, unchunker] = [new AnnexReceiver(), new Unchunker()]
    let installer: SnapshotInstaller | undefined
    const begin = (): SnapshotInstaller => (installer ??= this.#newInstaller(annex.annex()))
    try {
      for await (const chunk of store.readSnapshot()) {
        await background.next()
        if (installer === undefined && isAnnexChunk(chunk)) {
          const { section, items } = unchunker.read(chunk)
          annex.add(section, items)
        } else begin().add(chunk)
      }
      const { root } = begin()
      if (root !== meta.root) throw new MosaikError('ERR_STORAGE', `it has the root ${root} instead of ${meta.root}`)
      this.#offer(meta, { state: begin().commit(), annex: this.#context.applier.merger.view() })
      return annex.contributions()
    } catch (cause) {
      if (MosaikError.is(cause, 'ERR_GROUP_FAILED')) throw cause
      throw new MosaikError('ERR_STORAGE', `the snapshot at ${meta.index} in the store cannot be installed: ${String(cause)}`, { cause })
    }
  }

  /** Fetches a state that a majority has vouched for. One at a time: another one takes the place of the one before. */
  fetch(meta: SnapshotMeta, listener: FetchListener): void {
    const onFetched = (installer: SnapshotInstaller): Promise<void> => this.#install(meta, installer, listener)
    this.#begin(meta, { ...listener, peers: this.#peers, onFetched }, false)
  }

  /** Fetches the state of another history. What becomes of it is the listener's business. */
  fetchFromOtherLineage(meta: SnapshotMeta, listener: FetchCallbacks): void {
    this.#begin(meta, listener, true)
  }

  /**
   * The member goes on with this state, in another history: it is served from now on, and stored in place of all that the store holds.
   * Resolves with the directory that keeps the ended history, if the store keeps one.
   */
  async succeed(meta: SnapshotMeta, state: ChunkedState, { incarnation, ...next }: NextIncarnation): Promise<string | undefined> {
    const { store } = this.#context.env
    const held = { state, annex: this.#context.applier.merger.view() }
    this.#offer(meta, held)
    const at = { term: meta.term, index: meta.index }
    const snapshot = { at, meta: canonical(toCanonical({ incarnation, snapshot: meta })), ...(await this.#chunksOf(held)) }
    if (store.succeed !== undefined) return (await store.succeed(snapshot, next)).directory
    await store.saveSnapshot(snapshot, { reset: at, hardState: next.hardState })
    return undefined
  }

  /** Returns the chunks of a snapshot of nothing, which holds only this member's pending contributions. */
  contributionChunks(): Promise<StoredChunks> {
    return this.#chunksOf(undefined)
  }

  /** Returns the contributions in a stored snapshot of nothing. Throws `ERR_STORAGE`. */
  async storedContributions(): Promise<Contribution[]> {
    const [annex, unchunker] = [new AnnexReceiver(), new Unchunker()]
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

  /** Builds the state of the newest snapshot again, with the stamps of another member. Returns undefined if none has them now. */
  async rebuildWithAnnex(): Promise<RebuiltState | undefined> {
    const { background } = this.#context.env
    if (this.#newest === undefined || this.#fetch !== undefined || this.#annexFetch !== undefined) return undefined
    const { meta, state } = this.#newest
    this.#requested = undefined
    const { promise, resolve } = Promise.withResolvers<ReceivedAnnex | undefined>()
    const giveUp = (): void => resolve(undefined)
    this.#fetchAnnex(meta, { peers: this.#peers, onDone: resolve, onGivenUp: giveUp }, giveUp)
    const annex = await promise
    if (annex?.stamps === undefined) return undefined
    const installer = this.#newInstaller(annex, { isQuiet: true })
    for await (const chunk of state.chunks(background)) installer.add(chunk)
    return { meta, installer }
  }

  /** Makes a rebuilt state the machine's at once. Resolves when it is stored. */
  adopt({ meta, installer }: RebuiltState): Promise<void> {
    const snapshot = { state: installer.commit(), annex: this.#context.applier.merger.view() }
    this.#offer(meta, snapshot)
    return this.#save(meta, snapshot)
  }

  /** Fetches the annex first: a state that has arrived then has its stamps, even if its source ends right afterwards. */
  #begin(meta: SnapshotMeta, listener: FetchCallbacks, isOtherLineage: boolean): void {
    const replaced = this.#fetch === undefined && this.#annexFetch === undefined ? undefined : this.#requested
    this.#stopFetching()
    if (replaced?.isOtherLineage === !isOtherLineage) replaced.listener.onGivenUp()
    this.#requested = { listener, isOtherLineage }
    const left = this.#left?.meta.root === meta.root && this.#left.meta.index === meta.index ? this.#left.progress : undefined
    if (left?.hashes !== undefined) return this.#fetchState(meta, left, listener, isOtherLineage)
    const onDone = (annex: ReceivedAnnex | undefined): void => {
      try {
        this.#fetchState(meta, { installer: this.#newInstaller(annex), hashes: undefined }, listener, isOtherLineage)
      } catch (error) {
        listener.onError(failure(meta, error))
      }
    }
    this.#fetchAnnex(meta, { ...listener, onDone })
  }

  #fetchAnnex(meta: SnapshotMeta, listener: Pick<AnnexRequest, 'peers' | 'onDone' | 'onGivenUp'>, onStopped = (): void => {}): void {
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
    this.#annexFetch = { root: meta.root, fetcher, onStopped }
  }

  #stopFetching(): void {
    this.#fetch?.stop()
    this.#annexFetch?.fetcher.stop()
    this.#annexFetch?.onStopped()
    this.#fetch = undefined
    this.#annexFetch = undefined
  }

  #fetchState(
    meta: SnapshotMeta,
    progress: FetchProgress,
    { peers, onFetched, onGivenUp, onError }: FetchCallbacks,
    isOtherLineage: boolean,
  ): void {
    this.#left = { meta, progress }
    const { signal } = this.#aborter
    this.#fetch = new SnapshotFetcher(this.#context, {
      peers,
      needsSource: isOtherLineage,
      meta,
      progress,
      onVerified: (bytes) => void (this.counts.bytesFetched += bytes),
      onRefused: (peer) => {
        this.counts.partsRefused++
        this.#context.env.logger.warn('a part of the snapshot at %d from %s does not verify', meta.index, peer)
      },
      onDone: () => {
        this.#fetch = undefined
        this.#left = undefined
        onFetched(progress.installer).catch((error: unknown) => {
          if (!signal.aborted) onError(failure(meta, error))
        })
      },
      onGivenUp: () => {
        this.#fetch = undefined
        onGivenUp()
      },
      onError: (error) => onError(failure(meta, error)),
    })
  }

  /** Throws `ERR_PROTOCOL`. */
  receive(peer: PeerId, bytes: Uint8Array): void {
    const frame = decodeSnapshotFrame(bytes)
    if (frame.type === 'ask') this.#sender.ask(peer, frame.index, frame.part, frame.annexOf)
    else if (frame.annexOf === undefined) this.#fetch?.answer(peer, frame)
    else if (frame.annexOf === this.#annexFetch?.root) this.#annexFetch.fetcher.answer(peer, frame)
  }

  disconnected(peer: PeerId): void {
    this.#fetch?.disconnected(peer)
    this.#annexFetch?.fetcher.disconnected(peer)
  }

  /** Another life begins, with nothing. Resolves when nothing of this one is on its way to the store. */
  async reset(): Promise<void> {
    this.close()
    this.#aborter = new AbortController()
    await this.#saves
  }

  close(): void {
    this.#aborter.abort(new MosaikError('ERR_CLOSED', 'this life of the member is over'))
    this.#stopFetching()
    this.#left = undefined
    this.#newest = undefined
    this.#requested = undefined
    this.#held.clear()
    this.#sender.close()
  }

  async #hold(
    index: Index,
    sections: readonly SnapshotSource[],
    annex: AnnexView | undefined,
    signal: AbortSignal,
  ): Promise<TakenSnapshot | undefined> {
    const { settings, background } = this.#context.env
    try {
      const state = await chunkState(sections, settings.sync.fetchBatchSize, { background, signal })
      this.#held.set(index, { state, annex })
      for (const oldest of this.#held.keys()) if (this.#held.size > MAX_HELD) this.#held.delete(oldest)
      this.counts.taken++
      return { root: state.root, chunks: state.count }
    } catch (error) {
      if (signal.aborted) return undefined
      throw error
    }
  }

  async #install(meta: SnapshotMeta, installer: SnapshotInstaller, listener: FetchListener): Promise<void> {
    const snapshot = { state: installer.commit(), annex: this.#context.applier.merger.view() }
    this.counts.installed++
    listener.onSwapped()
    this.#offer(meta, snapshot)
    await this.#save(meta, snapshot, { term: meta.term, index: meta.index })
    listener.onDone()
  }

  #offer(meta: SnapshotMeta, { state, annex }: Snapshot): void {
    const { settings, background } = this.#context.env
    let held: Promise<ChunkedState> | undefined
    this.#newest = { meta, state }
    this.#sender.offer(
      meta.index,
      state,
      annex && (() => (held ??= chunkState(annexSections(annex), settings.sync.fetchBatchSize, { background }))),
    )
  }

  /** Returns the chunks that a store gets: the annex, then the state. A store that forgets when it is closed gets none. */
  async #chunksOf(snapshot: Snapshot | undefined, signal?: AbortSignal): Promise<StoredChunks> {
    const { store, background, settings } = this.#context.env
    if (!store.durable) return { chunks: [] }
    const chunker = new Chunker(annexSections(snapshot?.annex, this.#context.contributor.pending), settings.sync.fetchBatchSize)
    const leading: Uint8Array[] = []
    for (let chunk = chunker.next(); chunk !== undefined; chunk = chunker.next()) {
      leading.push(chunk.bytes)
      await background.next()
      signal?.throwIfAborted()
    }
    return {
      annexChunks: leading.length,
      chunks: snapshot === undefined ? leading : until(signal, leading, snapshot.state.chunks(background)),
    }
  }

  /** One after the other, as the store wants it. */
  #save(meta: SnapshotMeta, snapshot: Snapshot, reset?: { readonly term: number; readonly index: Index }): Promise<void> {
    const { store } = this.#context.env
    const { signal } = this.#aborter
    const at = { term: meta.term, index: meta.index }
    const stored = canonical(toCanonical({ incarnation: this.#context.incarnation?.id ?? NO_INCARNATION, snapshot: meta }))
    const save = async (): Promise<void> => {
      if (signal.aborted) return
      try {
        await store.saveSnapshot(
          { at, meta: stored, ...(await this.#chunksOf(snapshot, signal)) },
          reset === undefined ? undefined : { reset },
        )
      } catch (error) {
        if (!signal.aborted) throw error
      }
    }
    const saved = this.#saves.then(save)
    this.#saves = saved.catch(() => {}) // whoever asked is told
    return saved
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

function failure({ index }: SnapshotMeta, cause: unknown): MosaikError {
  if (MosaikError.is(cause, 'ERR_GROUP_FAILED') || MosaikError.is(cause, 'ERR_STORAGE')) return cause
  return new MosaikError('ERR_GROUP_FAILED', `the snapshot at ${index} cannot be installed: ${String(cause)}`, { cause })
}
