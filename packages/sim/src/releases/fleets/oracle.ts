import { MosaikError } from '@mosaik/node'
import { replicaNames } from './fleet.ts'
import type { Fleet, FleetProcess, FleetReplica } from './fleet.ts'
import { SMALL_LIMIT } from './plan.ts'
import { possibleBest } from './ranking.ts'
import type { FleetRule, FleetRun } from './run.ts'

const WRITE_EVERY_MS = 1_000
/** The time for an election. It is shorter than `recoveryTimeout`, so that a recovery cannot hide a lost majority. */
const ELECTION_MS = 15_000
/** The time in which a fleet on disks heals, and the replicas of any fleet agree. */
const RESUME_MS = 60_000
/** The longest wait of an automatic recovery for more than half of the members. */
const RECOVERY_WAIT_MS = 300_000
/** Members that join within this time may have their ages in either order. */
const SAME_AGE_MS = 2_000
/** The first key. A copy without it belongs to a stranger: a lineage that does not descend from the fleet's. */
const FOUNDED = 'founded'
const GROWTH_PIECES = 6

const knowsData = (process: FleetProcess | undefined): boolean => process?.store.get(FOUNDED) !== undefined

/** Writes through the fleet's processes, and judges the results. */
export class FleetOracle {
  /** Whether two pods have run beside the disks. */
  isMixed = false
  readonly #run: FleetRun
  readonly #fleet: Fleet
  /** The values that must stay. */
  readonly #stored = new Map<string, string>()
  readonly #busy = new Set<FleetProcess>()
  /** When each process's latest acknowledged write was called. */
  readonly #wroteAt = new Map<FleetProcess, number>()
  /** When each replica was first ready in its present lineage. */
  readonly #joined = new Map<FleetReplica, { readonly lineage: string; readonly at: number }>()
  /** The replicas on the smaller side of a partition, and the lineage in which they were cut off. */
  #minority: { readonly replicas: readonly FleetReplica[]; readonly lineage: string | undefined } | undefined
  #diskRanAt = 0
  #hasGrown = false
  #voters = ''
  #keys = 0

