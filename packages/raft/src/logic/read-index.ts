import type { PeerId } from '@mosaik/core'
import { isVoter, majorityOf } from './configuration.ts'
import type { Message, ReadResponse, ReadRequest } from './messages.ts'
import type { Peer } from './peer.ts'
import { unquiesce } from './quiescence.ts'
import { hasQuorumOf, isMajorityWith, isVoterPeer, type RemoteRead, type State } from './state.ts'

export function currentRound(s: State): number {
  return s.reads.round?.number ?? 0
}

export function onRead(s: State, id: number): void {
  const { waiting, positioned, asked, round } = s.reads
  const count = waiting.length + positioned.length + (asked?.ids.length ?? 0) + (round?.local.length ?? 0)
  if (count >= s.options.limits.reads) s.out.emit({ type: 'read-refused', id, reason: 'busy' })
  else waiting.push(id)
}

export function cancelRead(s: State, id: number): void {
  const { reads } = s
  reads.waiting = reads.waiting.filter((each) => each !== id)
  reads.positioned = reads.positioned.filter((each) => each.id !== id)
  if (reads.asked?.ids.includes(id) === true) reads.asked = { ...reads.asked, ids: reads.asked.ids.filter((each) => each !== id) }
  // Later reads must not wait for a response that nobody needs. On a slow link, each would time out in turn.
  if (reads.asked?.ids.length === 0) reads.asked = undefined
  if (reads.round?.local.includes(id) === true) reads.round = { ...reads.round, local: reads.round.local.filter((each) => each !== id) }
}

/**
 * Restarts all reads that have no read index yet, after a change of leader or term. Pending read requests from
 * followers are refused.
 */
export function requeueReads(s: State): void {
  const { reads } = s
  reads.waiting.push(...(reads.round?.local ?? []), ...(reads.asked?.ids ?? []))
  for (const { peerId, ticket } of [...(reads.round?.remote ?? []), ...reads.waitingRemote]) {
    if (s.peers.has(peerId)) s.out.send(peerId, { type: 'read-answer', ticket, index: undefined })
  }
  reads.waitingRemote = []
  reads.round = undefined
  reads.asked = undefined
}

/**
 * Drops a peer's read requests when the link (bond) to that peer has ended, so that they are never answered.
 *
 * A late answer would be unsafe. The peer may have restarted, and then reuses its request numbers. It could mistake the
 * answer to an old request for the answer to a new one.
 */
export function forgetReadsOf({ reads }: State, peerId: PeerId): void {
  const isOfOther = (read: RemoteRead): boolean => read.peerId !== peerId
  reads.waitingRemote = reads.waitingRemote.filter(isOfOther)
  if (reads.round !== undefined) reads.round = { ...reads.round, remote: reads.round.remote.filter(isOfOther) }
}

/**
 * Advances the pending linearizable reads at the end of every step. A leader starts a ReadIndex round, and a follower
 * asks the leader for a read index. Reads that are ready are then released.
 */
export function advanceReads(s: State): void {
  const { reads } = s
  if (s.leading?.promised !== undefined) settleRound(s)
  if (s.leading !== undefined) beginRound(s)
  else if (s.leader !== undefined && reads.waiting.length > 0 && reads.asked === undefined && s.peers.has(s.leader)) {
    reads.tickets++
    reads.asked = { ticket: reads.tickets, ids: reads.waiting, until: s.now + s.options.timing.queryTimeout }
    reads.waiting = []
    s.out.send(s.leader, { type: 'read', ticket: reads.tickets }, 'nothing')
  }
  if (reads.positioned.length > 0) releaseReads(s)
}

/**
 * Starts a ReadIndex round for all waiting reads. A new leader waits until it has committed an entry of its own term,
 * because only then does it know the commit index.
 */
function beginRound(s: State): void {
  const { reads } = s
  if (s.leading === undefined || reads.round !== undefined || reads.waiting.length + reads.waitingRemote.length === 0) return
  if (s.commit < s.leading.start) return
  if (s.leading.isClosed === true) return
  unquiesce(s)
  reads.rounds++
  reads.round = {
    number: reads.rounds,
    index: Math.max(s.commit, s.leading.promised ?? 0),
    local: reads.waiting,
    remote: reads.waitingRemote,
  }
  reads.waiting = []
  reads.waitingRemote = []
  const asksLearners = s.options.quorum > majorityOf(s.log.configuration)
  for (const peer of s.peers.values()) {
    if (peer.progress === undefined || !(isVoterPeer(s, peer) || (asksLearners && peer.mayVote))) continue
    const commit = Math.min(s.commit, peer.progress.match)
    s.out.send(peer.id.peerId, {
      type: 'heartbeat',
      commit,
      round: reads.rounds,
      answer: true,
      hash: undefined,
      leading: true,
      idle: false,
    })
  }
  settleRound(s)
}

