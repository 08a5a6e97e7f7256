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
   * The latest incarnation of this member that has become ready. An incarnation is the member's identity for as long as
   * its log survives. If this is the current one, the member has been ready before.
   *
   * That matters because a member waits for merges of lineages to finish only when it becomes ready for the first time.
   * After a later election, it only has to catch up with the log. A slow merge therefore does not take working replicas
   * out of service.
   */
  #established: Incarnation | undefined
  /**
   * The peers that this member waits for before it is ready, because they may hold writes from another lineage. Each
   * peer maps to the last time at which this member confirmed that it still has to wait for that peer.
   *
   * A peer disconnects briefly while it moves to this lineage. Its entry is kept for one election timeout after the
   * stored time, so the wait continues during that gap.
   */
  readonly #awaited = new Map<PeerId, number>()
  /**
   * A marker that this member, whenever it is the leader, must wait for other members before it is ready.
   *
   * The first leader of a new lineage waits for the other members, because they may hold writes from an earlier
   * lineage. If the leader changes during that wait, the next leader must continue to wait. So the marker is set in two
   * cases:
   * - This member started the lineage itself.
   * - This member has seen that its leader is still waiting.
   *
   * The marker counts as set only while this field holds the member's current `Incarnation` (its running Raft
   * instance).
   */
  #heir: Incarnation | undefined
  /**
   * This member's wait for news from a newly elected leader. `term` is the new leader's term, and `until` is the time
   * at which this member stops waiting.
   *
   * The new leader may not be ready, because it is still waiting for members that hold writes from another lineage. It
   * announces that if so. This member must not become ready before such an announcement has had time to arrive.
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
    // `#awaited` holds the peers that may have writes from another lineage. This member is not ready while it waits for
    // them, and each of these waits has a timeout.
    //
    // Restart those timeouts after a change of leader, which is when `#target` is unset. The new leader needs time to
    // announce that it waits for those peers too. Without the restart, the timeouts could expire before that
    // announcement arrives, and this member would become ready too early.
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
   * A member waits like this only if it has started a new lineage, or if it has no lineage yet and so may still start
   * one.
   *
   * The member reports the result to its peers. While it is true, they do not become ready either.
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
    // A leader that has bootstrapped its lineage itself must wait for the members that it has not connected to yet. One
    // of them may hold the group's real data, in another lineage. So add them to `#awaited`, the members that this
    // leader waits for before it becomes ready.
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
 * The wait keeps this member from becoming ready in a separate lineage, while other members hold the group's real data.
 * That is a risk in two cases:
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
