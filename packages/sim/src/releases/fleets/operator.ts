import { describePlan } from '../../operations/plan.ts'
import { replicaNames } from './fleet.ts'
import type { Fleet, FleetReplica } from './fleet.ts'
import { FleetOracle } from './oracle.ts'
import type { FleetEpisode, FleetSlot } from './plan.ts'
import type { FleetRun } from './run.ts'

/** The time in which the votes reach the best members, from the moment when all are ready. A learner must stay for 10 s. */
const SETTLE_MS = 15_000
/** The time until a person calls `recover()` for lost volumes. */
const PERSON_MS = 20_000

type Episode<Type extends FleetEpisode['type']> = Extract<FleetEpisode, { type: Type }>

/** Performs the episodes of a fleet. Each begins and ends with a settled fleet. */
export class FleetOperator {
  readonly #run: FleetRun
  readonly #fleet: Fleet
  readonly #oracle: FleetOracle

  constructor(run: FleetRun, fleet: Fleet) {
    this.#run = run
    this.#fleet = fleet
    this.#oracle = new FleetOracle(run, fleet)
  }

  /** Returns how long the fleet took to heal after the last episode. */
  async play(): Promise<number> {
    const run = this.#run
    await this.#add(run.plan.slots)
    await this.#oracle.found()
    let healedInMs = await this.#heal()
    for (const episode of run.plan.episodes) {
      await this.#settle()
      run.log(describePlan(episode))
      run.count(episode.type)
      await this.#perform(episode)
      healedInMs = await this.#heal()
    }
    await run.rest(
      this.#fleet.running.flatMap(({ process }) => process?.store.group ?? []),
      1,
    )
    return healedInMs
  }

