import type { LineageId } from '@mosaik/raft'
import type { RegisterInvariant } from '../world/groups-sim.ts'
import { diskOf } from '../world/lifecycle.ts'
import { commandsOfLog } from '../world/lineage-model.ts'
import type { MemberRun } from '../world/members-sim.ts'
import type { LogMirror } from '../world/mirror.ts'
import type { GroupOracle, SeenEntry } from '../world/oracle.ts'

/** Time for which a member may still act on what a peer has told it of its lineage, in ms. */
const HEARD_MS = 3_000

/**
 * Judges each step by which a member leaves its lineage, or a leader ends it. The other lineage must have every command of that
 * member's log, committed or not, unless it `isOverruled`. At the end, an acknowledged command may be missing only if a directory that had it is gone.
 */
export const keptCommands: RegisterInvariant = {
  name: 'no-command-is-dropped',
  rule: 'a member on disk leaves its lineage only for one that has all its commands (docs/protocol/groups.md, conflicts)',
  watch: (sim, fail) => {
    if (sim.plan.onDisk === undefined) return {}
    const disks = new Map<MemberRun, string>()
    /** The members that start over within their lineage, because their state differs. */
    const diverged = new WeakSet<MemberRun>()
    /** For each lineage, the last time at which a member has left it. */
    const leftAt = new Map<LineageId, number>()
    const judge = (run: MemberRun, step: string, from: LineageId, log: LogMirror, targets: readonly LineageId[]): void => {
      const commands = commandsOfLog(run.oracle, from, log).filter((entry) => !isOverruled(run.oracle, from, entry))
      const lacks = targets.map((to) => ({ to, entry: commands.find((entry) => !run.oracle.isCommittedIn(to, entry)) }))
      if (commands.length === 0 || lacks.some(({ entry }) => entry === undefined)) return
      const why = lacks.map(({ to, entry }) => `${to.slice(0, 8)} lacks its commands at index ${entry?.index} of term ${entry?.term}`)
      fail(`${run.name} ${step} the lineage ${from.slice(0, 8)}, although ${why.join(', and ') || 'it has met no other'}`)
    }
    const recentLineages = ({ oracle }: MemberRun): LineageId[] =>
      [...oracle.lineages.keys()].filter(
        (id) =>
          (leftAt.get(id) ?? -Infinity) > sim.now - HEARD_MS ||
          sim.runs.some(({ lineage, proc }) => lineage === id && proc.endedAt > sim.now - HEARD_MS),
      )
    return {
      onOpened: (run) => void disks.set(run, diskOf(run.proc.machine, run.plan.index)),
      onEvent: (run, event) => {
        if (event.type === 'diverged') diverged.add(run)
      },
      onAppend: (run, { data, lineage }) => {
        if (data.kind === 'yield' && run.discardsCommands && run.group.isLeader) judge(run, 'ends', lineage, run.asked.log, [data.to])
      },
      onLeft: (run, from, log) => {
        if (!run.discardsCommands) return
        if (run.lineage !== undefined) judge(run, 'leaves', from, log, [run.lineage])
        else if (!diverged.delete(run)) {
          // A member that starts over names no lineage, so any that it has seen may be its reason.
          const others = recentLineages(run).filter((id) => id !== from)
          judge(run, 'empties its log of', from, log, others)
        }
        leftAt.set(from, sim.now)
      },
      end: () => {
        const removed = new Set<number>()
        for (const [{ oracle, lineage, asked, proc, plan }, disk] of disks) {
          if (lineage === undefined || (disk === diskOf(proc.machine, plan.index) && !proc.machine.isCorrupt)) continue
          for (const { change } of oracle.changesOf(lineage, asked.log.last.index)) removed.add(change.id)
        }
        for (const { run, kind, state, change } of sim.calls) {
          const final = sim.runsOf(run.plan.index)[0]?.lineage as LineageId
          if (!run.discardsCommands || state !== 'done' || kind === 'feed' || run.oracle.includes(final, change.id)) continue
          if (!removed.has(change.id))
            return fail(`change ${change.id}, acknowledged at ${run.name}, is missing, although no directory that had it was removed`)
          sim.tally('acknowledged changes in removed directories')
        }
      },
    }
  },
}

/** Whether the lineage has committed another entry at that index. Only restored volumes can then have acknowledged this one. */
function isOverruled(oracle: GroupOracle, lineage: LineageId, entry: SeenEntry): boolean {
  const committed = oracle.lineages.get(lineage)?.committed.get(entry.index)
  return !oracle.isRestored && committed !== undefined && committed !== entry
}
