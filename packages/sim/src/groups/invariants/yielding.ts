import { changesOnlyIn, mayHaveGivenUp } from '../world/lineage-model.ts'
import type { MemberInvariant } from '../world/members-sim.ts'

/**
 * Checks the order of steps when two lineages (diverged histories of a group) merge. First, one lineage promises to
 * absorb the other, by logging a `meet` entry. Only then may the other lineage end itself, which is called yielding.
 *
 * Without the promise, both lineages could yield to each other. That could happen if their leaders disagree on which
 * lineage has more commands.
 *
 * A lineage whose commands a move would discard may also end for one without a leader, if that has all its commands or has given it up.
 */
export const yielding: MemberInvariant = {
  name: 'yields-to-a-bound-lineage',
  rule: 'a lineage yields only to a lineage that has promised to absorb it, by logging a `meet` entry (docs/protocol/groups.md, merging lineages)',
  watch: (_sim, fail) => ({
    onAppend: (run, { data, index, lineage }) => {
      if (data.kind !== 'yield') return
      const own = { lineage, last: index }
      const mayGiveWay = (): boolean => changesOnlyIn(run.oracle, own, data.to).length === 0 || mayHaveGivenUp(run.oracle, data.to, lineage)
      if (run.discardsCommands && mayGiveWay()) return
      const entries = [...(run.oracle.lineages.get(data.to)?.entries.values() ?? [])].flat()
      if (!entries.some((entry) => entry.data.kind === 'meet' && entry.data.other === lineage))
        fail(
          `${run.name} yields at index ${index} to lineage ${data.to.slice(0, 8)}, whose log has no 'meet' entry that promises to absorb lineage ${lineage.slice(0, 8)}`,
        )
    },
  }),
}
