import type { PeerId } from '@mosaik/core'
import { appendEntry } from '../replication/append.ts'
import { commitTo } from '../replication/commit.ts'
import { truncateLog, hasUpTo, requestSnapshot } from '../replication/follower.ts'
import type { EntriesRequest, EntriesResponse } from '../messages.ts'
import type { Peer } from '../peer.ts'
import { becomeFollower, setTerm } from '../role.ts'
import type { SnapshotMeta } from '../snapshot/snapshot-meta.ts'
import type { State } from '../state.ts'
import type { Cursor } from '../types.ts'
import { snapshotContradicts } from './contradiction.ts'
import { giveUpLog } from './give-up.ts'

// This file copies log entries between members while their lineage has no leader. That is needed when the lineage has
// lost its majority, and one of the remaining members is to continue it as a new (child) lineage. That member first
// copies the most advanced log among the remaining members.
//
// Copying without a leader is safe, because every entry was originally created by the leader of its term. Fetching an
// entry from another member has the same effect as receiving that leader's append late.

/** Starts to fetch the entries that a peer has and this member lacks. */
export function fetchFrom(s: State, peerId: PeerId): void {
  requestEntries(s, peerId, s.log.last)
}

function requestEntries(s: State, peerId: PeerId, previous: Cursor): void {
  s.recovery.fetching = { peerId, previous, at: s.now }
  s.out.send(peerId, { type: 'fetch', previous })
}

export function abandonFetch(s: State): void {
  s.recovery.fetching = undefined
}

export function onFetch(s: State, peer: Peer, { previous }: EntriesRequest): void {
  const { log } = s
  const { peerId } = peer.id
  if (s.options.isVisitor === true && previous.index === 0) {
    giveUpLog(s, { kind: 'outdated-visitor' }, 'the members have started again without their data, so this visitor discards its copy')
    return
  }
  const common = log.termAt(previous.index) === previous.term ? previous : log.candidateFor(previous.index, previous.term)
  if (previous.index < log.base.index || common.term > previous.term) {
    // Entries would have to be sent from the point where the two logs still match, but this log has already been pruned
    // beyond that point. So offer the peer the snapshot instead of entries.
    const { snapshot } = s
    if (snapshot !== undefined) s.out.send(peerId, { type: 'snapshot-offer', snapshot, fetched: true })
    return
  }
  if (common !== previous) return s.out.send(peerId, { type: 'fetched', previous: common, entries: [] })
  const from = previous.index + 1
  const { frameEntries, frameBytes } = s.options.limits
  const entries = from > log.lastIndex ? [] : log.slice(from, log.frameEnd(from, frameEntries, frameBytes))
  s.out.send(peerId, { type: 'fetched', previous, entries }, 'log')
}

export function onFetched(s: State, peer: Peer, m: EntriesResponse): void {
  const { recovery, log } = s
  const { peerId } = peer.id
  if (recovery.fetching?.peerId !== peerId || s.leader !== undefined) return
  if (m.entries.length === 0) {
    const { previous } = recovery.fetching
    if (m.previous.index > previous.index) return // the response to an earlier request
    if (m.previous.index === previous.index && m.previous.term === previous.term) return abandonFetch(s)
    const common = log.candidateFor(m.previous.index, m.previous.term)
    if (common.index >= s.commit && common.index < previous.index) return requestEntries(s, peerId, common)
    recovery.contradicted.add(peerId)
    return abandonFetch(s)
  }
  // A fetch that was abandoned and begun again gets two responses. One that brings nothing new must not request more.
  const last = m.entries.at(-1) as Cursor
  if (m.previous.index !== recovery.fetching.previous.index && log.termAt(last.index) === last.term) return
  if (!appendFetched(s, m)) {
    recovery.contradicted.add(peerId)
    return abandonFetch(s)
  }
  s.mustSendHello = true // Announce the new end of this log, because peers compare logs during a recovery.
  requestEntries(s, peerId, s.log.last)
}

/**
 * Appends fetched entries to the log. Returns false if they do not follow on from the log, or conflict with a committed
 * entry.
 */
function appendFetched(s: State, { previous, entries }: EntriesResponse): boolean {
  if (s.log.termAt(previous.index) !== previous.term) return false
  for (const entry of entries) {
    if (entry.index !== previous.index + 1 && entry.index > s.log.lastIndex + 1) return false
    if (s.log.termAt(entry.index) === entry.term) continue
    if (entry.index <= s.log.lastIndex) {
      if (entry.index <= s.commit) return false
      // This member is about to truncate entries that it may have acknowledged to the leader of the current term. That
      // leader may still be alive, and could count those acknowledgements towards a commit. So move to a higher term
      // first, which makes that leader step down.
      if (entry.term < s.term) becomeFollower(s, s.term + 1, undefined)
      truncateLog(s, entry.index)
    }
    // That term has had a leader, and its entries may change whose votes count.
    if (entry.term >= s.term && s.role === 'candidate') becomeFollower(s, s.term, undefined)
    if (entry.term > s.term) setTerm(s, entry.term)
    appendEntry(s, entry)
  }
  return true
}

/**
 * Handles a snapshot that a peer offers during a recovery. This member had asked the peer for log entries, but the peer
 * has already pruned them, and offers its snapshot instead.
 */
export function onSurvivorSnapshot(s: State, peer: Peer, snapshot: SnapshotMeta): void {
  if (s.recovery.fetching?.peerId !== peer.id.peerId || s.leader !== undefined) return
  const { peerId } = peer.id
  abandonFetch(s)
  if (snapshotContradicts(s, snapshot)) {
    s.recovery.contradicted.add(peerId)
    return
  }
  if (snapshot.term >= s.term && s.role === 'candidate') becomeFollower(s, s.term, undefined)
  if (snapshot.term > s.term) setTerm(s, snapshot.term)
  if (!hasUpTo(s, snapshot)) return requestSnapshot(s, snapshot)
  commitTo(s, snapshot.index)
  requestEntries(s, peerId, s.log.last)
}
