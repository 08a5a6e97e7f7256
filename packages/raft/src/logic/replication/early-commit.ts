import { commitTo } from './commit.ts'
import { countDurable } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import type { Progress } from './progress.ts'
import { isMajorityWith, type Leadership, type State } from '../state.ts'
import type { Index } from '../types.ts'

// A follower that is a majority with the leader need not wait for the commit index: an entry is committed once both of them
// have it. So the leader *promises* the entries that it has, and the follower commits those that it has too.
//
// In memory, a member has an entry on receipt, and the append carries the promise. On disk, it has the entry after its
// sync. The two syncs then run side by side, and a heartbeat carries the promise.

/** Most entries that a follower commits on receipt. Applying more would delay its response, and with that the leader. */
const MAX_EARLY = 16

/**
 * Promises the entries up to `index` to `peer`, and returns `index`. Returns undefined unless all uncommitted entries are
 * commands of this term. Strong reads wait for every promised entry, since a caller may have seen its result.
 */
function promise(s: State, peer: Peer, index: Index): Index | undefined {
  const leading = s.leading as Leadership
  const isSettled = s.commit >= Math.max(leading.start, leading.controlIndex ?? 0) && s.log.yieldIndex === undefined
  if (!isSettled || !isMajorityWith(s, peer)) return undefined
  leading.promised = Math.max(index, leading.promised ?? 0)
  return index
}

/** Returns the promise for an append that ends at `end`, if no voter waits for a disk. */
export function promiseOnReceipt(s: State, peer: Peer, end: Index): Index | undefined {
  const isDue = end > s.commit && end - s.commit <= MAX_EARLY && countDurable(s.log.configuration) === 0
  return isDue ? promise(s, peer, end) : undefined
}

/**
 * Notes that callers at `peer` wait for the end of the log. Only such a follower gets a promise after the sync, because each
 * one costs a message.
 */
export function noteForwarded(s: State, peer: Peer): void {
  if (peer.progress === undefined) return
  if (countDurable(s.log.configuration) > 0) peer.progress.awaited = s.log.lastIndex
}

export function isPromiseAwaited(s: State): boolean {
  for (const { progress } of s.peers.values()) if (progress !== undefined && progress.awaited > progress.commitSent) return true
  return false
}

/** Returns a new promise for the awaited entries that this leader has sent and stored, if there are any. */
export function promiseStored(s: State, peer: Peer, progress: Progress): Index | undefined {
  const index = Math.min(s.stored, progress.awaited, progress.next - 1)
  return index > Math.max(progress.commitSent, progress.match) ? promise(s, peer, index) : undefined
}

/** Commits the promised entries that this follower has stored. Only an entry of this term is known to match the leader's. */
export function commitPromised(s: State): void {
  const index = Math.min(s.leaderStored ?? 0, s.stored)
  if (index > s.commit && s.installing === undefined && s.log.termAt(index) === s.term) commitTo(s, index)
}
