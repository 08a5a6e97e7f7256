import { NO_VOTERS } from '../../logic/configuration.ts'
import type { LineageId } from '../../logic/types.ts'
import type { DriverContext, Incarnation } from '../context.ts'
import type { StateKeeper } from './state-keeper.ts'
import { encodeStoredState } from '../log/store.ts'
import type { InitialState } from './backup.ts'

const IGNORED =
  'the option restore is ignored, because the group already exists and did not start from that backup. Remove the option; or, to restore, start all members with a new key'

interface RestorerContext extends DriverContext {
  readonly snapshots: StateKeeper
}

/** Makes a backup the first snapshot of a group that this member founds. The other members fetch that snapshot as usual. */
export class BackupRestorer {
  /** See `InitialState.origin`. */
  origin: LineageId | undefined
  readonly #context: RestorerContext
  #initial: InitialState | undefined
  #missing: Error | undefined

  constructor(context: RestorerContext) {
    this.#context = context
  }

  /** Sets the backup, or the error for its missing file, before the member's first incarnation starts. */
  give(initial: InitialState | Error | undefined): void {
    if (initial instanceof Error) this.#missing = initial
    else this.#initial = initial
    this.origin = this.#initial?.origin
  }

  /** Throws if the backup's file is missing, and the store has no data of the group either. */
  onStoreRead(hasData: boolean): void {
    if (this.#missing === undefined) return
    if (!hasData) throw this.#missing
    this.#missing = undefined
    this.#context.env.logger.info("the file of the option restore is gone, but this member has the group's data; remove the option")
  }

  get hasBackup(): boolean {
    return this.#initial !== undefined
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
    const { origin, index, rulesVersion } = initial
    const { root, save } = await snapshots.loadBackup(initial, signal)
    // The count of commands only says that the state is not empty. `postureTowards` gives a backup its weight in a merge.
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
}
