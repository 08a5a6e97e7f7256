import { type Duration, MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { simWorld } from '@mosaik/core/testing'
import type { SimWorld, Trace } from '@mosaik/core/testing'
import { isOnDisk } from '../../disk-machine.ts'
import { GroupHandle } from '../../group.ts'
import { differenceOf, stateOf } from '../machine-state.ts'
import { commonLeader, unsettledReasons } from './settled.ts'
import { startRun, ClusterMember } from './member.ts'
import type {
  SettledOptions,
  SimGroup,
  SimGroupOptions,
  AnySimMachine,
  SimDiskMachine,
  SimMachine,
  SimMember,
  SimMemberOptions,
  SimMembers,
} from './types.ts'

const POLL_MS = 20
/** Time within which a checkpoint follows a change, ms. */
const CHECKPOINT_MS = 3_000
/** Time within which the members have compared it, ms. */
const COMPARISON_MS = 1_000
const WITHIN = '60s'
/** Maximum number of bootstrap addresses that discovery accepts. */
const MAX_BOOTSTRAP = 64

export class SimulatedGroup<M extends AnySimMachine> implements SimGroup<M> {
  readonly world: SimWorld
  readonly members: ClusterMember<M>[] = []
  readonly #defaults: SimMemberOptions<M>
  readonly #replicas: number

  constructor({ members, observers: _, ...options }: SimGroupOptions<M>) {
    const { seed, latency = { min: 1, max: 5 }, jitter, bandwidth, loss, idleTimeout, lan, startAt, traceLines, ...defaults } = options
    const given = { jitter, bandwidth, loss, idleTimeout, lan, startAt, traceLines }
    this.world = simWorld({ seed, latency, ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)) })
    this.#defaults = defaults
    this.#replicas = members || 3
  }

  get running(): ClusterMember<M>[] {
    return this.members.filter(({ state }) => state === 'running')
  }
  get now(): number {
    return this.world.now
  }
  get trace(): Trace {
    return this.world.trace
  }

  run<T>(work: Promise<T> | (() => Promise<T>), options: { readonly within?: Duration } = {}): Promise<T> {
    return this.world.run(work, options)
  }

  pass(duration: Duration): Promise<void> {
    return this.world.run(duration)
  }

  until(holds: () => boolean, what: string, within: Duration = WITHIN): Promise<void> {
    return this.#poll(
      () => (holds() ? true : undefined),
      () => what,
      within,
    ).then(() => {})
  }

  leader(members?: readonly SimMember<M>[]): Promise<ClusterMember<M>> {
    return this.#agreed(members, {}, commonLeader)
  }

  settled(members?: readonly SimMember<M>[], options: SettledOptions = {}): Promise<ClusterMember<M>> {
    return this.#agreed(members, options, (places) =>
      unsettledReasons(places, options.voters).length === 0 ? commonLeader(places) : undefined,
    )
  }

  async converged(members?: readonly SimMember<M>[], options: SettledOptions = {}): Promise<ClusterMember<M>> {
    let leader = await this.settled(members, options)
    if (awaitsCheckpoint(leader)) {
      await this.#compareAtCheckpoint(leader, members ?? this.running)
      leader = await this.settled(members, options)
    }
    const compare = comparisonWith(leader)
    for (const member of members ?? this.running) {
      const difference = compare(member)
      if (difference === undefined) continue
      const { index } = leader.group.position.value
      throw new Error(`the state of ${member.name} differs from that of its leader ${leader.name} at index ${index}: ${difference}`)
    }
    return leader
  }

  /** Throws if the members' own comparison finds a difference, which they would then repair. */
  async #compareAtCheckpoint(leader: SimMember<M>, members: readonly SimMember<M>[]): Promise<void> {
    const seen = members.map(({ events }) => events.length)
    const until = this.now + CHECKPOINT_MS
    while (awaitsCheckpoint(leader) && this.now < until) await this.pass(POLL_MS)
    await this.pass(COMPARISON_MS)
    const odd = members.find(({ events }, i) => events.slice(seen[i]).some(({ type }) => type === 'diverged' || type === 'failed'))
    if (odd !== undefined) throw new Error(`the state of ${odd.name} differs from that of the others: their changes have different digests`)
  }

  async add(options: SimMemberOptions<M> = {}): Promise<ClusterMember<M>> {
    const name = options.endpoint?.label ?? `n${this.members.length + 1}`
    const endpoint = await this.world.endpoint('groups', { ...this.#defaults.endpoint, ...options.endpoint, label: name })
    const disk = this.world.disk(name)
    const all = { ...this.#defaults, ...options }
    const place = new ClusterMember(name, disk, all, await startRun({ name, endpoint, disk }, all, this.#addresses(), this.#replicas))
    this.members.push(place)
    return place
  }

  async leave(member: SimMember<M>): Promise<void> {
    const place = this.#own(member)
    if (place.state !== 'running')
      throw new MosaikError('ERR_INVALID_OPTION', `leave: ${place.name} is ${place.state}, and only a running member can leave`)
    await this.run(place.leave())
  }

  crash(member: SimMember<M>): void {
    const place = this.#own(member)
    this.world.crash(place.endpoint)
    place.disk.killAll()
    place.state = 'gone'
  }

  cutPower(member: SimMember<M>): void {
    this.world.vanish(this.#own(member).endpoint)
    this.crash(member)
    member.disk.cutPower()
  }

  async restart(
    member: SimMember<M>,
    { wiped = false, ...options }: SimMemberOptions<M> & { readonly wiped?: boolean } = {},
  ): Promise<ClusterMember<M>> {
    const place = this.#own(member)
    this.crash(place)
    const { name, disk } = place
    if (wiped) for (const path of disk.paths()) disk.put(path, undefined)
    place.options = { ...place.options, ...options }
    const endpoint = await this.world.restart(place.endpoint)
    place.restart(await startRun({ name, endpoint, disk }, place.options, this.#addresses(), this.#replicas))
    return place
  }

  pause(member: SimMember<M>): void {
    const place = this.#own(member)
    if (place.state !== 'running') return
    this.world.pause(place.endpoint)
    place.state = 'paused'
  }

  resume(member: SimMember<M>): void {
    const place = this.#own(member)
    if (place.state !== 'paused') return
    this.world.resume(place.endpoint)
    place.state = 'running'
  }

  partition(members: SimMembers<M>, others?: SimMembers<M>, options: { readonly oneWay?: boolean } = {}): () => void {
    return this.world.partition(this.#endpoints(members), others === undefined ? undefined : this.#endpoints(others), options)
  }

  heal(): void {
    this.world.heal()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.world.close()
  }

  /** Advances time until `find` returns a leader for these members. Rejects if one of them has failed. */
  #agreed(
    members: readonly SimMember<M>[] | undefined,
    { voters, within = WITHIN }: SettledOptions,
    find: (places: readonly ClusterMember<M>[]) => ClusterMember<M> | undefined,
  ): Promise<ClusterMember<M>> {
    const places = (): readonly ClusterMember<M>[] => members?.map((member) => this.#own(member)) ?? this.running
    const look = (): ClusterMember<M> | undefined => {
      for (const { name, failure } of places()) {
        if (failure !== undefined) {
          throw new MosaikError('ERR_GROUP_FAILED', `the group of ${name} has ended: ${failure.message}`, { cause: failure })
        }
      }
      return find(places())
    }
    return this.#poll(look, () => `${places().length} members to settle, but ${unsettledReasons(places(), voters).join('; ')}`, within)
  }

  async #poll<T>(look: () => T | undefined, what: () => string, within: Duration): Promise<T> {
    const deadline = this.now + check.duration('within', within)
    for (;;) {
      const found = look()
      if (found !== undefined) return found
      if (this.now >= deadline) throw new MosaikError('ERR_TIMEOUT', `timed out after ${within} waiting for: ${what()}`)
      await this.pass(POLL_MS)
    }
  }

  /** Returns bootstrap addresses: one for each running member. */
  #addresses(): string[] {
    return this.running.flatMap(({ endpoint }) => endpoint.addresses.slice(0, 1)).slice(0, MAX_BOOTSTRAP)
  }

  #endpoints(members: SimMembers<M>): ClusterMember<M>['endpoint'][] {
    return [members].flat().map(({ endpoint }) => endpoint)
  }

  #own(member: SimMember<M>): ClusterMember<M> {
    const place = this.members.find((one) => one === member)
    if (place === undefined) throw new MosaikError('ERR_INVALID_OPTION', `member: ${member.name} does not belong to this group`)
    return place
  }
}

/** Whether a member has changes that its digest will cover only after the next checkpoint. */
function awaitsCheckpoint<M extends AnySimMachine>({ machine }: SimMember<M>): boolean {
  return isOnDisk(machine) && machine.levelHooks?.rowSum?.() !== undefined && (machine.levelHooks.changedBytes?.() ?? 0) > 0
}

/** Returns a function that describes how a member's state differs from the leader's, if it does. */
function comparisonWith<M extends AnySimMachine>(leader: SimMember<M>): (member: SimMember<M>) => string | undefined {
  if (isOnDisk(leader.machine)) {
    const digests = ({ group, machine }: SimMember<M>): string =>
      `${GroupHandle.rootOf(group)} ${(machine as SimDiskMachine).digest?.().join()}`
    return (member) => (digests(member) === digests(leader) ? undefined : 'their changes have different digests')
  }
  const state = stateOf(leader.machine as SimMachine)
  return ({ machine }) => differenceOf(stateOf(machine as SimMachine), state)
}
