import type { Endpoint, PeerId } from '@mosaik/core'
import { simWorld, type SimWorld } from '@mosaik/core/testing'
import type { Discovery } from '@mosaik/discovery'
import {
  type ApplyContext,
  type Group,
  type GroupEvent,
  type Index,
  type LineageId,
  type LogEntry,
  type LogStore,
  type LogWrite,
  memoryLog,
  type NewSnapshot,
  type Term,
} from '@mosaik/raft'
import { readStoredSnapshot, readStoredState, type SnapshotMeta, type StoredState } from '@mosaik/raft/testing'
import { createDraw, type Draw } from '../../draw.ts'
import { type InvariantSpec, WatchedRun } from '../../watched-run.ts'
import type { MembershipPlan, MembersPlan, MemberNodePlan } from '../plan/types.ts'
import { type Boundary, LogMirror } from './mirror.ts'
import { observed } from './observed-log.ts'
import { type Applied, type Numbered, type SeenEntry, GroupOracle } from './oracle.ts'

/** A place for one process of one key, with its disk. */
export interface MemberMachine {
  readonly plan: MemberNodePlan
  skewMs: number
  /** The process that runs here, or ran here last. */
  proc: MemberProcess | undefined
  /** Bits of its disk have changed, and nobody has replaced it since. */
  isCorrupt: boolean
  /** How often its disk was replaced by an empty one. */
  wiped: number
  /** The newest run that has opened the store of each group, by the group's number. */
  readonly before: Map<number, MemberRun>
}

export type MemberProcessState = 'running' | 'paused' | 'crashed' | 'leaving' | 'left'

/** One process: from a start to a crash or a goodbye. */
export class MemberProcess {
  readonly machine: MemberMachine
  readonly endpoint: Endpoint
  readonly number: number
  readonly bornAt: number
  discovery!: Discovery
  /** What is closed first when it leaves: its groups, or what stands on them. */
  top!: { close(): Promise<void> }
  state: MemberProcessState = 'running'
  /** Virtual ms; Infinity while it lasts. */
  endedAt: number = Number.POSITIVE_INFINITY
  /** When it last began to run. */
  runsSince: number
  /** How long it has stood still, ms. */
  pausedMs = 0
  /** Resolves when the process is gone. */
  readonly over: Promise<void>
  #end!: () => void

