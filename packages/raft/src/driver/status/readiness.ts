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
   * The log index that this member must apply before it is ready. It is set to the end of the group's log when the
   * member learns of a leader. Ordinary later writes do not raise it. It is raised only while writes from another
   * lineage are being merged in, so that the member applies those before it is ready.
   */
  #target: { readonly incarnation: Incarnation; index: Index; isReached: boolean } | undefined
  /**
   * The latest incarnation (this member's identity for as long as its log survives) that has become ready. It is used
   * to tell whether the member has been ready before.
   *
   * To become ready for the first time, a member also waits for merges of lineages to finish. After a later election,
   * it only has to catch up with the log. A slow merge therefore does not take working replicas out of service.
   */
  #established: Incarnation | undefined
  /**
   * The peers that this member waits for before it is ready, because they may hold writes from another lineage. Each
   * maps to the last time at which it was seen to be such a peer. A peer disconnects briefly while it moves to this
   * lineage, and this map keeps it from being forgotten during that gap.
   */
  readonly #awaited = new Map<PeerId, number>()
  /**
   * A marker that this member, if it is or becomes the leader, must wait for other members before it is ready. The
   * marker is set while this field holds the member's current `Incarnation` (its running Raft instance).
   *
   * The first leader of a new lineage must wait for the other members, because they may hold writes from an earlier
   * lineage. If the leader changes during that wait, the next leader must continue it. So the marker is set in two
   * cases:
   * - This member started the lineage itself.
   * - This member has seen that its leader is still waiting.
   */
  #heir: Incarnation | undefined
  /**
   * How long this member waits to hear whether a newly elected leader is ready. The leader may still be waiting for
   * members that hold writes from another lineage, and announces it if so. This member must not become ready before
   * that announcement has had time to arrive.
   *
   * `term` is the new leader's term, and `until` is the time at which this member stops waiting.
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
    // After a change of leader (`#target` is then unset), restart the timeouts of the peers in `#awaited`.
    //
    // This member is not ready while it waits for those peers, because they may hold writes from another lineage. The
    // new leader needs time to announce that it waits for them too. Without the restart, the timeouts could expire
    // first, and this member would become ready too early.
    if (this.#target === undefined) for (const peerId of this.#awaited.keys()) this.#awaited.set(peerId, now)
    if (this.#target?.incarnation !== incarnation || this.#target.index > reached)
      this.#target = { incarnation, index: reached, isReached: false }
    const target = this.#target
    if (target.isReached) return undefined
    const isNew = this.#established !== incarnation
    // This member is ready only once it has applied the log up to `target.index`. While it waits for peers that may
    // hold writes from another lineage (`#awaited`), keep moving that target to the end of the log. Merging those
    // writes adds log entries, which the member must apply too.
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
   * Whether this member is not ready yet because it must first connect to other members. Those members may hold writes
   * from another lineage, which must be merged first.
   *
   * Only two kinds of member wait like this: one that has started a new lineage, and one that has no lineage yet and so
   * may still start one. While a member waits, its peers do not count as ready either.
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
    // If this member leads a lineage that it bootstrapped itself, the group's real data may be in another lineage, on a
    // member that it has not connected to yet. Add all unconnected members to `#awaited`, the members that this leader
    // waits for before it becomes ready.
    //
    // When such a member connects, the loop below keeps it in `#awaited` until it has said which lineage it belongs to.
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
 * Returns the members that this member must still connect to or merge with before it is ready.
 *
 * The wait guards against a member that is in a separate lineage, while the group's real data is in another one. That
 * is a risk in two cases:
 * - This member started its lineage itself (`isFounder`).
 * - This member knows no other member of its lineage.
 *
 * In those cases the list names the members that may hold the real data. Otherwise it is empty.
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
