import { createGroups, type Group, groupKey, type Groups, type LineageId, type LogStore } from '@mosaik/raft'
import type { InvariantSpec } from '../../watched-run.ts'
import { DiskRegisterMachine, FIRST_RELEASE, type ModelFile, type Release } from '../actors/disk-register.ts'
import {
  type RegisterChange,
  RegisterMachine,
  type RegisterObserver,
  type RegistersState,
  type RegisterReply,
  type RegisterQueryResult,
} from '../actors/register.ts'
import type { GroupPlan, GroupsPlan } from '../plan/types.ts'
import { consensusOf } from './consensus.ts'
import { DiskFaults } from './disk-faults.ts'
import { diskLog, diskOf, followGroup, groupEventText } from './lifecycle.ts'
import { LostReplicas } from './lost-replicas.ts'
import { type MemberCall, type MemberMachine, type MemberProcess, type MemberProbe, MemberRun, MembersSim } from './members-sim.ts'

/** The callbacks through which an invariant observes members that run the simulation's register state machine. */
export interface RegisterProbe extends MemberProbe {
  /** A state machine has captured its state for a snapshot. */
  onTaken?(run: RegisterRun, state: RegistersState): void
  onInstall?(run: RegisterRun, state: RegistersState): void
  onRead?(reading: RegisterReading): void
  /** The volume of a stopped machine has returned to an earlier copy. */
  onRestored?(machine: MemberMachine): void
}

/** What the members learn from the bad days of `bad-days/`, and report to them. */
export interface BadDayHooks {
  readonly migrations:
    | { releaseOf(machine: MemberMachine): Release; onMigrating(run: RegisterRun): void; onFailed(run: RegisterRun): void }
    | undefined
  readonly stuckEntry:
    | {
        readonly reject: string | undefined
        readonly hasStruck: boolean
        onApplying(run: RegisterRun, index: number): void
        beforeRunningAlone(run: RegisterRun): void
      }
    | undefined
}

export type RegisterInvariant = InvariantSpec<GroupsSim, RegisterProbe>

export interface RegisterCall extends MemberCall {
  readonly run: RegisterRun
  readonly change: RegisterChange
  reply: RegisterReply | undefined
}

/** The record of one completed query. */
export interface RegisterReading {
  readonly run: RegisterRun
  readonly key: number
  readonly isStrong: boolean
  readonly calledAt: number
  readonly endedAt: number
  readonly index: number
  readonly seen: RegisterQueryResult
  readonly lineage: LineageId | undefined
  readonly member: string
}

/** A member whose state machine is a `RegisterMachine`. */
export class RegisterRun extends MemberRun {
  declare readonly plan: GroupPlan
  declare group: Group<RegisterChange, number, RegisterQueryResult, RegisterReply>
  readonly machine: RegisterMachine
  /** The same machine in its file, if the plan has it on disk. */
  readonly onDisk: DiskRegisterMachine | undefined
  readonly file: ModelFile
  readonly release: Release
  /** Whether a call of `upgrade()` is pending. */
  isUpgrading = false
  readonly #sim: GroupsSim

  constructor(sim: GroupsSim, proc: MemberProcess, plan: GroupPlan, inner: LogStore | undefined) {
    super(sim, proc, plan, inner)
    const observer: RegisterObserver = {
      lineage: () => this.lineage,
      applied: (change, reply, context, chain) => this.onApplied({ change, reply, chain }, context),
      taken: (state) => sim.notify((probe) => probe.onTaken?.(this, state)),
      installed: (state) => this.#onInstalled(sim, state),
    }
    this.machine = new RegisterMachine(observer, sim.plan.usesTime)
    const { onDisk } = sim.plan
    this.#sim = sim
    this.file = sim.fileOn(diskOf(proc.machine, plan.index))
    this.release = sim.badDays?.migrations?.releaseOf(proc.machine) ?? FIRST_RELEASE
    const traits = {
      release: this.release,
      hasVerdicts: sim.badDays?.migrations !== undefined,
      hasChecks: sim.badDays !== undefined,
      onApplying: (index: number) => sim.badDays?.stuckEntry?.onApplying(this, index),
      onMigrating: () => sim.badDays?.migrations?.onMigrating(this),
    }
    this.onDisk = onDisk && new DiskRegisterMachine(this.machine, this.file, new DiskFaults(sim, this, onDisk), traits)
  }