  constructor(machine: MemberMachine, endpoint: Endpoint, number: number, bornAt: number) {
    this.machine = machine
    this.endpoint = endpoint
    this.number = number
    this.bornAt = bornAt
    this.runsSince = bornAt
    this.over = new Promise((resolve) => (this.#end = resolve))
  }

  get peerId(): PeerId {
    return this.endpoint.id
  }

  get isOpen(): boolean {
    return this.state === 'running' || this.state === 'paused'
  }

  get name(): string {
    return this.number === 1 ? this.machine.plan.label : `${this.machine.plan.label}.${this.number}`
  }

  end(state: 'crashed' | 'left', now: number): void {
    this.state = state
    this.endedAt = now
    this.#end()
  }
}

/** `lost`: nothing was sent, so it must never be applied. `unknown`: it may have been. */
export type CallState = 'pending' | 'done' | 'lost' | 'unknown'

/** One change that was asked of a group; a batch is several with the same times. */
export interface MemberCall {
  readonly run: MemberRun
  readonly client: number
  readonly change: Numbered
  readonly kind: 'execute' | 'batch' | 'feed'
  /** Where in its batch. */
  readonly offset: number
  /** Moments, in the order of everything that happens. */
  readonly calledAt: number
  endedAt: number
  state: CallState
  /** Where it stands, once it is done, and in which history its member was then. */
  index: number
  lineage: LineageId | undefined
  /** Its member's term, if that and the lineage were the same throughout the call. */
  term?: number | undefined
  reply: unknown
}

/** One answered strong query, whatever the machine. */
export interface StrongRead {
  readonly run: MemberRun
  readonly calledAt: number
  readonly index: number
  readonly lineage: LineageId | undefined
}

/** What an invariant is told, whatever the machines are. Every call comes in the step in which the thing happens. */
export interface MemberProbe {
  /** A store was opened; `before` is whoever had it last. */
  onOpened?(run: MemberRun, before: MemberRun | undefined): void
  /** A store was asked to keep an entry. */
  onAppend?(run: MemberRun, entry: SeenEntry): void
  /** An entry of this position and term was seen before; `raw` is what it is here. */
  onSame?(run: MemberRun, entry: SeenEntry, raw: LogEntry, previousTerm: Term | undefined): void
  onTruncate?(run: MemberRun, dropped: readonly SeenEntry[]): void
  /** A store was asked to drop its entries up to this index. */
  onPrune?(run: MemberRun, upTo: number): void
  onState?(run: MemberRun, before: StoredState | undefined, after: StoredState): void
  /** It comes back as another member, without what its log had. */
  onReset?(run: MemberRun, dropped: readonly SeenEntry[]): void
  /** A store was asked to keep a snapshot. */
  onSnapshot?(run: MemberRun, snapshot: SnapshotMeta): void
  /** This member holds it for committed in its history; `known`: what others hold for committed there, unless it is the first. */
  onCommit?(run: MemberRun, entry: SeenEntry, known: SeenEntry | undefined): void
  /** `first`: how it was when it was applied for the first time, unless this is that. */
  onApply?(run: MemberRun, applied: Applied, first: Applied | undefined): void
  /** What a handle says to be committed has changed. */
  onCommitted?(run: MemberRun, index: number): void
  onEvent?(run: MemberRun, event: GroupEvent): void
  /** A call has been answered, one way or another. */
  onCalled?(call: MemberCall): void
  onStrongRead?(read: StrongRead): void
  onCrash?(proc: MemberProcess): void
  /** What was acknowledged and has not arrived yet, once everything has healed. */
  lacking?(): string | undefined
  /** Everything has healed, and everyone has the same. */
  end?(): void
}

export type MemberInvariant = InvariantSpec<MembersSim, MemberProbe>

/** What a store holds, or will once everything that was asked has been done. */
export interface StoreContents {
  readonly log: LogMirror
  state: StoredState | undefined
  snapshot: SnapshotMeta | undefined
}

/** What a store was asked and has not confirmed. */
export interface Pending {
  /** Writes take effect in their order; saving and pruning take their time. */
  readonly isWrite: boolean
  readonly change: (holding: StoreContents) => void
}

/** One process's part in one group: its store, its machine and its handle, seen from outside. */
export abstract class MemberRun {
  readonly proc: MemberProcess
  readonly plan: MembershipPlan
  readonly oracle: GroupOracle
  readonly store: LogStore
  group!: Group<unknown, unknown, unknown, unknown>
  /** What it has been told to keep, and what has been confirmed. */
  readonly asked: StoreContents = { log: new LogMirror(), state: undefined, snapshot: undefined }
  durable: StoreContents = { log: new LogMirror(), state: undefined, snapshot: undefined }
  readonly pending = new Set<Pending>()
  /** Its machine throws at the next change. */
  isBroken = false
  #hasThrown = false
  /** Position of the newest change that it has applied. */
  applied: { index: Index; offset: number } = { index: 0, offset: 0 }
  readonly #sim: MembersSim
  #marked = 0

  constructor(sim: MembersSim, proc: MemberProcess, plan: MembershipPlan, inner: LogStore = memoryLog()) {
    this.#sim = sim
    this.proc = proc
    this.plan = plan
    this.oracle = sim.oracles[plan.index] as GroupOracle
    this.store = observed(inner, {
      opened: (store, entries) => this.#onOpened(store, entries),
      writing: (write) => this.#onWriting(write),
      saving: (snapshot, also) => this.#onSaving(snapshot, also),
      pruning: (upTo) => {
        this.markCommitted(upTo) // only what has been applied is pruned
        sim.notify((probe) => probe.onPrune?.(this, upTo))
        return this.#change((holding) => holding.log.prune(upTo))
      },
    })
  }

  get name(): string {
    return this.plan.index === 0 ? this.proc.name : `${this.proc.name} in group ${this.plan.index}`
  }

  get lineage(): LineageId | undefined {
    return this.asked.state?.lineage?.id
  }

  /** The member that it is now: peer and incarnation. */
  get memberId(): string {
    return `${this.proc.peerId}/${this.asked.state?.incarnation ?? '?'}`
  }

  get isOpen(): boolean {
    return this.proc.isOpen
  }

  /** Whether its handle has methods that write. */
  get mayWrite(): boolean {
    return true
  }

  /** Whether its group has a reason to end on this node. */
  get mayFail(): boolean {
    return this.#hasThrown || this.proc.machine.isCorrupt
  }

  /** Of what its machine holds now: equal states have equal ones. */
  abstract get digest(): string | number

  #onOpened(store: LogStore, raw: readonly LogEntry[]): void {
    const state = store.hardState === undefined ? undefined : readStoredState(store.hardState)
    const snapshot = store.snapshot === undefined ? undefined : readStoredSnapshot(store.snapshot).snapshot
    if (state?.lineage !== undefined) this.oracle.learn(state.lineage)
    const index = store.first - 1
    const before = this.proc.machine.before.get(this.plan.index)
    const { log } = this.asked
    if (index > 0) log.restart(boundaryOf(this.oracle, before?.durable.log, state, index))
    for (const entry of raw) {
      const { lineage: of, term } = log.last
      log.push(this.oracle.see(entry, of, term).entry)
    }
    for (const entry of before?.asked.log.entries ?? []) {
      if (entry.index <= index || log.at(entry.index) === entry || !entry.askedOf.delete(this.proc.peerId)) continue
      if (entry.askedOf.size === 0) this.oracle.forget(entry)
    }
    this.asked.state = state
    for (const entry of log.entries) entry.holders.add(this.memberId)
    this.asked.snapshot = snapshot
    this.durable = { log: log.copy(), state, snapshot }
    this.#sim.notify((probe) => probe.onOpened?.(this, before))
    this.proc.machine.before.set(this.plan.index, this)
    if (state !== undefined) this.markCommitted(state.commit)
  }

  #onWriting({ reset, truncateFrom, entries = [], hardState }: LogWrite): () => void {
    const { asked, oracle } = this
    const before = asked.state
    const owner = this.memberId
    const gone = reset === undefined ? [] : asked.log.restart({ ...reset, lineage: undefined })
    if (reset !== undefined) this.#sim.notify((probe) => probe.onReset?.(this, gone))
    if (truncateFrom !== undefined) {
      const dropped = asked.log.cut(truncateFrom)
      for (const entry of dropped) entry.holders.delete(owner)
      if (dropped.length > 0) this.#sim.notify((probe) => probe.onTruncate?.(this, dropped))
    }
    const state = hardState === undefined ? undefined : readStoredState(hardState)
    if (state?.lineage !== undefined) oracle.learn(state.lineage)
    const added = entries.map((raw) => {
      const { lineage, term, index } = asked.log.last
      const isKnownBefore = asked.log.entries.length > 0 || index === 0
      const { entry, isNew } = oracle.see(raw, lineage, isKnownBefore ? term : undefined)
      if (isNew) oracle.inherit(entry, asked.log)
      else this.#sim.notify((probe) => probe.onSame?.(this, entry, raw, isKnownBefore ? term : undefined))
      asked.log.push(entry)
      entry.askedOf.add(this.proc.peerId)
      this.#sim.notify((probe) => probe.onAppend?.(this, entry))
      return entry
    })
    if (state !== undefined) {
      asked.state = state
      if (before?.incarnation !== state.incarnation) this.#marked = 0
      this.#sim.notify((probe) => probe.onState?.(this, before, state))
    }
    const holder = this.memberId
    const done = this.#pend(true, (holding) => {
      if (reset !== undefined) holding.log.restart({ ...reset, lineage: undefined })
      if (truncateFrom !== undefined) holding.log.cut(truncateFrom)
      for (const entry of added) holding.log.push(entry)
      if (state !== undefined) holding.state = state
    })
    if (state !== undefined) this.markCommitted(state.commit)
    return () => {
      if (!this.isOpen && this.proc.state !== 'leaving') return
      done()
      for (const entry of added) if (asked.log.at(entry.index) === entry) entry.holders.add(holder)
    }
  }

  #onSaving({ meta = new Uint8Array() }: NewSnapshot, also: LogWrite | undefined): () => void {
    const { snapshot } = readStoredSnapshot({ meta })
    if (also?.reset !== undefined) this.#sim.seen.fetched += 1
    const { oracle } = this
    oracle.learn(snapshot.lineage)
    const lineage = oracle.ownerOf(snapshot.lineage.id, snapshot.index)
    // With another hard state it goes on in another history, as a new member.
    const state = also?.hardState === undefined ? undefined : readStoredState(also.hardState)
    if (state !== undefined) this.#moveOn(state)
    this.#sim.notify((probe) => probe.onSnapshot?.(this, snapshot))
    return this.#change((holding) => {
      holding.snapshot = snapshot
      if (state !== undefined) holding.state = state
      if (also?.reset !== undefined) holding.log.restart({ index: snapshot.index, term: snapshot.term, lineage })
    })
  }

  #moveOn(state: StoredState): void {
    const before = this.asked.state
    this.#marked = 0
    if (state.lineage !== undefined) this.oracle.learn(state.lineage)
    this.asked.state = state
    this.#sim.notify((probe) => probe.onState?.(this, before, state))
  }

  /** Does it to what has been asked now, and to what is durable when the answer is called. */
  #change(change: Pending['change']): () => void {
    change(this.asked)
    return this.#pend(false, change)
  }

  #pend(isWrite: boolean, change: Pending['change']): () => void {
    const pending = { isWrite, change }
    this.pending.add(pending)
    return () => {
      if (!this.isOpen && this.proc.state !== 'leaving') return
      this.pending.delete(pending)
      change(this.durable)
    }
  }

  /** Its machine has applied something. */
  protected onApplied(what: Pick<Applied, 'change' | 'reply' | 'chain'>, { index, offset, term }: ApplyContext): void {
    if (!this.isOpen && this.proc.state !== 'leaving') return
    if (this.isBroken) this.#hasThrown = true
    if (this.#hasThrown) throw new Error('this machine is broken')
    const entry = this.asked.log.at(index)
    if (entry === undefined || entry.term !== term) {
      const problem = `${this.name} applied change ${what.change.id} at ${index} of term ${term}, where its log has ${entry === undefined ? 'nothing' : `term ${entry.term}`}`
      return this.#sim.fail('one-order', 'every member applies what is in its log (docs/consistency.md, promise 1)', problem)
    }
    this.markCommitted(index)
    const applied = { ...what, entry, offset }
    const first = entry.applied[offset]
    if (first === undefined) this.oracle.apply(applied)
    this.#sim.notify((probe) => probe.onApply?.(this, applied, first))
    this.applied = { index, offset }
  }

  /** Whoever applies an entry, or says that it is committed, says so of everything before it. */
  protected markCommitted(upTo: Index): void {
    const { log } = this.asked
    for (let index = Math.max(this.#marked, log.boundary.index) + 1; index <= upTo; index++) {
      const entry = log.at(index)
      if (entry === undefined) break
      this.#marked = index
      this.#mark(entry)
    }
  }

  #mark(entry: SeenEntry): void {
    const history = this.lineage === undefined ? undefined : this.oracle.lineages.get(this.lineage)
    if (history === undefined) return
    const known = history.committed.get(entry.index)
    if (known === undefined) history.committed.set(entry.index, entry)
    this.#sim.notify((probe) => probe.onCommit?.(this, entry, known))
  }
}

