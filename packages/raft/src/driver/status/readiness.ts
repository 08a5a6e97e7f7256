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
  /**
   * The log index that this member must apply to be ready. It is the lineage's last index at the time when the member
   * learned of a leader. It rises only while writes from another lineage are being merged in.
   */
  #target: { readonly incarnation: Incarnation; index: Index; isReached: boolean } | undefined
  /**
   * Set to the current incarnation once it has been ready. After a later election, that incarnation only has to catch
   * up with the log to be ready again. It does not wait for merges, so that a slow merge does not take replicas out of
   * service.
   */
  #established: Incarnation | undefined
  /**
   * Members that may hold writes from another lineage, each with the time at which that was last observed. They are
   * remembered because their bonds close briefly while they move to this lineage.
   */
  readonly #awaited = new Map<PeerId, number>()
  /**
   * The incarnation that must wait for other members if it becomes leader. The leader of a newly bootstrapped lineage
   * is not ready until it has waited for them, since they may hold earlier writes. An incarnation takes on that duty if
   * it bootstrapped the lineage itself, or has seen its leader waiting.
   */
  #heir: Incarnation | undefined
  /**
   * A new leader announces whether it still waits for members that may hold writes from another lineage. `term` is the
   * latest term that has a leader, and `until` is the deadline for that leader's announcement.
   */
  #succession: { readonly term: Term; readonly until: number } | undefined

  /**
   * Returns why a member that has a leader is not ready yet, or undefined once it has caught up.
   *
   * @param unfinishedMerge describes a merge that this member takes part in
   */
  check(incarnation: Incarnation, now: number, unfinishedMerge: () => string | undefined): string | undefined {
    const { state } = incarnation.core
    const { isCurrent, reached } = applyPositionOf(state)
    // This member may be waiting for peers that hold writes from another lineage. After a change of leader, restart the
    // timeout for each of them. The new leader needs time to announce that it is waiting for them too.
    if (this.#target === undefined) for (const peerId of this.#awaited.keys()) this.#awaited.set(peerId, now)
    if (this.#target?.incarnation !== incarnation || this.#target.index > reached)
      this.#target = { incarnation, index: reached, isReached: false }
    const target = this.#target
    if (target.isReached) return undefined
    const isNew = this.#established !== incarnation
    // This member is waiting for peers that may hold writes from another lineage. Those writes will extend the log, so
    // raise the index that it must apply.
    if (this.#awaited.size > 0) target.index = reached
    if (isNew) this.#noteAwaited(incarnation, now)
    if (!isCurrent || state.applied < target.index) return `this member has applied ${state.applied} of ${reached} log entries`
    const unmet = isNew ? unmetMembers(incarnation, this.#isFounder(incarnation)) : []
    if (unmet.length > 0) return `this member is waiting to connect or merge with ${unmet.join(', ')}`
    if (this.#awaited.size > 0)
      return `waiting for ${[...this.#awaited.keys()].join(', ')}, which may hold or know of writes from another lineage that are not merged yet`
    const merge = isNew ? unfinishedMerge() : undefined
    if (merge !== undefined) return merge
    target.isReached = true
    this.#established = incarnation
    return undefined
  }

  /**
   * Whether this member still has to connect to other members and merge their writes. This applies only if it has
   * bootstrapped a lineage, or may still do so. While this is true, the peers of this member do not count as ready
   * either.
   */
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
    // The leader that bootstrapped the lineage waits for every member that it has no bond with. It keeps waiting after
    // such a member bonds, since a new bond does not reveal the peer's lineage at once.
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

  /** Called when the member loses its leader. It may miss writes from then on, so it must catch up again. */
  reset(): void {
    this.#target = undefined
  }
}

/**
 * Returns the members that this member must still connect to before it is ready. It has to wait only if it has
 * bootstrapped its lineage (`isFounder`) or is alone in it. In those cases, the other members may hold the group's
 * existing data in another lineage.
 */
function unmetMembers(incarnation: Incarnation, isFounder: boolean): readonly PeerId[] {
  const { peers, lineage } = incarnation.core.state
  const isAlone = !peers.values().some(({ introduction }) => introduction?.lineage === lineage?.id)
  if (isAlone) return [...peers.keys(), ...unbondedNodes(incarnation).map(({ peerId }) => peerId)]
  return isFounder ? unbondedMembers(incarnation) : []
}

/**
 * Returns the members that have no bond with this one. Members that `requireTicket` excludes are left out, since they
 * will never bond.
 */
function unbondedMembers(incarnation: Incarnation): readonly PeerId[] {
  return unbondedNodes(incarnation).flatMap((entry) => (incarnation.membership.admits(entry) ? [entry.peerId] : []))
}

function unbondedNodes({ membership }: Incarnation): readonly PeerEntry[] {
  return membership.unbonded().filter(({ unreachableSince }) => unreachableSince === undefined)
}
