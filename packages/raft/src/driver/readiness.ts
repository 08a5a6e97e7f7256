import type { PeerId } from '@mosaik/core'
import { hasAnnounced } from '../logic/lineage/stamps.ts'
import { MERGES } from '../logic/peer.ts'
import { isForeign } from '../logic/reach.ts'
import { standpointOf } from '../logic/standpoint.ts'
import type { Index, LineageId } from '../logic/types.ts'
import type { Life } from './life.ts'

/** Tracks whether a member has caught up with its lineage since it last had no leader. */
export class Readiness {
  /** The index that the lineage had reached when this incarnation learned of a leader. Only a handover moves it. */
  #target: { readonly life: Life; index: Index; isReached: boolean } | undefined
  /** The incarnation that has been ready. It only has to catch up after an election, so that a slow merge does not take all replicas out of service. */
  #established: Life | undefined
  /** Members that may hold writes of another lineage, and when each was last seen so. They leave their bonds for a moment when they join. */
  readonly #awaited = new Map<PeerId, number>()

  /**
   * Says what a member with a leader still lacks, or returns undefined once it has caught up.
   *
   * @param unfinishedMerge describes a merge that this member takes part in
   */
  check(life: Life, now: number, unfinishedMerge: () => string | undefined): string | undefined {
    const { state } = life.core
    const { isCurrent, reached } = standpointOf(state)
    if (this.#target?.life !== life || this.#target.index > reached) this.#target = { life, index: reached, isReached: false }
    const target = this.#target
    if (target.isReached) return undefined
    const isNew = this.#established !== life
    if (this.#awaited.size > 0) target.index = reached // what they hand over lies beyond the first target
    if (isNew) this.#noteAwaited(life, now)
    if (this.#awaited.size > 0) return `${[...this.#awaited.keys()].join(', ')} may hold or know of writes that this lineage lacks`
    if (!isCurrent || state.applied < target.index) return `this member has applied ${state.applied} of ${reached} entries`
    const unmet = isNew ? unmetMembers(life) : []
    if (unmet.length > 0) return `this member has not met ${unmet.join(', ')}`
    const merge = isNew ? unfinishedMerge() : undefined
    if (merge !== undefined) return merge
    target.isReached = true
    this.#established = life
    return undefined
  }

  /** Whether this member founds a lineage, or may do so, without having met all members. Its peers are then not ready either. */
  foundsBesideOthers(life: Life): boolean {
    const { lineage, leading } = life.core.state
    if (this.#established === life) return false
    return (lineage === undefined || leading?.start === 1) && unbondedMembers(life).length > 0
  }

  #noteAwaited({ core: { state }, handingOver }: Life, now: number): void {
    for (const [peerId, peer] of state.peers) {
      const isPostponed = state.meeting.postponed.has(peer.introduction?.lineage as LineageId)
      const mayJoin = isForeign(state, peer) && peer.version >= MERGES && !peer.isLeaving && !isPostponed
      const isUnknown = peer.introduction === undefined || !hasAnnounced(state, peer)
      if (mayJoin || handingOver.has(peerId) || (isUnknown && this.#awaited.has(peerId))) this.#awaited.set(peerId, now)
      else this.#awaited.delete(peerId)
    }
    for (const [peerId, at] of this.#awaited) if (now - at >= state.options.timing.electionTimeout) this.#awaited.delete(peerId)
  }

  /** Called while the member has no leader: it may miss writes meanwhile. */
  reset(): void {
    this.#target = undefined
  }
}

/** A founder, or a member that is alone in its lineage, may be beside another lineage, which has the state. */
function unmetMembers(life: Life): readonly PeerId[] {
  const { peers, lineage, leading } = life.core.state
  const isAlone = !peers.values().some(({ introduction }) => introduction?.lineage === lineage?.id)
  if (isAlone) return [...peers.keys(), ...unbondedMembers(life)]
  return leading?.start === 1 ? unbondedMembers(life) : []
}

function unbondedMembers({ membership }: Life): readonly PeerId[] {
  return membership.unbonded().flatMap(({ peerId, unreachableSince }) => (unreachableSince === undefined ? [peerId] : []))
}