/** Where a reopened log begins: as it was left, or, when it was pruned in the last moment, as its history says. */
function boundaryOf(oracle: GroupOracle, left: LogMirror | undefined, state: StoredState | undefined, index: Index): Boundary {
  const lineage = state?.lineage === undefined ? undefined : oracle.ownerOf(state.lineage.id, index)
  // Unless it went to another history in the last moment.
  const last = left?.boundary.index === index ? left.boundary : left?.at(index)
  return { index, term: last?.lineage === lineage ? (last?.term ?? 0) : 0, lineage }
}

const STORY_LINES = 60
const TRACE_LINES = 25

/** One run of one seed: the world, who is in it, and who watches. It knows more than any node could. */
export abstract class MembersSim<Run extends MemberRun = MemberRun, Probe extends MemberProbe = MemberProbe> extends WatchedRun<Probe> {
  abstract readonly plan: MembersPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly machines: readonly MemberMachine[]
  readonly oracles: readonly GroupOracle[]
  /** Every process's part in every group, also of those that are over. */
  readonly runs: Run[] = []
  abstract readonly calls: MemberCall[]
  /** How often things happened that are worth having in a campaign. */
  readonly seen = { superseded: 0, fetched: 0, bursts: 0 }
  phase: 'safety' | 'healing' | 'farewell' = 'safety'
  readonly #callsById = new Map<number, MemberCall>()
  #moment = 0

