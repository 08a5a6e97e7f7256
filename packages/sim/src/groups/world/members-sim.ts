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
import { readStoredSnapshot, readStoredState, type SnapshotMeta, type StoredState } from '@mosaik/raft/internal'
import { createDraw, type Draw } from '../../draw.ts'
import { type InvariantSpec, WatchedRun } from '../../watched-run.ts'
import type { MembershipPlan, MembersPlan, MemberNodePlan } from '../plan/types.ts'
import { type Boundary, LogMirror } from './mirror.ts'
import { observed } from './observed-log.ts'
import { type Applied, type Numbered, type SeenEntry, GroupOracle } from './oracle.ts'

/** A simulated machine with a fixed key and optionally a disk. It runs one process at a time. */
export interface MemberMachine {
  readonly plan: MemberNodePlan
  skewMs: number
  /** The current or most recent process of this machine. */
  proc: MemberProcess | undefined
  /** Whether the disk has been corrupted and not replaced since. */
  isCorrupt: boolean
  /** Number of times that the disk has been replaced with an empty one. */
  wiped: number
  /** For each group, the number of times that an operator has moved its directory away. The member then runs with `existing`. */
  readonly moved: Map<number, number>
  /** The warnings that the current or most recent process has logged. */
  readonly warnings: string[]
  /** Whether the machine's next process is waiting for its endpoint. */
  isStarting?: boolean
  /** Whether an operator keeps the machine off. */
  isParked?: boolean
  /** The options that an operator has given the machine's next process, in place of the plan's. */
  sizing?: { readonly replicas: number; readonly existing?: boolean }
  /** The member that last opened each group's store on this machine, keyed by group number. */
  readonly before: Map<number, MemberRun>
}

export type MemberProcessState = 'running' | 'paused' | 'crashed' | 'leaving' | 'left'

