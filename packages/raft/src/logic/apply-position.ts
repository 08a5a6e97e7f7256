import type { State } from './state.ts'
import type { Index, Term } from './types.ts'

/** How far this member has applied the log to the state machine, and how far the log is known to extend. */
export interface ApplyPosition {
  readonly term: Term
  /** Whether this member has applied an entry of the current term, and therefore all entries of earlier terms. */
  readonly isCurrent: boolean
  /** Highest index known to exist in this lineage's log, on this member or on the leader. */
  readonly reached: Index
  /** Highest index known to be committed, on this member or on the leader. */
  readonly committed: Index
}

export function applyPositionOf(s: Readonly<State>): ApplyPosition {
  const introduction = s.leader === undefined ? undefined : s.peers.get(s.leader)?.introduction
  const committed = Math.max(s.commit, s.installing?.index ?? 0, introduction?.committed.index ?? 0)
  return {
    term: s.term,
    isCurrent: s.log.termAt(s.applied) === s.term,
    reached: Math.max(s.log.lastIndex, committed),
    committed,
  }
}
