/**
 * Handles a leader that contradicts this member's committed entries. Raft rules that out while every voter keeps what it has
 * acknowledged, but a majority of volumes that return from older copies elects such a leader.
 */
import type { Peer } from '../peer.ts'
import type { SnapshotMeta } from '../snapshot/snapshot-meta.ts'
import type { State } from '../state.ts'
import type { Cursor, Index, Term } from '../types.ts'
import { agreesAt, termAt } from './conflict.ts'
import { giveUpLog, mustKeepLog } from './give-up.ts'
import type { LineageContents } from './lineage.ts'
import { owesContents } from './longer-lineage.ts'
import { contentsOf } from './summary.ts'

/** Whether an entry cannot be in one log with this member's committed entries. Terms never fall, so pruned entries count too. */
export function contradicts({ log, commit }: State, { index, term }: Cursor): boolean {
  if (index > commit) return term < (log.termAt(commit) as Term)
  return index < log.base.index ? term > log.base.term : term !== log.termAt(index)
}

/** Like {@link contradicts}, for the log that a snapshot replaces. */
export function snapshotContradicts(s: State, snapshot: SnapshotMeta): boolean {
  const last = Math.min(s.commit, snapshot.index)
  const terms = snapshot.terms ?? []
  // A term that restored voters have repeated usually begins at another index. Two logs can begin to differ only where a term begins.
  const starts = [...terms, ...s.log.termsUpTo(last)].filter(({ index }) => index <= last)
  const differsAt = ({ index }: Cursor): boolean => {
    const term = termAt(terms, index)
    return term !== undefined && s.log.lacks({ index, term })
  }
  const term = termAt(terms, last)
  return contradicts(s, snapshot) || (term !== undefined && contradicts(s, { index: last, term })) || starts.some(differsAt)
}

/**
 * Returns the first committed index that the leader's log lacked when it sent its `hello`, if there is one. Terms do not show
 * this case, because restored voters may elect a leader in a term that they have forgotten.
 */
export function firstMissingAt({ term }: State, { introduction, commitAtBond }: Peer): Index | undefined {
  const last = introduction?.last
  return last?.term === term && last.index < commitAtBond ? last.index + 1 : undefined
}

/** Leaves a leader that contradicts the committed entry at `index`. This member rejoins, unless that could lose a command that it must keep. */
export function leaveContradictingLeader(s: State, leader: Peer, index: Index): void {
  // The leader repeats its message, and its whole `hello` has arrived by then.
  if (mustKeepLog(s) && owesContents(leader)) return
  const reason = `the leader of term ${s.term} has a conflicting entry at index ${index}, but this member has committed up to ${s.commit}`
  giveUpLog(s, { kind: 'contradicted', othersHaveCommands: hasAllCommands(s, leader) }, reason)
}

function hasAllCommands(s: State, { introduction, agreedIndex }: Peer): boolean {
  const { lastCommand, commands } = contentsOf(s) as LineageContents
  // The leader's term proves nothing, since this member may have entries from another leader of that term.
  if (s.log.termAt(lastCommand) === s.term || introduction?.contents === undefined) return false
  // Restored voters can have repeated any earlier term too, except that of the founder.
  if (lastCommand > agreedIndex && termAt(s.log.termsUpTo(lastCommand), lastCommand) !== 1) return false
  return introduction.contents.commands >= commands && agreesAt(s, lastCommand, introduction, 'last')
}
