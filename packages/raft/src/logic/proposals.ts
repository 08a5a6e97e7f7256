import { appendOwn } from './append.ts'
import { SessionOpenings } from './client-sessions.ts'
import { advanceCommit } from './commit.ts'
import type { RefusalReason } from './effects.ts'
import { commandAt, entryCountOf, type RunData, sizeOf } from './entry.ts'
import { everyVoterHasStamps } from './lineage/stamps.ts'
import { isShuttingDown } from './membership/successors.ts'
import type { ForwardResponse, Proposal } from './messages.ts'
import type { Peer } from './peer.ts'
import type { Leadership, State } from './state.ts'
import type { Index } from './types.ts'

/** Why nothing can be appended right now. */
function rejectionReason(s: State): RefusalReason | undefined {
  if (s.leading === undefined) return 'no-leader'
  if (s.log.yieldIndex !== undefined) return 'yielded'
  if (s.leading.transfer !== undefined || (s.closing !== undefined && isShuttingDown(s))) return 'leaving'
  return hasRoom(s, 0, 0) ? undefined : 'busy'
}

/** Whether the uncommitted part of the log would stay below its limits if it grew by `entries` and `bytes`. */
function hasRoom({ log, commit, stored, options }: State, entries: number, bytes: number): boolean {
  const { uncommittedEntries, uncommittedBytes } = options.limits
  // Others may have committed what waits for this node's disk yet, and that holds only so much.
  const settled = Math.min(commit, stored)
  return log.lastIndex + entries - settled < uncommittedEntries && log.bytesBetween(settled, log.lastIndex) + bytes < uncommittedBytes
}

/** Sessions that may be behind with a refused proposal; of more, order is not kept. */
const MAX_REFUSING = 4_096

/** Appends the proposals that the log takes, and calls `tell` with the index of each id, or with the reason why it has none. */
function admitAll(s: State, proposals: readonly Proposal[], tell: (id: number, fate: Index | RefusalReason) => void): void {
  for (const proposal of proposals) {
    const { id, data } = proposal
    const count = entryCountOf(data)
    if (data.kind === 'run' && !hasRoom(s, count, sizeOf(data))) admitAll(s, split(proposal, data), tell)
    else {
      const fate = admit(s, proposal)
      for (let i = 0; i < count; i++) tell(id + i, typeof fate === 'number' ? fate + i : fate)
    }
  }
}

function split({ id, again }: Proposal, run: RunData): Proposal[] {
  return Array.from({ length: entryCountOf(run) }, (_, i) => ({ id: id + i, data: commandAt(run, i), ...(again && i === 0 && { again }) }))
}

/** Appends it, or answers why not. */
function admit(s: State, { data, again }: Proposal): Index | RefusalReason {
  const { leading } = s
  if (again === true) leading?.refusing.delete(data.session)
  const reason = rejectionReason(s) ?? (leading?.refusing.has(data.session) === true || isPremature(s, data) ? 'busy' : undefined)
  if (reason === undefined) return appendOnce(s, data)
  refuseSession(leading, data.session)
  return reason
}

/** Whether a proposal that belongs to a merge must wait: a piece for voters without stamps, or a command whose effect a state will bring. */
function isPremature(s: State, data: Proposal['data']): boolean {
  if (data.kind === 'piece') return !everyVoterHasStamps(s)
  return data.kind === 'commands' && data.caller !== undefined && s.now < s.merge.expectsStateUntil
}

/** A session that the log has opened already stays as it is, open or ended. */
function appendOnce(s: State, data: Proposal['data']): Index {
  const openings = ((s.leading as Leadership).openings ??= new SessionOpenings(s.log))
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
  admitAll(s, proposals, (id, fate) => {
    if (typeof fate === 'number') s.out.emit({ type: 'accepted', id, index: fate, term: s.term })
    else s.out.emit({ type: 'refused', id, reason: fate })
  })
  advanceCommit(s)
}

/** Of another member. */
export function onForward(s: State, peer: Peer, proposals: readonly Proposal[]): void {
  const accepted: { id: number; index: Index }[] = []
  const refused: number[] = []
  admitAll(s, proposals, (id, fate) => {
    if (typeof fate === 'number') accepted.push({ id, index: fate })
    else refused.push(id)
  })
  s.out.send(peer.id.peerId, { type: 'forward-answer', accepted, refused })
}

/**
 * Sent in an older term. Since then its member may have sent the same to another leader, seen it applied, and left: nothing of it is
 * appended. A member that still waits sends it again, in order.
 */
export function refuseStale(s: State, peer: Peer, proposals: readonly Proposal[]): void {
  for (const { data } of proposals) refuseSession(s.leading, data.session)
  const refused = proposals.flatMap(({ id, data }) => Array.from({ length: entryCountOf(data) }, (_, i) => id + i))
  s.out.send(peer.id.peerId, { type: 'forward-answer', accepted: [], refused })
}

export function onForwardResponse(s: State, m: ForwardResponse): void {
  for (const { id, index } of m.accepted) s.out.emit({ type: 'accepted', id, index, term: s.term })
  for (const id of m.refused) s.out.emit({ type: 'refused', id, reason: 'busy' })
}

/**
 * Sessions of which something was lost on its way to the leader: what came behind it must not overtake it. As a leader does after it has
 * refused a proposal, nothing more of such a session is let pass until one says `again`.
 */
export class LostProposals {
  readonly #sessions = new Set<string>()

  /** What may go out; the rest is lost as well. */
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
