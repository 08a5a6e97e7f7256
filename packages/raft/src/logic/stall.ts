import { isCaughtUp } from './health.ts'
import { isVoterPeer } from './state.ts'
import type { State } from './state.ts'
import { byReadiness, transferLeadership } from './transfer.ts'

/** A write that is pending for an election timeout, and at least this long, counts as hanging, ms. */
const MIN_STALL_MS = 2_000

/** On a tick: reports a store that hangs, once until it has caught up. A leader then hands over, provided that the other voters commit without it. */
export function watchStore(s: State): void {
  const [oldest] = s.writes
  const { electionTimeout } = s.options.timing
  if (oldest === undefined || s.now - oldest.at < Math.max(electionTimeout, MIN_STALL_MS)) {
    s.isStoreStalled &&= oldest !== undefined
    return
  }
  if (!s.isStoreStalled) s.out.emit({ type: 'store-stalled', ms: s.now - oldest.at })
  s.isStoreStalled = true
  const { leading } = s
  if (leading === undefined || leading.transfer !== undefined || s.commit <= s.stored) return
  // Nothing is appended during a transfer, so one that failed is not repeated at once.
  if (leading.offeredAt !== undefined && s.now - leading.offeredAt < 2 * electionTimeout) return
  const [best] = [...s.peers.values()].filter((peer) => isVoterPeer(s, peer) && !peer.isLeaving && isCaughtUp(s, peer)).sort(byReadiness)
  if (best === undefined) return
  leading.offeredAt = s.now
  transferLeadership(s, best.id.peerId)
}