/** One simulated process, from its start until it crashes or leaves. */
export class MemberProcess {
  readonly machine: MemberMachine
  readonly endpoint: Endpoint
  readonly number: number
  readonly bornAt: number
  discovery!: Discovery
  /**
   * The library layer that is closed first when the process leaves: either its groups, or the collections built on
   * them.
   */
  top!: { close(): Promise<void> }
  state: MemberProcessState = 'running'
  /** When the process ended, in virtual ms, or `Infinity` while it exists. */
  endedAt: number = Number.POSITIVE_INFINITY
  /** When the process last started or resumed. */
  runsSince: number
  /** Total time for which the process has been paused, in ms. */
  pausedMs = 0
  /** When the last handler of a job has ended, or `Infinity` while one runs. */
  handledUntil = 0
  /** When the process last began to close a database's group. */
  groupClosedAt = 0
  /** Resolves when the process has ended. */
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

/**
 * The outcome of a call. A `lost` call was never sent and must never be applied; an `unknown` one may have been
 * applied.
 */
export type CallState = 'pending' | 'done' | 'lost' | 'unknown'

/** The record of one change submitted to a group. A batch has one record per command, all with the same times. */
export interface MemberCall {
  readonly run: MemberRun
  readonly client: number
  readonly change: Numbered
  readonly kind: 'execute' | 'batch' | 'feed'
  /** Position of the change within its batch. */
  readonly offset: number
  /** Start of the call, as a value of `MembersSim.moment()`. That is a counter which orders events, not a time. */
  readonly calledAt: number
  endedAt: number
  state: CallState
  /** The log index that the call returned, once it is done. `lineage` is the member's lineage at that time. */
  index: number
  lineage: LineageId | undefined
  /**
   * The Raft term in which the call ran, as seen by the member that made it. Undefined if that member's term or lineage
   * changed during the call.
   */
  term?: number | undefined
  reply: unknown
}

/** The record of one completed strong query, for any state machine. */
export interface StrongRead {
  readonly run: MemberRun
  readonly calledAt: number
  readonly index: number
  readonly lineage: LineageId | undefined
}

/**
 * The callbacks through which an invariant observes members, for any state machine. Each is called synchronously when
 * its event happens.
 */
export interface MemberProbe {
  /** Called when a log store has been opened. `before` is how it was left. */
  onOpened?(run: MemberRun, before: LeftStore | undefined): void
  /** A store was asked to append an entry. */
  onAppend?(run: MemberRun, entry: SeenEntry): void
  /**
   * Called when a store is asked to append an entry whose index and term the simulator has seen before. `entry` is the
   * record from the first time, and `raw` is the entry being appended now. `previousTerm` is the term of the entry
   * before `raw`.
   */
  onSame?(run: MemberRun, entry: SeenEntry, raw: LogEntry, previousTerm: Term | undefined): void
  onTruncate?(run: MemberRun, dropped: readonly SeenEntry[]): void
  /** A store was asked to drop its entries up to this index. */
  onPrune?(run: MemberRun, upTo: number): void
  onState?(run: MemberRun, before: StoredState | undefined, after: StoredState): void
  /**
   * Called when a member starts over with a new log and a new identity (incarnation). `dropped` holds the entries of
   * its old log.
   */
  onReset?(run: MemberRun, dropped: readonly SeenEntry[]): void
  /** A store was asked to record that its member is no longer in the lineage `from`. `log` is the log that it had there. */
  onLeft?(run: MemberRun, from: LineageId, log: LogMirror): void
  /** A store was asked to save a snapshot. */
  onSnapshot?(run: MemberRun, snapshot: SnapshotMeta): void
  /** A store was asked to replace its log by a fetched snapshot. */
  onReplaced?(run: MemberRun): void
  /**
   * Called when a member considers an entry committed. `known` is the entry that other members have committed at that
   * index, if any.
   */
  onCommit?(run: MemberRun, entry: SeenEntry, known: SeenEntry | undefined): void
  /**
   * Called when a member has applied a change. `first` is the record of the first time that any member applied the same
   * change. It is undefined if no member has applied the change before.
   */
  onApply?(run: MemberRun, applied: Applied, first: Applied | undefined): void
  /** The commit index that a handle reports has changed. */
  onCommitted?(run: MemberRun, index: number): void
  onEvent?(run: MemberRun, event: GroupEvent): void
  /** A call has ended, successfully or not. */
  onCalled?(call: MemberCall): void
  onStrongRead?(read: StrongRead): void
  onWarning?(machine: MemberMachine, text: string): void
  onCrash?(proc: MemberProcess): void
  /**
   * Describes a change that the group acknowledged, but that is still missing after all simulated faults have ended.
   * Returns undefined if no change is missing.
   */
  lacking?(): string | undefined
  /** The run is over: all faults have healed, and all members have the same state. */
  end?(): void
}

export type MemberInvariant = InvariantSpec<MembersSim, MemberProbe>

/** The log, hard state and snapshot of a store. */
export interface StoreContents {
  readonly log: LogMirror
  state: StoredState | undefined
  snapshot: SnapshotMeta | undefined
}

/** An error that the simulator has made a machine on disk throw. */
export class InjectedError extends Error {}

export function isInjected(error: unknown): boolean {
  return error instanceof InjectedError || (error instanceof Error && isInjected(error.cause))
}

/** What a store had confirmed, and what it had not, when it was last used. */
export type LeftStore = Pick<MemberRun, 'durable' | 'pending'>

/** An operation that a store has been given but has not confirmed. */
export interface Pending {
  /**
   * Whether the operation is a log write. Log writes complete in order, whereas saving a snapshot and pruning may
   * complete at any time.
   */
  readonly isWrite: boolean
  readonly change: (holding: StoreContents) => void
}

/**
 * One process's membership in one group. It observes the member's log store, state machine and `Group` object from
 * outside.
 */
export abstract class MemberRun {
  readonly proc: MemberProcess
  readonly plan: MembershipPlan
  readonly oracle: GroupOracle
  readonly store: LogStore
  group!: Group<unknown, unknown, unknown, unknown>
  /**
   * What the store will contain once all requested operations have completed. The field `durable` reflects only the
   * operations that the store has confirmed.
   */
  readonly asked: StoreContents = { log: new LogMirror(), state: undefined, snapshot: undefined }
  durable: StoreContents = { log: new LogMirror(), state: undefined, snapshot: undefined }
  pending = new Set<Pending>()
  /** Whether the simulated state machine is set to fail: it throws when it applies the next command. */
  isBroken = false
  /** Whether the member has emptied its log, to continue as a new incarnation. */
  hasStartedOver = false
  #hasThrown = false
  /** Position of the last change that the member has applied. */
  applied: { index: Index; offset: number } = { index: 0, offset: 0 }
  /** The highest position that the member's handle has reported. */
  highestPosition: Index = 0
  readonly #sim: MembersSim
  #marked = 0

