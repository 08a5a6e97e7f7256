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
 * Adds the missing stamps to a member's state. A stamp records which write stored a value, and a state cannot be merged
 * without stamps. They are missing if the member's snapshot came from an older release.
 *
 * The repair changes neither the state's content nor its log position. The member:
 * 1. fetches the snapshot's stamps from a peer;
 * 2. rebuilds its state from the snapshot and those stamps;
 * 3. applies the log entries after the snapshot again.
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
    // Give up if a newer snapshot has been taken in the meantime, which an applied `snapshot-mark` entry shows.
    //
    // This repair adds stamps (the write ids that merges need) to a snapshot that lacks them. It would be in vain,
    // because the newer snapshot also lacks stamps and would replace the repaired one. The next attempt repairs the
    // newer snapshot instead.
    if (entries.some(({ data }) => data.kind === 'snapshot-mark')) return
    const saved = snapshots.adopt(rebuilt)
    applier.apply(entries, { isQuiet: true })
    env.logger.info(
      'the snapshot at index %d lacked the write ids (stamps) needed to merge a split group; this member has fetched them from a peer',
      index,
    )
    this.#context.incarnation?.writer.saving(saved)
    this.#context.reportHoldings()
  }
}