  #perform(episode: FleetEpisode): Promise<void> {
    if (episode.type === 'release') return this.#release()
    if (episode.type === 'autoscale') return this.#autoscale(episode)
    if (episode.type === 'drain of all disks') return this.#drain(episode)
    if (episode.type === 'power cut') return this.#cutPower(episode)
    if (episode.type === 'loss of a zone') return this.#loseZone(episode)
    if (episode.type === 'cut-off pods') return this.#cutOffPods(episode)
    if (episode.type === 'loss of all but the best') return this.#outage(this.#allBut(this.#oracle.best()), 0)
    if (episode.type === 'loss of most pods') return this.#loseMostPods()
    if (episode.type === 'lost volumes') return this.#loseVolumes()
    return this.#oracle.grow(episode.bytes)
  }

  /** Starts the replicas that are down, and checks that the whole fleet has its data and writes. */
  async #heal(): Promise<number> {
    const fleet = this.#fleet
    const since = this.#run.now
    for (const replica of this.#allBut(fleet.running)) await fleet.revive(replica)
    await this.#oracle.expectReady(fleet.replicas)
    await this.#oracle.expectWrites('fleets-heal', fleet.replicas, this.#oracle.healMs)
    await this.#oracle.expectState()
    return this.#run.now - since
  }

  async #settle(): Promise<void> {
    await this.#oracle.expectReady(this.#fleet.replicas)
    await this.#run.pass(SETTLE_MS)
    this.#oracle.isMixed ||= this.#run.isOnDisks && this.#fleet.pods.length >= 2
  }

  #allBut(replicas: readonly FleetReplica[]): FleetReplica[] {
    return this.#fleet.replicas.filter((replica) => !replicas.includes(replica))
  }

  async #add(slots: readonly FleetSlot[]): Promise<void> {
    for (const slot of slots) {
      await this.#fleet.add(slot)
      await this.#run.pass(this.#run.plan.service.startGapMs)
    }
  }

  /** Ends processes without `close()`, while writes are in flight. */
  async #kill(victims: readonly FleetReplica[], how: 'exits' | 'loses power'): Promise<void> {
    const run = this.#run
    this.#oracle.write(run.draw.some(this.#fleet.running, 3))
    await run.pass(run.draw.int(0, 4 * run.plan.service.maxLatencyMs))
    for (const victim of victims) this.#fleet.kill(victim, how)
    if (!run.isOnDisks) this.#oracle.keepOnlyWritesOf(this.#fleet.running)
  }

  /** Ends a process as the service's program does at SIGTERM. */
  #stop(replica: FleetReplica): Promise<void> {
    return this.#run.plan.service.closes ? this.#fleet.close(replica) : this.#kill([replica], 'exits')
  }

  async #release(): Promise<void> {
    const fleet = this.#fleet
    const run = this.#run
    for (const disk of fleet.disks.toReversed()) {
      await this.#stop(disk)
      await run.pass(run.draw.pick([0, 1_000, 5_000]))
      await fleet.revive(disk)
      await this.#oracle.expectReady(fleet.replicas)
    }
    for (const pod of fleet.pods) {
      if (run.plan.service.surges) await this.#oracle.expectReady([await fleet.add(pod.slot)])
      await this.#stop(pod)
      if (run.plan.service.surges) fleet.remove([pod])
      else await fleet.revive(pod)
      await this.#oracle.expectReady(fleet.replicas)
    }
  }

  /** A service that never closes must do so after all if the zones or the room have made a new replica one of the best. */
  async #autoscale({ added, hasRelease }: Episode<'autoscale'>): Promise<void> {
    const fleet = this.#fleet
    await this.#add(added)
    await this.#settle()
    if (hasRelease) {
      await this.#release()
      await this.#settle()
    }
    const newest = fleet.replicas.filter(({ slot }) => added.includes(slot)).toReversed()
    if (this.#run.plan.service.closes || this.#oracle.ruleWithout(newest) !== 'best-write') {
      for (const replica of newest) await fleet.close(replica)
    } else {
      this.#run.count('scale-ins without close')
      await this.#kill(newest, 'exits')
      await this.#oracle.expectWrites('best-write', fleet.running)
    }
    fleet.remove(newest)
  }

  async #drain({ gapMs, awayMs, cutsPower }: Episode<'drain of all disks'>): Promise<void> {
    const run = this.#run
    const { disks } = this.#fleet
    await Promise.all(run.draw.some(disks, disks.length).map((disk, i) => run.pass(i * gapMs).then(() => this.#stop(disk))))
    await run.pass(awayMs)
    if (cutsPower) await this.#kill(this.#fleet.pods, 'loses power')
  }

  async #cutPower({ gapMs, awayMs }: Episode<'power cut'>): Promise<void> {
    const fleet = this.#fleet
    const run = this.#run
    await this.#kill(fleet.replicas, 'loses power')
    for (const pod of fleet.pods) await fleet.revive(pod)
    await run.pass(awayMs)
    for (const disk of run.draw.some(fleet.disks, fleet.disks.length)) {
      await fleet.revive(disk)
      await run.pass(gapMs)
    }
  }

  async #loseZone({ isPartition, awayMs }: Episode<'loss of a zone'>): Promise<void> {
    const { replicas } = this.#fleet
    const { zone } = this.#run.draw.pick(replicas).slot
    const victims = replicas.filter(({ slot }) => slot.zone === zone)
    if (victims.length === replicas.length) return
    await (isPartition ? this.#partition(victims, awayMs) : this.#outage(victims, awayMs))
  }

  #cutOffPods({ awayMs }: Episode<'cut-off pods'>): Promise<void> {
    const { pods, replicas } = this.#fleet
    const { draw } = this.#run
    const half = replicas.length >> 1
    const count = draw.pick([half, half, draw.int(1, half)])
    return this.#partition(draw.chance(0.5) ? pods.slice(-count) : draw.some(pods, count), awayMs)
  }

  /** Leaves `replicas` pods with room, and starts no new ones until those write. */
  async #loseMostPods(): Promise<void> {
    const run = this.#run
    const survivors = run.draw.some(
      this.#fleet.pods.filter((pod) => this.#oracle.hasRoom(pod)),
      run.plan.service.replicas,
    )
    await this.#kill(this.#allBut(survivors), 'exits')
    await this.#oracle.expectWrites('fleets-heal', survivors, this.#oracle.healMs)
  }

  /** Replaces volumes with empty ones. A person calls `recover()` only if they can have been half of the voters. */
  async #loseVolumes(): Promise<void> {
    const fleet = this.#fleet
    const run = this.#run
    const lost = run.draw.some(fleet.disks, run.draw.int(1, fleet.disks.length - 1))
    const mayLackMajority = 2 * lost.length >= run.plan.service.replicas && this.#oracle.ruleWithout(lost) === undefined
    await this.#kill(lost, 'loses power')
    fleet.remove(lost)
    const survivors = fleet.disks
    if (mayLackMajority) this.#oracle.keepOnlyWritesOf(survivors)
    await this.#add(lost.map(({ slot }) => slot))
    if (!mayLackMajority) return
    await run.pass(PERSON_MS)
    const group = survivors[0]?.process?.store.group
    if (group === undefined || group.leader !== undefined) return
    run.log('recover()')
    run.count('recoveries by hand')
    await group.recover().catch((error: unknown) => run.log(String(error)))
  }

  async #outage(victims: readonly FleetReplica[], awayMs: number): Promise<void> {
    const rule = this.#oracle.ruleWithout(victims)
    await this.#kill(victims, 'loses power')
    await Promise.all([this.#run.pass(awayMs), this.#expectWrites(rule, this.#allBut(victims))])
  }

  async #partition(victims: readonly FleetReplica[], awayMs: number): Promise<void> {
    const others = this.#allBut(victims)
    this.#run.log(`${replicaNames(victims)} are cut off`)
    const checks = [this.#expectWrites(this.#oracle.ruleWithout(victims), others)]
    if (this.#oracle.ruleWithout(others) === 'best-write') checks.push(this.#expectWrites('best-write', victims))
    this.#oracle.watchSides([victims, others])
    this.#run.world.partition(victims.flatMap(({ process }) => process?.endpoint ?? []))
    await Promise.all([this.#run.pass(awayMs), ...checks])
    this.#run.log('the partition ends')
    this.#oracle.heal()
  }

  async #expectWrites(rule: ReturnType<FleetOracle['ruleWithout']>, replicas: readonly FleetReplica[]): Promise<void> {
    if (rule === undefined) return
    this.#run.count(rule === 'best-write' ? 'outages that the best outlast' : 'outages that the other zones outlast')
    await this.#oracle.expectWrites(rule, replicas)
  }
}
