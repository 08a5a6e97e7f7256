import type { MemberInvariant } from '../world/members-sim.ts'

export const committedStays: MemberInvariant = {
  name: 'committed-stays',
  rule: 'a committed entry never changes, and no member of its lineage drops it (docs/consistency.md, promise 1)',
  watch: (_sim, fail) => ({
    onCommit: (run, entry, known) => {
      if (known !== undefined && known !== entry)
        fail(`${run.name} considers entry ${entry.index} of term ${entry.term} committed; others have one of term ${known.term} there`)
    },
    onTruncate: (run, dropped) => {
      const lost = dropped.find((entry) => run.lineage !== undefined && run.oracle.isCommittedIn(run.lineage, entry))
      if (lost !== undefined)
        fail(`${run.name} drops entry ${lost.index} of term ${lost.term}, which is committed in ${run.lineage?.slice(0, 8)}`)
    },
  }),
}
