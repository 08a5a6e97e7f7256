import type { MemberInvariant } from '../world/members-sim.ts'

/** Two leaders that each decide by their own view of the counts can yield to each other. */
export const yielding: MemberInvariant = {
  name: 'yields-to-a-bound-lineage',
  rule: 'a lineage yields only to one that has bound itself to take it in, by a meet entry (docs/protocol/groups.md, two histories)',
  watch: (_sim, fail) => ({
    onAppend: (run, { data, index, lineage }) => {
      if (data.kind !== 'yield') return
      const entries = [...(run.oracle.lineages.get(data.to)?.entries.values() ?? [])].flat()
      if (!entries.some((entry) => entry.data.kind === 'meet' && entry.data.other === lineage))
        fail(`${run.name} yields at ${index} to ${data.to.slice(0, 8)}, which has no meet entry for ${lineage.slice(0, 8)}`)
    },
  }),
}
