import { type Change, type Collection, type Collections, createCollections, type Version } from '@mosaik/collections'
import { mapWatch } from '@mosaik/core'
import { type ApplyContext, createGroups, type LogStore } from '@mosaik/raft'
import { fateOf } from '../../groups/actors/calling.ts'
import { consensusOf } from '../../groups/world/consensus.ts'
import { diskLog, follow } from '../../groups/world/lifecycle.ts'
import { type Call, type Life, type MemberProbe, MemberRun, MembersSim } from '../../groups/world/members-sim.ts'
import type { Promised } from '../../watched-run.ts'
import type { Kind } from '../kinds/kind.ts'
import { KINDS_BY_NAME } from '../kinds/kinds.ts'
import type { CollectionPlan, CollectionsPlan } from '../plan/types.ts'
import { textOf } from './text.ts'
import { type NumberedWrite, type Stamp, watched, type Witness, type WriteReply } from './watched.ts'

/** One reader of a handle's changes, and what it read when it began. */
export interface ChangeReader {
  readonly run: CollectionRun
  readonly from: Reading
  /** How far it has been told. */
  at: Version
}

/** What an invariant is told of members whose machines are collections. */
export interface Probe extends MemberProbe {
  /** At any moment, and whenever a handle has another version. */
  onRead?(reading: Reading): void
  onTold?(reader: ChangeReader, change: Change): void
  /** A write has succeeded, and this is what its writer reads in the same step. */
  onWritten?(call: CollectionCall, reading: Reading): void
  /** A handle has come online, and was not since that moment. */
  onOnline?(reading: Reading, since: number): void
  /** A wait for a version of another member is over: it is there, or never will be. */
  onReached?(wanted: Version, isThere: boolean, reading: Reading): void
}

export type Invariant = Promised<CollectionsSim, Probe>

/** One write; its reply is text. */
export interface CollectionCall extends Call {
  readonly run: CollectionRun
  readonly change: NumberedWrite
  /** Bytes by which its command is made larger. */
  readonly padding: number
  reply: string | undefined
}

/** What a handle shows at one moment, and which version it says that is. */
export interface Reading {
  readonly run: CollectionRun
  readonly version: Version
  readonly shown: string
  /** The member that it was then. */
  readonly member: string
}

/** A process's handle on one collection. */
export class CollectionRun extends MemberRun implements Witness {
  declare readonly plan: CollectionPlan
  readonly kind: Kind
  handle!: Collection<unknown>
  /** What reads on and on, and ends with the handle. */
  readonly following: Promise<void>[] = []
  /**
   * It is about to leave its lineage, and has added its uncommitted entries or an earlier contribution to its state. Until the next position,
   * that state belongs to no version.
   */
  isLeaving = false
  /** Writes that it applied while leaving, as `lineage index`. */
  readonly tail = new Set<string>()
  readonly #sim: CollectionsSim
  #isCovered: ((stamp: Stamp) => boolean) | undefined

  constructor(sim: CollectionsSim, life: Life, plan: CollectionPlan, inner: LogStore | undefined) {
    super(sim, life, plan, inner)
    this.#sim = sim
    this.kind = KINDS_BY_NAME[plan.kind]
  }

  override get mayWrite(): boolean {
    return this.life.machine.plan.preference !== 'observer'
  }

  get digest(): string {
    return textOf(this.kind.shown(this.handle))
  }

  get retention(): number {
    return this.plan.retention
  }