  /** `name`: of the seed in its world. */
  constructor(name: string, plan: MembersPlan, onLine?: (line: string) => void) {
    super(STORY_LINES, onLine)
    this.draw = createDraw(`${name} run`)
    this.world = simWorld({ seed: name, ...plan.world, traceLines: TRACE_LINES })
    this.machines = plan.nodes.map((node) => ({
      plan: node,
      skewMs: node.skewMs,
      proc: undefined,
      isCorrupt: false,
      wiped: 0,
      before: new Map(),
    }))
    this.oracles = plan.groups.map(() => new GroupOracle())
  }

  /** A process begins to take part in the groups of the plan. Answers what is to be closed when it leaves. */
  abstract enter(proc: MemberProcess): { close(): Promise<void> }

  record(call: this['calls'][number]): void {
    this.calls.push(call)
    this.#callsById.set(call.change.id, call)
  }

  /** The call that made the change with this id. */
  callOf(id: number): this['calls'][number] | undefined {
    return this.#callsById.get(id)
  }

  /** Later than all moments before. */
  moment(): number {
    return ++this.#moment
  }

  /** Processes that run or are paused. */
  get open(): MemberProcess[] {
    return this.machines.flatMap(({ proc }) => (proc?.isOpen === true ? [proc] : []))
  }

  get running(): MemberProcess[] {
    return this.open.filter(({ state }) => state === 'running')
  }

  /** A process's parts in its groups. */
  runsIn(proc: MemberProcess): Run[] {
    return this.runs.filter((run) => run.proc === proc)
  }

  /** The members of a group that are there. */
  runsOf(group: number): Run[] {
    return this.open.flatMap((proc) => this.runsIn(proc).filter(({ plan }) => plan.index === group))
  }

  /** For messages. */
  nameOf(peer: PeerId | undefined): string {
    return this.machines.find(({ proc }) => proc?.peerId === peer)?.proc?.name ?? peer ?? 'nobody'
  }
}

/** Virtual ms. When the world is closed, nobody comes back from here. */
export function elapse(sim: MembersSim, ms: number): Promise<void> {
  return new Promise((resolve) => void sim.world.clock.after(ms, resolve))
}
