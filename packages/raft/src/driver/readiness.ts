import type { PeerId } from '@mosaik/core'
import { standpointOf } from '../logic/standpoint.ts'
import type { Index } from '../logic/types.ts'
import type { Life } from './life.ts'

/** Tracks whether a member has caught up with its lineage since it last had no leader. */
export class Readiness {
  /** The index that the lineage had reached when this incarnation learned of a leader. Later writes do not move it. */
  #target: { readonly life: Life; readonly index: Index; isReached: boolean } | undefined

  /**
   * Says what a member with a leader still lacks, or returns undefined once it has caught up.
   *
   * @param unfinishedMerge describes a merge that this member takes part in
   */
  check(life: Life, unfinishedMerge: () => string | undefined): string | undefined {
    const { state } = life.core
    const { isCurrent, reached } = standpointOf(state)
    if (this.#target?.life !== life || this.#target.index > reached) this.#target = { life, index: reached, isReached: false }
    const target = this.#target
    if (target.isReached) return undefined
    if (!isCurrent || state.applied < target.index) return `this member has applied ${state.applied} of ${reached} entries`
    const unmet = unmetMembers(life)
    if (unmet.length > 0) return `this member has not met ${unmet.join(', ')}`
    const merge = unfinishedMerge()
    target.isReached = merge === undefined
    return merge
  }

  /** Called while the member has no leader: it may miss writes meanwhile. */
  reset(): void {
    this.#target = undefined
  }
}

/** A member that is alone in its lineage may have founded it beside another one, which has the state. */
function unmetMembers({ core: { state }, membership }: Life): readonly PeerId[] {
  if (state.peers.values().some(({ introduction }) => introduction?.lineage === state.lineage?.id)) return []
  const unbonded = membership.unbonded().filter(({ unreachableSince }) => unreachableSince === undefined)
  return [...state.peers.keys(), ...unbonded.map(({ peerId }) => peerId)]
}
