import type { Index, LineageId } from '@mosaik/raft'
import { diskOf } from '../world/lifecycle.ts'
import type { MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'
import type { Goal } from './liveness.ts'
import { changesSetAside } from './set-aside.ts'

const RULE =
  'every successful command is in the surviving lineage or, without `resubmit`, is reported to the application or set aside when its lineage ends (docs/consistency.md, promise 5)'

/** A member's move from an ended lineage to another one, as reported by its `superseded` event. */
interface LineageSwitch {
  readonly run: MemberRun
  readonly from: LineageId
  readonly to: LineageId
  /** The last log index of the ended lineage (`from`) that the member's state machine had applied. */
  readonly upTo: Index
  /**
   * Ids of the commands that the member reported to its application when its lineage ended, in the `superseded` event.
   */
  readonly told: ReadonlySet<number>
  /** Whether the `superseded` event included the state machine's whole state. One on disk has it in a file. */
  readonly hasState: boolean
  /** The disk on which the member has switched lineages. */
  readonly disk: string
}

/**
 * Checks that every acknowledged change is applied in the lineage that survives a merge. To achieve that, members
 * resubmit the commands of their ended lineage to the surviving one. There are two exceptions:
 * - A change may be lost if all processes and disks that held it are gone.
 * - If resubmission is turned off, a member must instead report all those commands to its application.
 *
 * A change that a machine on disk has applied needs more: while that disk lasts, the change must be in an event or in a
 * file that was set aside, even if the member has crashed or has reported nothing.
 */
export const nothingLost: MemberInvariant = {
  name: 'no-silent-loss',
  rule: RULE,
  watch: (sim) => {
    const passages: LineageSwitch[] = []
    /** The highest index that each member has applied in each lineage. */
    const reached = new Map<MemberRun, Map<LineageId, Index>>()
    /** The disk on which each member opened its store. */
    const disks = new Map<MemberRun, string>()
    const reach = (run: MemberRun, lineage: LineageId | undefined, index: Index): void => {
      if (lineage === undefined) return
      const known = reached.get(run) ?? new Map<LineageId, Index>()
      reached.set(run, known.set(lineage, Math.max(index, known.get(lineage) ?? 0)))
    }
    /** The lineages in which each member has started over, with the index that it had applied then. */
    const startedOver = new Map<MemberRun, Map<LineageId, Index>>()
    /** Whether a later process of the machine has started over before it had applied the change again. Its kept log then has the change. */
    const isOnlyInKeptLog = ({ proc }: MemberRun, id: number, lineage: LineageId): boolean =>
      startedOver.entries().some(([later, applied]) => {
        const upTo = applied.get(lineage)
        return later.proc !== proc && later.proc.machine === proc.machine && upTo !== undefined && !hasApplied(later, id, lineage, upTo)
      })
    const problemOnDisk = ({ oracle }: MemberRun, id: number, aside: ReadonlySet<number>): string | undefined => {
      if (aside.has(id) || passages.some(({ told }) => told.has(id))) return undefined
      for (const [run, lineages] of reached) {
        const { machine } = run.proc
        // A machine that is off still has its state.
        if (run.oracle !== oracle || disks.get(run) !== diskNow(run) || machine.isCorrupt || machine.proc?.isOpen !== true) continue
        const isInState = ([lineage, upTo]: [LineageId, Index]): boolean =>
          hasApplied(run, id, lineage, upTo) && !isOnlyInKeptLog(run, id, lineage)
        if (lineages.entries().some(isInState))
          return `and is neither in an event nor set aside, although ${run.name} had applied it and has kept its disk`
      }
      return undefined
    }
    return {
      onOpened: (run) => {
        disks.set(run, diskNow(run))
        reach(run, run.lineage, run.asked.snapshot?.index ?? 0)
      },
      onReset: (run) => {
        const { lineage } = run
        const applied = startedOver.get(run) ?? new Map<LineageId, Index>()
        if (lineage !== undefined) startedOver.set(run, applied.set(lineage, reached.get(run)?.get(lineage) ?? 0))
      },
      onSnapshot: (run, { lineage, index }) => reach(run, lineage.id, index),
      onApply: (run, { entry }) => reach(run, run.lineage, entry.index),
      onEvent: (run, event) => {
        if (event.type !== 'superseded') return
        const told = new Set(event.entries.map(({ command }) => (command as { readonly id: number }).id))
        const upTo = reached.get(run)?.get(event.lineage) ?? 0
        const hasState = !event.complete && (event.state ?? event.path) !== undefined
        passages.push({ run, from: event.lineage, to: event.by, upTo, told, hasState, disk: diskNow(run) })
      },
      lacking: () => {
        const aside: Set<number>[] = []
        for (const { run, kind, state, change } of sim.calls) {
          if (state !== 'done' || kind === 'feed' || !isMissing(sim, run, change.id)) continue
          const problem =
            problemOf(run, change.id, passages) ??
            (run.isOnDisk ? problemOnDisk(run, change.id, (aside[run.plan.index] ??= changesSetAside(sim, run))) : undefined)
          if (problem !== undefined)
            return `change ${change.id}, acknowledged at ${run.name}, is missing from the surviving lineage, ${problem}`
        }
        return undefined
      },
    }
  },
}

/**
 * The `nothingLost` check as a liveness goal: it only has to pass eventually. After a lineage has ended, its members
 * need time to resubmit its commands to the surviving lineage, and those commands are missing until then.
 */
export const allArrives: Goal = { name: nothingLost.name, rule: RULE, missing: (sim) => sim.ask((probe) => probe.lacking?.()) }

function isMissing(sim: MembersSim, { oracle, plan }: MemberRun, id: number): boolean {
  const goesOn = sim.runsOf(plan.index)[0]?.lineage
  return goesOn !== undefined && !oracle.refused.has(id) && !oracle.includes(goesOn, id)
}

function hasApplied({ oracle }: MemberRun, id: number, lineage: LineageId, upTo: Index): boolean {
  return oracle.places.get(id)?.some(({ entry }) => entry.index <= upTo && oracle.isCommittedIn(lineage, entry)) === true
}

function problemOf({ oracle, plan }: MemberRun, id: number, passages: readonly LineageSwitch[]): string | undefined {
  for (const passage of passages) {
    const { run, from, to, upTo, told, hasState } = passage
    if (run.oracle !== oracle) continue
    // The write `id` is missing at the end of the run. This loop looks for a member that lost it while moving from one
    // lineage (`from`) to another (`to`).
    //
    // If `to` includes the write, this member is not to blame. The write survived the move, and keeping it was then up
    // to the members of `to`.
    if (oracle.includes(to, id)) continue
    const hadIt = hasApplied(run, id, from, upTo)
    if (!hadIt || (hasState && !told.has(id))) continue
    const [here, there] = [from.slice(0, 8), to.slice(0, 8)]
    if (!plan.resubmit && !told.has(id)) return `and ${run.name} did not report the change when moving from lineage ${here} to ${there}`
    if (plan.resubmit && isThere(passage))
      return `although ${run.name} had the change when moving from lineage ${here} to ${there} and should have resubmitted it`
  }
  return undefined
}

/**
 * Whether a member that switched lineages still has its data. It does if its process is still running, or if a later
 * process runs on the same disk.
 */
function isThere({ run, disk }: LineageSwitch): boolean {
  const { isOpen, machine } = run.proc
  return isOpen || (machine.plan.durable && diskNow(run) === disk && machine.proc?.isOpen === true)
}

function diskNow({ proc, plan }: MemberRun): string {
  return diskOf(proc.machine, plan.index)
}
