import type { MemberInvariant, MemberRun } from '../world/members-sim.ts'

/** A leader never commits an entry of an earlier term by counting replicas (figure 8 of the Raft paper). */
export const ownTerm: MemberInvariant = {
  name: 'own-term-commits',
  rule: 'a term begins with a no-op, and a leader commits entries of earlier terms only together with an entry of its own term (docs/protocol/groups.md, rules)',
  watch: (_sim, fail) => {
    /** Each member's term and commit index when it last became the leader. */
    const before = new WeakMap<MemberRun, { readonly term: number; readonly index: number }>()
    return {
      onEvent: (run, event) => {
        if (event.type === 'leader' && event.leader === run.proc.peerId)
          before.set(run, { term: event.term, index: run.group.committed.value })
      },
      onAppend: (run, { data, index, term, previousTerm }) => {
        if (previousTerm !== undefined && previousTerm < term && data.kind !== 'no-op' && data.kind !== 'founding')
          fail(`term ${term} begins with a ${data.kind} entry at index ${index} on ${run.name}, not with a no-op`)
      },
      onCommitted: (run, index) => {
        const { isLeader, term } = run.group
        const then = before.get(run)
        const entry = run.asked.log.at(index)
        if (!isLeader || then?.term !== term || index <= then.index || entry === undefined || entry.term === term) return
        // Normally a leader may commit an entry of an earlier term only together with an entry of its own term. A
        // `yield` entry is the one exception.
        //
        // A `yield` entry ends the lineage, so that another lineage can absorb it. No entry after it ever commits. The
        // leader's commit index therefore stops at the `yield` entry, even when a majority has stored a later entry of
        // the leader's own term.
        if (entry.data.kind === 'yield' && run.asked.log.last.term === term) return
        fail(
          `${run.name}, leader of term ${term}, commits entry ${index} of the earlier term ${entry.term} without an entry of its own term`,
        )
      },
    }
  },
}