  /** Whether a verdict has let a migration stand that this member's release lacks, or cannot run. */
  get lacksRules(): boolean {
    const highest = this.release.rulesVersion - Number(this.release.isBroken)
    const entries = [...this.oracle.lineages.values()].flatMap(({ entries: byIndex }) => [...byIndex.values()].flat())
    const later = entries.filter(({ data }) => data.kind === 'rules' && data.version > highest).map(({ index }) => index)
    return entries.some(({ data }) => data.kind === 'verdict' && data.failure === undefined && later.includes(data.of))
  }

  /** Whether the world has given the member, or for a client any member, a reason to refuse queries at once. */
  get mayLackState(): boolean {
    const runs = this.isClient ? this.#sim.runs : [this]
    return this.mayBeRejected || runs.some(({ file }) => file.wasDamaged === true)
  }

  override get mayBeRejected(): boolean {
    return this.#sim.badDays?.stuckEntry?.hasStruck === true
  }

  override get mayFail(): boolean {
    return super.mayFail || (this.#sim.badDays?.migrations !== undefined && this.lacksRules)
  }

  override get mayHaveOwnRoot(): boolean {
    return this.file.isInstallCut === true
  }

  override get isOnDisk(): boolean {
    return this.onDisk !== undefined
  }

  override get discardsCommands(): boolean {
    return !this.plan.resubmit
  }

  override get isReopening(): boolean {
    const groups = this.proc.top as Groups
    // A member with a damaged state has failed too, but it keeps its store open.
    const stopped = groups.failures?.().filter(({ needsRestart }) => needsRestart !== undefined) ?? []
    return this.isOnDisk && [stopped, groups.describe()].every((list) => list.some(({ id }) => id === this.group.id))
  }

  get digest(): number {
    return this.machine.chain
  }

  #onInstalled(sim: GroupsSim, state: RegistersState): void {
    this.applied = { index: state.index, offset: state.offset }
    sim.notify((probe) => probe.onInstall?.(this, state))
  }
}

/** The simulation of groups that replicate an array of registers. */
export class GroupsSim extends MembersSim<RegisterRun, RegisterProbe> {
  readonly plan: GroupsPlan
  readonly calls: RegisterCall[] = []
  readonly readings: RegisterReading[] = []
  /** Set before the first process starts, if the plan has bad days. */
  badDays: BadDayHooks | undefined
  readonly lostReplicas: LostReplicas = new LostReplicas(this.world)
  readonly #files = new Map<string, ModelFile>()

  constructor(plan: GroupsPlan, onLine?: (line: string) => void) {
    super(`groups ${plan.seed}`, plan, onLine)
    this.plan = plan
  }

  fileOn(disk: string): ModelFile {
    return this.#files.getOrInsertComputed(disk, () => ({}))
  }

  enter(proc: MemberProcess): Groups {
    if (proc.machine.plan.client !== undefined) this.lostReplicas.watch(proc.endpoint)
    const reject = this.badDays?.stuckEntry?.reject
    const groups = createGroups(proc.discovery, { quorum: 1, ...(reject !== undefined && { reject }) })
    for (const plan of this.plan.groups) this.#join(groups, proc, plan)
    return groups
  }

  #join(groups: Groups, proc: MemberProcess, plan: GroupPlan): void {
    const run = new RegisterRun(this, proc, plan, diskLog(this, proc, plan.index))
    const { onDisk } = this.plan
    const options = {
      key: groupKey(`registers ${plan.index}`),
      consensus: consensusOf(plan),
      storage: run.store,
      preference: proc.machine.plan.preference,
      retention: { entries: plan.retention },
      resubmit: plan.resubmit,
      ...(onDisk && { ...(proc.machine.sizing ?? { replicas: onDisk.replicas, quorum: onDisk.quorum }), sync: { fetchBatchSize: 2 } }),
      ...(proc.machine.moved.has(plan.index) && { existing: true }),
    }
    this.runs.push(run)
    if (run.isClient) return void this.#followClient(run, groups.join({ ...options, machine: run.onDisk ?? run.machine, copy: false }))
    run.group =
      run.onDisk === undefined ? groups.join({ ...options, machine: run.machine }) : groups.join({ ...options, machine: run.onDisk })
    followGroup(this, run, () => this.badDays?.migrations?.onFailed(run))
  }

  /** Gives a client's handle what the actors and faults use of a member's. */
  async #followClient(run: RegisterRun, client: Pick<RegisterRun['group'], 'events'>): Promise<void> {
    run.group = Object.assign(client as RegisterRun['group'], { transferLeadership: async () => {} })
    for await (const event of client.events()) {
      this.log(`${run.name}: ${groupEventText(this, event)}`)
      if (event.type === 'lineage') Object.assign(client, { lineage: event.lineage })
    }
  }
}
