import type { PeerId } from '@mosaik/core'
import { appendOwn } from './replication/append.ts'
import { SessionOpenings } from './client-sessions.ts'
import { advanceCommit } from './replication/commit.ts'
import type { RefusalReason } from './effects.ts'
import { beginsStamps, commandAt, entryCountOf, type RunData, sizeOf } from './entry.ts'
import type { Event } from './events.ts'
import { hasMergeName } from './lineage/unmerged.ts'
import { endsAtLastMark } from './membership/last-mark.ts'
import { isShuttingDown } from './membership/successors.ts'
import type { ForwardResponse, Proposal } from './messages.ts'
import type { Peer } from './peer.ts'
import { noteForwarded } from './replication/early-commit.ts'
import type { Leadership, State } from './state.ts'
import type { Index } from './types.ts'

/** Returns the reason why this member cannot append proposals now, or undefined if it can. */
function rejectionReason(s: State, isUrgent: boolean): RefusalReason | undefined {
  if (s.leading === undefined) return 'no-leader'
  if (s.log.yieldIndex !== undefined) return 'yielded'
  if (s.leading.transfer !== undefined || (s.closing !== undefined && isShuttingDown(s)) || endsAtLastMark(s)) return 'leaving'
  return s.leading.isClosed !== true && hasRoom(s, 0, 0, isUrgent ? 2 : 1) ? undefined : 'busy'
}

/** Whether the uncommitted part of the log would stay below `times` its limits if it grew by `entries` and `bytes`. */
function hasRoom({ log, commit, stored, options }: State, entries: number, bytes: number, times: number = 1): boolean {
  const { uncommittedEntries, uncommittedBytes } = options.limits
  // Count an entry towards the limits until it is both committed and on the leader's own disk. The followers alone can
  // form a majority and commit entries. If only uncommitted entries counted, a leader with a slow disk could therefore
  // queue disk writes without limit.
  const settled = Math.min(commit, stored)
  return (
    log.lastIndex + entries - settled < times * uncommittedEntries &&
    log.bytesBetween(settled, log.lastIndex) + bytes < times * uncommittedBytes
  )
}

/**
 * Maximum number of client sessions that the leader blocks at a time.
 *
 * After refusing a proposal, the leader blocks its session, so that the session's later proposals cannot overtake the
 * refused one. At this limit, the leader blocks no further session. The proposals of a session that should have been
 * blocked may then be reordered.
 */
const MAX_REFUSING = 4_096

/**
 * Appends as many proposals as the log accepts. Calls `tell` for each id, with its log index or the reason for its
 * refusal.
 */
function admitAll(s: State, from: PeerId, proposals: readonly Proposal[], tell: (id: number, fate: Index | RefusalReason) => void): void {
  for (const proposal of proposals) {
    const { id, data } = proposal
    const count = entryCountOf(data)
    if (data.kind === 'run' && !hasRoom(s, count, sizeOf(data))) admitAll(s, from, split(proposal, data), tell)
    else {
      const fate = admit(s, from, proposal)
      for (let i = 0; i < count; i++) tell(id + i, typeof fate === 'number' ? fate + i : fate)
    }
  }
}

function split({ id, again }: Proposal, run: RunData): Proposal[] {
  return Array.from({ length: entryCountOf(run) }, (_, i) => ({ id: id + i, data: commandAt(run, i), ...(again && i === 0 && { again }) }))
}

/** Appends one proposal and returns its index, or returns the reason for refusing it. */
function admit(s: State, from: PeerId, { id, data, again }: Proposal): Index | RefusalReason {
  const { leading } = s
  const isBlocked = leading !== undefined && leading.refusing.size > 0 && leading.refusing.has(pathOf(from, data.session))
  if (isBlocked && again === true) leading.refusing.delete(pathOf(from, data.session))
  // Apart from merges, the id 0 marks small entries that must pass a flood of writes, such as the renewals of leases.
  const isUrgent = id === 0 && data.kind !== 'piece' && !hasMergeName(data)
  const reason = rejectionReason(s, isUrgent) ?? (isBlocked && again !== true ? 'busy' : undefined)
  if (reason === undefined) return appendOnce(s, data)
  refuseSession(leading, from, data.session)
  return reason
}

