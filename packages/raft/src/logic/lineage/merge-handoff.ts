import { appendOwn } from '../append.ts'
import { isOfOtherLineage, isOfLiveLineage } from '../membership/reachability.ts'
import type { StateOffer } from '../messages.ts'
import type { Peer } from '../peer.ts'
import type { SnapshotMeta } from '../snapshot-meta.ts'
import type { State } from '../state.ts'
import type { Index, LineageId } from '../types.ts'
import { MERGE_VERSION } from '../versions.ts'
import { onRejoinOffer } from './rejoin.ts'

/** Election timeouts for which the leader of an ended history waits until all followers know of the end. */
const LEADER_LINGER = 2

/** From now on this member looks for a living history, first of all for `to`. It keeps everything until it has the state of one. */
export function endLineage(s: State, to: LineageId, last: Index): void {
  s.ended = { to, last, at: s.now, askAt: s.now, aloneSince: undefined, isMoving: false }
  s.mustSendHello = true
  s.out.emit({ type: 'ended', by: to })
}

/** On a tick: a member of an ended history asks a living one for its state. */
export function tickHandoff(s: State): void {
  const { ended } = s
  if (ended === undefined) return
  const living = [...s.peers.values()].filter((peer) => isOfLiveLineage(s, peer))
  if (living.length > 0) ended.aloneSince = undefined
  else ended.aloneSince ??= s.now
  if (living.length === 0 || ended.isMoving || s.closing !== undefined || s.now < ended.askAt || mustLeaderStay(s)) return
  ended.askAt = s.now + s.options.timing.electionTimeout / 2
  const preferred = living.filter(({ introduction }) => introduction?.lineage === ended.to)
  const candidates = preferred.length > 0 ? preferred : living
  const peer = candidates[Math.floor(s.prng.float() * candidates.length)] as Peer
  s.out.send(peer.id.peerId, { type: 'state-request' }, 'nothing')
}

/** The leader goes last, unless somebody does not answer: whoever does not know of the end would wait for it. */
function mustLeaderStay(s: State): boolean {
  if (s.leading === undefined || s.ended === undefined || s.now - s.ended.at >= LEADER_LINGER * s.options.timing.electionTimeout)
    return false
  for (const { progress } of s.peers.values()) if (progress !== undefined && progress.commitSent < s.commit) return true
  return false
}

/** A member of an ended history wants to go on with this one; or a follower passes that on. */
export function onStateRequest(s: State, peer: Peer): void {
  if (s.lineage === undefined || s.ended !== undefined || s.log.yieldIndex !== undefined) return
  if (!isOfOtherLineage(s, peer)) return ensureSnapshot(s)
  if (s.snapshot !== undefined) return offerState(s, peer, s.snapshot)
  s.merge.requesters.add(peer.id.peerId)
  ensureSnapshot(s)
}

/** Only from a member that knows all that its history had when the other one ended: by this the asker tells what is missing here. */
function offerState(s: State, peer: Peer, snapshot: SnapshotMeta): void {
  const isLed = s.leading !== undefined || (s.leader !== undefined && s.now - s.lastContactAt < s.options.timing.electionTimeout)
  if (!isLed || s.log.termAt(s.commit) !== s.term) return
  s.out.send(peer.id.peerId, { type: 'state-offer', line: s.log.binding.line, terms: s.log.termsUpTo(s.log.lastIndex), snapshot }, 'log')
}

/** A snapshot has been settled: those who wait for one may have it. */
export function offerToRequesters(s: State, snapshot: SnapshotMeta): void {
  const { requesters } = s.merge
  for (const peerId of requesters) {
    const peer = s.peers.get(peerId)
    if (peer !== undefined && isOfOtherLineage(s, peer)) offerState(s, peer, snapshot)
  }
  requesters.clear()
}

/** Has one taken where there is none yet, however short the log. */
export function ensureSnapshot(s: State): void {
  const { leading, merge } = s
  if (s.snapshot !== undefined || s.log.yieldIndex !== undefined || s.now - merge.markedAt < s.options.timing.electionTimeout) return
  if (leading === undefined) {
    if (s.leader === undefined || (s.peers.get(s.leader)?.version ?? 0) < MERGE_VERSION) return
    merge.markedAt = s.now
    return s.out.send(s.leader, { type: 'state-request' }, 'nothing')
  }
  if (s.commit < leading.start || leading.transfer !== undefined) return
  merge.markedAt = s.now
  s.lastMark = appendOwn(s, { kind: 'snapshot-mark' })
}

/** A living history offers its state to a member of an ended or stuck one. */
export function onStateOffer(s: State, peer: Peer, offer: StateOffer): void {
  const { ended } = s
  const { line, terms, snapshot } = offer
  if (ended === undefined) return onRejoinOffer(s, peer, offer)
  if (ended.isMoving || s.closing !== undefined || line.length === 0 || !isOfLiveLineage(s, peer)) return
  ended.isMoving = true
  s.out.emit({ type: 'need-successor', by: { line, terms }, snapshot })
}

/** The state could not be fetched: the next one is asked. */
export function onSuccessorFailed(s: State): void {
  if (s.recovery.rejoin !== undefined) s.recovery.rejoin.isMoving = false
  if (s.ended === undefined) return
  s.ended.isMoving = false
  s.ended.askAt = s.now + s.options.timing.electionTimeout / 2
}
