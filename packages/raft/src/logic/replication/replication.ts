import { advanceCommit } from './commit.ts'
import { promiseOnReceipt, promiseStored } from './early-commit.ts'
import { tryQuiesce, isFullyReplicated, unquiesce } from '../quiescence.ts'
import type { AppendResponse, HeartbeatResponse } from '../messages.ts'
import type { Peer } from '../peer.ts'
import type { Progress } from './progress.ts'
import { confirmRound, currentRound } from '../read-index.ts'
import type { State } from '../state.ts'
import type { Cursor } from '../types.ts'

/** Longest silence of a bond without a queue, in heartbeat intervals. A response to a heartbeat may take two intervals. */
const CLEAR_INTERVALS = 2.5

/**
 * Starts replicating to a peer, unless it belongs to another lineage. `last` is the position at which the search for
 * matching logs begins. Pass the end of the peer's log if it is known; the default is the end of the leader's.
 */
export function startReplication(s: State, peer: Peer, last: Cursor = s.log.last): void {
  if (s.leading === undefined || peer.progress !== undefined) return
  if (peer.introduction === undefined) return
  if (peer.introduction.lineage !== undefined && peer.introduction.lineage !== s.lineage?.id) return
  const { limits, timing } = s.options
  const window = { frames: limits.window, bytes: limits.window * limits.frameBytes, promptMs: timing.heartbeatInterval }
  peer.startReplication(s.log.candidateFor(last.index, last.term).index + 1, window)
  peer.lastContactAt = s.now
  s.mustReplicate = true
}

/** Notes which links are free of queues, and sends the entries that have been gathered for too long. */
export function tickReplication(s: State): void {
  const clearMs = CLEAR_INTERVALS * s.options.timing.heartbeatInterval
  for (const [peerId, { progress }] of s.peers) {
    if (progress === undefined) continue
    progress.noteLink((s.heard?.get(peerId) ?? Infinity) < clearMs ? clearMs : Infinity)
    if (progress.state === 'replicate' && progress.next <= s.log.lastIndex) s.mustReplicate = true
  }
}

/** Sends each follower the entries that fit into its window, and the latest commit index. */
export function broadcastAppend(s: State): void {
  s.mustReplicate = false
  if (s.leading === undefined) return
  if (s.isQuiescent && !isFullyReplicated(s)) unquiesce(s)
  for (const peer of s.peers.values()) if (peer.progress !== undefined) sendAppends(s, peer, peer.progress)
}

function sendAppends(s: State, peer: Peer, progress: Progress): void {
  while (!progress.isPaused && (progress.next <= s.log.lastIndex || progress.state === 'probe')) {
    if (progress.next < s.log.first) return offerSnapshot(s, peer, progress)
    if (progress.mayGather(s.now) && s.log.bytesBetween(progress.next - 1, s.log.lastIndex) < s.options.limits.gatherBytes) break
    sendAppend(s, peer, progress)
  }
  if (progress.state !== 'replicate') return
  const commit = Math.min(s.commit, progress.match)
  const stored = promiseStored(s, peer, progress)
  if (stored === undefined && progress.commitSent >= commit) return
  progress.commitSent = stored ?? commit
  const heartbeat = { type: 'heartbeat', commit, round: 0, answer: false, hash: undefined, leading: true, idle: false } as const
  s.out.send(peer.id.peerId, stored === undefined ? heartbeat : { ...heartbeat, stored })
}

function sendAppend(s: State, peer: Peer, progress: Progress): void {
  const { frameEntries, frameBytes } = s.options.limits
  const { next } = progress
  const index = next - 1
  const term = s.log.termAt(index) as number
  const end = next > s.log.lastIndex ? index : s.log.frameEnd(next, frameEntries, Math.min(frameBytes, progress.room))
  const commit = promiseOnReceipt(s, peer, end) ?? s.commit
  s.out.send(peer.id.peerId, { type: 'append', previous: { term, index }, entries: s.log.spans(next, end), commit })
  progress.sent(end, s.log.bytesBetween(index, end), s.now)
  if (end >= s.commit) progress.sentCurrent(end, s.now)
  progress.commitSent = Math.min(commit, end)
}

