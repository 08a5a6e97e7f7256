import type { MemberInvariant } from '../world/members-sim.ts'

export const committedStays: MemberInvariant = {
  name: 'committed-stays',
  rule: 'a committed entry never changes, and no member of its lineage drops it (docs/consistency.md, promise 1)',
  watch: (_sim, fail) => ({
    onCommit: (run, entry, known) => {
      if (known !== undefined && known !== entry)
        fail(
          `${run.name} considers entry ${entry.index} of term ${entry.term} committed, but other members committed an entry of term ${known.term} at that index`,
        )
    },
    onTruncate: ({ name, lineage, oracle, group }, dropped) => {
      // A deposed leader may replace the entry on a member that has not seen the term of its commit.
      const lost = dropped.find(
        (entry) => lineage !== undefined && oracle.isCommittedIn(lineage, entry) && group.term >= (entry.committedIn ?? 0),
      )
      if (lost !== undefined)
        fail(`${name} drops entry ${lost.index} of term ${lost.term}, which is committed in lineage ${lineage?.slice(0, 8)}`)
    },
  }),
}
