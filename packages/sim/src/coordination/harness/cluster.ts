import { format } from 'node:util'
import type { Logger } from '@mosaik/core'
import { type Collection, fileLog, memoryLog, MosaikError, networkOn } from '@mosaik/node'
import { reportsContradiction } from '../../contradictions.ts'
import { CopyOracle } from '../../copies.ts'
import { type Opener, openerOf, unlessEarly } from '../../form.ts'
import { RelatedCalls } from '../../related-calls.ts'
import { ClientServiceOracle } from './client-service.ts'
import { checkDerivedState } from './derived-state.ts'
import { CHECK_MS, type MachineClock } from './interruptions.ts'
import { CoordinationMember } from './member.ts'
import { CLOCK_DRIFT, CLOCK_SKEW_MS, LONG_CLOSE_MS } from './plan.ts'
import type { CoordinationRun } from './run.ts'
import { YieldWatch } from './yield-watch.ts'

/** Time within which the members notice a kill, in ms. */
const NOTICED_MS = 2_500
/** Time within which a close ends whatever its timeout, since no handler takes this long, in ms. */
const PROMPT_CLOSE_MS = 60_000
/** Share of the seeds with clients that run `RelatedCalls`. It doubles a seed's cost, and six worlds share these faults. */
const RELATED_SHARE = 0.25

/** The clients and the oracle of one kind of collection. */
export interface KindWorkload<Handle extends Collection<unknown> = Collection<unknown>> {
  /** Whether the kind refuses `copy: false`. */
  readonly needsCopy?: boolean
  /** Opens the collections that stay open. `copy` is false on a client without copies. */
  open(open: Opener, copy: boolean): Handle
  /** Starts the clients of a new process. */
  start(member: CoordinationMember<Handle>): void
  /** Checks the invariants. It is called every `CHECK_MS` with the running processes that can read. */
  check?(members: readonly CoordinationMember<Handle>[]): void
  /** Whether the collection serves its clients, so that a fault would meet some work. Default: true. */
  isReady?(): boolean
  /** Lets `member` submit work whose handler calls `harm` wherever it runs. Resolves when the handler no longer does. */
  sabotage?(member: CoordinationMember<Handle>, harm: (victim: CoordinationMember) => void): Promise<void>
  /** Describes work that is not finished yet, if there is any. It is called after the clients have stopped. */
  unfinished?(member: CoordinationMember<Handle>): string | undefined
  /** Returns a process's state, which must become the same on all that can read. */
  stateOf(handle: Handle): unknown
  /** Checks the final state. */
  conclude?(member: CoordinationMember<Handle>): void
  /** Plays a scene that is too expensive to meet the faults. All processes run, and close afterwards. */
  finale?(members: readonly CoordinationMember<Handle>[]): Promise<void>
}

/** Starts and ends the processes, and tells `Interruptions` how the group is doing. */
export class CoordinationCluster {
  /** The newest process in each place. The voters come first, then the observers, and then the clients. */
  readonly members: CoordinationMember[] = []
  /** The program that the clients and the first voter run beside the workload. */
  readonly related: RelatedCalls | undefined
  readonly #run: CoordinationRun
  readonly #workload: KindWorkload
  readonly #copies = new WeakMap<CoordinationMember, CopyOracle>()
  readonly #service = new WeakMap<CoordinationMember, ClientServiceOracle>()
  readonly #lineages = new Set<string>()
  /** The processes that may vote, and that had the whole state when the group was last steady. */
  #keepers: readonly CoordinationMember[] = []
  /** The lineage and term of the last leader that all members followed. */
  #reign = ''
  #isForked = false
  #started = 0

  constructor(run: CoordinationRun, workload: KindWorkload) {
    this.#run = run
    this.#workload = workload
    const draw = run.draw.under('related')
    this.related = run.plan.clients.length > 0 && draw.chance(RELATED_SHARE) ? new RelatedCalls(run, draw, 6_000) : undefined
  }

