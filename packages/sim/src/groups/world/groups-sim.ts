import { createGroups, type Group, groupKey, type Groups, type LineageId, type LogStore } from '@mosaik/raft'
import type { Promised } from '../../watched-run.ts'
import { type Change, Registers, type RegistersState, type Reply, type Seen } from '../actors/register.ts'
import type { GroupPlan, GroupsPlan } from '../plan/types.ts'
import { consensusOf } from './consensus.ts'
import { diskLog, follow } from './lifecycle.ts'
import { type Call, type Life, type MemberProbe, MemberRun, MembersSim } from './members-sim.ts'

/** What an invariant is told of members whose machines are registers. */
export interface Probe extends MemberProbe {
  /** The machine was asked for its state. */
  onTaken?(run: RegisterRun, state: RegistersState): void
  onInstall?(run: RegisterRun, state: RegistersState): void
  onRead?(reading: Reading): void
}

export type Invariant = Promised<GroupsSim, Probe>

export interface RegisterCall extends Call {
  readonly run: RegisterRun
  readonly change: Change
  reply: Reply | undefined
}

/** One answered query. */
export interface Reading {
  readonly run: RegisterRun
  readonly key: number
  readonly isStrong: boolean
  readonly calledAt: number
  readonly endedAt: number
  readonly index: number
  readonly seen: Seen
  readonly lineage: LineageId | undefined
  readonly member: string
}

/** A member whose machine is registers. */
export class RegisterRun extends MemberRun {
  declare readonly plan: GroupPlan
  declare group: Group<Change, number, Seen, Reply>
  readonly machine: Registers

  constructor(sim: GroupsSim, life: Life, plan: GroupPlan, inner: LogStore | undefined) {
    super(sim, life, plan, inner)
    this.machine = new Registers({
      lineage: () => this.lineage,
      applied: (change, reply, context, chain) => this.onApplied({ change, reply, chain }, context),
      taken: (state) => sim.tell((probe) => probe.onTaken?.(this, state)),
      installed: (state) => this.#onInstalled(sim, state),
    })
  }

  get digest(): number {
    return this.machine.chain
  }

  #onInstalled(sim: GroupsSim, state: RegistersState): void {
    this.applied = { index: state.index, offset: state.offset }
    sim.tell((probe) => probe.onInstall?.(this, state))
  }
}

/** Members that hold registers. */
export class GroupsSim extends MembersSim<RegisterRun, Probe> {
  readonly plan: GroupsPlan
  readonly calls: RegisterCall[] = []
  readonly readings: Reading[] = []

  constructor(plan: GroupsPlan, onLine?: (line: string) => void) {
    super(`groups ${plan.seed}`, plan, onLine)
    this.plan = plan
  }

  enter(life: Life): Groups {
    const groups = createGroups(life.discovery)
    for (const plan of this.plan.groups) this.#join(groups, life, plan)
    return groups
  }

  #join(groups: Groups, life: Life, plan: GroupPlan): void {
    const run = new RegisterRun(this, life, plan, diskLog(this, life, plan.index))
    run.group = groups.join({
      key: groupKey(`registers ${plan.index}`),
      machine: run.machine,
      consensus: consensusOf(plan),
      storage: run.store,
      preference: life.machine.plan.preference,
      retention: { entries: plan.retention },
      resubmit: plan.resubmit,
    })
    this.runs.push(run)
    follow(this, run)
  }
}
