import { byReadiness, offerLeadership } from './election/leader-transfer.ts'
import { isCaughtUp } from './membership/follower-health.ts'
import type { Peer } from './peer.ts'
import { becomeFollower } from './role.ts'
import { isVoterPeer, type Leadership, type State } from './state.ts'

// This file judges a member's store by its pending writes. A store that is merely slow causes only a warning.
//
// A store *hangs* when it completes no writes at all. Its member then behaves as if it had died: it does not lead, vote,
// respond to heartbeats or send calls. So the others replace it as leader, and its leases end.

/** Time after which a pending write causes a warning, ms. A longer election timeout takes its place. */
const MIN_STALL_MS = 2_000
/**
 * Factor beyond which one write is much slower than another. On one disk they differ by up to three: a write waits for the
 * one before, and a write that extends the log file takes twice as long.
 */
const SLOWER = 4
/**
 * A write is *overdue* when it is much slower than the last one, and at the latest after `max` ms. The other values are the
 * least ms before a leader hands over, and before a store hangs.
 */
const OVERDUE_MS = { handOver: 2_500, hang: 5_000, max: 15_000 }

export function checkStore(s: State): void {
  const [oldest] = s.writes
  if (oldest === undefined) {
    s.isStoreStalled = s.isStoreHung = false
    return
  }
  const ms = s.now - oldest.at
  const { electionTimeout } = s.options.timing
  if (!s.isStoreStalled && ms >= Math.max(electionTimeout, MIN_STALL_MS)) {
    s.isStoreStalled = true
    s.out.emit({ type: 'store-stalled', ms })
  }
  const overdueMs = Math.min(OVERDUE_MS.max, SLOWER * s.writeMs)
  s.isStoreHung = silenceOf(s) >= Math.max(overdueMs, OVERDUE_MS.hang)
  const isOverdue = s.isStoreHung || ms >= Math.max(overdueMs, OVERDUE_MS.handOver, electionTimeout)
  if (s.leading !== undefined && isOverdue) giveWay(s, s.leading, ms)
}

export function explainStoreHang(s: Readonly<State>): string | undefined {
  return s.isStoreHung ? `its store has not completed a write for ${Math.round(silenceOf(s) / 1_000)} s; check the disk` : undefined
}

/** Returns for how many ms the store has had a write pending without completing one. */
function silenceOf({ writes, storedAt, now }: Readonly<State>): number {
  return now - Math.max(writes[0]?.at ?? now, storedAt)
}

/**
 * Makes a leader whose write has been pending for `ms` hand over to a voter with a much faster store, if the others can
 * commit without it. Otherwise the leader steps down if its store hangs.
 */
function giveWay(s: State, leading: Leadership, ms: number): void {
  if (leading.transfer !== undefined) return
  // Proposals are blocked during a transfer, so a failed one is not repeated at once.
  const mayOffer = s.commit > s.stored && s.now - (leading.offeredAt ?? -Infinity) >= 2 * s.options.timing.electionTimeout
  const isFit = (peer: Peer): boolean =>
    isVoterPeer(s, peer) && !peer.isLeaving && isCaughtUp(s, peer) && SLOWER * (peer.progress?.roundTrip ?? Infinity) < ms
  const [best] = mayOffer ? [...s.peers.values()].filter(isFit).sort(byReadiness) : []
  if (best !== undefined) offerLeadership(s, leading, best.id.peerId)
  else if (s.isStoreHung && s.log.configuration.voters.length > 1) becomeFollower(s, s.term, undefined)
}
