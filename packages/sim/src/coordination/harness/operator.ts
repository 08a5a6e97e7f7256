import type { Draw } from '../../draw.ts'
import { CLOCK_STEPS_MS, type NodeFaults } from '../../node-faults.ts'
import type { CoordinationCluster, KindWorkload } from './cluster.ts'
import type { CoordinationMember } from './member.ts'
import type { Episode } from './plan.ts'
import type { CoordinationRun } from './run.ts'

/** Time allowed for the members to agree after a fault, in ms. */
const CONVERGE_MS = 120_000
/** Time after which a cut has made members in memory begin a lineage of their own, in ms. */
const FORKED_MS = 35_000
/** Time that the messages on a slow path need to arrive after it is fast again, in ms. */
const IN_FLIGHT_MS = 1_000
/** Time within which the other voters replace a leader that is cut off, in ms. */
const ELECTED_MS = 5_000
const DETOUR = { latencyMs: 2_000, ms: 5_000 }
const CHAOS = ['kill', 'close', 'pause', 'cut', 'cut', 'break', 'break', 'slow', 'slow', 'step'] as const

/** Plays the episodes of a plan: replaces processes, and injects faults. */
export class CoordinationOperator {
  readonly #run: CoordinationRun
  readonly #cluster: CoordinationCluster
  readonly #workload: KindWorkload
  readonly #draw: Draw
  readonly #faults: NodeFaults

  constructor(run: CoordinationRun, cluster: CoordinationCluster, workload: KindWorkload) {
    this.#workload = workload
    this.#run = run
    this.#cluster = cluster
    this.#draw = run.draw.under('operator')
    this.#faults = run.faults
  }

  /** Waits until all members are online and show the same state. */
  converge(): Promise<void> {
    return this.#run.reach('replicas-converge', CONVERGE_MS, () => this.#cluster.disagreement())
  }