  open(collections: Collections): void {
    const { fetchBatchSize } = this.plan
    const definition = this.kind.define(this.plan, {
      consensus: consensusOf(this.plan),
      ...(fetchBatchSize !== undefined && { sync: { fetchBatchSize } }),
    })
    const options = { storage: this.store }
    this.handle = this.mayWrite ? collections.writer(definition, options) : collections.reader(definition, options)
    mapWatch(this.group.position, ({ index }) => this.#onPosition(index))
  }

  read(): Reading {
    return { run: this, version: this.handle.version, shown: this.digest, member: this.memberId }
  }

  calling(): number {
    if (this.#sim.calling === 0) throw new Error('something is sent that nobody has asked for')
    return this.#sim.calling
  }

  paddingOf(id: number): number {
    return this.#sim.callOf(id)?.padding ?? 0
  }

  joined(group: MemberRun['group']): void {
    this.group = group
  }

  wrote(write: NumberedWrite, reply: WriteReply, context: ApplyContext, stamp?: Stamp): void {
    if (stamp === undefined) this.truth.refused.add(write.id)
    else this.#sim.stamps.set(write.id, stamp)
    if (context.index > Math.max(this.group.committed.value, this.asked.state?.commit ?? 0)) {
      this.isLeaving = true
      this.tail.add(`${this.lineage} ${context.index}`)
    } else this.onApplied({ change: write, reply: textOf(reply), chain: this.digest }, context)
  }

  merged(isCovered: (stamp: Stamp) => boolean): void {
    this.#isCovered = isCovered
    this.isLeaving = true // unless the position of a last piece follows at once
  }

  #onPosition(index: number): void {
    const [entry, isCovered] = [this.asked.log.at(index), this.#isCovered]
    this.#isCovered = undefined
    this.isLeaving = false
    if (isCovered !== undefined && entry?.data.kind === 'piece' && !this.truth.merges.has(entry)) {
      const changes = new Set([...this.#sim.stamps].filter(([, stamp]) => isCovered(stamp)).map(([id]) => id))
      const state = this.handle.snapshot()
      const values = new Map(this.plan.kind === 'map' ? (state as ReadonlyMap<unknown, unknown>) : [[undefined, state]])
      this.markCommitted(index)
      this.truth.merges.set(entry, { chain: this.digest, changes, values })
    }
    this.#sim.tell((probe) => probe.onRead?.(this.read()))
  }
}

/** Nodes that hold collections. */
export class CollectionsSim extends MembersSim<CollectionRun, Probe> {
  readonly plan: CollectionsPlan
  readonly calls: CollectionCall[] = []
  /** The number of the call that is being made in this step; 0: none. */
  calling = 0
  /** The stamp of each call that a machine has accepted. */
  readonly stamps = new Map<number, Stamp>()
  readonly readers: ChangeReader[] = []
  /** How often things were told. */
  readonly told = { writes: 0, resets: 0 }

  constructor(plan: CollectionsPlan, onLine?: (line: string) => void) {
    super(`collections ${plan.seed}`, plan, onLine)
    this.plan = plan
  }

  enter(life: Life): { close(): Promise<void> } {
    const groups = createGroups(life.discovery)
    let opening: CollectionRun
    const collections = createCollections(watched(groups, () => opening))
    for (const plan of this.plan.groups) {
      opening = new CollectionRun(this, life, plan, diskLog(this, life, plan.index))
      this.runs.push(opening)
      opening.open(collections)
      follow(this, opening)
      followHandle(this, opening, this.draw.under(`reader at ${opening.name}`).chance(0.5))
    }
    return {
      close: async () => {
        await collections.close()
        await Promise.all(this.runsIn(life).flatMap(({ following }) => following))
        await groups.close()
      },
    }
  }
}

/** Follows a handle until it ends. `isRead`: its changes, too. */
function followHandle(sim: CollectionsSim, run: CollectionRun, isRead: boolean): void {
  run.following.push(followOnline(sim, run))
  if (isRead) readChanges(sim, run)
}

/** Reads a handle's changes from now on, until it ends. */
export function readChanges(sim: CollectionsSim, run: CollectionRun): void {
  const from = run.read()
  const reader = { run, from, at: from.version }
  sim.readers.push(reader)
  run.following.push(readOn(sim, reader))
}

/** Tells whenever it comes online. */
async function followOnline(sim: CollectionsSim, run: CollectionRun): Promise<void> {
  const { when } = run.handle
  try {
    for (let since = sim.moment(); ; since = sim.moment()) {
      await when.online()
      if (!run.isOpen) return
      sim.tell((probe) => probe.onOnline?.(run.read(), since))
      await when.offline()
    }
  } catch (error) {
    fateOf(sim, run, undefined, error)
  }
}

async function readOn(sim: CollectionsSim, reader: ChangeReader): Promise<void> {
  const { run } = reader
  for await (const change of run.handle.changes()) {
    if (!run.isOpen) return
    if (change.type === 'write' && run.tail.has(`${change.version.lineage} ${change.version.index}`)) continue
    if (change.type === 'write') sim.told.writes += 1
    else sim.told.resets += 1
    sim.tell((probe) => probe.onTold?.(reader, change))
    if (change.type !== 'lagged') reader.at = change.version
  }
}
