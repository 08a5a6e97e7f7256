import { appendOwn } from '../replication/append.ts'
import { isOfOtherLineage, isOfLiveLineage } from '../membership/reachability.ts'
import type { StateOffer } from '../messages.ts'
import type { Peer } from '../peer.ts'
import type { SnapshotMeta } from '../snapshot/snapshot-meta.ts'
import type { State } from '../state.ts'
import type { Index, LineageId } from '../types.ts'
import { bindingOf } from './binding.ts'
import { mayLeaveFor } from './conflict.ts'
import { carriesWrites, forkPolicyOf } from './fork-policy.ts'
import { giveUpLog } from './give-up.ts'
import type { Lineage } from './lineage.ts'
import { needsRecovery } from './recovery-timing.ts'
import { setRefused } from './refusals.ts'
import { onRejoinOffer, outweighsOffer } from './rejoin.ts'
import { writesOf } from './strangers.ts'
import { contentsOf } from './summary.ts'

/**
 * Longest time that the leader of an absorbed lineage waits before it moves to the new lineage, in election timeouts.
 * It waits so that all its followers first learn that the old lineage has ended.
 */
const LEADER_LINGER = 2

/**
 * Marks this member's lineage as ended, because it is being merged into the lineage `to`. `last` is the index of the
 * ended lineage's last log entry.
 *
 * The member now looks for a lineage to join: preferably `to`, otherwise any that has a leader. It keeps its log and
 * state until it has fetched the new lineage's snapshot.
 */
export function endLineage(s: State, to: LineageId, last: Index): void {
  s.ended = { to, last, at: s.now, askAt: s.now, aloneSince: undefined, isMoving: false }
  s.mustSendHello = true
  s.out.emit({ type: 'ended', by: to })
}

/**
 * Advances this member's move to another lineage, after its own lineage has ended in a merge. To move, the member needs
 * a snapshot of a lineage that has a leader. It asks a peer in such a lineage for one, and repeats the request every
 * half election timeout.
 */
export function tickHandoff(s: State): void {
  const { ended } = s
  if (ended === undefined) return
  const isOpen = ({ introduction }: Peer): boolean => !s.merge.refused.has(introduction?.lineage as LineageId)
  const living = [...s.peers.values()].filter((peer) => isOfLiveLineage(s, peer) && isOpen(peer))
  if (living.length > 0) ended.aloneSince = undefined
  else ended.aloneSince ??= s.now
  if (living.length === 0 || ended.isMoving || s.closing !== undefined || s.now < ended.askAt || mustLeaderStay(s)) return
  ended.askAt = s.now + s.options.timing.electionTimeout / 2
  const preferred = living.filter(({ introduction }) => introduction?.lineage === ended.to)
  const candidates = preferred.length > 0 ? preferred : living
  const peer = candidates[Math.floor(s.prng.float() * candidates.length)] as Peer
  s.out.send(peer.id.peerId, { type: 'state-request' }, 'nothing')
}

/**
 * Whether the leader of a lineage that has ended in a merge must delay its move to the new lineage. The leader waits
 * until every follower has been told that the lineage has ended. An uninformed follower would keep waiting for a
 * leader.
 */
function mustLeaderStay(s: State): boolean {
  if (s.leading === undefined || s.ended === undefined || s.now - s.ended.at >= LEADER_LINGER * s.options.timing.electionTimeout)
    return false
  for (const { progress } of s.peers.values()) if (progress !== undefined && progress.commitSent < s.commit) return true
  return false
}

/**
 * Handles a request for this lineage's snapshot. The request normally comes from a member of another lineage that wants
 * to join this one. It can also come from a follower of this lineage, which forwards the request to its leader when it
 * has no snapshot to offer.
 */
export function onStateRequest(s: State, peer: Peer): void {
  if (s.lineage === undefined || s.ended !== undefined || s.log.yieldIndex !== undefined) return
  if (!isOfOtherLineage(s, peer)) return ensureSnapshot(s)
  if (s.snapshot !== undefined) return offerState(s, peer, s.snapshot)
  s.merge.requesters.add(peer.id.peerId)
  ensureSnapshot(s)
}

