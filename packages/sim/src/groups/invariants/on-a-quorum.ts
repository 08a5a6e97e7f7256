import type { Configuration } from '@mosaik/raft/internal'
import type { MemberInvariant } from '../world/members-sim.ts'
import { configurationOf, type SeenEntry, type GroupOracle } from '../world/oracle.ts'

/**
 * Checks that an entry is stored on a majority of the voters by the time that any member first considers it committed.
 *
 * The set of voters can change over time. A majority of any one of these configurations is enough:
 * - the configuration in effect at the entry's index;
 * - a later configuration in the log of the member that considers the entry committed, or of its leader, which decides by the latest one.
 */
export const onAQuorum: MemberInvariant = {
  name: 'committed-by-a-majority',
  rule: 'a minority commits nothing, and a success is in the stores of a majority of the voters (docs/consistency.md, promise 4)',
  watch: (sim, fail) => ({
    onCommit: (run, entry, known) => {
      // Skip a lineage's first (`founding`) entry and the entries inherited from its parent. They are not committed by
      // the usual majority rule.
      if (known !== undefined || entry.data.kind === 'founding' || entry.lineage !== run.lineage) return
      // Skip observers. An observer never decides that an entry is committed; it only learns that from a leader.
      if (run.proc.machine.plan.preference === 'observer') return
      const { log } = run.asked
      const inForce = configurationBefore(run.oracle, entry, log.entries)
      if (inForce !== undefined && hasMajority(inForce, entry.holders)) return
      const leader = sim.runs.findLast(
        ({ oracle, lineage, group }) =>
          oracle === run.oracle && lineage === run.lineage && group.isLeader && group.committed.value >= entry.index,
      )
      const later = [...log.entries, ...(leader?.asked.log.entries ?? [])].flatMap((one) =>
        one.index >= entry.index ? (configurationOf(one) ?? []) : [],
      )
      const choices = [...(inForce === undefined ? [] : [inForce]), ...later]
      if (choices.length === 0 || choices.some((choice) => hasMajority(choice, entry.holders))) return
      const holders = [...entry.holders].map((holder) => sim.nameOf(holder.split('/')[0] as never))
      fail(
        `${run.name} considers the ${entry.data.kind} entry at index ${entry.index} of term ${entry.term} committed, but of ${choices[0]?.voters.length} voters only [${holders.join(', ')}] have stored it`,
      )
    },
  }),
}

function configurationBefore(oracle: GroupOracle, entry: SeenEntry, entries: readonly SeenEntry[]): Configuration | undefined {
  const here = entries.findLast((one) => one.index <= entry.index && configurationOf(one) !== undefined)
  if (here !== undefined) return configurationOf(here)
  const history = oracle.lineages.get(entry.lineage)
  const known = [...(history?.committed.values() ?? [])].filter((one) => one.index <= entry.index && configurationOf(one) !== undefined)
  const last = known.sort((a, b) => b.index - a.index)[0]
  return last === undefined ? undefined : configurationOf(last)
}

export function hasMajority({ voters }: Configuration, holders: ReadonlySet<string>): boolean {
  const having = voters.filter(({ peerId, incarnation }) => holders.has(`${peerId}/${incarnation}`))
  return having.length * 2 > voters.length
}
