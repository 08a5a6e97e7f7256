import { type Change, type Collection, type Collections, createCollections, type Database, type Definition } from '@mosaik/collections'
import { openDatabase, type Version } from '@mosaik/collections'
import { mapWatch } from '@mosaik/core'
import { type ApplyContext, createGroups, type LineageId, type LogStore } from '@mosaik/raft'
import { COPY_RULES, CopyOracle } from '../../copies.ts'
import { allowEarlyReads, usesClients, usesDatabase, usesOrders } from '../../form.ts'
import { outcomeOfError } from '../../groups/actors/calling.ts'
import { consensusOf } from '../../groups/world/consensus.ts'
import { diskLog, followGroup } from '../../groups/world/lifecycle.ts'
import { type MemberCall, type MemberProcess, type MemberProbe, MemberRun, MembersSim } from '../../groups/world/members-sim.ts'
import { ORDER_COLLECTIONS, ORDER_RULES, OrderLoad } from '../../orders.ts'
import { RelatedCalls } from '../../related-calls.ts'
import type { InvariantSpec } from '../../watched-run.ts'
import type { SimulatedKind } from '../kinds/kind.ts'
import { KINDS_BY_NAME } from '../kinds/kinds.ts'
import type { CollectionPlan, CollectionsPlan } from '../plan/types.ts'
import { jsonOf } from './text.ts'
import { admitNumbered, type NumberedWrite, type Stamp, watched, type CollectionObserver, type WriteReply } from './watched.ts'

/** The number of a spare collection, less that of its database's own. */
const SPARE_INDEX = 100

/** A test client that reads a collection handle's `changes()`. `from` is the handle's state when the reading began. */
export interface ChangeReader {
  readonly run: CollectionRun
  readonly from: HandleReading
  /** The version of the last change that this reader received. */
  at: Version
}

/** The callbacks through which an invariant observes members that hold collections. */
export interface CollectionProbe extends MemberProbe {
  /** Called when a handle's content has been read. The simulator also reads a handle whenever its version changes. */
  onRead?(reading: HandleReading): void
  onChange?(reader: ChangeReader, change: Change): void
  /** Called when a write has succeeded. `reading` is the content and version of the writer's handle at that moment. */
  onWritten?(call: CollectionCall, reading: HandleReading): void
  /** Called when a handle comes online. `since` is the logical time at which it went offline. */
  onOnline?(reading: HandleReading, since: number): void
  /**
   * Called when a wait for the version `wanted` ends. `isThere` is true if the handle has reached that version, and
   * false if it never will.
   */
  onReached?(wanted: Version, isThere: boolean, reading: HandleReading): void
}

export type CollectionInvariant = InvariantSpec<CollectionsSim, CollectionProbe>

/** The record of one write to a collection. Its reply is stored as JSON. */
export interface CollectionCall extends MemberCall {
  readonly run: CollectionRun
  readonly change: NumberedWrite
  /** Number of bytes added to the command to make it large. */
  readonly padding: number
  reply: string | undefined
}

/** The content and version of a handle at one moment. */
export interface HandleReading {
  readonly run: CollectionRun
  readonly version: Version
  readonly shown: string
  /** The identity of the handle's member when the reading was taken: its peer id and its incarnation id. */
  readonly member: string
}

/** A process's handle on one collection. */
export class CollectionRun extends MemberRun implements CollectionObserver {
  declare readonly plan: CollectionPlan
  readonly kind: SimulatedKind
  handle!: Collection<unknown>
  database: Database | undefined
  /** Whether synchronous reads work. On a client they do once its copy has arrived. */
  canRead = true
  /** The background tasks that observe the handle until it closes. */
  readonly following: Promise<void>[] = []
  /**
   * Whether a merge is moving this member to another lineage. While this is true, the simulator does not check the
   * member's state.
   *
   * Just before the move, the member applies its uncommitted entries, or state left over from an earlier merge, without
   * advancing its log position. Its state then no longer matches the version that it reports, so a check would fail.
   * The flag is cleared when the log position changes.
   */
  isLeaving = false
  /**
   * The uncommitted writes that the member applied just before a merge moved it to another lineage. Each write is
   * identified by a string that holds its lineage id and log index.
   */
  readonly tail = new Set<string>()
  readonly #sim: CollectionsSim
  #isCovered: ((stamp: Stamp) => boolean) | undefined

