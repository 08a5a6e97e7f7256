import type { PeerId } from '@mosaik/core'
import { snapshotSources } from '../../logic/membership/reachability.ts'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import { metaOf } from '../../logic/snapshot/snapshot.ts'
import type { TransferHead } from '../../wire/checkpoint.ts'
import type { Applier } from '../apply/applier.ts'
import type { DriverContext } from '../context.ts'
import type { StateRepairs } from '../state/state-keeper.ts'
import type { Damage } from './damage.ts'
import type { CheckpointFetcher } from './fetcher.ts'
import type { IncomingTransfer } from './incoming.ts'
import { StuckEntries } from './stuck-entries.ts'

type Context = DriverContext & { readonly applier: Applier; readonly life: { reload(why: string): void } }

interface RepairParts {
  readonly damage: Damage
  readonly incoming: CheckpointFetcher
  /** Makes a fetched state the machine's, and writes it as a checkpoint. */
  adopt(transfer: IncomingTransfer, meta: SnapshotMeta): void
}

/**
 * Fetches a state in place of one that is damaged, or that is held before an entry which others have passed. The core takes no
 * part: the member starts again from that state and its own log.
 */
export class Repairs implements StateRepairs {
  readonly watch: StuckEntries
  readonly #context: Context
  readonly #parts: RepairParts
  /** Monotonic time before which no further fetch begins. */
  #fetchAt = 0

  constructor(context: Context, parts: RepairParts) {
    this.#context = context
    this.#parts = parts
    this.watch = new StuckEntries(context)
  }

  get whyDamaged(): string | undefined {
    const { error } = this.#parts.damage
    return error === undefined ? this.watch.whyHeld : `its state is damaged, and no other member has sent a whole one yet: ${error.message}`
  }

  get isRepairing(): boolean {
    const { damage, incoming } = this.#parts
    return this.isStateLost || (damage.error !== undefined && incoming.progress !== undefined)
  }

  get isStateLost(): boolean {
    return this.#parts.damage.isStateLost || this.watch.isHeld
  }

  survives(error: Error): boolean {
    const { state } = this.#context
    return state !== undefined && this.#parts.damage.loseState(error, state.log.configuration)
  }

  onStateReplaced(): void {
    this.#parts.damage.onStateReplaced()
    this.watch.release()
  }

  tick(now: number, signal: AbortSignal): void {
    this.watch.tick(signal)
    if (this.#parts.damage.error !== undefined || this.watch.fetchFrom !== undefined) this.#fetch(now, signal)
  }

  #fetch(now: number, signal: AbortSignal): void {
    const { env, incarnation, state, life } = this.#context
    const { incoming } = this.#parts
    const { fetchFrom } = this.watch
    const offered = fetchFrom === undefined ? state?.snapshot : state && metaOf(state, fetchFrom, '')
    if (state === undefined || offered === undefined || now < this.#fetchAt) return
    this.#fetchAt = now + 2 * env.settings.timing.electionTimeout
    if (state.leading !== undefined && this.isRepairing) incarnation?.runner.submit({ type: 'transfer' })
    const lineage = state.lineage?.id
    const peers = (): PeerId[] => snapshotSources(state)
    if (incoming.purpose !== undefined || peers().length === 0) return
    const onFetched = async (transfer: IncomingTransfer): Promise<void> => {
      const { meta, term } = transfer.head as TransferHead
      if (state !== this.#context.state || state.lineage?.id !== lineage || state.term < term) return
      this.#parts.adopt(transfer, meta)
      life.reload('a whole state has arrived')
    }
    const onError = (error: Error): void => this.#context.fail(error)
    incoming.begin({ purpose: 'repair', offered, lineage, peers, onFetched, onGivenUp: () => {}, onError }, signal)
  }
}
