import type { RegisterInvariant } from '../world/groups-sim.ts'
import type { MemberRun } from '../world/members-sim.ts'
import type { GroupOracle, SeenEntry } from '../world/oracle.ts'

export const rulesFollowTheLog: RegisterInvariant = {
  name: 'rules-follow-the-log',
  rule: 'a command runs under the rules that the committed verdicts before it give (docs/protocol/groups.md, level 3)',
  watch: (sim, fail) => {
    /** The `rules` entries and the verdicts of each group. */
    const entries = new Map<GroupOracle, Set<SeenEntry>>(sim.oracles.map((oracle) => [oracle, new Set()]))
    return {
      onAppend: ({ oracle }, entry) => {
        if (entry.data.kind === 'rules' || entry.data.kind === 'verdict') entries.get(oracle)?.add(entry)
      },
      onCommit: (run, { data, term }, known) => {
        if (known !== undefined || data.kind !== 'verdict') return
        if (data.failure !== undefined) sim.tally('failed migrations')
        if (term !== (run.asked.log.at(data.of)?.term ?? term)) sim.tally('verdicts of a later leader')
      },
      onApply: (run, { entry, rulesVersion = 0 }) => {
        if (sim.plan.onDisk?.badDays?.includes('migration') !== true) return
        const known = [...(entries.get(run.oracle) ?? [])].toSorted((a, b) => a.index - b.index)
        const expected = rulesAt(run, entry.index, known)
        if (expected !== undefined && expected !== rulesVersion)
          fail(`${run.name} applied the command at index ${entry.index} under rules ${rulesVersion}, but its log says ${expected}`)
      },
    }
  },
}

/** Returns undefined if the member has got the outcome of a migration with a checkpoint, and nobody is known to have its verdict. */
function rulesAt(run: MemberRun, index: number, known: readonly SeenEntry[]): number | undefined {
  const { oracle, lineage, asked } = run
  if (lineage === undefined) return undefined
  const isCommitted = (entry: SeenEntry): boolean => oracle.isCommittedIn(lineage, entry)
  let version = 0
  for (const rules of known) {
    if (rules.data.kind !== 'rules' || rules.index > index || rules.data.version <= version || !isCommitted(rules)) continue
    const verdict = known.find(
      (entry) =>
        entry.data.kind === 'verdict' && entry.data.of === rules.index && (isCommitted(entry) || asked.log.at(entry.index) === entry),
    )
    if (verdict?.data.kind !== 'verdict') return undefined
    // A member that has passed the entry by itself has taken its verdict for committed.
    if (run.applied.index < rules.index) run.markCommitted(verdict.index)
    if (verdict.data.failure === undefined) version = rules.data.version
  }
  return version
}
