import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import { applyPositionOf } from '../../logic/apply-position.ts'
import { hasAnnounced } from '../../logic/lineage/stamps.ts'
import { isOfOtherLineage } from '../../logic/membership/reachability.ts'
import type { Index, LineageId, Term } from '../../logic/types.ts'
import { MERGE_VERSION } from '../../logic/versions.ts'
import type { Incarnation } from '../context.ts'

/** Tracks whether a member has caught up with its lineage since it last had no leader. */
export class Readiness {
  /** The index that the lineage had reached when this incarnation learned of a leader. Only a handover moves it. */
  #target: { readonly incarnation: Incarnation; index: Index; isReached: boolean } | undefined
  /** The incarnation that has been ready. After an election it only has to catch up, so that a slow merge takes no replica out of service. */
  #established: Incarnation | undefined
  /** Members that may hold writes of another lineage, and when each was last seen so. They leave their bonds for a moment when they join. */
  readonly #awaited = new Map<PeerId, number>()
  /** The incarnation that has founded, or waited for its leader. If it leads before it is ready, it takes the founder's place. */
  #heir: Incarnation | undefined
  /** The latest term with a leader, and until when that leader may still announce that it has taken the founder's place. */
  #succession: { readonly term: Term; readonly until: number } | undefined

  /**
   * Says what a member with a leader still lacks, or returns undefined once it has caught up.
   *
   * @param unfinishedMerge describes a merge that this member takes part in
   */
  check(incarnation: Incarnation, now: number, unfinishedMerge: () => string | undefined): string | undefined {
    const { state } = incarnation.core
    const { isCurrent, reached } = applyPositionOf(state)
    // The next leader needs time to announce that it waits, too.
    if (this.#target === undefined) for (const peerId of this.#awaited.keys()) this.#awaited.set(peerId, now)
    if (this.#target?.incarnation !== incarnation || this.#target.index > reached)
      this.#target = { incarnation, index: reached, isReached: false }
    const target = this.#target
    if (target.isReached) return undefined
    const isNew = this.#established !== incarnation
    if (this.#awaited.size > 0) target.index = reached // what they hand over lies beyond the first target
    if (isNew) this.#noteAwaited(incarnation, now)
    if (!isCurrent || state.applied < target.index) return `this member has applied ${state.applied} of ${reached} entries`
    const unmet = isNew ? unmetMembers(incarnation, this.#isFounder(incarnation)) : []
    if (unmet.length > 0) return `this member has not met ${unmet.join(', ')}`
    if (this.#awaited.size > 0) return `${[...this.#awaited.keys()].join(', ')} may hold or know of writes that this lineage lacks`
    const merge = isNew ? unfinishedMerge() : undefined
    if (merge !== undefined) return merge
    target.isReached = true
    this.#established = incarnation
    return undefined
  }

  /** Whether this member founds a lineage, or may do so, without having met all members and merged what they hold. Its peers are then not ready either. */
  bootstrapsBesideOthers(incarnation: Incarnation): boolean {
    const { lineage } = incarnation.core.state
    if (this.#established === incarnation) return false
    if (this.#isFounder(incarnation) && this.#awaited.size > 0) return true
    return (lineage === undefined || this.#isFounder(incarnation)) && unbondedMembers(incarnation).length > 0
  }

  #isFounder(incarnation: Incarnation): boolean {
    const { leading } = incarnation.core.state
    return leading !== undefined && (leading.start === 1 || this.#heir === incarnation)
  }

  #noteAwaited(incarnation: Incarnation, now: number): void {
    const { state } = incarnation.core
    if (this.#heir !== incarnation) this.#succession = { term: state.term, until: now }
    else if (this.#succession?.term !== state.term)
      this.#succession = { term: state.term, until: now + state.options.timing.electionTimeout }
    const successor = now < this.#succession.until ? state.leader : undefined
    if (this.#isFounder(incarnation) || (state.leader !== undefined && incarnation.handingOver.has(state.leader))) this.#heir = incarnation
    // A new bond does not tell at once which lineage its peer has.
    if (this.#isFounder(incarnation)) for (const peerId of unbondedMembers(incarnation)) this.#awaited.set(peerId, now)
    for (const [peerId, peer] of state.peers) {
      const isPostponed = state.merge.postponed.has(peer.introduction?.lineage as LineageId)
      const mayJoin = isOfOtherLineage(state, peer) && peer.version >= MERGE_VERSION && !peer.isLeaving && !isPostponed
      const isUnknown = peer.introduction === undefined || !hasAnnounced(state, peer)
      const isHandingOver = (incarnation.handingOver.has(peerId) || peerId === successor) && !isPostponed
      if (mayJoin || isHandingOver || (isUnknown && this.#awaited.has(peerId))) this.#awaited.set(peerId, now)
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
function unmetMembers(incarnation: Incarnation, isFounder: boolean): readonly PeerId[] {
  const { peers, lineage } = incarnation.core.state
  const isAlone = !peers.values().some(({ introduction }) => introduction?.lineage === lineage?.id)
  if (isAlone) return [...peers.keys(), ...unbondedNodes(incarnation).map(({ peerId }) => peerId)]
  return isFounder ? unbondedMembers(incarnation) : []
}

/** Leaves out the nodes that `requireTicket` keeps out, since no bond with them is to come. */
function unbondedMembers(incarnation: Incarnation): readonly PeerId[] {
  return unbondedNodes(incarnation).flatMap((entry) => (incarnation.membership.admits(entry) ? [entry.peerId] : []))
}

function unbondedNodes({ membership }: Incarnation): readonly PeerEntry[] {
  return membership.unbonded().filter(({ unreachableSince }) => unreachableSince === undefined)
}
