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
    onTruncate: (run, dropped) => {
      const lost = dropped.find((entry) => run.lineage !== undefined && run.oracle.isCommittedIn(run.lineage, entry))
      if (lost !== undefined)
        fail(`${run.name} drops entry ${lost.index} of term ${lost.term}, which is committed in lineage ${run.lineage?.slice(0, 8)}`)
    },
  }),
}
