import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import { applyPositionOf } from '../../logic/apply-position.ts'
import { hasAnnounced } from '../../logic/lineage/stamps.ts'
import { isOfOtherLineage } from '../../logic/membership/reachability.ts'
import type { Index, LineageId, Term } from '../../logic/types.ts'
import { MERGE_VERSION } from '../../logic/versions.ts'
import type { Incarnation } from '../context.ts'

/**
 * Tracks whether a member is ready, that is, has caught up with the log of its lineage. A member that loses its leader
 * must catch up again.
 */
export class Readiness {
  /**
   * The log index that this member must apply to be ready. It starts as the lineage's last index at the moment when the
   * member learned of a leader. Later entries do not raise it, except while writes from another lineage are being
   * merged in.
   */
  #target: { readonly incarnation: Incarnation; index: Index; isReached: boolean } | undefined
  /**
   * The incarnation (this member's identity for as long as its log survives) that has been ready at least once. After a
   * later election, it is ready again as soon as it has caught up with the log. It no longer waits for merges of
   * lineages, so a slow merge does not take replicas out of service.
   */
  #established: Incarnation | undefined
  /**
   * Members that may hold writes from another lineage, each with the time at which it was last seen in that condition.
   * Such a member disconnects briefly while it moves to this lineage, and this map keeps track of it meanwhile.
   */
  readonly #awaited = new Map<PeerId, number>()
  /**
   * The first leader of a new lineage is not ready until it has waited for the other members, which may hold earlier
   * writes. A later leader may have to continue that wait. This field holds this member's incarnation (its current
   * identity) if the member must do so on becoming leader. It is set if the member bootstrapped the lineage itself, or
   * has seen its leader waiting.
   */
  #heir: Incarnation | undefined
  /**
   * How long this member waits for an announcement from a new leader. The announcement says whether the leader is still
   * waiting for members that may hold writes from another lineage. `term` is the latest term that has a leader, and
   * `until` is the deadline for that leader's announcement.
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
    // `#target` is unset after a change of leader. In that case, restart the timeout of each peer in `#awaited`: the
    // peers that this member waits for because they may hold writes from another lineage. The restart gives the new
    // leader time to announce that it is waiting for them too.
    if (this.#target === undefined) for (const peerId of this.#awaited.keys()) this.#awaited.set(peerId, now)
    if (this.#target?.incarnation !== incarnation || this.#target.index > reached)
      this.#target = { incarnation, index: reached, isReached: false }
    const target = this.#target
    if (target.isReached) return undefined
    const isNew = this.#established !== incarnation
    // While this member waits for peers that may hold writes from another lineage, keep raising the index that it must
    // apply to be ready. Merging those writes adds entries to the log.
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
   * Whether this member still has to connect to other members, which may hold writes from another lineage, and merge
   * those writes. Only a member that has started a new lineage, or may still start one, has to do so. While this is
   * true, the peers of this member do not count as ready either.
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
    // A leader that bootstrapped its lineage is not ready until it has waited for the members that it is not connected
    // to. They may hold the group's data in another lineage. The wait continues after such a member connects, because
    // its lineage is not known at once.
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
 * Returns the members that this member must still connect to before it is ready.
 *
 * This member waits for others only if it started its lineage itself (`isFounder`), or knows no other member in it. In
 * both cases, the group may already have data in another lineage, which the other members hold.
 */
function unmetMembers(incarnation: Incarnation, isFounder: boolean): readonly PeerId[] {
  const { peers, lineage } = incarnation.core.state
  const isAlone = !peers.values().some(({ introduction }) => introduction?.lineage === lineage?.id)
  if (isAlone) return [...peers.keys(), ...unbondedNodes(incarnation).map(({ peerId }) => peerId)]
  return isFounder ? unbondedMembers(incarnation) : []
}

/**
 * Returns the members that have no bond (group connection) with this member yet. Members that `requireTicket` excludes
 * are left out, since they will never get one.
 */
function unbondedMembers(incarnation: Incarnation): readonly PeerId[] {
  return unbondedNodes(incarnation).flatMap((entry) => (incarnation.membership.admits(entry) ? [entry.peerId] : []))
}

function unbondedNodes({ membership }: Incarnation): readonly PeerEntry[] {
  return membership.unbonded().filter(({ unreachableSince }) => unreachableSince === undefined)
}