  /** Plays an episode until its last fault has ended. */
  async perform(episode: Episode): Promise<void> {
    const draw = this.#draw
    this.#run.log(`== ${episode}`)
    await this.#stir()
    const ms = this.#run.plan.leaseMs * draw.pick([0.2, 0.35, 0.9, 1.5, 2])
    if (episode === 'kill') await this.#restart([this.#victim()], 'kill')
    else if (episode === 'outage') await this.#outage()
    else if (episode === 'pause') await this.#pause(this.#victim(), draw.chance(0.15) ? FORKED_MS : ms)
    else if (episode === 'cut') await this.#cut(draw.chance(0.3), ms)
    else if (episode === 'fork') await this.#fork()
    else if (episode === 'roll') await this.#roll()
    else if (episode === 'step') await Promise.all([this.#step(this.#victim()), this.#step(this.#victim())])
    else if (episode === 'block' || episode === 'crash') await this.#sabotage(episode)
    else if (episode === 'moves') await this.#moveClients()
    else if (episode === 'detour') await this.#detour()
    else if (episode === 'unanswered') await this.#killAfterCommit()
    else if (episode === 'stop') await this.#stopAll()
    else await this.#chaos()
  }

  /** Starts calls on all processes and lets them get under way, so that the next event meets calls in every stage. */
  #stir(): Promise<void> {
    for (const member of this.#awake()) member.stir()
    return this.#run.pass(this.#draw.float(0, 3 * this.#run.plan.maxLatencyMs))
  }

  /** Returns the leader half of the time, and otherwise any process that runs and is not paused. */
  #victim(): CoordinationMember {
    const awake = this.#awake()
    return (this.#draw.chance(0.5) ? awake.find(({ handle }) => handle.group.isLeader) : undefined) ?? this.#draw.pick(awake)
  }

  #awake(): CoordinationMember[] {
    return this.#cluster.running.filter(({ awakeSince }) => awakeSince !== Infinity)
  }

  /** Ends processes at the same moment, unless they have the last copies of the state, and later replaces them. */
  async #restart(victims: readonly CoordinationMember[], how: 'kill' | 'close'): Promise<void> {
    const [run, cluster, draw] = [this.#run, this.#cluster, this.#draw]
    if (!cluster.canSpare(victims)) return
    const replace = async (victim: CoordinationMember): Promise<void> => {
      if (how === 'kill') cluster.kill(victim, draw.chance(0.5))
      else await cluster.close(victim)
      await run.pass(draw.pick(how === 'kill' ? [0, 500, 4_000, 8_000] : [0, 300]))
      await cluster.start(cluster.members.indexOf(victim), run.plan.storage === 'disk' || draw.chance(0.7))
    }
    await Promise.all(victims.map(replace))
  }

  /** Kills all processes with disks, or all voters but one in memory. */
  #outage(): Promise<void> {
    const { members, voters } = this.#cluster
    this.#run.count('outages')
    if (this.#run.plan.storage === 'disk' && this.#draw.chance(0.5)) return this.#outageAfterElection()
    return this.#restart(this.#run.plan.storage === 'disk' ? [...members] : this.#draw.some(voters, voters.length - 1), 'kill')
  }

  /** Kills all processes with disks, last of all a new leader that appends calls for a second, but can commit none. */
  async #outageAfterElection(): Promise<void> {
    const [run, cluster] = [this.#run, this.#cluster]
    const leaders = (): CoordinationMember[] => cluster.running.filter(({ handle }) => handle.group.isLeader)
    const deposed = leaders()
    const heir = (): CoordinationMember | undefined => leaders().find((leader) => !deposed.includes(leader))
    // The heir must get calls that are made long after the last tick. A leader that is cut off would be replaced too soon for that.
    for (const leader of deposed) this.#faults.pause(leader, ELECTED_MS)
    const healed = this.#interrupt(ELECTED_MS)
    for (const end = run.now + ELECTED_MS; heir() === undefined && run.now < end;) {
      for (const member of this.#awake()) if (member.handle.group.leader === undefined) member.stir()
      await run.until(() => heir() !== undefined, 100, 2)
    }
    const last = heir()
    for (const member of cluster.running) if (member !== last) cluster.kill(member, false)
    for (let i = 0; i < 5; i++) await this.#stir().then(() => run.pass(200))
    if (last?.isRunning === true) cluster.kill(last, false)
    await healed
    for (const place of cluster.members.keys()) await cluster.start(place, true)
  }

  /** Closes or kills all processes with disks, and starts them much later. */
  async #stopAll(): Promise<void> {
    const run = this.#run
    const cluster = this.#cluster
    if (run.plan.storage !== 'disk') return
    run.count('full stops')
    if (this.#draw.chance(0.5)) await Promise.all(cluster.members.map((member) => cluster.close(member)))
    else for (const member of cluster.members) cluster.kill(member, true)
    const stoppedAt = run.now
    await run.pass(this.#draw.pick([12_000, 60_000]))
    run.interruptions.wasDown(stoppedAt)
    for (const place of cluster.members.keys()) await cluster.start(place, true)
  }

  /** Lets one piece of work block or crash each process that runs it. In a kind without such work, any process is hit. */
  async #sabotage(how: 'block' | 'crash'): Promise<void> {
    const run = this.#run
    const ms = run.plan.leaseMs + this.#draw.pick([3_000, 14_000])
    const faults: Promise<void>[] = []
    const harm = (victim: CoordinationMember): void => {
      run.count(`${how}ing handlers`)
      faults.push(how === 'block' ? this.#pause(victim, ms) : this.#restart([victim], 'kill'))
      const seats = victim.handle.group.members.value.flatMap(({ peerId, standing }) => (standing === 'voter' ? [peerId] : []))
      const isHit = ({ awakeSince, state, endpoint }: CoordinationMember): boolean =>
        awakeSince === Infinity || (state === 'killed' && seats.includes(endpoint.id))
      const hit = this.#cluster.voters.filter(isHit)
      const awake = seats.filter((seat) => hit.every(({ endpoint }) => endpoint.id !== seat)).length
      if (hit.length > 1 && 2 * awake <= seats.length)
        run.violate('one-job-one-replica', `one job leaves ${awake} of ${seats.length} voters`)
    }
    const member = this.#victim()
    if (this.#workload.sabotage === undefined) harm(member)
    else await this.#workload.sabotage(member, harm)
    await Promise.all(faults)
  }

  /** Breaks the links of all clients a few times while calls are in flight, so that they continue at other replicas. */
  async #moveClients(): Promise<void> {
    const { members } = this.#cluster
    for (let round = 0; round < 4; round++) {
      for (const client of members.filter(({ isClient }) => isClient)) {
        const replica = client.network.collections.describeDatabases?.()[0]?.client?.replica
        for (const member of members) if (member.endpoint.id === replica) this.#faults.breakConnection(client, member)
      }
      await Promise.all([this.#stir(), this.#interrupt(IN_FLIGHT_MS)])
      await this.#stir()
    }
  }

  /** Slows the path between one client and the leader. Another replica then runs its calls too, and the leader gets late copies. */
  async #detour(): Promise<void> {
    const { running } = this.#cluster
    const leader = running.find(({ handle }) => handle.group.isLeader)
    if (leader === undefined) return
    this.#faults.slow(running.at(-1) as CoordinationMember, leader, DETOUR.latencyMs, DETOUR.ms)
    const over = this.#interrupt(DETOUR.ms + DETOUR.latencyMs)
    for (let i = 0; i < DETOUR.ms; i += 500) await this.#stir().then(() => this.#run.pass(500))
    await over
  }

  /** Kills the leader when it has applied a write, before the reply can leave. */
  async #killAfterCommit(): Promise<void> {
    const leader = this.#cluster.running.find(({ handle }) => handle.group.isLeader)
    if (leader === undefined) return
    await Promise.race([leader.handle.when.updated().catch(() => {}), this.#stir().then(() => this.#run.pass(ELECTED_MS))])
    await this.#restart([leader], 'kill')
  }

  async #roll(): Promise<void> {
    for (const member of this.#draw.some(this.#cluster.members, Infinity)) {
      await this.#stir()
      await this.#restart([member], 'close')
      await this.converge()
      await this.#run.pass(this.#draw.pick([200, 1_000, 3_000]))
    }
  }

  /** Cuts the network for so long that both sides continue, unless a `quorum` prevents it. */
  async #fork(): Promise<void> {
    const [run, draw] = [this.#run, this.#draw]
    const { storage, leaseMs } = run.plan
    const recovers = storage === 'disk' ? run.plan.quorum === undefined : draw.chance(0.6)
    const healed = this.#cut(false, (recovers ? 10_000 : FORKED_MS) + leaseMs + draw.int(1_000, 6_000))
    if (recovers) {
      await run.pass(4_000)
      // A recovery may fail, for example without a quorum. The side then stays offline until the cut ends.
      for (const { handle } of this.#cluster.voters) if (handle.group.leader === undefined) handle.group.recover().catch(() => {})
    }
    await healed
    await this.#stir()
    if (!draw.chance(0.25)) return
    const healedAt = run.now
    const merging = (): CoordinationMember[] => this.#cluster.running.filter(({ mergedAt }) => mergedAt >= healedAt)
    if (await run.until(() => merging().length > 0, 10_000, 10)) await this.#restart([this.#victim()], 'kill')
  }

  async #chaos(): Promise<void> {
    const [run, draw] = [this.#run, this.#draw]
    const active: Promise<void>[] = []
    for (let n = draw.int(5, 9); n > 0; n--) {
      await run.pass(draw.around(1_200))
      if (draw.chance(0.5)) await this.#stir()
      const [a, b] = draw.some(this.#awake(), 2)
      if (a === undefined || b === undefined) continue
      const [fault, ms] = [draw.pick(CHAOS), draw.around(2_500)]
      if (fault === 'kill' || fault === 'close') active.push(this.#restart([a], fault))
      else if (fault === 'pause') active.push(this.#pause(a, ms))
      else if (fault === 'cut') active.push(this.#cut(draw.chance(0.3), ms))
      else if (fault === 'step') active.push(run.plan.clocksAgree ? run.pass(0) : this.#step(a))
      else {
        if (fault === 'slow') this.#faults.slow(a, b, draw.int(50, 400), ms)
        else this.#faults.breakConnection(a, b)
        active.push(this.#interrupt((fault === 'slow' ? ms : 0) + IN_FLIGHT_MS))
      }
    }
    await Promise.all(active)
  }

  #pause(member: CoordinationMember, ms: number): Promise<void> {
    this.#faults.pause(member, ms)
    return this.#interrupt(ms)
  }

  #cut(oneWay: boolean, ms: number): Promise<void> {
    const { members } = this.#cluster
    const others = this.#draw.some(members, this.#draw.int(0, Math.floor(members.length / 2) - 1))
    this.#faults.cut([...new Set([this.#victim(), ...others])], oneWay, ms)
    return this.#interrupt(ms)
  }

  /** Sets a wall clock wrong for a while. That is no interruption, so all timers must still be on time. */
  async #step(member: CoordinationMember): Promise<void> {
    const [run, { members }] = [this.#run, this.#cluster]
    const [place, ms] = [members.indexOf(member), this.#draw.int(2_000, 8_000)]
    const newest = (): CoordinationMember => members[place] as CoordinationMember
    const byMs = this.#draw.pick(CLOCK_STEPS_MS)
    this.#faults.stepClock(member, byMs, ms, newest)
    run.interruptions.clockStepped(byMs, ms)
    await run.pass(ms)
  }

  #interrupt(ms: number): Promise<void> {
    this.#run.interruptions.fault(ms)
    return this.#run.pass(ms)
  }
}