/** Appends a proposal and returns its index. A repeated opening of a session, or of stamps, gets the earlier index. */
function appendOnce(s: State, data: Proposal['data']): Index {
  const leading = s.leading as Leadership
  const openings = (leading.openings ??= new SessionOpenings(s.log))
  if (beginsStamps(data)) return (leading.stampsIndex ??= appendOwn(s, data))
  if (data.kind !== 'session-open') return appendOwn(s, data)
  const openedAt = openings.of(data.session)
  if (openedAt !== undefined) return openedAt
  const index = appendOwn(s, data)
  openings.add(data.session, index)
  return index
}

function refuseSession(leading: Leadership | undefined, from: PeerId, session: string): void {
  if (leading !== undefined && leading.refusing.size < MAX_REFUSING) leading.refusing.add(pathOf(from, session))
}

/** A session is blocked for each member that forwards it. A client's new replica must not unblock what its former one still sends. */
function pathOf(from: PeerId, session: string): string {
  return `${from} ${session}`
}

/** Handles this member's own proposals: a leader appends them, and a follower forwards them to the leader. */
export function propose(s: State, proposals: readonly Proposal[]): void {
  if (s.leading === undefined && s.leader !== undefined && s.peers.has(s.leader)) {
    return s.out.send(s.leader, { type: 'forward', proposals }, 'nothing')
  }
  admitAll(s, s.options.me.peerId, proposals, (id, fate) => {
    if (typeof fate === 'number') s.out.emit({ type: 'accepted', id, index: fate, term: s.term })
    else s.out.emit({ type: 'refused', id, reason: fate })
  })
  advanceCommit(s)
}

export function onLeadership(s: State, { term, isClosed, entries }: Event & { type: 'leadership' }): void {
  if (s.leading === undefined || s.term !== term) return
  s.leading.isClosed = isClosed
  if (s.leading.transfer !== undefined || s.log.yieldIndex !== undefined) return
  for (const data of entries) appendOwn(s, data)
  advanceCommit(s)
}

/** Handles proposals that another member has forwarded. */
export function onForward(s: State, peer: Peer, proposals: readonly Proposal[]): void {
  const accepted: { id: number; index: Index }[] = []
  const refused: number[] = []
  admitAll(s, peer.id.peerId, proposals, (id, fate) => {
    if (typeof fate === 'number') accepted.push({ id, index: fate })
    else refused.push(id)
  })
  if (accepted.length > 0) noteForwarded(s, peer)
  s.out.send(peer.id.peerId, { type: 'forward-answer', accepted, refused })
}

/**
 * Refuses proposals that a member forwarded to the leader in an older term. A member that still needs them sends them
 * again, in order.
 *
 * Appending them now could apply them twice. For example, the member may meanwhile have committed the same proposals
 * through another leader. If it has then left the group, its client session has expired, so the group could no longer
 * recognize them as duplicates.
 */
export function refuseStale(s: State, peer: Peer, proposals: readonly Proposal[]): void {
  for (const { data } of proposals) refuseSession(s.leading, peer.id.peerId, data.session)
  const refused = proposals.flatMap(({ id, data }) => Array.from({ length: entryCountOf(data) }, (_, i) => id + i))
  s.out.send(peer.id.peerId, { type: 'forward-answer', accepted: [], refused })
}

export function onForwardResponse(s: State, m: ForwardResponse): void {
  for (const { id, index } of m.accepted) s.out.emit({ type: 'accepted', id, index, term: s.term })
  for (const id of m.refused) s.out.emit({ type: 'refused', id, reason: 'busy' })
}

/** Drops a session's proposals from a lost one until the next with {@link Proposal.again}, to keep their order. */
export class LostProposals {
  readonly #sessions = new Set<string>()

  /** Returns those of the proposals that may be sent. */
  pass(proposals: readonly Proposal[]): readonly Proposal[] {
    if (this.#sessions.size === 0) return proposals
    return proposals.filter(({ data: { session }, again }) => {
      if (again === true) this.#sessions.delete(session)
      return !this.#sessions.has(session)
    })
  }

  lost(proposals: readonly Proposal[]): void {
    for (const { data } of proposals) this.#sessions.add(data.session)
  }
}