export function confirmRound(s: State, peer: Peer, round: number): void {
  if (round <= peer.readRound) return
  peer.readRound = round
  settleRound(s)
}

function settleRound(s: State): void {
  const { round } = s.reads
  if (round === undefined || s.commit < round.index) return
  let confirmed = isVoter(s.log.configuration, s.options.me) ? 1 : 0
  for (const peer of s.peers.values())
    if (peer.progress !== undefined && peer.readRound >= round.number && isVoterPeer(s, peer)) confirmed++
  if (confirmed < majorityOf(s.log.configuration)) return
  if (!hasQuorumOf(s, (peer) => peer.progress !== undefined && peer.readRound >= round.number)) return
  s.reads.round = undefined
  for (const id of round.local) s.reads.positioned.push({ id, index: round.index })
  for (const { peerId, ticket } of round.remote) {
    if (s.peers.has(peerId)) s.out.send(peerId, { type: 'read-answer', ticket, index: round.index })
  }
  beginRound(s)
}

export function onReadRequest(s: State, peer: Peer, m: Message & ReadRequest): void {
  if (s.leading === undefined || s.reads.waitingRemote.length >= s.options.limits.reads) {
    return s.out.send(peer.id.peerId, { type: 'read-answer', ticket: m.ticket, index: undefined })
  }
  if (m.term === s.term && confirmsAlone(s, peer)) s.out.send(peer.id.peerId, { type: 'read-answer', ticket: m.ticket, index: s.commit })
  else s.reads.waitingRemote.push({ peerId: peer.id.peerId, ticket: m.ticket })
}

/**
 * Whether a peer's reads need no round. Its request shows that it was in this term after they began, as a heartbeat's
 * response would. If it is a majority with this leader, no later leader can have committed before them.
 */
function confirmsAlone(s: State, peer: Peer): boolean {
  const { leading } = s
  if (leading === undefined || leading.isClosed === true || s.commit < leading.start || peer.progress === undefined) return false
  return s.commit >= (leading.promised ?? 0) && isMajorityWith(s, peer)
}

export function onReadResponse(s: State, m: ReadResponse): void {
  const { reads } = s
  if (reads.asked?.ticket !== m.ticket) return
  const { ids } = reads.asked
  // A response without an index means that the leader has refused the read. Ask again after one heartbeat interval, or
  // earlier if a new leader appears.
  if (m.index === undefined) return void (reads.asked = { ticket: 0, ids, until: s.now + s.options.timing.heartbeatInterval })
  reads.asked = undefined
  for (const id of ids) reads.positioned.push({ id, index: m.index })
}

/**
 * Retries a read request that has timed out.
 *
 * On the leader, it also checks whether a majority of the voters has confirmed the pending ReadIndex round. Normally
 * each arriving confirmation triggers that check, but that misses this case:
 * 1. Some followers confirm the round, but too few for a majority.
 * 2. The voters change, so that the same confirmations now form a majority.
 * 3. No further confirmation arrives to trigger the check, because a follower confirms each round only once.
 */
export function retryReads(s: State): void {
  const { reads } = s
  settleRound(s)
  if (reads.asked === undefined || s.now < reads.asked.until) return
  // An unanswered request is repeated with its ticket, so that a response that takes longer than the timeout still counts.
  if (reads.asked.ticket !== 0 && s.leader !== undefined && s.peers.has(s.leader)) {
    reads.asked = { ...reads.asked, until: s.now + s.options.timing.queryTimeout }
    return s.out.send(s.leader, { type: 'read', ticket: reads.asked.ticket }, 'nothing')
  }
  reads.waiting.push(...reads.asked.ids)
  reads.asked = undefined
}

function releaseReads(s: State): void {
  const { positioned } = s.reads
  let kept = 0
  for (const read of positioned) {
    if (read.index <= s.applied) s.out.emit({ type: 'read-ready', id: read.id, index: s.applied })
    else positioned[kept++] = read
  }
  positioned.length = kept
}