  constructor(run: FleetRun, fleet: Fleet) {
    this.#run = run
    this.#fleet = fleet
    run.every(250, () => this.#observe())
  }

  /** The time in which the fleet must accept writes again once all its replicas run. */
  get healMs(): number {
    return RESUME_MS + (this.#run.isOnDisks ? 0 : RECOVERY_WAIT_MS)
  }

  /** Writes the first key, and starts the steady writes. */
  async found(): Promise<void> {
    const run = this.#run
    await this.expectReady(this.#fleet.replicas, (process) => process.network.isReady)
    await this.#fleet.replicas[0]?.process?.store.set(FOUNDED, 'yes')
    this.#stored.set(FOUNDED, 'yes')
    run.every(WRITE_EVERY_MS, () => this.write(run.draw.some(this.#fleet.running, 1)))
  }

  /** Starts a write on each of the replicas that has none in flight. */
  write(replicas: readonly FleetReplica[]): void {
    for (const replica of replicas)
      if (replica.process?.isClosing === false && !this.#busy.has(replica.process))
        this.#write(replica, replica.process).catch(this.#run.surprise)
  }

  /** Adds data through a replica with room, although small members may vote at first. */
  async grow(bytes: number): Promise<void> {
    const run = this.#run
    this.#hasGrown = true
    const { store } = run.draw.pick(this.#fleet.running.filter((replica) => this.hasRoom(replica))).process as FleetProcess
    const deadline = run.now + RESUME_MS
    for (let piece = 0; piece < GROWTH_PIECES;) {
      try {
        await store.set(`ballast ${piece}`, 'x'.repeat(bytes / GROWTH_PIECES))
        piece++
      } catch (error) {
        if (!MosaikError.is(error)) throw error
        if (run.now > deadline) run.violate('full-members-yield', `the data cannot grow for ${RESUME_MS} ms: ${error.message}`)
        await run.pass(1_000)
      }
    }
    await run.pass(1_000) // until a full voter has announced it
    await this.expectWrites('full-members-yield', this.#fleet.running, RESUME_MS)
  }

  hasRoom({ slot }: FleetReplica): boolean {
    return !this.#hasGrown || slot.memoryLimit > SMALL_LIMIT
  }

  /** Returns the replicas that can be among the N best of a settled fleet. */
  best(): FleetReplica[] {
    const sets = this.#bestSets()
    return this.#fleet.replicas.filter((replica) => sets.some((set) => set.includes(replica)))
  }

  /**
   * Returns the rule by which a settled fleet must keep writing without `lost`, if there is one. The zones promise nothing
   * where the N best leave no choice, as with two of three disks in one zone.
   */
  ruleWithout(lost: readonly FleetReplica[]): 'best-write' | 'zones-fail-alone' | undefined {
    if (!this.best().some((replica) => lost.includes(replica))) return 'best-write'
    if (new Set(lost.map(zoneOf)).size > 1) return undefined
    const isSpread = (set: readonly FleetReplica[]): boolean => {
      const sizes = Array.from(Map.groupBy(set, zoneOf).values(), ({ length }) => length)
      return sizes.length >= 3 && 2 * Math.max(...sizes) < set.length
    }
    return this.#bestSets().every(isSpread) ? 'zones-fail-alone' : undefined
  }

  /** Excuses the writes that none of the `survivors` has applied. */
  keepOnlyWritesOf(survivors: readonly FleetReplica[]): void {
    for (const [key, value] of this.#stored) {
      if (survivors.some(({ process }) => process?.store.get(key) === value)) continue
      this.#stored.delete(key)
      this.#run.count('writes that no survivor had')
    }
  }

  /** Watches a partition, which must last less than 5 minutes. A side may recover if it has most of the members with room. */
  watchSides(sides: readonly (readonly FleetReplica[])[]): void {
    const mayVote = this.#fleet.replicas.filter((replica) => this.hasRoom(replica)).length
    const replicas = sides.filter((side) => this.#run.isOnDisks || 2 * side.length <= mayVote).flat()
    this.#minority = { replicas, lineage: replicas[0]?.process?.store.group.lineage }
  }

  /** Ends a partition. The leader may have dropped its pods in memory, which then count as new. */
  heal(): void {
    this.#minority = undefined
    for (const replica of this.#fleet.pods) this.#joined.delete(replica)
    this.#run.world.heal()
  }

  /** Waits until the replicas are ready with the fleet's data, as a platform's rollout does. */
  expectReady(
    replicas: readonly FleetReplica[],
    isReady = (process: FleetProcess): boolean => process.network.isReady && knowsData(process),
  ): Promise<void> {
    return this.#run.reach('fleets-heal', this.healMs, () => {
      const late = replicas.find(({ process }) => process === undefined || !isReady(process))
      return late && `${late.name} is not ready: ${late.process?.network.whyNotReady().join('; ') || 'it lacks the data'}`
    })
  }

  /** Waits until each of the replicas that has room has written, by default within the time of an election. */
  async expectWrites(rule: FleetRule, replicas: readonly FleetReplica[], withinMs: number = ELECTION_MS): Promise<void> {
    const run = this.#run
    const since = run.now
    const idle = (): FleetReplica[] =>
      replicas.filter((replica) => this.hasRoom(replica) && (this.#wroteAt.get(replica.process as FleetProcess) ?? -1) < since)
    for (; idle().length > 0 && run.now - since < withinMs; await run.pass(500)) this.write(idle())
    const [first] = idle()
    if (first === undefined) return
    const cause = first.process?.store.group.status().missing ?? `the voters are ${this.#voters}`
    run.violate(rule, `${replicaNames(idle())} have not written for ${withinMs} ms: ${cause}`)
  }

  /** Waits until every replica has every value that must stay. */
  expectState(): Promise<void> {
    const due = [...this.#stored]
    return this.#run.reach('writes-stay', RESUME_MS, () => {
      for (const { name, process } of this.#fleet.replicas) {
        const wrong = due.filter(([key, value]) => this.#stored.has(key) && process?.store.get(key) !== value).map(([key]) => key)
        const [key] = wrong
        if (key !== undefined) return `${name} lacks ${wrong.length} values; "${key}" is ${process?.store.get(key) ?? 'missing'}`
      }
      return undefined
    })
  }

  #bestSets(): FleetReplica[][] {
    const candidates = this.#fleet.replicas.map((replica) => ({
      replica,
      hasDisk: replica.slot.hasDisk,
      hasRoom: this.hasRoom(replica),
      zone: zoneOf(replica),
      joined: [replica.createdAt, (this.#joined.get(replica)?.at ?? Infinity) + SAME_AGE_MS] as const,
    }))
    return possibleBest(candidates, this.#run.plan.service.replicas).map((set) => set.map(({ replica }) => replica))
  }

  #observe(): void {
    const run = this.#run
    for (const replica of this.#fleet.replicas) {
      if (replica.process === undefined) continue
      const { network, store } = replica.process
      const { lineage, isLeader, members } = store.group
      if (replica.slot.hasDisk) this.#diskRanAt = run.now
      if (lineage === undefined) continue
      if (this.#joined.get(replica)?.lineage !== lineage && network.isReady) this.#joined.set(replica, { lineage, at: run.now })
      if (!isLeader || !network.isReady || !knowsData(replica.process)) continue
      const names = members.value.flatMap(({ peerId, standing }) => (standing === 'voter' ? (this.#fleet.names.get(peerId) ?? []) : []))
      const voters = `${names.join(', ')} in lineage ${lineage.slice(0, 8)}`
      if (voters !== this.#voters) run.log(`${replica.name} leads ${voters}`)
      this.#voters = voters
    }
  }

  /**
   * Writes a new key. A ready stranger overwrites a stored key instead, as an application does that finds none. The stored
   * value must then stay, unless the call may have run in the fleet's lineage.
   */
  async #write(replica: FleetReplica, process: FleetProcess): Promise<void> {
    const run = this.#run
    const calledAt = run.now
    const isStranger = run.isOnDisks && process.network.isReady && !knowsData(process)
    const [old] = isStranger
      ? run.draw.some(
          [...this.#stored].filter(([key]) => key !== FOUNDED),
          1,
        )
      : []
    const key = old?.[0] ?? `${++this.#keys} at ${Math.round(calledAt / 1000)} s`
    const value = `from ${replica.name}`
    this.#stored.delete(key)
    this.#busy.add(process)
    try {
      await process.store.set(key, value)
      if (knowsData(process)) {
        if (old === undefined) this.#stored.set(key, value)
        this.#judge(replica, process, calledAt)
      } else if (old !== undefined) {
        this.#stored.set(...old)
        run.count('values overwritten by strangers')
      }
    } catch (error) {
      if (!MosaikError.is(error)) throw error
      run.detail?.(`write "${key}" on ${replica.name}: ${error.message}`)
    } finally {
      this.#busy.delete(process)
    }
  }

  /** Checks that the fleet may have acknowledged a write. */
  #judge(replica: FleetReplica, process: FleetProcess, calledAt: number): void {
    const run = this.#run
    run.count('acknowledged writes')
    this.#wroteAt.set(process, calledAt)
    const isDiskUp = this.#diskRanAt + 250 >= calledAt || this.#fleet.disks.some((disk) => disk.process !== undefined)
    if (this.isMixed && !isDiskUp) run.violate('disks-acknowledge', `${replica.name} has written while no disk ran`)
    if (this.#minority?.replicas.includes(replica) === true && process.store.group.lineage !== this.#minority.lineage)
      run.violate('minority-waits', `${replica.name} has written in a new lineage while it was cut off`)
  }
}

function zoneOf({ slot, name }: FleetReplica): string {
  return slot.zone ?? name
}
