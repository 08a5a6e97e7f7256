import type { Draw } from '../draw.ts'
import type { OperationsCluster, ClusterMachine, Process, ProcessRole } from './cluster.ts'
import type { Load } from './load.ts'
import { versionText } from './oracle/calls.ts'
import { describePlan } from './plan.ts'
import type { Deployment, Ending, Interruption, Operation } from './plan.ts'
import type { ObservedReplica } from './replica.ts'
import type { OperationsRun } from './run.ts'

/**
 * Maximum time for the system to stabilize once faults have ended, in ms. It allows twice the time needed to redial a
 * peer, wait out the recovery timeout and complete a merge.
 */
const SETTLE_MS = 120_000
/**
 * Time in ms that the simulated operator waits in two situations: for a new process to come online during a fault, and
 * for a stuck group to resume before the operator calls `recover()`.
 */
const SHORT_TIMEOUT_MS = 6_000
const MAX_STALL_MS = 2_500

type Of<Type extends Operation['type']> = Extract<Operation, { type: Type }>

const isOnline = ({ replicas }: Process): boolean => replicas.every(({ handle }) => handle.isOnline)

/** The simulated operator, which carries out the deployments, partitions and other operations of a test scenario. */
export class Operator {
  readonly #run: OperationsRun
  readonly #cluster: OperationsCluster
  readonly #load: Load
  readonly #draw: Draw
  /** Machines that were removed by scaling down. They return with their key and disk when the system is scaled up. */
  #parked: ClusterMachine[] = []

  constructor(run: OperationsRun, cluster: OperationsCluster, load: Load) {
    this.#run = run
    this.#cluster = cluster
    this.#load = load
    this.#draw = run.draw.under('operator')
  }

  /**
   * Starts the initial processes together. If the test scenario says so, they are paused at random, as on an overloaded
   * machine.
   */
  async launch(): Promise<void> {
    const { writers, readers, storage, stallsAtStart } = this.#run.plan.system
    const roles = [...Array<ProcessRole>(writers).fill('writer'), ...Array<ProcessRole>(readers).fill('reader')]
    const stalls: Promise<void>[] = []
    for (const [i, role] of roles.entries()) {
      const process = await this.#cluster.start(this.#createMachine(role, i === 0 && storage === 'mixed' ? true : undefined))
      if (stallsAtStart) stalls.push(this.#stall(process))
      this.#load.write(this.#draw.int(0, 1), role === 'writer' && !stallsAtStart ? [process] : [])
      await this.#run.pass(this.#draw.int(0, 100))
    }
    await Promise.all(stalls)
    await this.settle()
  }

  async perform(operation: Operation): Promise<void> {
    this.#run.log(`== ${describePlan(operation)}`)
    if (operation.type === 'idle') return this.#run.pass(operation.ms)
    if (operation.type === 'sleep') await this.#sleep(operation)
    else if (operation.type === 'partition') await this.#partition(operation)
    else await this.#deploy(operation)
    if (this.#draw.chance(0.75)) await this.settle()
  }

  /**
   * Waits until all replicas are online in one lineage that accepts a write. Does nothing in a system without writers.
   */
  async settle(): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    const isUnited = (): boolean =>
      cluster.running.every(isOnline) &&
      this.#byCollection().every((all) => new Set(all.map(({ handle }) => handle.group.lineage)).size === 1)
    if (cluster.writers.length === 0) return
    let isSettled = false
    let isProbing = false
    const probe = async (): Promise<void> => {
      isProbing = true
      const answers = await Promise.all(cluster.writers.map((writer) => this.#load.add(writer, SHORT_TIMEOUT_MS)))
      // The test writes above show that the groups work, but they may have skipped the Once collection. It can be
      // written only once, and `holdsOnce` means that the scenario is saving that write for later. In that case its
      // group cannot be tested, so wait long enough for that group to notice any fault.
      if (this.#load.holdsOnce && run.oracles.some(({ kind }) => kind === 'once')) await run.pass(SHORT_TIMEOUT_MS)
      isSettled = answers.every(Boolean) && isUnited()
      isProbing = false
    }
    await this.#await('the cluster did not settle', () => {
      if (!isSettled && !isProbing && isUnited()) void probe()
      return isSettled
    })
    if (!run.availability.isCalm) run.log('settled')
    run.availability.settled()
    cluster.mayNeedRecovery = false
  }

  /** Waits until all replicas have the same version, and passes their state to the final checks. */
  async conclude(): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    run.log('== the end')
    this.#load.stop()
    this.#load.holdsOnce = false
    if (cluster.writers.length === 0) await cluster.start(this.#createMachine('writer'))
    await this.settle()
    const isLevel = (all: readonly ObservedReplica[]): boolean => new Set(all.map(({ handle }) => versionText(handle.version))).size === 1
    await this.#await(
      'the replicas did not reach the same version',
      () => cluster.running.every(isOnline) && this.#byCollection().every(isLevel),
    )
    cluster.observe()
    for (const all of this.#byCollection()) {
      const [first] = all as [ObservedReplica]
      const other = all.find((replica) => replica.shown() !== first.shown())
      if (other !== undefined)
        run.violate(
          'replicas-converge',
          `${first.name} and ${other.name} have different states at version ${versionText(first.handle.version)}`,
        )
      first.oracle.checkEnd(first.content)
    }
  }

  async #deploy(deployment: Deployment): Promise<void> {
    if (deployment.type === 'rolling') return this.#roll(deployment)
    if (deployment.type === 'blue-green') return this.#switch(deployment)
    if (deployment.type === 'scale') return this.#scale(deployment)
    if (deployment.type === 'jobs') return this.#runJobs(deployment)
    let process = this.#draw.pick(this.#cluster.running) as Process | undefined
    for (let n = 0; process !== undefined && n < deployment.times; n++) {
      process = await this.#restart(process, deployment.ending)
      await this.#ready([process], deployment.gapMs)
    }
  }

