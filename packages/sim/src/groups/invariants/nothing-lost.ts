import type { Index, LineageId } from '@mosaik/raft'
import type { MemberMachine, MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'
import type { Goal } from './liveness.ts'

const RULE =
  'the application has what succeeded in the history that goes on, or is told all of it where a history gives way without `resubmit` (docs/consistency.md, promise 5)'

/** A member has gone from a history that has ended to another one, and has told its application so. */
interface LineageSwitch {
  readonly run: MemberRun
  readonly from: LineageId
  readonly to: LineageId
  /** Its machine had everything of `from` up to here. */
  readonly upTo: Index
  /** Changes that the event named. */
  readonly told: ReadonlySet<number>
  /** The event offered all that the machine held. */
  readonly hasState: boolean
  /** How often the disk of its machine had been replaced. */
  readonly wiped: number
}

/**
 * What was acknowledged has been applied in the history that goes on, or was held only by processes and disks that are gone. A member that
 * does not propose again what its history held tells its application all of it instead.
 */
export const nothingLost: MemberInvariant = {
  name: 'no-silent-loss',
  rule: RULE,
  watch: (sim) => {
    const passages: LineageSwitch[] = []
    /** How far each member's machine was in each history. */
    const reached = new WeakMap<MemberRun, Map<LineageId, Index>>()
    const reach = (run: MemberRun, lineage: LineageId | undefined, index: Index): void => {
      if (lineage === undefined) return
      const known = reached.get(run) ?? new Map<LineageId, Index>()
      reached.set(run, known.set(lineage, Math.max(index, known.get(lineage) ?? 0)))
    }
    return {
      onOpened: (run) => reach(run, run.lineage, run.asked.snapshot?.index ?? 0),
      onSnapshot: (run, { lineage, index }) => reach(run, lineage.id, index),
      onApply: (run, { entry }) => reach(run, run.lineage, entry.index),
      onEvent: (run, event) => {
        if (event.type !== 'superseded') return
        const told = new Set(event.entries.map(({ command }) => (command as { readonly id: number }).id))
        const upTo = reached.get(run)?.get(event.lineage) ?? 0
        const hasState = !event.complete && event.state !== undefined
        passages.push({ run, from: event.lineage, to: event.by, upTo, told, hasState, wiped: run.proc.machine.wiped })
      },
      lacking: () => {
        for (const { run, kind, state, change } of sim.calls) {
          if (state !== 'done' || kind === 'feed') continue
          const problem = problemOf(sim, run, change.id, passages)
          if (problem !== undefined) return `change ${change.id}, acknowledged at ${run.name}, is not in the state, ${problem}`
        }
        return undefined
      },
    }
  },
}

/** It may take a moment until what an ended history held has been proposed again. */
export const allArrives: Goal = { name: nothingLost.name, rule: RULE, missing: (sim) => sim.ask((probe) => probe.lacking?.()) }

function problemOf(sim: MembersSim, { oracle, plan }: MemberRun, id: number, passages: readonly LineageSwitch[]): string | undefined {
  const goesOn = sim.runsOf(plan.index)[0]?.lineage
  const places = oracle.places.get(id) ?? []
  if (goesOn === undefined || oracle.refused.has(id) || oracle.includes(goesOn, id)) return undefined
  for (const passage of passages) {
    const { run, from, to, upTo, told, hasState } = passage
    if (run.oracle !== oracle) continue
    // Once it is there, what becomes of it is for those who go on from there.
    if (oracle.includes(to, id)) continue
    const hadIt = places.some(({ entry }) => entry.index <= upTo && oracle.isCommittedIn(from, entry))
    if (!hadIt || (hasState && !told.has(id))) continue
    const [here, there] = [from.slice(0, 8), to.slice(0, 8)]
    if (!plan.resubmit && !told.has(id)) return `and ${run.name} did not tell of it when it went from ${here} to ${there}`
    if (plan.resubmit && isThere(passage)) return `and ${run.name}, which brought it from ${here} to ${there}, still has it`
  }
  return undefined
}

/** The process that took it along still runs, or its disk is in use. */
function isThere({ run: { proc }, wiped }: LineageSwitch): boolean {
  const { machine }: { readonly machine: MemberMachine } = proc
  return proc.isOpen || (machine.plan.durable && machine.wiped === wiped && machine.proc?.isOpen === true)
}
