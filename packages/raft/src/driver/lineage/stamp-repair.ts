import { isOfOtherLineage } from '../../logic/membership/reachability.ts'
import type { State } from '../../logic/state.ts'
import type { Applier } from '../applier.ts'
import type { MemberEnvironment } from '../context.ts'
import type { SnapshotManager } from '../snapshot/manager.ts'

export interface StampRepairInit {
  readonly member: MemberEnvironment
  readonly applier: Applier
  readonly snapshots: SnapshotManager
  /** The core of the current incarnation, if there is one. */
  readonly state: () => Readonly<State> | undefined
  /** The member's state has stamps now. */
  readonly onRepaired: (saved: Promise<void>) => void
  readonly onFailed: (error: Error) => void
}

/**
 * Gets stamps for a member whose snapshot has none, because an earlier version stored or served it. The member fetches the annex of that
 * snapshot, rebuilds the state with it, and applies the later entries again. Its entries and its position stay the same.
 */
export class StampRepair {
  readonly #init: StampRepairInit
  #retryAt = 0

  constructor(init: StampRepairInit) {
    this.#init = init
  }

  tick(now: number): void {
    const { applier, member, onFailed } = this.#init
    const state = this.#init.state()
    if (!applier.merger.mergesStates || applier.merger.hasStamps || now < this.#retryAt || state?.snapshot === undefined) return
    if (!state.peers.values().some((peer) => peer.hasStamps && !isOfOtherLineage(state as State, peer))) return
    this.#retryAt = Number.POSITIVE_INFINITY
    this.#repair(state).then(
      () => (this.#retryAt = member.clock.monotonic() + member.settings.timing.electionTimeout),
      (error: unknown) => onFailed(error as Error),
    )
  }

  async #repair(state: Readonly<State>): Promise<void> {
    const { applier, snapshots, member, onRepaired } = this.#init
    const rebuilt = await snapshots.rebuildWithAnnex()
    if (rebuilt === undefined || this.#init.state() !== state || applier.merger.hasStamps) return
    const { index } = rebuilt.meta
    if (state.snapshot?.index !== index || state.installing !== undefined || state.applied !== state.applying) return
    const entries = state.log.slice(index + 1, state.applied)
    // A later snapshot was taken without stamps, and would replace this one. The next attempt uses that one.
    if (entries.some(({ data }) => data.kind === 'snapshot-mark')) return
    const saved = snapshots.adopt(rebuilt)
    applier.apply(entries, { isQuiet: true })
    member.logger.info('this member has fetched the stamps of its snapshot at %d', index)
    onRepaired(saved)
  }
}
