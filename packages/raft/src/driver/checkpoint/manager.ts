import { MosaikError, type PeerId } from '@mosaik/core'
import { assert, deadline, isBytes } from '@mosaik/core/internal'
import { snapshotSources } from '../../logic/membership/reachability.ts'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import type { State } from '../../logic/state.ts'
import type { LineageId } from '../../logic/types.ts'
import type { GroupDescription } from '../../types.ts'
import { AnnexReceiver, annexSections, NO_ITEMS } from '../../wire/annex.ts'
import { decodeNote, encodeNote, FAREWELL_PART, type Note, packSection, type TransferHead, unpackSections } from '../../wire/checkpoint.ts'
import { decodeSnapshotFrame, encodeSnapshotFrame } from '../../wire/snapshot-frames.ts'
import type { Applier } from '../applier.ts'
import type { CallLimits } from '../calls/call.ts'
import type { PendingReads } from '../calls/pending-reads.ts'
import type { DriverContext } from '../context.ts'
import type { InitialState } from '../snapshot/backup.ts'
import { rootOf } from '../snapshot/chunked-state.ts'
import { checkFit, DiskRoom } from '../snapshot/disk-room.ts'
import { SnapshotFetcher } from '../snapshot/fetcher.ts'
import { RemovedData } from '../snapshot/removed-data.ts'
import { SnapshotSaver, withoutChunks } from '../snapshot/saver.ts'
import { SnapshotSender } from '../snapshot/sender.ts'
import { SnapshotSkips } from '../snapshot/skips.ts'
import {
  type BackupView,
  type FetchCallbacks,
  type FetchListener,
  type FormerState,
  installFailure,
  type LoadedBackup,
  type RecoveredMember,
  stateHeadOf,
  type StateKeeper,
  type TakenSnapshot,
} from '../state-keeper.ts'
import type { SnapshotCounts } from '../status/metrics.ts'
import { decodeStoredState, encodeStoredSnapshot, encodeStoredState } from '../store.ts'
import { GuardedDisk } from './guarded-disk.ts'
import { IncomingTransfer } from './incoming.ts'
import { type Checkpoint, OutgoingTransfers } from './outgoing.ts'
import { recoverMember } from './recovery.ts'

/** Time after which the leader appends a mark for a change that no checkpoint covers, ms. */
const MARK_MS = 1_500
/** Shortest time between two warnings about differing states, ms. */
const WARN_MS = 60_000
const DIFFERS =
  "the state of the member %s differs from this leader's at index %d, so apply() is not deterministic. The minority rejoins as soon as a majority of the voters agrees"

type Context = DriverContext & { readonly applier: Applier; readonly reads: PendingReads; readonly life: { readonly isRunning: boolean } }

interface Fetch {
  readonly index: number
  readonly isOtherLineage: boolean
  readonly transfer: IncomingTransfer
  readonly onGivenUp: () => void
  fetcher?: SnapshotFetcher
}

/**
 * Manages the snapshots of a `DiskStateMachine`, which are its checkpoints. The machine holds the newest one, with the
 * client sessions in its note. The store holds only the log, and the metadata of the index after which that log begins.
 * The machine is always written before the store. A checkpoint's root is the hash of the previous root and the digest.
 */
export class CheckpointManager implements StateKeeper {
  readonly counts: SnapshotCounts = { taken: 0, installed: 0, chunksServed: 0, bytesServed: 0, bytesFetched: 0, partsRefused: 0 }
  readonly room: DiskRoom
  readonly saver: SnapshotSaver
  readonly skips: SnapshotSkips
  /** A checkpoint costs the same at any size. */
  readonly size: undefined
  readonly hasFetched = false
  /** The last checkpoint, unless it belongs to an earlier incarnation. */
  newest: Checkpoint | undefined
  readonly #context: Context
  readonly #disk: GuardedDisk
  readonly #outgoing: OutgoingTransfers
  readonly #sender: SnapshotSender
  readonly #removedData: RemovedData
  #aborter = new AbortController()
  #cancelled: Promise<void> = Promise.resolve()
  #next = Promise.withResolvers<void>()
  #fetch: Fetch | undefined
  /** The members whose transfers have broken off. They are asked again only when no other member has a checkpoint to send. */
  readonly #failedSources = new Set<PeerId>()
  #markAt: number | undefined
  #warnAt = 0

