import type { LineageId } from '@mosaik/raft'
import type { RegisterInvariant } from '../world/groups-sim.ts'
import { changesOnlyIn, type HeldLog, whyWins } from '../world/lineage-model.ts'
import type { MemberMachine, MemberRun } from '../world/members-sim.ts'

/** Time for which a member may still act on what a stopped process has told it, in ms. */
const HEARD_MS = 3_000

/**
 * Judges each step by which a member or a lineage gives up commands. At the end, an acknowledged command may be missing only if an
 * allowed step has dropped it, or the operator has, and no forbidden step. `yielding` judges a lineage that ends without a merge.
 */
export const survivors: RegisterInvariant = {
  name: 'the-right-lineage-survives',
  rule: 'no member gives up commands for a lineage that its own would beat (docs/reference/partitions.md, a lineage without a leader)',
  watch: (sim, fail) => {
    if (sim.plan.onDisk?.resizes !== true) return {}
    const holdings = new Map<MemberMachine, HeldLog & { readonly wiped: number }>()
    /** For each dropped change, why a step was wrong to drop it, or undefined if all were right. */
    const dropped = new Map<number, string | undefined>()
    const drop = (ids: readonly number[], wrong: string | undefined): void => {
      for (const id of ids) dropped.set(id, dropped.get(id) ?? wrong)
    }
    const note = ({ proc: { machine }, lineage, asked: { log }, oracle }: MemberRun): void => {
      const before = holdings.get(machine)
      if (before !== undefined && before.wiped !== machine.wiped)
        drop(
          [...oracle.changesOf(before.lineage, before.last)].map(({ change }) => change.id),
          undefined,
        )
      if (lineage === undefined) holdings.delete(machine)
      else holdings.set(machine, { lineage, last: log.last.index, isPruned: log.boundary.index > 0, wiped: machine.wiped })
    }
    const judge = (run: MemberRun, own: HeldLog, targets: readonly LineageId[], countsCommands: boolean): void => {
      const { oracle, name } = run
      const verdicts = targets.map((to) => {
        const lost = changesOnlyIn(oracle, own, to)
        const why = lost.length === 0 ? undefined : whyWins(oracle, own, to, { countsCommands })
        return why && `${name} left the lineage ${own.lineage.slice(0, 8)} for ${to.slice(0, 8)}, although ${why}`
      })
      const all = [...oracle.changesOf(own.lineage, own.last)].map(({ change }) => change.id)
      drop(all, verdicts.includes(undefined) ? undefined : verdicts[0])
    }
    return {
      onOpened: note,
      onSnapshot: (run, { index }) => {
        const { lineage, proc } = run
        const last = Math.max(index, holdings.get(proc.machine)?.last ?? 0)
        if (lineage !== undefined) holdings.set(proc.machine, { lineage, last, isPruned: true, wiped: proc.machine.wiped })
      },
      onAppend: (run, { data }) => {
        note(run)
        const own = holdings.get(run.proc.machine)
        // A leader's log may grow between the comparison and its `yield` entry.
        if (data.kind === 'yield' && run.group.isLeader && own !== undefined) judge(run, own, [data.to], false)
      },
      onState: (run, before, after) => {
        const own = holdings.get(run.proc.machine)
        if (own === undefined || before === undefined || before.incarnation === after.incarnation) return
        holdings.delete(run.proc.machine)
        const hasEnded = run.oracle.lineages
          .get(own.lineage)
          ?.committed.values()
          .some(({ data, lineage }) => data.kind === 'yield' && lineage === own.lineage)
        // A member that starts over names no lineage, so any that it has seen may be its reason.
        const seen = sim.runs
          .filter(({ proc }) => proc.endedAt > sim.now - HEARD_MS)
          .flatMap(({ lineage }) => (lineage === own.lineage ? [] : (lineage ?? [])))
        judge(run, own, hasEnded === true ? [] : after.lineage === undefined ? seen : [after.lineage.id], true)
      },
      end: () => {
        const final = sim.runsOf(0)[0]?.lineage as LineageId
        for (const { run, kind, state, change } of sim.calls) {
          if (state !== 'done' || kind === 'feed' || run.oracle.includes(final, change.id)) continue
          sim.tally('acknowledged changes that were given up')
          const why = dropped.has(change.id) ? dropped.get(change.id) : 'no member has given it up'
          if (why !== undefined) return fail(`change ${change.id}, acknowledged at ${run.name}, is missing: ${why}`)
        }
      },
    }
  },
}
