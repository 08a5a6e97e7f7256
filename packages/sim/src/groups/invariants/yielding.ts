import type { MemberInvariant } from '../world/members-sim.ts'

/**
 * Checks that a lineage gives itself up in a merge (yields) only after the other lineage has promised to absorb it. The
 * promise is a `meet` entry in the absorbing lineage's log. Without it, two leaders that disagree on which lineage has
 * more commands could each yield to the other.
 */
export const yielding: MemberInvariant = {
  name: 'yields-to-a-bound-lineage',
  rule: 'a lineage yields only to a lineage that has promised to absorb it, by logging a `meet` entry (docs/protocol/groups.md, merging lineages)',
  watch: (_sim, fail) => ({
    onAppend: (run, { data, index, lineage }) => {
      if (data.kind !== 'yield') return
      const entries = [...(run.oracle.lineages.get(data.to)?.entries.values() ?? [])].flat()
      if (!entries.some((entry) => entry.data.kind === 'meet' && entry.data.other === lineage))
        fail(
          `${run.name} yields at index ${index} to lineage ${data.to.slice(0, 8)}, whose log has no 'meet' entry that promises to absorb lineage ${lineage.slice(0, 8)}`,
        )
    },
  }),
}
