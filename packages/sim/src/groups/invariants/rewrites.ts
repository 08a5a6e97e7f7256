import type { LineageId, Term } from '@mosaik/raft'
import { reportsContradiction } from '../../contradictions.ts'
import type { RegisterInvariant, RegisterProbe } from '../world/groups-sim.ts'
import type { MemberRun } from '../world/members-sim.ts'

/**
 * Notices when restored volumes *rewrite* a lineage: they elect a leader that lacks a committed entry, or repeats a term. Only that,
 * or a flipped bit, can contradict a member's committed entries, and so make its log a lineage of its own.
 */
export const rewrites: RegisterInvariant = {
  name: 'nobody-stands-apart',
  rule: 'a member makes its log a lineage of its own only if its group has lost committed entries (docs/protocol/groups.md, elections and replication)',
  watch: (sim, fail) => {
    /** The highest term that has had a leader, for each lineage. */
    const terms = new Map<LineageId, Term>()
    const onRewrite = ({ oracle, name }: MemberRun): void => {
      if (!oracle.isRestored || oracle.isRewritten) return
      oracle.isRewritten = true
      sim.log(`${name} rewrites its lineage`)
      sim.tally('rewritten lineages')
    }
    return {
      onEvent: (run, event) => {
        const { lineage, oracle, proc } = run
        if (event.type !== 'leader' || event.leader !== proc.peerId || lineage === undefined) return
        const highest = terms.get(lineage) ?? 0
        terms.set(lineage, Math.max(event.term, highest))
        if (oracle.isRestored && (event.term <= highest || lacksCommitted(run, lineage))) onRewrite(run)
      },
      onWarning: (machine, text) => {
        // A fault during a move can cause one `diverged` (docs/protocol/checkpoints.md). `nobody-fails` judges that event.
        const mayDiffer = sim.runs.some((run) => run.proc.machine === machine && run.mayHaveOwnRoot)
        if (mayDiffer && text.includes("state differs from the majority's")) return
        if (reportsContradiction(text) && !sim.oracles.some(({ isRestored }) => isRestored) && !sim.hasFlippedBit)
          fail(`${machine.plan.label} warns, although no volume was restored: ${text}`)
      },
      // The store gets the first entry of a repeated term before the event of its leader.
      onSame: (run, entry, _raw, previousTerm) => {
        if (entry.data.kind === 'no-op' && (previousTerm ?? entry.previousTerm) !== (entry.previousTerm ?? previousTerm)) onRewrite(run)
      },
      onAppend: (run, { data, index }) => {
        // Any other founding either begins a log, or names the parent whose log it continues.
        if (data.kind !== 'founding' || data.parent !== undefined || index === 1 || data.founder.peerId !== run.proc.peerId) return
        sim.tally('members that stand apart')
        if (!run.oracle.isRewritten && !sim.hasFlippedBit)
          fail(`${run.name} makes its log a lineage of its own at index ${index}, although no volume has lost a committed entry`)
      },
    }
  },
}

function lacksCommitted({ oracle, asked: { log } }: MemberRun, lineage: LineageId): boolean {
  const committed = [...(oracle.lineages.get(lineage)?.committed.values() ?? [])]
  return committed.some((entry) => entry.index > log.boundary.index && log.at(entry.index) !== entry)
}

/** Returns an invariant that holds until restored volumes rewrite a lineage. */
export function untilRewritten(invariant: RegisterInvariant): RegisterInvariant {
  return {
    ...invariant,
    watch: (sim, fail) => {
      const probe = invariant.watch(sim, fail)
      if (sim.plan.onDisk?.restores !== true) return probe
      const isRewritten = (): boolean => sim.oracles.some((oracle) => oracle.isRewritten)
      return new Proxy<RegisterProbe>(probe, { get: (target, name) => (isRewritten() ? undefined : Reflect.get(target, name)) })
    },
  }
}