  get running(): CoordinationMember[] {
    return this.members.filter(({ isRunning }) => isRunning)
  }

  get voters(): CoordinationMember[] {
    return this.members.slice(0, this.#run.plan.voters)
  }

  /** Whether a copy of the state is left if these processes end. */
  canSpare(victims: readonly CoordinationMember[]): boolean {
    return this.#run.plan.storage === 'disk' || this.#keepers.some((keeper) => keeper.isRunning && !victims.includes(keeper))
  }

  /** Starts a process in a place. With `keepsIdentity`, it has the key, address and clock of its predecessor. */
  async start(place: number, keepsIdentity: boolean): Promise<void> {
    const run = this.#run
    const { world, plan } = run
    const name = `n${place}.${++this.#started}`
    run.log(`start ${name} with ${keepsIdentity ? 'the same' : 'a new'} identity`)
    const endpoint = await (keepsIdentity
      ? world.restart((this.members[place] as CoordinationMember).endpoint)
      : world.endpoint('coordination', { ...this.#drawClock(place), logger: this.#logger(`n${place}`) }))
    const bootstrap = this.members.flatMap((other, i) => (i === place ? [] : other.endpoint.addresses))
    const network = await networkOn(endpoint, { discovery: { bootstrap }, quorum: 1 })
    checkDerivedState(run, name, network)
    const wantsCopy = plan.clients[place - plan.voters - plan.observers]
    const [isClient, hasCopy] = [wantsCopy !== undefined, wantsCopy !== false || this.#workload.needsCopy === true]
    const yields = new YieldWatch()
    const open = openerOf(network, run.isInDatabase && 'shop', {
      leaseTimeout: plan.leaseMs,
      retention: { entries: plan.logEntries },
      ...(plan.storage === 'disk' &&
        !isClient && { storage: yields.watch(fileLog('/log', { disk: world.disk(`n${place}`).mount({ clock: endpoint.clock }) })) }),
      // The watch decodes every entry, and only the oracle for clients needs it.
      ...(plan.storage === 'memory' && !isClient && plan.clients.length > 0 && { storage: yields.watch(memoryLog()) }),
      ...(plan.quorum !== undefined && { quorum: plan.quorum }),
      ...(isClient ? { client: true } : place >= plan.voters && { preference: 'observer' as const }),
    })
    const copies = isClient ? new CopyOracle(run, name, network.database('shop')) : undefined
    let isOpening = true
    const handle = this.#workload.open((definition, options) => {
      const opened = open(definition, options)
      if (isOpening && options?.copy !== false) copies?.handles.set(definition.name, opened as Collection<unknown>)
      return opened
    }, hasCopy)
    isOpening = false
    const member = Object.assign(new CoordinationMember(run, name, network, handle), { isClient, hasCopy, yields })
    this.members[place] = member
    member.spawn(() => this.#followEvents(member))
    this.related?.watch(network.database('shop'))
    if (isClient || place === 0)
      this.related?.join({ name, db: network.database('shop'), isClient, hasCopy, isRunning: () => member.isRunning })
    if (copies !== undefined) return this.#startClient(member, copies)
    member.spawn(async () => {
      for await (const { type } of handle.changes()) if (type === 'reset' && member.mergedAt < 0) run.count('snapshots installed')
    })
    this.#startWorkload(member)
  }

  #startClient(member: CoordinationMember, copies: CopyOracle): void {
    this.#run.count(member.hasCopy ? 'clients with copies' : 'clients without copies')
    this.#copies.set(member, copies)
    this.#service.set(member, new ClientServiceOracle(this.#run, member))
    member.spawn(async () => {
      for (const handle of copies.handles.values())
        await handle.when.online().catch((error: unknown) => MosaikError.is(error, 'ERR_CLOSED') || Promise.reject(error))
      if (member.isRunning) this.#startWorkload(member)
    })
  }

  #startWorkload(member: CoordinationMember): void {
    member.isStarted = true
    this.#workload.start(member)
  }

  /** Kills a process. On disks, `cutsPower` also loses what the process has not synced. */
  kill(member: CoordinationMember, cutsPower: boolean): void {
    const run = this.#run
    const { isLeader } = member.handle.group
    run.log(`kill ${member.name}${isLeader ? ', the leader' : ''}`)
    run.count('kills')
    run.count('killed leaders', Number(isLeader))
    Object.assign(member, { state: 'killed', stoppedAt: run.now, endedAt: run.now })
    const hasMajority = this.#hasMajority()
    run.interruptions.fault(NOTICED_MS, { isLeaderless: isLeader || !hasMajority, hasLostMemory: run.plan.storage === 'memory' })
    run.world.vanish(member.endpoint)
    const disk = run.world.disk(`n${this.members.indexOf(member)}`)
    if (cutsPower) disk.cutPower()
    else disk.killAll()
  }

  async close(member: CoordinationMember): Promise<void> {
    const run = this.#run
    const { interruptions, plan } = run
    run.log(`close ${member.name}${member.handle.group.isLeader ? ', the leader' : ''}`)
    run.count('closes')
    Object.assign(member, { state: 'closing', stoppedAt: run.now })
    const note = (): void => {
      if (!interruptions.isSteady || !this.#hasMajority())
        interruptions.fault(NOTICED_MS, { isLeaderless: true, hasLostMemory: plan.storage === 'memory' })
    }
    note()
    member.isPatient = member.draw.chance(0.5)
    await member.network.close(member.isPatient ? { timeout: LONG_CLOSE_MS } : {})
    run.count('closes with a long timeout', Number(member.isPatient))
    if (run.now - member.stoppedAt > PROMPT_CLOSE_MS)
      run.violate('work-ends', `${member.name} took ${run.now - member.stoppedAt} ms to close`)
    note()
    Object.assign(member, { state: 'closed', endedAt: run.now })
  }

  /** Looks at all running members, and then lets the workload check them. */
  observe(): void {
    const run = this.#run
    const { interruptions, world } = run
    const { running } = this
    for (const member of running) {
      if (member.handle.isOnline) member.joinedAt = Math.min(member.joinedAt, run.now)
      run.clockErrorMs = Math.max(run.clockErrorMs, Math.abs(member.endpoint.clock.now() - world.clock.now()))
    }
    const joined = running.filter(({ hasBeenOnline }) => hasBeenOnline)
    const reigns = new Set(joined.map(({ handle }) => (handle.isOnline ? `${handle.group.lineage} ${handle.group.term}` : 'offline')))
    const [reign = 'offline'] = reigns
    const leaders = this.members.filter(({ handle, endedAt }) => endedAt === Infinity && handle.group.isLeader && handle.group.isOnline)
    if (reigns.size > 1 || reign === 'offline' || leaders.length !== 1 || reign !== this.#reign) interruptions.fault(CHECK_MS)
    else interruptions.led(joined.length === this.members.length)
    this.#reign = reign
    if (joined.length === 0) interruptions.allDownAt = run.now
    if (interruptions.isSteady) this.#keepers = this.voters.filter((voter) => joined.includes(voter))
    const led = new Set(leaders.filter((leader) => !leader.hasStoodStill).map(({ lineage }) => lineage))
    if (led.size > 1 && !this.#isForked) run.count('forks')
    this.#isForked = led.size > 1
    const replicas = running.flatMap(({ isClient, network }) => (isClient || run.plan.clients.length === 0 ? [] : network.database('shop')))
    for (const member of running) this.#copies.get(member)?.check(replicas)
    for (const member of running) this.#service.get(member)?.check(running)
    this.#workload.check?.(running.filter((member) => member.hasCopy && member.isStarted && isReadable(member)))
  }

  /** Describes why the members do not agree yet, if they do not. */
  disagreement(): string | undefined {
    const offline = this.members.find(({ handle, isStarted }) => !handle.isOnline || !isStarted)
    if (offline !== undefined) return `${offline.name} is offline: ${offline.handle.group.status().missing ?? 'it has not caught up'}`
    if (!this.#run.interruptions.isSteady) return 'the members follow different leaders'
    const readers = this.members.filter(({ hasCopy }) => hasCopy)
    const states = readers.map(({ handle }) => JSON.stringify(this.#workload.stateOf(handle)))
    const odd = states.findIndex((state) => state !== states[0])
    return odd < 0 ? undefined : `${readers[0]?.name} shows ${states[0]}, but ${readers[odd]?.name} shows ${states[odd]}`
  }

  #drawClock(place: number): MachineClock {
    const { draw, interruptions, plan } = this.#run
    const clock = plan.clocksAgree
      ? { clockSkew: 0, clockRate: 1 }
      : { clockSkew: draw.int(-CLOCK_SKEW_MS, CLOCK_SKEW_MS), clockRate: 1 + draw.float(-CLOCK_DRIFT, CLOCK_DRIFT) }
    interruptions.machineStarted(place, clock)
    return clock
  }

  /** Whether the running processes are enough to commit, as far as each of them knows. */
  #hasMajority(): boolean {
    const left = this.voters.filter(({ isRunning, hasBeenOnline }) => isRunning && hasBeenOnline)
    if (left.length < (this.#run.plan.quorum ?? 1)) return false
    const isClosing = this.members.some(({ state }) => state === 'closing') && !this.members.some(({ state }) => state === 'killed')
    return (
      isClosing ||
      left.every(({ handle }) => {
        const voters = handle.group.members.value.filter(({ standing }) => standing === 'voter')
        return 2 * voters.filter(({ peerId }) => left.some(({ endpoint }) => endpoint.id === peerId)).length > voters.length
      })
    )
  }

  async #followEvents(member: CoordinationMember): Promise<void> {
    const run = this.#run
    let previous: string | undefined
    let supersededBy: string | undefined
    for await (const event of member.handle.group.events()) {
      if (member.state === 'killed') return
      if (event.type === 'failed') run.violate('nobody-fails', `${member.name} failed: ${event.error.stack}`)
      else if (event.type === 'diverged') run.violate('nobody-fails', `${member.name} diverged at index ${event.index}`)
      else if (event.type === 'superseded') supersededBy = event.by
      else if (event.type === 'leader') run.detail?.(`${member.name}: term ${event.term}, ${event.leader ? 'a' : 'no'} leader`)
      if (event.type !== 'lineage' || event.lineage === previous) continue
      const { lineage, parent } = event
      const isNew = !this.#lineages.has(lineage)
      run.log(`  ${member.name}: lineage ${lineage.slice(0, 6)}${parent === undefined ? '' : `, child of ${parent.slice(0, 6)}`}`)
      if (isNew && parent !== undefined) run.count('child lineages')
      // A member follows its lineage into a child without a merge, unless it has entries that the child lacks.
      if (previous !== undefined && (previous !== parent || supersededBy === lineage)) {
        member.mergedAt = run.now
        run.count('merges')
      }
      this.#lineages.add(lineage)
      if (this.#lineages.size > 1 && (isNew || member.hasBeenOnline || member.mergedAt === run.now))
        run.interruptions.fault(CHECK_MS, { isLeaderless: true, hasForked: true })
      previous = lineage
    }
  }

  #logger(label: string): Logger {
    const run = this.#run
    const show = (...args: unknown[]): void => run.detail?.(`${label}: ${format(...args)}`)
    const error = (...args: unknown[]): void => run.surprise(`${label} logged: ${format(...args)}`)
    const warn = (...args: unknown[]): void => (reportsContradiction(format(...args)) ? error : show)(...args)
    return { debug: show, info: show, warn, error }
  }
}

/** A replica of a database starts its workload before it has caught up. */
function isReadable({ isClient, handle }: CoordinationMember): boolean {
  return isClient || handle.isOnline || unlessEarly(() => [handle.snapshot()]) !== undefined
}