  constructor(sim: MembersSim, proc: MemberProcess, plan: MembershipPlan, inner: LogStore = memoryLog()) {
    this.#sim = sim
    this.proc = proc
    this.plan = plan
    this.oracle = sim.oracles[plan.index] as GroupOracle
    this.store = observed(inner, {
      opened: (store, entries) => this.#onOpened(store, entries),
      writing: (write) => this.#watchLineage(write, () => this.#onWriting(write)),
      saving: (snapshot, also) => this.#watchLineage(also, () => this.#onSaving(snapshot, also)),
      pruning: (upTo) => {
        this.markCommitted(upTo) // a member prunes only applied entries, so these must be committed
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

  /** The member's current identity: peer id and incarnation. */
  get memberId(): string {
    return `${this.proc.peerId}/${this.asked.state?.incarnation ?? '?'}`
  }

  get isOpen(): boolean {
    return this.proc.isOpen
  }

  /** Whether the process uses the group without being a member. Its `store` then stays empty. */
  get isClient(): boolean {
    return this.proc.machine.plan.client !== undefined
  }

  /** Whether the member may continue from a checkpoint that is not at a mark, so that its next root differs. */
  get mayHaveOwnRoot(): boolean {
    return false
  }

  /** Whether the state machine is on disk. */
  get isOnDisk(): boolean {
    return false
  }

  /** Whether a move to another lineage neither merges the member's state nor resubmits its commands. */
  get discardsCommands(): boolean {
    return false
  }

  /** Whether the member has failed, and will start again by itself. */
  get isReopening(): boolean {
    return false
  }

  /** Whether the world has made a command of this member's group fatal, so that an operator may reject it. */
  get mayBeRejected(): boolean {
    return false
  }

  /** Whether the member's handle can write. */
  get mayWrite(): boolean {
    return true
  }

  /** Whether an injected fault gives the group a legitimate reason to fail on this node. */
  get mayFail(): boolean {
    // After a power cut within a machine's call, the process still runs to the end of its step, on a dead disk.
    return this.#hasThrown || this.proc.machine.isCorrupt || (this.isOnDisk && this.proc.state === 'crashed')
  }

  /** A digest of the state machine's current state. Equal states have equal digests. */
  abstract get digest(): string | number

  #onOpened(store: LogStore, raw: readonly LogEntry[]): void {
    const state = store.hardState === undefined ? undefined : readStoredState(store.hardState)
    const snapshot = store.snapshot === undefined || store.snapshot.at.index === 0 ? undefined : readStoredSnapshot(store.snapshot).snapshot
    if (state?.lineage !== undefined) this.oracle.learn(state.lineage)
    const index = store.first - 1
    const before = this.proc.machine.before.get(this.plan.index)
    const { log } = this.asked
    // After a disk error, `before` is this member.
    const left = before && { durable: before.durable, pending: before.pending, entries: before.asked.log.entries }
    this.pending = new Set()
    log.restart(index > 0 ? boundaryOf(this.oracle, left?.durable.log, state, index) : { index, term: 0, lineage: undefined })
    for (const entry of raw) {
      const { lineage: of, term } = log.last
      log.push(this.oracle.see(entry, of, term).entry)
    }
    for (const entry of left?.entries ?? []) {
      if (entry.index <= index || log.at(entry.index) === entry || !entry.askedOf.delete(this.proc.peerId)) continue
      if (entry.askedOf.size === 0) this.oracle.forget(entry)
    }
    this.asked.state = state
    for (const entry of log.entries) entry.holders.add(this.memberId)
    this.asked.snapshot = snapshot
    this.durable = { log: log.copy(), state, snapshot }
    this.#sim.notify((probe) => probe.onOpened?.(this, left))
    this.proc.machine.before.set(this.plan.index, this)
    if (state !== undefined) this.markCommitted(state.commit)
  }

  /** Runs `track`, which records `write`, and reports it if the member has left its lineage by that. */
  #watchLineage(write: LogWrite | undefined, track: () => () => void): () => void {
    const from = this.lineage
    if (from === undefined || write?.hardState === undefined || readStoredState(write.hardState).lineage?.id === from) return track()
    const log = this.asked.log.copy()
    const done = track()
    this.#sim.notify((probe) => probe.onLeft?.(this, from, log))
    return done
  }

  #onWriting({ reset, truncateFrom, entries = [], hardState }: LogWrite): () => void {
    const { asked, oracle } = this
    const before = asked.state
    const owner = this.memberId
    const gone = reset === undefined ? [] : asked.log.restart({ ...reset, lineage: undefined })
    this.hasStartedOver ||= gone.length > 0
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
    // An entry in memory lasts as long as the process, whether or not the store has confirmed it.
    if (!this.store.durable) for (const entry of added) entry.holders.add(holder)
    const done = this.#pend(true, (holding) => {
      if (reset !== undefined) holding.log.restart({ ...reset, lineage: undefined })
      if (reset?.index === 0) holding.snapshot = undefined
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
    // If a hard state is saved together with the snapshot, the member is moving to another lineage. It does so under a
    // new identity (incarnation).
    const state = also?.hardState === undefined ? undefined : readStoredState(also.hardState)
    if (state !== undefined) this.#moveOn(state)
    this.#sim.notify((probe) => probe.onSnapshot?.(this, snapshot))
    const done = this.#change((holding) => {
      holding.snapshot = snapshot
      if (state !== undefined) holding.state = state
      if (also?.reset !== undefined) holding.log.restart({ index: snapshot.index, term: snapshot.term, lineage })
    })
    if (also?.reset !== undefined) this.#sim.notify((probe) => probe.onReplaced?.(this))
    return done
  }

