import type { MemberInvariant } from '../world/members-sim.ts'

/** Raft's Log Matching property, checked by induction: equal entries have equal predecessors. */
export const logMatching: MemberInvariant = {
  name: 'logs-match',
  rule: 'two logs of a lineage that have an entry of the same term at an index are the same up to there (docs/consistency.md, promise 1)',
  watch: (_sim, fail) => ({
    onSame: (run, entry, raw, previousTerm) => {
      const where = `index ${entry.index} of term ${entry.term} in lineage ${entry.lineage.slice(0, 8)}`
      if (Buffer.compare(entry.bytes, raw.bytes) !== 0) fail(`${run.name} has a different entry at ${where} than other members`)
      const isOther = previousTerm !== undefined && entry.previousTerm !== undefined && previousTerm !== entry.previousTerm
      if (isOther)
        fail(`${run.name} has an entry of term ${previousTerm} before ${where}, but other members have one of term ${entry.previousTerm}`)
    },
  }),
}
