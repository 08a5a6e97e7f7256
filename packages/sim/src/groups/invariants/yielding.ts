import type { MemberInvariant } from '../world/members-sim.ts'

/** Without the binding, two leaders with different views of the command counts could yield to each other. */
export const yielding: MemberInvariant = {
  name: 'yields-to-a-bound-lineage',
  rule: 'a lineage yields only to one that has bound itself to absorb it, with a meet entry (docs/protocol/groups.md, merging lineages)',
  watch: (_sim, fail) => ({
    onAppend: (run, { data, index, lineage }) => {
      if (data.kind !== 'yield') return
      const entries = [...(run.oracle.lineages.get(data.to)?.entries.values() ?? [])].flat()
      if (!entries.some((entry) => entry.data.kind === 'meet' && entry.data.other === lineage))
        fail(`${run.name} yields at ${index} to ${data.to.slice(0, 8)}, which has no meet entry for ${lineage.slice(0, 8)}`)
    },
  }),
}
