import type { Term } from '@mosaik/raft'
import type { SeenEntry } from '../world/oracle.ts'
import type { MemberInvariant } from '../world/members-sim.ts'

export const leaderCompleteness: MemberInvariant = {
  name: 'leaders-have-it-all',
  rule: 'a committed entry is in the log of every later leader (docs/consistency.md, promise 1)',
  watch: (_sim, fail) => {
    /**
     * The term in which each entry was first known to be committed. Only leaders of later terms must have the entry.
     *
     * It would be wrong to require the entry of every leader that is elected later in time. The election for an earlier
     * term can finish after the commit, and its winner may lack the entry.
     */
    const under = new WeakMap<SeenEntry, Term>()
    return {
      onCommit: (run, entry, known) => {
        if (known === undefined) under.set(entry, run.group.term)
      },
      onEvent: (run, event) => {
        if (event.type !== 'leader' || event.leader !== run.proc.peerId || run.lineage === undefined || !run.group.isLeader) return
        if (run.group.term !== event.term) return
        const history = run.oracle.lineages.get(run.lineage)
        const { log } = run.asked
        for (const entry of history?.committed.values() ?? []) {
          if ((under.get(entry) ?? entry.term) >= event.term || entry.index <= log.boundary.index || log.at(entry.index) === entry) continue
          fail(
            `${run.name} leads in term ${event.term} of lineage ${run.lineage.slice(0, 8)} but lacks entry ${entry.index} of term ${entry.term}, which is committed`,
          )
        }
      },
    }
  },
}
