import type { Term } from '@mosaik/raft'
import type { MemberInvariant } from '../world/members-sim.ts'
import type { SeenEntry } from '../world/oracle.ts'

export const committedStays: MemberInvariant = {
  name: 'committed-stays',
  rule: 'a committed entry never changes, and no member of its lineage drops it (docs/consistency.md, promise 1)',
  watch: (_sim, fail) => {
    /** The term in which each entry was first committed. A deposed leader may replace it on a member that has not seen that term. */
    const under = new WeakMap<SeenEntry, Term>()
    return {
      onCommit: (run, entry, known) => {
        if (known === undefined) under.set(entry, run.group.term)
        else if (known !== entry)
          fail(
            `${run.name} considers entry ${entry.index} of term ${entry.term} committed, but other members committed an entry of term ${known.term} at that index`,
          )
      },
      onTruncate: ({ name, lineage, oracle, group }, dropped) => {
        const lost = dropped.find(
          (entry) => lineage !== undefined && oracle.isCommittedIn(lineage, entry) && group.term >= (under.get(entry) ?? 0),
        )
        if (lost !== undefined)
          fail(`${name} drops entry ${lost.index} of term ${lost.term}, which is committed in lineage ${lineage?.slice(0, 8)}`)
      },
    }
  },
}