  #moveOn(state: StoredState): void {
    const before = this.asked.state
    this.#marked = 0
    if (state.lineage !== undefined) this.oracle.learn(state.lineage)
    this.asked.state = state
    this.#sim.notify((probe) => probe.onState?.(this, before, state))
  }

  /**
   * Tracks one store operation in the simulator's two models of the store:
   * - `asked` holds what the store will contain once all requested operations are done. The operation is applied to it
   *   at once.
   * - `durable` holds what the store has confirmed. The operation is applied to it by the returned function. Call that
   *   function when the store confirms the operation.
   */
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

  /** Records that the state machine has applied a change, and checks it against the member's log. */
  protected onApplied(what: Pick<Applied, 'change' | 'reply' | 'chain'>, context: ApplyContext): void {
    const { index, offset, term, now, seed, rulesVersion } = context
    if (!this.isOpen && this.proc.state !== 'leaving') return
    if (this.isBroken) this.#hasThrown = true
    if (this.#hasThrown) throw new Error('simulated fault: the state machine throws')
    const entry = this.asked.log.at(index)
    if (entry === undefined || entry.term !== term) {
      const problem = `${this.name} applied change ${what.change.id} at index ${index} of term ${term}, but at that index its log has ${entry === undefined ? 'no entry' : `an entry of term ${entry.term}`}`
      return this.#sim.fail('one-order', 'every member applies the entries of its own log (docs/consistency.md, promise 1)', problem)
    }
    this.markCommitted(index)
    const applied = { ...what, entry, offset, now, seed, rulesVersion }
    const first = entry.applied[offset]
    if (first === undefined) this.oracle.apply(applied)
    this.#sim.notify((probe) => probe.onApply?.(this, applied, first))
    this.applied = { index, offset }
  }

  /**
   * Marks all entries up to the index `upTo` as committed in the simulator's records. Called when a member applies or
   * commits the entry at that index, which implies that all earlier entries are committed too.
   */
  markCommitted(upTo: Index): void {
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
    if (known === undefined) {
      history.committed.set(entry.index, entry)
      entry.committedIn = this.group.term
    }
    this.#sim.notify((probe) => probe.onCommit?.(this, entry, known))
  }
}