  constructor(context: Context) {
    this.#context = context
    this.#disk = new GuardedDisk(context.env.machine)
    this.#removedData = new RemovedData(context)
    this.#outgoing = new OutgoingTransfers(context, this.#disk, () => this.newest)
    this.#sender = new SnapshotSender(context, this.counts, this.#outgoing)
    this.room = new DiskRoom(context, this)
    this.saver = new SnapshotSaver(context, this.room)
    this.skips = new SnapshotSkips(context)
  }

  get signal(): AbortSignal {
    return this.#aborter.signal
  }

  get hasUnsavedChanges(): boolean {
    return this.#context.env.machine.hasChanges
  }

  get diskBytes(): number {
    return this.#disk.bytes
  }

  describe(): Pick<GroupDescription, 'stateBytes' | 'transfer'> {
    const { head, bytes = 0 } = this.#fetch?.transfer ?? {}
    return { stateBytes: this.#disk.bytes, ...(head && { transfer: { received: bytes, total: Math.max(bytes, head.bytes) } }) }
  }

  async readStore(): Promise<RecoveredMember> {
    const recovered = await recoverMember(this.#context, this.#disk)
    this.newest = recovered.note && { meta: recovered.restored.snapshot as SnapshotMeta, note: recovered.note }
    return recovered
  }

  installStored(): Promise<[]> {
    this.#load(decodeNote((this.newest as Checkpoint).note))
    return Promise.resolve([])
  }

  checkReadable(): void {
    if (!this.#disk.isOpen || !this.#context.life.isRunning)
      throw new MosaikError('ERR_OFFLINE', 'the state is not open yet; await group.when.online(), or make a strong query')
  }

  changeRules(from: number, to: number): void {
    for (let version = from + 1; version <= to; version++) this.#disk.applyRules(version)
  }

  clear(): void {
    this.#disk.receiver().commit()
    this.#context.applier.startAt(0)
  }

  /** The next state replaces the machine's file, so nothing is kept. */
  setAside(): FormerState {
    return { state: undefined }
  }

  async loadBackup({ origin, rulesVersion, items }: InitialState, signal: AbortSignal): Promise<LoadedBackup> {
    assert(!isBytes(items), 'the backup of a machine on disk is a file')
    const loaded = await this.#disk.load(items, signal)
    signal.throwIfAborted()
    loaded.commit()
    this.#context.applier.startAt(rulesVersion)
    return { root: origin, save: (meta) => this.#saveFirst(meta) }
  }

  async openBackup(limits?: CallLimits): Promise<BackupView> {
    const context = this.#context
    this.#disk.checkBackups()
    if (limits !== undefined) {
      const { next } = await context.reads.read(() => ({ next: this.hasUnsavedChanges ? this.#next.promise : undefined }), limits)
      const late = (): Error =>
        new MosaikError('ERR_TIMEOUT', `the group has written no checkpoint for ${limits.timeout} ms: ${context.missing()}`)
      const signal = AbortSignal.any([this.signal, limits.signal ?? []].flat())
      if (next !== undefined) await deadline(context.env.clock, limits.timeout, () => next, late, { signal })
    }
    if (this.newest === undefined)
      throw new MosaikError('ERR_OFFLINE', 'this member has no checkpoint; ask another member, or try again later')
    const head = { ...stateHeadOf(context), index: this.newest.meta.index, count: this.diskBytes }
    return { head, ...(await this.#disk.view()) }
  }

  /** Writes a checkpoint. It throws rather than rejects, so that no further command is applied after a failure. */
  take(meta: SnapshotMeta): Promise<TakenSnapshot> {
    const root = rootOf(Buffer.concat([Buffer.from(this.newest?.meta.root ?? '', 'hex'), this.#disk.digest()]))
    this.#write({ ...meta, root })
    this.counts.taken++
    return Promise.resolve({ root, chunks: 0, bytes: 0 })
  }

  /** Makes the state, which has just been replaced, a checkpoint, and lets the store's log begin after it. */
  #saveFirst(meta: SnapshotMeta): Promise<void> {
    this.#write(meta)
    return this.saver.saveFetched(withoutChunks(meta))
  }

  fetch(offered: SnapshotMeta, listener: FetchListener): void {
    const state = this.#context.state as State
    const lineage = state.lineage?.id
    const onFetched: FetchCallbacks['onFetched'] = async ({ meta, commit }) => {
      if (state.lineage?.id !== lineage || state.installing?.index !== meta.index) return listener.onGivenUp()
      commit()
      const saved = this.#saveFirst(meta)
      listener.onSwapped(meta)
      await saved
      listener.onDone(meta)
    }
    this.#begin(offered, { ...listener, peers: () => snapshotSources(state), onFetched }, lineage, false)
  }

  fetchFromOtherLineage(offered: SnapshotMeta, listener: FetchCallbacks & { readonly lineage: LineageId | undefined }): void {
    this.#begin(offered, listener, listener.lineage, true)
  }

  receive(peer: PeerId, bytes: Uint8Array): void {
    const frame = decodeSnapshotFrame(bytes, true)
    if (frame.type === 'ask') this.#sender.ask(peer, frame.index, frame.part)
    else this.#fetch?.fetcher?.answer(peer, frame)
  }

  tick(now: number): void {
    const { incarnation, state, env } = this.#context
    this.room.tick(now)
    this.#removedData.tick(now)
    env.metrics.onDisk(this.describe())
    if (state?.leading === undefined) return
    const { index, root } = this.newest?.meta ?? {}
    const [other] = state.leading.reports.entries().find(([, report]) => report.mark === index && report.root !== root) ?? []
    if (other !== undefined && now >= this.#warnAt && state.rooted?.mark !== index) {
      this.#warnAt = now + WARN_MS
      env.logger.warn(DIFFERS, other, index)
    }
    if (!this.hasUnsavedChanges || now < (this.#markAt ??= now + MARK_MS)) return
    this.#markAt = undefined
    incarnation?.runner.submit({ type: 'snapshot-due' })
  }

  disconnected(peer: PeerId): void {
    this.#fetch?.fetcher?.disconnected(peer)
  }

  async reset(): Promise<void> {
    this.close()
    this.#aborter = new AbortController()
    await this.#cancelled
  }

  close(): void {
    this.#aborter.abort(new MosaikError('ERR_CLOSED', 'this member has stopped or is being reset'))
    this.#cancelled = this.saver.cancel(this.signal.reason as Error)
    this.room.reset()
    this.#stopFetching()
    this.#sender.close()
    this.#outgoing.close()
    this.newest = undefined
  }

  closeFiles(): Promise<void> {
    return this.#disk.close()
  }

  /** Makes the current state durable. `moved` is the hard state of a new incarnation in another lineage. */
  #write(meta: SnapshotMeta, moved?: Uint8Array): void {
    const { applier, env, state } = this.#context
    const replaces = decodeStoredState(env.store.hardState as Uint8Array).incarnation
    const { lineage, term = 0 } = state ?? {}
    const note = encodeNote({
      meta,
      rulesVersion: applier.rulesVersion,
      hardState: moved ?? encodeStoredState({ incarnation: replaces, lineage, term, vote: undefined, commit: meta.index }),
      replaces,
      sections: applier.view(NO_ITEMS).map(packSection),
      annex: annexSections(applier.annex()).map(packSection),
    })
    this.#disk.checkpoint(note)
    this.newest = { meta, note }
    this.#markAt = undefined
    this.#removedData.snapshotTaken()
    this.#next.resolve()
    this.#next = Promise.withResolvers()
  }

  /** Replaces all of the state that is not the machine's. */
  #load({ meta, sections, annex }: Note): void {
    const annexed = new AnnexReceiver()
    unpackSections(annex, annexed)
    const receiver = this.#context.applier.receiver(meta.index, annexed.annex())
    unpackSections(sections, receiver)
    receiver.commit()
  }

  #begin(offered: SnapshotMeta, listener: FetchCallbacks, lineage: LineageId | undefined, isOtherLineage: boolean): void {
    const { env, incarnation } = this.#context
    const { signal } = this
    // The core tracks the two kinds of fetch separately, and must learn that one has cancelled the other.
    if (this.#fetch?.isOtherLineage === !isOtherLineage) this.#fetch.onGivenUp()
    this.#stopFetching()
    const onError = (error: unknown): void => void (signal.aborted || listener.onError(installFailure(offered, error)))
    const transfer = new IncomingTransfer(lineage, this.#disk.receiver(), ({ meta, term, bytes }) => {
      env.logger.info('this member fetches the checkpoint at index %d, of about %d bytes, from %s', meta.index, bytes, transfer.source)
      if (!isOtherLineage) incarnation?.runner.submit({ type: 'snapshot-chosen', snapshot: meta, term })
      this.room
        .measure()
        .then((free) => checkFit(bytes - transfer.bytes, free))
        .catch(onError)
    })
    const fetch: Fetch = (this.#fetch = { index: offered.index, isOtherLineage, transfer, onGivenUp: () => listener.onGivenUp() })
    fetch.fetcher = new SnapshotFetcher(this.#context, {
      peers: () => this.#sourcesOf(transfer, listener.peers()),
      needsSource: isOtherLineage,
      hasAlternative: () => listener.peers().length > 0,
      meta: offered,
      progress: transfer,
      onVerified: (bytes) => void (this.counts.bytesFetched += bytes),
      onRefused: () => void this.counts.partsRefused++,
      onDone: () => {
        this.#stopFetching()
        this.#finish(transfer, listener).catch(onError)
      },
      onGivenUp: () => {
        if (transfer.source === undefined) this.#failedSources.clear()
        else this.#failedSources.add(transfer.source)
        this.#stopFetching()
        listener.onGivenUp()
      },
      onError,
    })
  }

  #sourcesOf({ source }: IncomingTransfer, peers: readonly PeerId[]): readonly PeerId[] {
    if (source !== undefined) return peers.filter((peer) => peer === source)
    if (peers.every((peer) => this.#failedSources.has(peer))) this.#failedSources.clear()
    return peers.filter((peer) => !this.#failedSources.has(peer))
  }

  #finish(transfer: IncomingTransfer, listener: FetchCallbacks): Promise<void> {
    const { meta } = transfer.head as TransferHead
    this.#failedSources.clear()
    return listener.onFetched({
      meta,
      commit: () => {
        this.#outgoing.close()
        this.#load(transfer.commit())
        this.counts.installed++
      },
      succeed: async ({ incarnation, ...next }) => {
        this.#write(meta, next.hardState)
        const snapshot = { at: { term: meta.term, index: meta.index }, meta: encodeStoredSnapshot(incarnation, meta), chunks: [] }
        return (await this.#context.env.store.succeed?.(snapshot, next))?.directory
      },
    })
  }

  #stopFetching(): void {
    if (this.#fetch === undefined) return
    const { index, transfer, fetcher } = this.#fetch
    this.#fetch = undefined
    fetcher?.stop()
    if (transfer.source !== undefined)
      this.#context.incarnation?.sendFrame(transfer.source, encodeSnapshotFrame({ type: 'ask', index, part: FAREWELL_PART }))
  }
}
