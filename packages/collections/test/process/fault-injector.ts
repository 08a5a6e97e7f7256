import { setTimeout as pass } from 'node:timers/promises'
import type { ProcessCluster, MemberSlot } from './cluster.ts'
import { type Kind, KINDS } from './kinds.ts'
import type { Cause } from './outages.ts'
import type { ReportedMember } from './processes.ts'
import type { ReportLog } from './report-log.ts'

/** Least number of voters for which one may lose its log permanently, since the others are still a majority. */
const ENOUGH_VOTERS = 3

export interface FaultCounts {
  kills: number
  processes: number
  /** Number of kills that were aimed at a collection's leader. */
  leaders: number
  /** Number of times that a process was paused. */
  stops: number
  /** Number of killed members that returned as a new peer with an empty disk. */
  wipes: number
  /** Number of killed members that lost their in-memory logs. */
  forgotten: number
}

export interface FaultInjectorOptions {
  readonly cluster: ProcessCluster
  readonly reports: ReportLog
  readonly below: (end: number) => number
  /** Longest time before a killed member is restarted, ms. */
  readonly downtime: number
}

/** Kills and pauses members, and restarts or resumes them later. */
export class FaultInjector {
  readonly done: FaultCounts = { kills: 0, processes: 0, leaders: 0, stops: 0, wipes: 0, forgotten: 0 }
  readonly #options: FaultInjectorOptions
  /** The pending restarts and resumptions. */
  readonly #repairs = new Set<Promise<void>>()
  /** The voters that will never return, by peer id and incarnation. */
  readonly #lost = new Set<string>()
  /** Whether a wipe is waiting for a victim that may lose its log. */
  #isWipeDue = false

  constructor(options: FaultInjectorOptions) {
    this.#options = options
  }

  get isRepaired(): boolean {
    return this.#repairs.size === 0
  }

  /** Kills one member, two, or a leader, if any may be killed. Returns a description. */
  async kill(): Promise<string> {
    const { cluster, below } = this.#options
    const chance = below(10)
    const victims = chance < 2 ? this.#drawn(2) : chance < 5 ? this.#leader() : this.#drawn(1)
    if (victims.length === 0) return 'nobody may be killed now'
    this.#isWipeDue ||= below(6) === 0
    const isWipe = this.#isWipeDue && victims.length === 1 && victims.every((slot) => !slot.isInMemory && this.#mayBeLost(slot))
    if (isWipe) this.#isWipeDue = false
    const causeOf = this.#causes(victims)
    for (const slot of victims) if (isWipe || slot.isInMemory) this.#lose(slot)
    const at = performance.now()
    await Promise.all(victims.map((slot) => cluster.kill(slot)))
    this.#options.reports.outages.killed(at, causeOf)
    this.done.kills++
    this.done.processes += victims.length
    if (chance >= 2 && chance < 5) this.done.leaders++
    for (const slot of victims) {
      if (isWipe) this.done.wipes++
      else if (slot.isInMemory) this.done.forgotten++
      this.#repair(this.#restart(slot, isWipe, below(this.#options.downtime)))
    }
    const led = KINDS.filter((kind) => causeOf(kind) !== 'others')
    return `killed ${victims.map(({ label }) => label).join(' and ')}${isWipe ? ', for good' : ''}; led: ${led.join(', ') || 'none'}`
  }

  /** Pauses a member for longer than an election or the detection of a dead bond takes. */
  stop(): string {
    const { cluster, below } = this.#options
    const slot = this.#one(cluster.running.filter(({ process }) => process?.isStopped === false))
    const process = slot?.process
    if (process === undefined) return 'nobody runs'
    this.done.stops++
    process.stop()
    const ms = 500 + below(2_000)
    this.#repair(pass(ms).then(() => process.resume()))
    return `stopped ${process.name} for ${ms} ms`
  }

  #drawn(count: number): MemberSlot[] {
    const running = [...this.#options.cluster.running]
    const victims: MemberSlot[] = []
    while (victims.length < count && running.length > 0) {
      const [slot] = running.splice(this.#options.below(running.length), 1) as [MemberSlot]
      if (!slot.isInMemory || (victims.every((other) => !other.isInMemory) && this.#mayBeLost(slot))) victims.push(slot)
    }
    return victims
  }

  /** Returns the leader of a random collection, or a random member if that leader is unknown or must not be killed. */
  #leader(): MemberSlot[] {
    const { reports, cluster, below } = this.#options
    const kind = KINDS[below(KINDS.length)] as Kind
    const leader = cluster.running.find(({ id }) => id !== undefined && id === reports.leaders.get(kind))
    return leader === undefined || (leader.isInMemory && !this.#mayBeLost(leader)) ? this.#drawn(1) : [leader]
  }

  /**
   * Whether this member may lose its log: no other voter is permanently lost, and every collection keeps a majority
   * without it.
   */
  #mayBeLost(slot: MemberSlot): boolean {
    if (!slot.isOnline) return false
    return KINDS.every((kind) => {
      const members = this.#members(kind)
      const voters = members.filter(([, , standing]) => standing === 'voter')
      const isNoneLost = voters.every((voter) => !this.#lost.has(incarnationOf(voter)))
      return members.some(([id]) => id === slot.id) && voters.length >= ENOUGH_VOTERS && isNoneLost
    })
  }

  #lose(slot: MemberSlot): void {
    for (const kind of KINDS) for (const member of this.#members(kind)) if (member[0] === slot.id) this.#lost.add(incarnationOf(member))
  }

  #causes(victims: readonly MemberSlot[]): (kind: Kind) => Cause {
    const { reports, cluster } = this.#options
    const well = cluster.running.filter((slot) => !victims.includes(slot) && slot.isOnline && slot.process?.isStopped === false)
    const others = well.map(({ id }) => id)
    const causes = new Map(
      KINDS.map((kind): [Kind, Cause] => {
        const leader = reports.leaders.get(kind)
        if (!victims.some(({ id }) => id !== undefined && id === leader)) return [kind, 'others']
        const voters = this.#members(kind).filter(([, , standing]) => standing === 'voter')
        const left = voters.filter(([id]) => others.includes(id)).length
        return [kind, voters.length >= ENOUGH_VOTERS && left === voters.length - 1 ? 'leader' : 'leader and more']
      }),
    )
    return (kind) => causes.get(kind) as Cause
  }

  #members(kind: Kind): readonly ReportedMember[] {
    return this.#options.reports.members.get(kind) ?? []
  }

  async #restart(slot: MemberSlot, isWipe: boolean, after: number): Promise<void> {
    if (isWipe) await this.#options.cluster.wipe(slot)
    await pass(after)
    this.#options.cluster.launch(slot)?.say('write')
  }

  #one<T>(some: readonly T[]): T | undefined {
    return some[this.#options.below(Math.max(1, some.length))]
  }

  #repair(work: Promise<void>): void {
    this.#repairs.add(work)
    const isDone = (): void => void this.#repairs.delete(work)
    work.then(isDone, (error: unknown) => this.#options.reports.fail(`a repair has failed: ${String(error)}`))
  }
}

function incarnationOf([peerId, incarnation]: ReportedMember): string {
  return `${peerId} ${incarnation}`
}
