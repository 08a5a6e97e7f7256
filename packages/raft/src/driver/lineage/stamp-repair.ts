import { isOfOtherLineage } from '../../logic/membership/reachability.ts'
import type { State } from '../../logic/state.ts'
import type { Applier } from '../applier.ts'
import type { DriverContext } from '../context.ts'
import type { SnapshotManager } from '../snapshot/manager.ts'

interface StampRepairContext extends DriverContext {
  readonly applier: Applier
  readonly snapshots: SnapshotManager
}

/**
 * Obtains stamps (the ids of writes, which merges need) for a member whose snapshot has none because an earlier version
 * stored or served it. The member fetches that snapshot's annex, rebuilds the state with it, and applies the later
 * entries again. The state's content and position do not change.
 */
export class StampRepair {
  readonly #context: StampRepairContext
  #retryAt = 0

  constructor(context: StampRepairContext) {
    this.#context = context
  }

  tick(now: number): void {
    const { applier, env, state } = this.#context
    if (!applier.merger.mergesStates || applier.merger.hasStamps || now < this.#retryAt || state?.snapshot === undefined) return
    if (!state.peers.values().some((peer) => peer.hasStamps && !isOfOtherLineage(state as State, peer))) return
    this.#retryAt = Number.POSITIVE_INFINITY
    this.#repair(state).then(
      () => (this.#retryAt = env.clock.monotonic() + env.settings.timing.electionTimeout),
      (error: unknown) => this.#context.fail(error as Error),
    )
  }

  async #repair(state: Readonly<State>): Promise<void> {
    const { applier, snapshots, env } = this.#context
    const rebuilt = await snapshots.rebuildWithAnnex()
    if (rebuilt === undefined || this.#context.state !== state || applier.merger.hasStamps) return
    const { index } = rebuilt.meta
    if (state.snapshot?.index !== index || state.installing !== undefined || state.applied !== state.applying) return
    const entries = state.log.slice(index + 1, state.applied)
    // A later snapshot was taken without stamps and would replace this one. The next attempt repairs the later
    // snapshot.
    if (entries.some(({ data }) => data.kind === 'snapshot-mark')) return
    const saved = snapshots.adopt(rebuilt)
    applier.apply(entries, { isQuiet: true })
    env.logger.info('this member has fetched the stamps of its snapshot at %d', index)
    this.#context.incarnation?.writer.saving(saved)
    this.#context.reportHoldings()
  }
}
