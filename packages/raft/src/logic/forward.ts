import { appendOwn } from './append.ts'
import { advanceCommit } from './commit.ts'
import type { RefusalReason } from './effects.ts'
import type { ProposedData } from './entry.ts'
import { everyVoterHasStamps } from './lineage/stamps.ts'
import type { ForwardAnswer, Proposal } from './messages.ts'
import { Openings } from './openings.ts'
import type { Peer } from './peer.ts'
import type { Leadership, State } from './state.ts'
import { isShuttingDown } from './successors.ts'
import type { Index } from './types.ts'

/** Why nothing can be appended right now. */
function obstacle(s: State): RefusalReason | undefined {
  if (s.leading === undefined) return 'no-leader'
  if (s.log.yieldIndex !== undefined) return 'yielded'
  if (s.leading.transfer !== undefined || (s.closing !== undefined && isShuttingDown(s))) return 'leaving'
  const { log } = s
  const { uncommittedEntries, uncommittedBytes } = s.options.limits
  // Others may have committed what waits for this node's disk yet, and that holds only so much.
  const settled = Math.min(s.commit, s.stored)
  if (log.lastIndex - settled >= uncommittedEntries || log.bytesBetween(settled, log.lastIndex) >= uncommittedBytes) return 'busy'
  return undefined
}

/** Sessions that may be behind with a refused proposal; of more, order is not kept. */
const MAX_REFUSING = 4_096

/** Appends it, or answers why not. */
function admit(s: State, { data, again }: Proposal): Index | RefusalReason {
  const { leading } = s
  if (again === true) leading?.refusing.delete(data.session)
  const reason = obstacle(s) ?? (leading?.refusing.has(data.session) === true || isPremature(s, data) ? 'busy' : undefined)
  if (reason === undefined) return appendOnce(s, data)
  refuseSession(leading, data.session)
  return reason
}

/** Whether a proposal that belongs to a merge must wait: a piece for voters without stamps, or a command whose effect a state will bring. */
function isPremature(s: State, data: ProposedData): boolean {
  if (data.kind === 'piece') return !everyVoterHasStamps(s)
  return data.kind === 'commands' && data.caller !== undefined && s.now < s.meeting.expectsStateUntil
}

/** A session that the log has opened already stays as it is, open or ended. */
function appendOnce(s: State, data: ProposedData): Index {
  const openings = ((s.leading as Leadership).openings ??= new Openings(s.log))
  if (data.kind !== 'session-open') return appendOwn(s, data)
  const openedAt = openings.of(data.session)
  if (openedAt !== undefined) return openedAt
  const index = appendOwn(s, data)
  openings.add(data.session, index)
  return index
}

function refuseSession(leading: Leadership | undefined, session: string): void {
  if (leading !== undefined && leading.refusing.size < MAX_REFUSING) leading.refusing.add(session)
}

/** Of this node: appended here, or sent to the leader. */
export function propose(s: State, proposals: readonly Proposal[]): void {
  if (s.leading === undefined && s.leader !== undefined && s.peers.has(s.leader)) {
    return s.out.send(s.leader, { type: 'forward', proposals }, 'nothing')
  }
  for (const proposal of proposals) {
    const { id } = proposal
    const fate = admit(s, proposal)
    if (typeof fate === 'number') s.out.emit({ type: 'accepted', id, index: fate, term: s.term })
    else s.out.emit({ type: 'refused', id, reason: fate })
  }
  advanceCommit(s)
}

/** Of another member. */
export function onForward(s: State, peer: Peer, proposals: readonly Proposal[]): void {
  const accepted: { id: number; index: Index }[] = []
  const refused: number[] = []
  for (const proposal of proposals) {
    const { id } = proposal
    const fate = admit(s, proposal)
    if (typeof fate === 'number') accepted.push({ id, index: fate })
    else refused.push(id)
  }
  s.out.send(peer.id.peerId, { type: 'forward-answer', accepted, refused })
}

/**
 * Sent in an older term. Since then its member may have sent the same to another leader, seen it applied, and left: nothing of it is
 * appended. A member that still waits sends it again, in order.
 */
export function refuseStale(s: State, peer: Peer, proposals: readonly Proposal[]): void {
  for (const { data } of proposals) refuseSession(s.leading, data.session)
  s.out.send(peer.id.peerId, { type: 'forward-answer', accepted: [], refused: proposals.map(({ id }) => id) })
}

export function onForwardAnswer(s: State, m: ForwardAnswer): void {
  for (const { id, index } of m.accepted) s.out.emit({ type: 'accepted', id, index, term: s.term })
  for (const id of m.refused) s.out.emit({ type: 'refused', id, reason: 'busy' })
}