  async #roll({ ending, surge, gapMs }: Of<'rolling'>): Promise<void> {
    const cluster = this.#cluster
    const olds = this.#draw.chance(0.5) ? cluster.running : cluster.writers
    for (const old of this.#draw.some(olds, olds.length)) {
      if (surge && this.#room() > 0) {
        await this.#ready([await cluster.start(this.#successorOf(old))], gapMs)
        await this.#end([old], ending, false)
      } else await this.#ready([await this.#restart(old, ending)], gapMs)
    }
  }

  async #switch({ ending, gapMs }: Of<'blue-green'>): Promise<void> {
    const [blue, green] = [this.#cluster.writers, [] as Process[]]
    for (const old of blue) green.push(await this.#cluster.start(this.#successorOf(old)))
    await this.#ready(green, gapMs)
    if (blue.length > 0) await this.#end(blue, ending, false)
  }

  async #scale({ to, ending, together }: Of<'scale'>): Promise<void> {
    const cluster = this.#cluster
    const added: Process[] = []
    while (cluster.writers.length < to && this.#room() > 0) {
      const parked = this.#parked.pop()
      if (parked !== undefined) Object.assign(parked, { address: cluster.createAddress(), side: this.#draw.int(0, cluster.sides - 1) })
      added.push(await cluster.start(parked ?? this.#createMachine('writer')))
      if (!together) await this.#ready(added, 0)
    }
    await this.#ready(added, 0)
    const surplus = this.#draw.some(cluster.writers, Math.max(0, cluster.writers.length - to))
    for (const victims of together ? [surplus] : surplus.map((victim) => [victim])) {
      if (victims.length > 0) await this.#end(victims, ending, false)
      // Keep the removed machines, with their disks, so that a later scale-up can restart them.
      //
      // Do not keep them while a fault is active. The fault may have left a separate lineage (history of the group) on
      // their disks. If such a machine returned after the fault had ended, the checks would see a second lineage with
      // no fault to explain it.
      if (this.#run.plan.system.keepsIdentity && this.#run.availability.isCalm) this.#parked.push(...victims.map(({ machine }) => machine))
    }
  }

  async #runJobs({ runs, observer, gapMs }: Of<'jobs'>): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    for (let n = 0; n < runs; n++) {
      const mustSucceed = !cluster.isDisturbed && !cluster.mayNeedRecovery
      const job = await cluster.start(this.#createMachine(observer ? 'client' : 'writer', false))
      const isAnswered = await this.#load.add(job, mustSucceed ? SETTLE_MS : SHORT_TIMEOUT_MS)
      if (!isAnswered && mustSucceed) {
        run.violate('replicas-converge', `the write of the job ${job.name} failed; ${this.#status()}`)
      }
      await run.pass(0)
      await cluster.end([job], 'close', false)
      await run.pass(gapMs)
    }
  }

  async #sleep({ ms, during, interruption }: Of<'sleep'>): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    const sleeper = this.#draw.pick(cluster.running)
    await this.#load.burst()
    run.availability.allow('fork', 'a process sleeps')
    cluster.pause(sleeper)
    await Promise.all([run.pass(ms), during && this.#deploy(during)])
    this.#load.write(this.#draw.int(0, 20))
    await run.pass(200)
    cluster.resume(sleeper)
    if (sleeper.machine.role === 'writer') this.#load.write(3, [sleeper])
    await this.#interrupt(interruption, 3_000)
  }

  async #partition({ sides, recover, ms, during, interruption }: Of<'partition'>): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    await this.#load.burst()
    run.availability.allow('fork', 'the network is cut')
    const shuffled = [...this.#draw.some(cluster.writers, Infinity), ...cluster.running.filter(({ machine }) => machine.role !== 'writer')]
    for (const [i, { machine }] of shuffled.entries()) machine.side = i < sides ? i : this.#draw.int(0, sides - 1)
    cluster.partition(sides)
    const end = run.now + ms
    const deployed = during && run.pass(this.#draw.int(0, ms)).then(() => this.#deploy(during))
    await run.pass(SHORT_TIMEOUT_MS)
    if (recover) this.recover()
    await run.until(() => cluster.writers.every(isOnline), end - run.now, 250)
    this.#load.holdsOnce = false
    // Write enough on each side of the partition that the side prunes its log. The writes come in two rounds. If a
    // deployment runs during the partition (`deployed`), the second round waits until it has finished.
    for (const wait of [deployed, undefined]) {
      for (let n = 0; n < 4; n++) {
        this.#load.write(this.#draw.int(0, 8 * sides))
        await run.pass(60)
      }
      await wait
    }
    await this.#load.burst()
    cluster.heal()
    await this.#interrupt(interruption, 20_000)
  }

  /** Replaces a process in the middle of a merge, as soon as some replica is moving from one lineage to another. */
  async #interrupt(ending: Interruption, withinMs: number): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    const merging = (): Process[] =>
      cluster.running.filter(({ replicas }) => replicas.some((each) => each.isMerging && !each.handle.isOnline))
    const isSplit = (): boolean => this.#byCollection().some((all) => new Set(all.map(({ handle }) => handle.group.lineage)).size > 1)
    if (ending === undefined) return
    await run.until(() => merging().length > 0 || !isSplit(), withinMs, 4)
    this.#load.write(this.#draw.int(0, 10))
    this.#load.callAtOnce()
    await run.pass(this.#draw.pick([0, 0, 0, 1, 3]) * run.plan.system.maxLatencyMs)
    if (merging().length === 0) return
    run.count(ending === 'kill' ? 'kills during a merge' : 'closes during a merge')
    await this.#restart(this.#draw.pick(this.#draw.chance(0.6) ? merging() : cluster.running), ending, false)
  }

  async #stall(process: Process): Promise<void> {
    for (let n = this.#draw.int(0, 2); n > 0; n--) {
      await this.#run.pass(this.#draw.int(0, 300))
      this.#cluster.pause(process)
      await this.#run.pass(this.#draw.int(100, MAX_STALL_MS))
      this.#cluster.resume(process)
    }
  }

  /** Ends a process, and only then starts its replacement. */
  async #restart(old: Process, ending: Ending, withBurst = true): Promise<Process> {
    const { keepsIdentity } = this.#run.plan.system
    await this.#end([old], ending, keepsIdentity, withBurst)
    await this.#run.pass(this.#draw.pick([10, 300, 1_000]))
    return this.#cluster.start(keepsIdentity ? old.machine : this.#successorOf(old))
  }

  async #end(victims: readonly Process[], ending: Ending, returns: boolean, withBurst = true): Promise<void> {
    if (withBurst) await this.#load.burst()
    await this.#run.pass(0)
    const ended = this.#cluster.end(victims, ending, returns)
    // Usually start a few writes while the processes are ending. They measure how long a restart blocks writes, even in
    // a system that is otherwise idle.
    if (this.#draw.chance(0.7)) this.#load.write(2)
    await ended
    this.#load.write(1)
  }

  /** Waits until the new processes are online, as a readiness probe does, and then for another `gapMs`. */
  async #ready(processes: readonly Process[], gapMs: number): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    const areOnline = (): boolean => processes.every(isOnline)
    const hasWriters = cluster.writers.length >= (run.plan.system.quorum ?? 1)
    if (cluster.isDisturbed || !hasWriters) await run.until(areOnline, SHORT_TIMEOUT_MS)
    else await this.#await(`${processes.map(({ name }) => name).join(', ')} did not come online`, areOnline)
    await run.pass(gapMs)
  }

  /**
   * Waits until `holds` returns true, and reports `failure` as a violation if it never does. Meanwhile, calls
   * `recover()` whenever the documentation would tell an operator to.
   */
  async #await(failure: string, holds: () => boolean): Promise<void> {
    const run = this.#run
    for (let waited = 0; waited < SETTLE_MS; waited += SHORT_TIMEOUT_MS) {
      if (await run.until(holds, SHORT_TIMEOUT_MS)) return
      if (!this.#cluster.mayNeedRecovery) continue
      run.availability.allow('fork', 'an operator recovers the group')
      this.recover()
    }
    run.violate('replicas-converge', `${failure} within ${SETTLE_MS} ms; ${this.#status()}`)
  }

  /** Calls `recover()` on one leaderless writer on each side of the partition. */
  recover(): void {
    for (const writers of Map.groupBy(this.#cluster.writers, ({ machine }) => machine.side).values()) {
      for (const all of this.#byCollection(writers)) {
        const stuck = all.filter(({ handle }) => handle.group.leader === undefined)
        if (stuck.length === 0) continue
        const { name, handle, oracle } = this.#draw.pick(stuck)
        this.#run.log(`recover ${oracle.kind} on ${name}`)
        this.#run.count('recoveries by hand')
        this.#parked = []
        // Ignore a failure: the caller waits for the group to recover, and reports a violation if it does not.
        handle.group.recover().catch(() => {})
      }
    }
  }

  /**
   * Returns how many more writers may be started. The `quorum` option (the number of members that must confirm a write)
   * has to remain a majority of all writers. For example, a `quorum` of 3 allows at most 5 writers.
   */
  #room(): number {
    return 2 * (this.#run.plan.system.quorum ?? Infinity) - 1 - this.#cluster.writerCount
  }

  #createMachine(role: ProcessRole, hasDisk?: boolean): ClusterMachine {
    const { storage } = this.#run.plan.system
    const isDurable = hasDisk ?? (storage === 'disk' || (storage === 'mixed' && this.#draw.chance(0.4)))
    return this.#cluster.createMachine(role, isDurable, this.#draw.int(0, this.#cluster.sides - 1))
  }

  #successorOf({ machine }: Process): ClusterMachine {
    return this.#cluster.createMachine(machine.role, machine.disk !== undefined, machine.side)
  }

  #byCollection(processes = this.#cluster.running): ObservedReplica[][] {
    return this.#run.oracles.map((_, i) => processes.map(({ replicas }) => replicas[i] as ObservedReplica))
  }

  #status(): string {
    const lineOf = ({ name, oracle, handle }: ObservedReplica): string => {
      const state = handle.isOnline ? 'online' : (handle.group.status().missing ?? 'offline')
      return `\n    ${name} ${oracle.kind} at ${versionText(handle.version)}, leader ${this.#run.nameOf(handle.group.leader)}: ${state}`
    }
    return this.#byCollection().flat().map(lineOf).join('')
  }
}