  constructor(sim: CollectionsSim, proc: MemberProcess, plan: CollectionPlan, inner: LogStore | undefined) {
    super(sim, proc, plan, inner)
    this.#sim = sim
    this.kind = KINDS_BY_NAME[plan.kind]
  }

  override get mayWrite(): boolean {
    return this.isClient || this.proc.machine.plan.preference !== 'observer'
  }

  /** A second collection of the same kind, which seeds with clients write and drop. Only its copies are checked. */
  get spare(): Definition<Collection<unknown>, Collection<unknown>> {
    return this.kind.define({ ...this.plan, index: this.plan.index + SPARE_INDEX }, {})
  }

  get digest(): string {
    return this.canRead ? jsonOf(this.kind.shown(this.handle)) : ''
  }

  get retention(): number {
    return this.plan.retention
  }

  open(collections: Collections): void {
    this.handle = usesDatabase(this.#sim.plan.seed) ? this.#openInDatabase(collections) : this.#openStandalone(collections)
    allowEarlyReads(this.handle)
    mapWatch(this.group.position, ({ index }) => this.#onPosition(index))
  }

  #openInDatabase(collections: Collections): Collection<unknown> {
    const definition = this.kind.define(this.plan, {})
    const options = { consensus: consensusOf(this.plan), storage: this.store, ...(!this.mayWrite && { preference: 'observer' as const }) }
    const database = (this.database = openDatabase(collections, definition.name, options))
    admitNumbered(this.group, this)
    this.#noteClose()
    if (this.plan.index === 0) {
      this.joinOrders(database)
      this.#sim.related?.watch(database)
    }
    return this.mayWrite ? database.writer(definition) : database.reader(definition)
  }

  #noteClose(): void {
    const { group, proc } = this
    const close = group.close.bind(group)
    group.close = (...args) => {
      proc.groupClosedAt = this.#sim.now
      return close(...args)
    }
  }

  protected joinOrders(database: Database): void {
    const { name, mayWrite, proc } = this
    const handles = (isHandling: boolean): void => void (proc.handledUntil = isHandling ? Infinity : this.#sim.now)
    this.#sim.orders?.join(database, { name, mayWrite, handles, clock: proc.endpoint.clock, isRunning: () => this.isOpen })
  }

  #openStandalone(collections: Collections): Collection<unknown> {
    const { fetchBatchSize } = this.plan
    const definition = this.kind.define(this.plan, {
      consensus: consensusOf(this.plan),
      ...(fetchBatchSize !== undefined && { sync: { fetchBatchSize } }),
    })
    const options = { storage: this.store }
    return this.mayWrite ? collections.writer(definition, options) : collections.reader(definition, options)
  }

  read(): HandleReading {
    return { run: this, version: this.handle.version, shown: this.digest, member: this.memberId }
  }

