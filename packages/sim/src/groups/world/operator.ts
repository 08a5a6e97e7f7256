import type { LineageId } from '@mosaik/raft'
import type { Draw } from '../../draw.ts'
import { bondsUp, describeMember } from '../invariants/liveness.ts'
import type { GroupPlan } from '../plan/types.ts'
import type { GroupsSim, RegisterRun } from './groups-sim.ts'
import { crashMember, moveAway, startMember } from './lifecycle.ts'
import { commandsOfLog } from './lineage-model.ts'
import { elapse } from './members-sim.ts'

const POLL_MS = 250
/** Time for which a group must ask for the same step before the operator takes it, in ms. */
const PATIENCE_MS = 3_000
/** Maximum number of steps for one group. After those, the operator gives up, and the run misses its goals. */
const MAX_STEPS = 8
const IN_CONFLICT = 'is in conflict'
const RULE = 'old members without a command of their own join the recovered lineage (docs/protocol/groups.md, conflicts)'

type Advice = 'choose a side' | 'recover'
type Conflict = [RegisterRun, RegisterRun]

/**
 * An operator who does what the members' messages ask for, once the faults have healed and all machines run. The operator ends a
 * conflict by moving one side's directories away, and calls `recover()` for a majority that is gone for good.
 */
export class GroupOperator {
  /** When the operator has last acted, in virtual ms. The goals get their whole time again after each step. */
  actedAt = 0
  readonly #sim: GroupsSim
  readonly #draw: Draw

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('operator')
  }

  begin(): void {
    for (const plan of this.#sim.plan.groups) void this.#attend(plan)
  }

  async #attend(plan: GroupPlan): Promise<void> {
    const sim = this.#sim
    let advice: Advice | undefined
    let since = sim.now
    for (let steps = 0; steps < MAX_STEPS && !sim.isResting;) {
      await elapse(sim, POLL_MS)
      const before = advice
      advice = this.#adviceFor(plan)
      if (advice === undefined || advice !== before) since = sim.now
      if (sim.now - since < PATIENCE_MS) continue
      steps++
      if (advice === 'recover') this.#recover(plan)
      else await this.#choose(plan)
      since = this.actedAt = sim.now
    }
  }

  #adviceFor(plan: GroupPlan): Advice | undefined {
    const sim = this.#sim
    if (sim.machines.some(({ proc }) => proc?.state !== 'running') || bondsUp.missing(sim) !== undefined) return undefined
    const runs = sim.runsOf(plan.index)
    if (!plan.resubmit && conflictsAmong(runs).length > 0) return 'choose a side'
    const isStuck = !runs.some(({ group }) => group.isLeader) && runs.some((run) => says(run, 'recover()'))
    return isStuck && this.#mayLackMajority(plan) ? 'recover' : undefined
  }

  /** Whether the manual lets the group wait for `recover()` while all machines run. Any other wait must end by itself. */
  #mayLackMajority({ index, resubmit }: GroupPlan): boolean {
    const { plan, machines, oracles, runs } = this.#sim
    const hasLostDirectory = machines.some(({ wiped, moved }) => wiped > 0 || moved.has(index))
    // Voters whose restored logs are contradicted, and have no command of their own, rejoin as new members.
    const hasLostVoter = oracles[index]?.isRewritten === true && runs.some(({ hasStartedOver }) => hasStartedOver)
    const awaitsDisks = !resubmit || (plan.onDisk?.quorum ?? 1) > 1
    return awaitsDisks && (hasLostDirectory || hasLostVoter || oracles[index]?.isForced === true || plan.onDisk?.resizes === true)
  }

  /** Keeps one side of a conflict, usually one that serves. Stops the other side's members, and starts them empty, with `existing`. */
  async #choose({ index }: GroupPlan): Promise<void> {
    const sim = this.#sim
    const runs = sim.runsOf(index)
    const needless = runs.find((run) => says(run, IN_CONFLICT) && runs.some((other) => other.group.isLeader && couldJoin(run, other)))
    if (needless !== undefined) return sim.fail('conflicts-are-real', RULE, describeMember(sim, needless))
    const sideOf = ({ lineage }: RegisterRun): RegisterRun[] => runs.filter((run) => run.lineage === lineage)
    const prefersServing = this.#draw.chance(0.75)
    const rank = (run: RegisterRun): number =>
      sideOf(run).every(({ proc }) => proc.machine.plan.preference === 'observer') ? 2 : Number(prefersServing && !isLed(run))
    const [keeper, rival] = this.#draw.some(this.#draw.pick(conflictsAmong(runs)), 2).toSorted((a, b) => rank(a) - rank(b)) as Conflict
    const side = sideOf(rival)
    sim.log(`the operator keeps the side of ${keeper.name}, and gives up that of ${rival.name}`)
    sim.tally('conflicts that the operator has ended')
    for (const { proc } of side) crashMember(sim, proc, false)
    for (const { proc } of side) moveAway(sim, proc.machine, index)
    for (const { proc } of side) await startMember(sim, proc.machine)
  }

  #recover({ index }: GroupPlan): void {
    const sim = this.#sim
    sim.tally('recoveries that a message has asked for')
    for (const run of sim.runsOf(index).filter((each) => says(each, 'recover()'))) forceRecoveryAt(sim, run)
  }
}

export function forceRecoveryAt(sim: GroupsSim, run: RegisterRun): void {
  sim.log(`recover() at ${run.name}`)
  run.oracle.isForced = true
  run.group.recover().catch(() => {}) // it may lack its quorum
}

/** Returns each member whose message reports a conflict, paired with each member that the message names. */
function conflictsAmong(runs: readonly RegisterRun[]): Conflict[] {
  return runs.flatMap((run) => {
    // Two sides that both serve miss nothing, and only warn.
    const messages = isLed(run) ? run.proc.machine.warnings : [run.group.status().missing ?? '']
    const isNamed = (other: RegisterRun): boolean =>
      messages.some((text) => text.includes(IN_CONFLICT) && text.includes(other.proc.peerId)) && (!isLed(run) || isLed(other))
    return runs.filter((other) => (other.lineage ?? run.lineage) !== run.lineage && isNamed(other)).map((other): Conflict => [run, other])
  })
}

/** Whether the lineage of `other` is a child of that of `run`, and has all commands of its log. */
function couldJoin({ oracle, lineage, asked }: RegisterRun, other: RegisterRun): boolean {
  const child = oracle.lineages.get(other.lineage as LineageId)
  if (lineage === undefined || child?.parent !== lineage) return false
  return commandsOfLog(oracle, lineage, asked.log).every((entry) => oracle.isCommittedIn(child.id, entry))
}

function isLed({ group }: RegisterRun): boolean {
  return group.leader !== undefined
}

function says({ group }: RegisterRun, text: string): boolean {
  return group.status().missing?.includes(text) === true
}
