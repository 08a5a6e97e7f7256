import type { State } from './state.ts'
import type { Index, Term } from './types.ts'

/** How far a member is in its history. */
export interface ApplyPosition {
  readonly term: Term
  /** It has applied an entry of this term, and so everything of earlier ones. */
  readonly isCurrent: boolean
  /** The history is known to have reached this index. */
  readonly reached: Index
  /** Of the snapshot that is to replace its state; 0 for none. */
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