/**
 * Sends an empty append to find out whether earlier appends were lost. It is used when the follower has acknowledged
 * nothing for a heartbeat interval. The earlier appends stay in flight, since they may only be waiting for a disk.
 */
function sendProbe(s: State, peer: Peer, progress: Progress): void {
  const index = progress.next - 1
  const term = s.log.termAt(index)
  if (term === undefined) progress.restart()
  else s.out.send(peer.id.peerId, { type: 'append', previous: { term, index }, entries: [], commit: s.commit })
}

/** Offers the snapshot to a follower whose next entry has been pruned. */
function offerSnapshot(s: State, peer: Peer, progress: Progress): void {
  const { snapshot } = s
  if (snapshot === undefined) return
  progress.offered(snapshot.index)
  peer.offeredAt = s.now
  s.out.send(peer.id.peerId, { type: 'snapshot-offer', snapshot })
}

export function onAppendResponse(s: State, peer: Peer, m: AppendResponse): void {
  const { progress } = peer
  if (s.leading === undefined || progress === undefined) return
  peer.isProbed = false
  if (m.hint === undefined) {
    if (m.index > s.log.lastIndex) return
    if (progress.matched(m.index, s.now)) advanceCommit(s)
    // The follower may have installed an older snapshot than the one that the leader last offered. It then continues
    // with entries if the leader still has them. Otherwise it gets a new offer, for which the leader keeps the log again.
    if (progress.state === 'snapshot' && progress.match >= Math.min(s.log.base.index, progress.firstOffered)) progress.restart()
    s.mustReplicate = true
    return
  }
  const candidate = m.hint.index >= s.log.base.index ? s.log.candidateFor(m.hint.index, m.hint.term).index : m.hint.index
  if (progress.refused(m.index, candidate)) s.mustReplicate = true
}

export function onHeartbeatResponse(s: State, peer: Peer, m: HeartbeatResponse): void {
  const { progress } = peer
  if (s.leading === undefined || progress === undefined) return
  peer.isProbed = false
  confirmRound(s, peer, m.round)
  peer.isQuiescent = m.idle
  if (m.idle && !s.isQuiescent) tryQuiesce(s)
  // Limit the check below, which looks for lost appends, to twice per heartbeat interval. Responses to ReadIndex rounds
  // also arrive at this handler, so the check would otherwise run far more often.
  if (s.now - progress.resumedAt < s.options.timing.heartbeatInterval / 2) return
  const isStalled = progress.match === progress.matchAtHeartbeat
  progress.matchAtHeartbeat = progress.match
  progress.resumedAt = s.now
  if (progress.match >= s.log.lastIndex) return
  // Do not resend if the follower's match index has advanced since the last check. Such a follower is merely slow, and
  // has lost no appends.
  if (progress.state === 'replicate' && !isStalled) return
  if (progress.state === 'replicate') sendProbe(s, peer, progress)
  else progress.resume(s.now)
  s.mustReplicate = true
}

/** Sends a heartbeat to every follower, and repeats overdue snapshot offers. */
export function sendHeartbeats(s: State): void {
  const { leading } = s
  if (leading === undefined) return
  leading.heartbeatAt = s.now
  const idle = isFullyReplicated(s)
  for (const peer of s.peers.values()) {
    const { progress } = peer
    if (progress === undefined) continue
    const commit = Math.min(s.commit, progress.match)
    const hash = commit > 0 ? s.log.hashAt(commit) : undefined
    s.out.send(peer.id.peerId, { type: 'heartbeat', commit, round: currentRound(s), answer: true, hash, leading: true, idle })
    // A follower that took an outdated offer ignores newer ones while it fetches, and may need one right afterwards.
    const isOutdated = progress.firstOffered < (s.snapshot?.index ?? 0)
    if (progress.state === 'snapshot' && (isOutdated || s.now - peer.offeredAt >= s.options.timing.electionTimeout))
      offerSnapshot(s, peer, progress)
  }
}
