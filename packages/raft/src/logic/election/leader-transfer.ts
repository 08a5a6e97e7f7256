import type { PeerId } from '@mosaik/core'
import { campaign, canCampaign } from './election.ts'
import { isCaughtUp } from '../membership/follower-health.ts'
import { MAX_STRANDED } from '../messages.ts'
import { electionDelayFactor } from '../options.ts'
import type { Peer } from '../peer.ts'
import { hasLiveLeader } from '../role.ts'
import { reportSnapshot } from '../snapshot/snapshot.ts'
import { isVoterPeer, type Leadership, standingOf, type State } from '../state.ts'

/** Starts a leadership transfer (Raft thesis, 3.10). A follower forwards the request to the leader. */
export function transferLeadership(s: State, to: PeerId | undefined): void {
  if (s.leading === undefined) {
    if (s.leader !== undefined && s.peers.has(s.leader)) s.out.send(s.leader, { type: 'transfer', to }, 'nothing')
    return
  }
  const target = to === undefined ? mostAdvanced(s) : s.peers.get(to as PeerId)
  if (target === undefined || !isVoterPeer(s, target) || target.progress === undefined) return
  s.leading.transfer = { to: target.id.peerId, until: s.now + s.options.timing.electionTimeout, sent: false }
}

/** Returns the best transfer target among the responsive voters that are not leaving. */
function mostAdvanced(s: State): Peer | undefined {
  let best: Peer | undefined
  for (const peer of s.peers.values()) {
    if (peer.progress === undefined || !isVoterPeer(s, peer) || peer.isLeaving) continue
    if (s.now - peer.lastContactAt >= s.options.timing.electionTimeout) continue
    if (best === undefined || byReadiness(peer, best) < 0) best = peer
  }
  return best
}

/** Orders candidates for leadership: first by preference, then by match index, then by peer id. */
export function byReadiness(a: Peer, b: Peer): number {
  const delayFactor = (peer: Peer): number => electionDelayFactor(peer.introduction?.preference ?? 'normal')
  return delayFactor(a) - delayFactor(b) || (b.progress?.match ?? 0) - (a.progress?.match ?? 0) || (a.id.peerId < b.id.peerId ? -1 : 1)
}

/**
 * Advances a leadership transfer. The leader waits until the target has the whole log. It then sends `timeout-now`,
 * which makes the target start an election. The transfer is abandoned after an election timeout, or when the target
 * leaves.
 *
 * The leader appends nothing during the transfer. A new entry could leave a voter with a longer log than the target's,
 * and that voter would not vote for the target.
 */
export function advanceTransfer(s: State): void {
  const transfer = s.leading?.transfer
  if (s.leading === undefined || transfer === undefined) return
  if (s.now >= transfer.until || s.peers.get(transfer.to)?.isLeaving !== false) {
    s.leading.transfer = undefined
    // Append an entry that the abandoned transfer may have held up. When a majority agrees on a snapshot's root hash,
    // the leader records that hash in a log entry. But it appends nothing during a transfer, so that entry may still be
    // missing.
    return reportSnapshot(s)
  }
  if (transfer.sent || s.peers.get(transfer.to)?.progress?.match !== s.log.lastIndex) return
  transfer.sent = true
  s.out.send(transfer.to, { type: 'timeout-now' })
}

export function onTimeoutNow(s: State): void {
  if (canCampaign(s) && s.closing === undefined && s.role !== 'leader') campaign(s, true)
}

/**
 * Timing of a follower's request to take over as leader. Both values are in election timeouts.
 *
 * A follower makes that request to help a peer that it can reach, but that probably cannot reach the current leader.
 * With the follower as leader, that peer would have a leader again.
 * - `BRIDGE_DELAY`: how long the peer must have been without a leader.
 * - `BRIDGE_INTERVAL`: the minimum time between two such requests.
 */
const BRIDGE_DELAY = 16
const BRIDGE_INTERVAL = 64

/**
 * Asks the leader to hand leadership to this follower, if one of this follower's peers has long been without a leader.
 *
 * The leader replicates only over direct connections. So if a firewall separates a peer from the leader, that peer
 * receives nothing. A voter that is connected to both of them solves the problem by becoming the leader.
 */
export function tickBridgeTransfer(s: State): void {
  const { merge, options } = s
  const { electionTimeout } = options.timing
  if (!hasLiveLeader(s) || s.ended !== undefined || s.closing !== undefined || s.now - merge.bridgedAt < BRIDGE_INTERVAL * electionTimeout)
    return
  if (standingOf(s) !== 'voter' || options.preference === 'observer') return
  const stranded: PeerId[] = []
  for (const [peerId, { leaderlessSince = s.now }] of s.peers)
    if (s.now - leaderlessSince >= BRIDGE_DELAY * electionTimeout) stranded.push(peerId)
  if (stranded.length === 0 || s.leader === undefined || !s.peers.has(s.leader)) return
  merge.bridgedAt = s.now
  s.out.send(s.leader, { type: 'transfer', to: options.me.peerId, stranded: stranded.slice(0, MAX_STRANDED) }, 'nothing')
}

/** Transfers leadership to a voter whose event loop is calm. */
export function onLoopStalling(s: State): void {
  const [by] = fitSuccessors(s)
  if (s.leading === undefined || by === undefined) return
  s.out.emit({ type: 'relieved', by, cause: 'stalls' })
  offerLeadership(s, s.leading, by)
}

/**
 * Returns the voters to which this leader may hand over for the sake of speed, the best first. They have caught up,
 * have a calm event loop, and are as fit to lead as this member.
 */
export function fitSuccessors(s: State): PeerId[] {
  const { leading, options, log } = s
  if (leading === undefined || leading.transfer !== undefined || log.yieldIndex !== undefined) return []
  // In a group that only elects, the leader delays nobody, and a transfer would interrupt its work.
  if (log.commandsUpTo(s.commit) === 0) return []
  if (leading.offeredAt !== undefined && s.now - leading.offeredAt < options.timing.memberGrace) return []
  const isFit = ({ introduction: hello }: Peer): boolean =>
    hello !== undefined &&
    (hello.durable || !options.durable) &&
    electionDelayFactor(hello.preference) <= electionDelayFactor(options.preference)
  const calm = [...s.peers.values()].filter((peer) => peer.isCalm && !peer.isLeaving && isFit(peer))
  return calm.sort(byReadiness).flatMap((peer) => (isVoterPeer(s, peer) && isCaughtUp(s, peer) ? peer.id.peerId : []))
}

/** Starts a transfer on the leader's own initiative. */
export function offerLeadership(s: State, leading: Leadership, to: PeerId): void {
  leading.offeredAt = s.now
  transferLeadership(s, to)
}