/**
 * Returns the position (index, term and lineage) just before the first entry of a log that was reopened after a
 * restart.
 *
 * The caller gives the `index`. The term is looked up in `left`, the log as it was before the restart. It is 0 if it
 * cannot be found there.
 */
function boundaryOf(oracle: GroupOracle, left: LogMirror | undefined, state: StoredState | undefined, index: Index): Boundary {
  const lineage = state?.lineage === undefined ? undefined : oracle.ownerOf(state.lineage.id, index)
  // Look up the term at `index` in `left`, the log as it was before the restart. The member may have switched lineages
  // just before it stopped, so the entry found there may belong to another lineage. In that case, report the term as
  // unknown (0).
  const last = left?.boundary.index === index ? left.boundary : left?.at(index)
  return { index, term: last?.lineage === lineage ? (last?.term ?? 0) : 0, lineage }
}

const STORY_LINES = 60
const TRACE_LINES = 25

/**
 * The simulation of one seed: the simulated network, the group members and the invariants. It has a global view that no
 * real node has.
 */
export abstract class MembersSim<Run extends MemberRun = MemberRun, Probe extends MemberProbe = MemberProbe> extends WatchedRun<Probe> {
  abstract readonly plan: MembersPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly machines: readonly MemberMachine[]
  readonly oracles: readonly GroupOracle[]
  /** Every process's membership in every group, including those of ended processes. */
  readonly runs: Run[] = []
  abstract readonly calls: MemberCall[]
  /** Counts how often rare situations occurred, to show that the simulations exercise them. */
  readonly seen = { superseded: 0, fetched: 0, bursts: 0 }
  /** Further such counts, by their names in the outcome. */
  readonly counted: Record<string, number> = {}
  /** Whether a bit has been flipped on any disk. */
  hasFlippedBit = false
  phase: 'safety' | 'healing' | 'farewell' = 'safety'
  readonly #callsById = new Map<number, MemberCall>()
  #moment = 0

  /** `name` identifies the kind of simulation and the seed, and determines all random choices. */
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
      moved: new Map(),
      warnings: [],
      before: new Map(),
    }))
    this.oracles = plan.groups.map(() => new GroupOracle())
  }

  /** Makes a process join the groups of the test scenario. Returns the object to close when the process leaves. */
  abstract enter(proc: MemberProcess): { close(): Promise<void> }

  record(call: this['calls'][number]): void {
    this.calls.push(call)
    this.#callsById.set(call.change.id, call)
  }

  tally(name: string): void {
    this.counted[name] = (this.counted[name] ?? 0) + 1
  }

  /** Returns the call that submitted the change with this id. */
  callOf(id: number): this['calls'][number] | undefined {
    return this.#callsById.get(id)
  }

  /** Advances the logical clock and returns its value, which is greater than all earlier ones. */
  moment(): number {
    return ++this.#moment
  }

  /** The processes that are running or paused. */
  get open(): MemberProcess[] {
    return this.machines.flatMap(({ proc }) => (proc?.isOpen === true ? [proc] : []))
  }

  get running(): MemberProcess[] {
    return this.open.filter(({ state }) => state === 'running')
  }

  /** Returns a process's memberships, one per group. */
  runsIn(proc: MemberProcess): Run[] {
    return this.runs.filter((run) => run.proc === proc)
  }

  /** Returns the members of a group whose processes are running or paused. */
  runsOf(group: number): Run[] {
    return this.open.flatMap((proc) => this.runsIn(proc).filter(({ plan, isClient }) => plan.index === group && !isClient))
  }

  /** Returns a peer's process name, for messages. */
  nameOf(peer: PeerId | undefined): string {
    return this.machines.find(({ proc }) => proc?.peerId === peer)?.proc?.name ?? peer ?? 'nobody'
  }
}

/** Waits for `ms` of virtual time. Never resolves once the simulation has ended. */
export function elapse(sim: MembersSim, ms: number): Promise<void> {
  return new Promise((resolve) => void sim.world.clock.after(ms, resolve))
}
