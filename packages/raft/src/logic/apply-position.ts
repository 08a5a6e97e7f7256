import type { State } from './state.ts'
import type { Index, Term } from './types.ts'

/** How far this member has applied the log to the state machine, and how far the log is known to extend. */
export interface ApplyPosition {
  readonly term: Term
  /** Whether this member has applied an entry of the current term, and therefore all entries of earlier terms. */
  readonly isCurrent: boolean
  /** Highest index known to exist in this lineage's log, on this member or on the leader. */
  readonly reached: Index
  /** Index of the snapshot that is being installed, or 0 if there is none. */
  readonly installing: Index
}

export function applyPositionOf(s: Readonly<State>): ApplyPosition {
  const installing = s.installing?.index ?? 0
  const introduction = s.leader === undefined ? undefined : s.peers.get(s.leader)?.introduction
  return {
    term: s.term,
    isCurrent: s.log.termAt(s.applied) === s.term,
    reached: Math.max(s.log.lastIndex, installing, introduction?.committed.index ?? 0),
    installing,
  }
}
