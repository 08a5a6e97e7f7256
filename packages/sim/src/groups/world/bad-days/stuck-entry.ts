import type { Index } from '@mosaik/raft'
import type { Draw } from '../../../draw.ts'
import type { GroupsSim, RegisterRun } from '../groups-sim.ts'
import { crashMember, startMember } from '../lifecycle.ts'
import { elapse, InjectedError, type MemberMachine } from '../members-sim.ts'
import type { SeenEntry } from '../oracle.ts'

/** Number of times that a killed process starts again by itself before the operator acts. */
const RESTARTS = { min: 0, max: 3 }

/** Makes one command end each process that applies it, until an operator starts all members with `MOSAIK_REJECT_ENTRY`. */
export class StuckEntry {
  /** The value of `MOSAIK_REJECT_ENTRY` for the processes that start now. */
  reject: string | undefined
  readonly #sim: GroupsSim
  readonly #draw: Draw
  readonly #dueAt: number
  #entry: SeenEntry | undefined
  /** The only machine on which the command is fatal, as with a smaller heap. Undefined if it is so on all. */
  #victim: MemberMachine | undefined
  #restarts: number
  #isLifted = false
  /** Number of killed processes that the operator has yet to look at. */
  #incidents = 0

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('stuck entry')
    this.#dueAt = this.#draw.float(1_500, sim.plan.safetyMs / 2)
    this.#restarts = this.#draw.int(RESTARTS.min, RESTARTS.max)
  }

  /** Whether the world has made a command fatal, so that members may stop applying, and its call may fail. */
  get hasStruck(): boolean {
    return this.#entry !== undefined
  }

  missing(): string | undefined {
    return this.#incidents > 0 ? 'the operator has yet to reject the stuck entry' : undefined
  }

  /** Called before a member applies a command. Throws if that ends its process. */
  onApplying(run: RegisterRun, index: Index): void {
    const sim = this.#sim
    const entry = run.asked.log.at(index)
    if (entry === undefined || run.proc.state !== 'running') return this.#spareLeaving(run, entry)
    if (this.#entry === undefined && sim.phase === 'safety' && sim.now >= this.#dueAt && entry.applied.length === 0) {
      this.#entry = entry
      this.#victim = this.#draw.chance(0.3) ? run.proc.machine : undefined
      sim.log(`the entry at index ${index} is fatal on ${this.#victim?.plan.label ?? 'all machines'}`)
    }
    if (!this.#isFatal(run, entry)) return
    crashMember(sim, run.proc, false)
    this.#incidents++
    void this.#attend(run, `${run.lineage}-${entry.term}-${index}`).finally(() => this.#incidents--)
    throw new InjectedError('the command has ended the process')
  }

  /**
   * Called before the operator restarts a member without the others. If it has yet to fetch their checkpoint, it would reject an entry
   * that they have applied. So the operator removes the variable, as the manual advises, and gives the victim more memory.
   */
  beforeRunningAlone({ file }: RegisterRun): void {
    if (this.#victim === undefined || this.reject === undefined || (file.saved?.state.index ?? 0) >= (this.#entry?.index ?? 0)) return
    this.#sim.log('remove MOSAIK_REJECT_ENTRY')
    this.reject = undefined
    this.#isLifted = true
  }

  #isFatal({ proc }: RegisterRun, entry: SeenEntry | undefined): boolean {
    return entry !== undefined && entry === this.#entry && !this.#isLifted && (this.#victim ?? proc.machine) === proc.machine
  }

  /** A process that is closing is awaited by other parts of the world, so the command only fails its member. */
  #spareLeaving(run: RegisterRun, entry: SeenEntry | undefined): void {
    if (this.#isFatal(run, entry)) throw new InjectedError('the command has ended the member')
  }

  async #attend(run: RegisterRun, name: string): Promise<void> {
    const sim = this.#sim
    await elapse(sim, this.#draw.around(300))
    if (this.#victim !== undefined) await this.#awaitCheckpoint(run)
    else if (this.#restarts-- > 0) return await startMember(sim, run.proc.machine)
    if (this.reject === name || this.#isLifted) return await startMember(sim, run.proc.machine)
    sim.log(`stop all members, and start each with MOSAIK_REJECT_ENTRY=${name}`)
    sim.tally(this.#victim === undefined ? 'rejected entries' : 'rejections of an entry that others have passed')
    this.reject = name
    const members = sim.open.filter(({ machine }) => machine.plan.client === undefined)
    for (const proc of members) crashMember(sim, proc, false)
    for (const { machine } of [...members, run.proc]) await startMember(sim, machine)
  }

  /**
   * Waits until two other members have the entry in their checkpoints. Otherwise the group would reject an entry that
   * has been applied, as the manual warns, and the invariants know no such history. Without those checkpoints, the victim gets more memory.
   */
  async #awaitCheckpoint({ plan, lineage }: RegisterRun): Promise<void> {
    const sim = this.#sim
    const index = this.#entry?.index ?? 0
    for (let waited = 0; waited < 4_000; waited += 100) {
      const passed = sim.runsOf(plan.index).filter((run) => run.lineage === lineage && (run.file.saved?.state.index ?? 0) >= index)
      if (passed.length >= 2) return
      await elapse(sim, 100)
    }
    this.#isLifted = true
  }
}