/**
 * Offers this lineage's snapshot to a member of another lineage. Sends nothing unless this member is the leader, or is
 * up to date with the leader.
 *
 * The member must be up to date because the offer also lists the terms in its log. The recipient compares that list
 * with its own log, to find which of its own commands this lineage lacks. An outdated list would give a wrong answer.
 */
function offerState(s: State, peer: Peer, snapshot: SnapshotMeta): void {
  const isLed = s.leading !== undefined || (s.leader !== undefined && s.now - s.lastContactAt < s.options.timing.electionTimeout)
  if (!isLed || s.log.termAt(s.commit) !== s.term) return
  const contents = carriesWrites(forkPolicyOf(s)) ? writesOf(s) : contentsOf(s)
  const outline = { line: s.log.binding.line, terms: s.log.termsUpTo(s.log.lastIndex) }
  s.out.send(peer.id.peerId, { type: 'state-offer', ...outline, snapshot, ...(contents && { contents }) }, 'log')
}

/**
 * Offers a new snapshot to the members of other lineages that have asked for one, in order to join this lineage. Called
 * when the group has agreed on the snapshot, by committing a log entry with its root hash.
 */
export function offerToRequesters(s: State, snapshot: SnapshotMeta): void {
  const { requesters } = s.merge
  for (const peerId of requesters) {
    const peer = s.peers.get(peerId)
    if (peer !== undefined && isOfOtherLineage(s, peer)) offerState(s, peer, snapshot)
  }
  requesters.clear()
}

/**
 * Makes the group take a snapshot if this member has none yet, however short the log is. Only the leader can trigger a
 * snapshot, so a follower sends the leader a request.
 */
export function ensureSnapshot(s: State): void {
  const { leading, merge } = s
  if (s.snapshot !== undefined || s.log.yieldIndex !== undefined || s.now - merge.markedAt < s.options.timing.electionTimeout) return
  if (leading === undefined) {
    if (s.leader === undefined || !s.peers.has(s.leader)) return
    merge.markedAt = s.now
    return s.out.send(s.leader, { type: 'state-request' }, 'nothing')
  }
  if (s.commit < leading.start || leading.transfer !== undefined) return
  merge.markedAt = s.now
  s.lastMark = appendOwn(s, { kind: 'snapshot-mark' })
}

/**
 * Handles a snapshot that a member of another lineage offers, in reply to a request from this member.
 *
 * This member requests such a snapshot in order to join the other lineage. It needs to join if its own lineage has been
 * absorbed in a merge, or has lost its majority.
 */
export function onStateOffer(s: State, peer: Peer, offer: StateOffer): void {
  const { ended } = s
  const { line, snapshot } = offer
  if (ended === undefined) return onRejoinOffer(s, peer, offer)
  if (ended.isMoving || s.closing !== undefined || line.length === 0 || !isOfLiveLineage(s, peer)) return
  // The lineage has agreed to lose only against `ended.to`, and so against whatever continues or has absorbed that one.
  const isHeir = line.some(({ id }) => id === ended.to) || bindingOf(snapshot).took.includes(ended.to)
  const next = line.at(-1) as Lineage
  ended.isMoving = (isHeir || !outweighsOffer(s, peer, offer)) && giveUpLog(s, { kind: 'offered', next, offer })
  if (!ended.isMoving) setRefused(s, next.id, true)
}

/**
 * Whether this member still moves to the lineage `other`, now that it has fetched that lineage's snapshot. Meanwhile it may have
 * begun to close, entered that lineage, regained its majority, or received a command that the other lineage lacks.
 */
export function mayCompleteMove(s: Readonly<State>, other: LineageId): boolean {
  if (s.closing !== undefined || s.lineage?.id === other) return false
  return (s.ended !== undefined || needsRecovery(s)) && mayLeaveFor(s, other)
}

/**
 * Handles a failed fetch of the snapshot that this member needs in order to join another lineage. Arranges for the
 * snapshot to be requested again.
 */
export function onSuccessorFailed(s: State): void {
  if (s.recovery.rejoin !== undefined) s.recovery.rejoin.isMoving = false
  if (s.ended === undefined) return
  s.ended.isMoving = false
  s.ended.askAt = s.now + s.options.timing.electionTimeout / 2
}