  calling(): number {
    if (this.#sim.calling === 0 && this.#sim.orders === undefined && !this.#sim.hasClients)
      throw new Error('a collection command was encoded while no write call of the simulation was in progress')
    return this.#sim.calling
  }

  paddingOf(id: number): number {
    return this.#sim.callOf(id)?.padding ?? 0
  }

  joined(group: MemberRun['group']): void {
    this.group = group
  }

  wrote(write: NumberedWrite, reply: WriteReply, context: ApplyContext, stamp?: Stamp): void {
    if (write.id === 0) return // a command of `OrderLoad`, or one for the spare collection
    if (stamp === undefined) this.oracle.refused.add(write.id)
    else this.#sim.stamps.set(write.id, stamp)
    if (context.index > Math.max(this.group.committed.value, this.asked.state?.commit ?? 0)) {
      this.isLeaving = true
      this.tail.add(`${this.lineage} ${context.index}`)
    } else this.onApplied({ change: write, reply: jsonOf(reply), chain: this.digest }, context)
  }

  merged(isCovered: (stamp: Stamp) => boolean): void {
    this.#isCovered = isCovered
    // Suspend the simulator's checks of this member's state until its log position changes. Setting `isLeaving` does
    // that. The checks would fail now, because the merge has changed the state but not yet the position.
    //
    // If the merge came from applying a committed log entry, the position advances at once, so the checks resume at
    // once too.
    this.isLeaving = true
  }

  #onPosition(index: number): void {
    const [entry, isCovered] = [this.asked.log.at(index), this.#isCovered]
    this.#isCovered = undefined
    this.isLeaving = false
    if (isCovered !== undefined && entry?.data.kind === 'piece' && !this.oracle.merges.has(entry)) {
      const changes = new Set([...this.#sim.stamps].filter(([, stamp]) => isCovered(stamp)).map(([id]) => id))
      const state = this.handle.snapshot()
      const values = new Map(this.plan.kind === 'map' ? (state as ReadonlyMap<unknown, unknown>) : [[undefined, state]])
      this.markCommitted(index)
      this.oracle.merges.set(entry, { chain: this.digest, changes, values })
    }
    this.#sim.notify((probe) => probe.onRead?.(this.read()))
  }
}

/** A client's handle on one collection. The invariants judge its calls and reads like those of a member. */
class ClientRun extends CollectionRun {
  declare database: Database
  override canRead = false
  readonly #sim: CollectionsSim

  constructor(sim: CollectionsSim, proc: MemberProcess, plan: CollectionPlan) {
    super(sim, proc, plan, undefined)
    this.#sim = sim
  }

  override get lineage(): LineageId | undefined {
    return this.group.lineage
  }

  override open(collections: Collections): void {
    const sim = this.#sim
    const definition = this.kind.define(this.plan, {})
    const copy = this.proc.machine.plan.client?.wantsCopies === true || this.plan.kind !== 'map'
    const database = (this.database = openDatabase(collections, definition.name, { client: true }))
    this.group = database.group as MemberRun['group']
    this.handle = database.writer(definition, { copy } as object)
    database.writer(this.spare, { copy } as object)
    if (this.plan.index === 0) {
      sim.related?.watch(database)
      sim.related?.join({ name: this.name, db: database, isClient: true, hasCopy: copy, isRunning: () => this.isOpen })
    }
    sim.count(copy ? 'clients with copies' : 'clients without copies')
    if (copy)
      this.following.push(this.#followCopies(definition).catch((error: unknown) => void outcomeOfError(sim, this, undefined, error)))
  }

  async #followCopies(definition: Definition<unknown, unknown>): Promise<void> {
    const [sim, { database }] = [this.#sim, this]
    const hasOrders = sim.orders !== undefined && this.plan.index === 0
    const copies = new CopyOracle(sim, this.name, database)
    for (const each of [definition, this.spare, ...(hasOrders ? ORDER_COLLECTIONS : [])])
      copies.handles.set(each.name, database.reader(each) as Collection<unknown>)
    for (const handle of copies.handles.values()) await handle.when.online()
    if (!this.isOpen) return
    this.canRead = true
    if (hasOrders) this.joinOrders(database)
    readChanges(sim, this)
    mapWatch(this.group.position, () => {
      if (!this.isOpen) return
      sim.notify((probe) => probe.onRead?.(this.read()))
      copies.check(sim.runsOf(this.plan.index).flatMap((run) => (run.isLeaving ? [] : (run.database ?? []))))
    })
  }
}

/** The simulation of nodes that hold collections. */
export class CollectionsSim extends MembersSim<CollectionRun, CollectionProbe> {
  readonly plan: CollectionsPlan
  readonly calls: CollectionCall[] = []
  /** Id of the call that is being made right now, or 0. */
  calling = 0
  /** Maps the id of each accepted call to its write's stamp. A stamp is the id by which a merge recognizes a write. */
  readonly stamps = new Map<number, Stamp>()
  readonly readers: ChangeReader[] = []
  /** Number of `write` and `reset` changes that readers have received. */
  readonly told = { writes: 0, resets: 0 }
  readonly orders: OrderLoad | undefined
  readonly hasClients: boolean
  /** The program that the clients run in the first database. */
  readonly related: RelatedCalls | undefined
  /** How often the situations of clients have occurred. */
  readonly counts: Record<string, number> = {}

  constructor(plan: CollectionsPlan, onLine?: (line: string) => void) {
    super(`collections ${plan.seed}`, plan, onLine)
    this.plan = plan
    this.hasClients = usesClients(plan.seed)
    this.related = this.hasClients ? new RelatedCalls(this, this.draw.under('related'), 1_000) : undefined
    this.orders = usesOrders(plan.seed)
      ? new OrderLoad(this.draw.under('orders'), 400, (rule, what) => this.fail(rule, ORDER_RULES[rule], what))
      : undefined
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1
  }

  violate(rule: keyof typeof COPY_RULES, what: string): void {
    this.fail(rule, COPY_RULES[rule], what)
  }

  enter(proc: MemberProcess): { close(): Promise<void> } {
    const groups = createGroups(proc.discovery, { quorum: 1 })
    let opening: CollectionRun
    const collections = createCollections(watched(groups, () => opening))
    for (const plan of this.plan.groups) {
      opening =
        proc.machine.plan.client === undefined
          ? new CollectionRun(this, proc, plan, diskLog(this, proc, plan.index))
          : new ClientRun(this, proc, plan)
      this.runs.push(opening)
      opening.open(collections)
      followGroup(this, opening)
      followHandle(this, opening, this.draw.under(`reader at ${opening.name}`).chance(0.5))
    }
    return {
      close: async () => {
        await collections.close()
        await Promise.all(this.runsIn(proc).flatMap(({ following }) => following))
        await groups.close()
      },
    }
  }
}

/** Observes a handle's online status until it closes. If `isRead` is true, also consumes the handle's `changes()`. */
function followHandle(sim: CollectionsSim, run: CollectionRun, isRead: boolean): void {
  run.following.push(followOnline(sim, run))
  if (isRead) readChanges(sim, run)
}

/** Starts consuming the `changes()` of a collection handle, from its current version until the iteration ends. */
export function readChanges(sim: CollectionsSim, run: CollectionRun): void {
  if (!run.canRead) return
  const from = run.read()
  const reader = { run, from, at: from.version }
  sim.readers.push(reader)
  run.following.push(readOn(sim, reader))
}

/** Notifies the invariants each time that the handle comes online. */
async function followOnline(sim: CollectionsSim, run: CollectionRun): Promise<void> {
  const { when } = run.handle
  try {
    for (let since = sim.moment(); ; since = sim.moment()) {
      await when.online()
      if (!run.isOpen) return
      sim.notify((probe) => probe.onOnline?.(run.read(), since))
      await when.offline()
    }
  } catch (error) {
    outcomeOfError(sim, run, undefined, error)
  }
}

async function readOn(sim: CollectionsSim, reader: ChangeReader): Promise<void> {
  const { run } = reader
  for await (const change of run.handle.changes()) {
    if (!run.isOpen) return
    if (change.type === 'write' && run.tail.has(`${change.version.lineage} ${change.version.index}`)) continue
    if (change.type === 'write') sim.told.writes += 1
    else sim.told.resets += 1
    sim.notify((probe) => probe.onChange?.(reader, change))
    if (change.type !== 'lagged') reader.at = change.version
  }
}
