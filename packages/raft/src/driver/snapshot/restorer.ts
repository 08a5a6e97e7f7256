import { isBytes } from '@mosaik/core/internal'
import type { CheckpointBackup } from '../../disk-machine.ts'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import type { CheckpointManager } from '../checkpoint/manager.ts'
import type { InitialState } from './backup.ts'
import { NO_VOTERS } from '../../logic/configuration.ts'
import type { LineageId } from '../../logic/types.ts'
import type { SnapshotItem } from '../../types.ts'
import { unpooledCopy } from '../../wire/bytes.ts'
import { readItemRecords, recordSize } from '../../wire/chunks.ts'
import { type Applier, MACHINE } from '../applier.ts'
import type { DriverContext, Incarnation } from '../context.ts'
import { singleItem } from '../guarded-machine.ts'
import { discardStore, encodeStoredState, restoreFrom } from '../store.ts'
import { chunkState } from './chunked-state.ts'
import { ITEMS_PER_STEP } from './installer.ts'
import type { Snapshots } from './manager.ts'

const IGNORED =
  'the option restore is ignored, because the group already exists and did not start from that backup. Remove the option; or, to restore, start all members with a new key'

interface RestorerContext extends DriverContext {
  readonly applier: Applier
  readonly snapshots: Snapshots
  readonly checkpoints: CheckpointManager | undefined
}

/** A backup that has become the machine's state, but is not stored yet. */
interface Loaded {
  readonly root: string
  readonly save: (meta: SnapshotMeta) => Promise<void>
}

/** Makes a backup the first snapshot of a group that this member founds. The other members fetch that snapshot as usual. */
export class BackupRestorer {
  /** See `InitialState.origin`. */
  origin: LineageId | undefined
  readonly #context: RestorerContext
  #initial: InitialState | undefined

  constructor(context: RestorerContext) {
    this.#context = context
  }

  /** Sets the backup, before the member's first incarnation starts. */
  give(initial: InitialState | undefined): void {
    this.#initial = initial
    this.origin = initial?.origin
  }

  get hasBackup(): boolean {
    return this.#initial !== undefined
  }

  /** Like `restoreFrom`, but first discards the snapshot of a founder that stopped before it had created its lineage. */
  async readStore(): ReturnType<typeof restoreFrom> {
    const { store, background } = this.#context.env
    if (this.#context.checkpoints !== undefined) return this.#context.checkpoints.readStore()
    const stored = await restoreFrom(store, () => background.next())
    if (stored?.restored.snapshot?.configuration.voters.length !== 0 || stored.restored.hardState.lineage !== undefined) return stored
    await discardStore(store, this.#context.newIncarnationId())
    return restoreFrom(store)
  }

  /** Installs and stores the backup, and then lets the core create the lineage. */
  install(incarnation: Incarnation): void {
    const { signal } = this.#context.snapshots
    this.#install(this.#initial as InitialState, incarnation, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#context.fail(error as Error)
    })
  }

  /** Frees the backup. Called while the member has the group's current state. */
  onReady(): void {
    if (this.#initial === undefined) return
    this.#initial = undefined
    const { state, env } = this.#context
    if (state?.log.binding.line[0]?.id !== this.origin) env.logger.warn(IGNORED)
  }

  async #install(initial: InitialState, incarnation: Incarnation, signal: AbortSignal): Promise<void> {
    const { env, view, snapshots } = this.#context
    const { origin, index, rulesVersion, items } = initial
    const { root, save } = await (isBytes(items) ? this.#loadItems(items, initial, signal) : this.#loadFile(items, initial, signal))
    // The backup counts as one command, since a lineage without commands gives way in a merge.
    const log = { index, term: 1, hash: 0, commands: 1, configuration: NO_VOTERS, configurationIndex: 0 }
    const snapshot = { ...log, lineage: { id: origin }, root, meets: [], terms: [{ term: 1, index: 1 }] }
    await env.store.setHardState(
      encodeStoredState({ incarnation: incarnation.id, lineage: undefined, term: 0, vote: undefined, commit: 0 }),
    )
    signal.throwIfAborted()
    await save(snapshot)
    signal.throwIfAborted()
    env.logger.info('the group starts from a backup, at index %d and with rulesVersion %d', index, rulesVersion)
    view.position.set({ term: snapshot.term, index })
    incarnation.runner.submit({ type: 'snapshot-installed', snapshot, size: snapshots.size })
  }

  async #loadItems(items: Uint8Array, { index, rulesVersion }: InitialState, signal: AbortSignal): Promise<Loaded> {
    const { env, applier, snapshots } = this.#context
    const { background, host, settings } = env
    const receiver = host.receiver()
    for (let at = 0; at < items.length;) {
      const size = readItemRecords(items.subarray(at), ITEMS_PER_STEP).reduce((sum, item) => sum + recordSize(item), 0)
      // A machine may keep an item, and a view would keep the whole backup in memory.
      receiver.add(readItemRecords(unpooledCopy(items.subarray(at, (at += size)))))
      await background.next()
      signal.throwIfAborted()
    }
    applier.startFrom(receiver, rulesVersion)
    const sections = applier.view()
    const state = await chunkState(sections, settings.sync.fetchBatchSize, { background, signal }).catch((error: unknown) => {
      if (host.isKeyed || signal.aborted) throw error
      // The machine gives no complete snapshot, but the backup is one.
      snapshots.skips.add(index, error as Error)
      const saved = singleItem(unpooledCopy((readItemRecords(items)[0] as SnapshotItem)[1]))
      return chunkState(sections.with(MACHINE, saved), settings.sync.fetchBatchSize, { background, signal })
    })
    return { root: state.root, save: (meta) => snapshots.saveFirst(meta, state) }
  }

  async #loadFile(backup: CheckpointBackup, { origin, rulesVersion }: InitialState, signal: AbortSignal): Promise<Loaded> {
    const checkpoints = this.#context.checkpoints as CheckpointManager
    const loaded = await checkpoints.machine.load(backup, signal)
    signal.throwIfAborted()
    this.#context.applier.startFrom(loaded, rulesVersion)
    return { root: origin, save: (meta) => checkpoints.saveFirst(meta) }
  }
}
