import type { MemberInvariant } from '../world/members-sim.ts'

export const leaderCompleteness: MemberInvariant = {
  name: 'leaders-have-it-all',
  rule: 'a committed entry is in the log of every later leader (docs/consistency.md, promise 1)',
  watch: (_sim, fail) => ({
    onEvent: (run, event) => {
      if (event.type !== 'leader' || event.leader !== run.proc.peerId || run.lineage === undefined || !run.group.isLeader) return
      if (run.group.term !== event.term) return
      const history = run.oracle.lineages.get(run.lineage)
      const { log } = run.asked
      for (const entry of history?.committed.values() ?? []) {
        // The election for an earlier term can finish after the commit, and its winner may lack the entry.
        if ((entry.committedIn ?? entry.term) >= event.term || entry.index <= log.boundary.index || log.at(entry.index) === entry) continue
        fail(
          `${run.name} leads in term ${event.term} of lineage ${run.lineage.slice(0, 8)} but lacks entry ${entry.index} of term ${entry.term}, which is committed`,
        )
      }
    },
  }),
}
