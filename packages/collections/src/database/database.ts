import { check, explained, closedError, showAs, uniqueId, waitNames, type WaitOptions, warnUnknownOptions } from '@mosaik/core'
import type { CallOptions, Groups, SnapshotItem } from '@mosaik/raft'
import { checkName, partsOf, storeIdOf } from '../definition.ts'
import { machineDetailsOf } from '../kinds/details.ts'
import { replicaInit } from '../host/group-replica.ts'
import { TickDriver } from '../host/time/tick-driver.ts'
import { driveGate } from '../host/time/lock-gate.ts'
import { Membership } from '../host/membership.ts'
import type { MemoryBudget } from '../host/memory-budget.ts'
import { groupView, ofWrite } from '../host/handle.ts'
import { type Attachment, OpenHandles, type HandleParts } from '../host/open-handles.ts'
import type { CollectionDescription, DatabaseDescription, OpenOptions } from '../types/collections.ts'
import type { CollectionInfo, Database, DatabaseOptions, Transaction } from '../types/database.ts'
import type { Definition } from '../types/definition.ts'
import type { CollectionGroup, CollectionOptions, Version, Write } from '../types/index.ts'
import { Hosting } from './hosting.ts'
import { DatabaseMachine } from './machine/machine.ts'
import { addressText, type CollectionAddress, identityOf, type Slot } from './machine/slots.ts'
import { addressOfDefinition, checkNameInDatabase, DATABASE, databaseIdOf, joinOptionsOf } from './options.ts'
import { LeaseKeeper } from '../host/time/lease-keeper.ts'
import { namesakeWarner } from './standalone-warning.ts'
import { answerQuestion } from './questions.ts'
import { DatabaseReplica } from './replicas.ts'
import { DatabaseTransactions } from './transaction.ts'

/** Time after which the hold of a restore that has died ends, ms. */
const HOLD_MS = 30_000

/** Keeps the workers, consumers and schedules of a database waiting, until the result is disposed of or its signal aborts. */
export async function holdDatabase(database: Database): Promise<AsyncDisposable & { readonly signal: AbortSignal }> {
  const keeper = new LeaseKeeper(NodeDatabase.replicaOf(database as NodeDatabase), HOLD_MS, () => true)
  const lease = keeper.take()
  await lease.ready()
  return { signal: lease.signal, [Symbol.asyncDispose]: async () => await keeper.close(closedError('the hold')) }
}

/** A collection as this node's replica has it. `now` is the replicated time, ms. */
export interface StoredCollection extends CollectionAddress {
  readonly size: number
  readonly bytes: number
  readonly now: number
  items(): Iterable<SnapshotItem>
}

/** Returns the collection with this name and version, if it exists. */
export function storedCollection(database: Database, name: string, version: number | undefined): StoredCollection | undefined {
  const { slots, time } = NodeDatabase.replicaOf(database as NodeDatabase).state
  const slot = slots.existing.get(identityOf(name, version))
  if (slot === undefined) return undefined
  const { kind, capacity, machine } = slot
  return { name, version, kind, capacity, size: machine.size, bytes: machine.bytes, now: time.now, items: () => machine.source().items() }
}

export class NodeDatabase extends OpenHandles implements Database {
  readonly name: string
  readonly group: CollectionGroup
  readonly #options: DatabaseOptions
  /** The options that decide who may see the data. */
  readonly #guards: CollectionOptions
  readonly #replica: DatabaseReplica
  readonly #tickDriver: TickDriver
  readonly #hosting: Hosting
  readonly #transactions: DatabaseTransactions
  readonly #warnOfNamesake: ReturnType<typeof namesakeWarner>
  readonly #onClosed: () => void

  static replicaOf(database: NodeDatabase): DatabaseReplica {
    return database.#replica
  }

  constructor(groups: Groups, memory: MemoryBudget, name: string, given: DatabaseOptions | undefined, onClosed: () => void) {
    const { endpoint } = groups
    super(endpoint, `the database ${name} is closed`)
    const options = { ...check.options('options', given) }
    warnUnknownOptions(endpoint.logger, DATABASE, given)
    const { secret, requireTicket } = options
    const machine = new DatabaseMachine()
    const group = groups.join({ ...joinOptionsOf(name, options), machine })
    this.name = name
    this.group = groupView(group)
    this.#options = options
    this.#guards = { ...(secret !== undefined && { secret }), ...(requireTicket !== undefined && { requireTicket }) }
    this.#onClosed = onClosed
    const subject = { id: databaseIdOf(name), name, kind: 'database', options: this.#guards, machine } as const
    const replica = (this.#replica = new DatabaseReplica(replicaInit(endpoint, new Membership(group, endpoint.clock), subject), memory))
    this.#tickDriver = new TickDriver(replica, machine.time, machine.state.agenda)
    driveGate(replica)
    group.leadership.onQuestion = (question) => answerQuestion(replica, this.#hosting, question)
    this.#warnOfNamesake = namesakeWarner(groups, replica, options)
    this.#hosting = new Hosting(endpoint, replica, this.#guards)
    this.#transactions = new DatabaseTransactions(replica, this.#tickDriver)
  }

  get version(): Version {
    return this.#replica.version
  }
  get isOnline(): boolean {
    return this.#replica.isOnline
  }
  get options(): DatabaseOptions {
    return this.#options
  }
  get isUsable(): boolean {
    return !this.isFinished && this.#replica.ended === undefined
  }

  get description(): DatabaseDescription {
    const { name, version, isOnline } = this
    const { group, machine, displaced } = this.#replica
    const writes = (): number => this.#slots().reduce((sum, slot) => sum + slot.machine.writes, 0)
    const { size, bytes } = machine
    return {
      id: uniqueId(name),
      name,
      group: group.id,
      size,
      bytes,
      get writes() {
        return writes()
      },
      version,
      isOnline,
      ...(displaced && { displaced }),
      options: this.#guards,
      largest: (limit) => this.#largest(limit).map((slot) => this.#describe(slot)),
    }
  }

  async ready(options?: WaitOptions): Promise<void> {
    const replica = this.#replica
    warnUnknownOptions(replica.logger, waitNames, options)
    const missing = (): string => `waited for the database ${this.name}; ${this.group.status().missing ?? 'it is catching up'}`
    await explained(
      replica.until(() => replica.isOnline, options),
      options?.signal,
      missing,
    )
  }

  list(): readonly CollectionInfo[] {
    return Array.from(this.#replica.state.slots.existing.values(), ({ name, version, kind, machine }) => ({
      name,
      version,
      kind,
      entries: machine.size,
      bytes: machine.bytes,
    })).sort((a, b) => (a.name === b.name ? (a.version ?? -1) - (b.version ?? -1) : a.name < b.name ? -1 : 1))
  }

  describe(): readonly CollectionDescription[] {
    return this.#hosting.opened().map((slot) => this.#describe(slot))
  }

  drop(collection: Definition<unknown, unknown> | CollectionInfo | string, options?: CallOptions): Write<boolean> {
    return ofWrite(this.#drop(collection, options))
  }

  async #drop(given: Definition<unknown, unknown> | CollectionInfo | string, options: CallOptions | undefined): Write<boolean> {
    const named = typeof given === 'object' && given !== null ? given : { name: given, kind: undefined, version: undefined }
    const version = 'kind' in named ? named.version : partsOf(named).options.version
    return await this.#replica.execute('drop', [identityOf(checkNameInDatabase(checkName(named.name)), version)], options)
  }

  transaction<R>(body: (tx: Transaction) => R, options?: CallOptions): Write<R> {
    return ofWrite(this.#transactions.run(body, options))
  }

  override finish(timeout: number): Promise<void> | undefined {
    const finished = super.finish(timeout)
    return this.#tickDriver.saveTime()?.then(() => finished) ?? finished
  }

  /** Leaves the group at once, so that the database can be opened again while this object still closes. */
  leave(): void {
    void this.#replica.close()
    void this.close()
  }

  protected async end(): Promise<void> {
    await this.#tickDriver.saveTime()
    await this.#replica.close()
    this.#onClosed()
  }

  protected attach({ name }: Definition<unknown, unknown>, parts: HandleParts, _: boolean, options: OpenOptions): Attachment {
    this.#replica.signal.throwIfAborted()
    const slot = this.#replica.state.slots.at(addressText(addressOfDefinition(name, parts, options, this.name)))
    const hosted = this.#hosting.attach(slot, parts)
    this.#warnOfNamesake(hosted.replica)
    return {
      replica: hosted.replica,
      types: (hosted.parts ?? parts).types,
      release: () => Promise.resolve(this.#hosting.release(hosted)),
      saveTime: () => undefined,
      now: () => this.#tickDriver.now,
      dated: () => (slot.machine.time?.isTimed === true ? this.#tickDriver.timersStarted() : undefined),
    }
  }

  /** Returns the collections that exist, and then those that are only open here. */
  #slots(): Slot[] {
    const { existing } = this.#replica.state.slots
    return [...existing.values(), ...this.#hosting.opened().filter(({ exists }) => !exists)]
  }

  /** Collections that are open with another kind or capacity come first, so that `doctor` sees them. */
  #largest(limit: number): Slot[] {
    const { slots } = this.#replica.state
    const all = this.#slots()
    const clashing = new Set(all.filter((slot) => slots.mismatchOf(slot) !== undefined).map(({ identity }) => identity))
    return all
      .map((slot) => ({ slot, rank: clashing.has(slot.identity) ? Number.MAX_SAFE_INTEGER : slot.machine.bytes }))
      .sort((a, b) => b.rank - a.rank)
      .slice(0, limit)
      .map(({ slot }) => slot)
  }

  #describe(slot: Slot): CollectionDescription {
    const { name, kind, version, capacity, machine } = slot
    const { parts, replica } = this.#hosting.of(slot) ?? {}
    return {
      id: storeIdOf(name, version),
      name,
      kind,
      group: this.group.id,
      size: machine.size,
      bytes: machine.bytes,
      writes: machine.writes,
      version: replica?.version ?? { ...this.version, index: Math.min(slot.changedAt, this.version.index) },
      isOnline: this.isOnline,
      ...(replica?.displaced && { displaced: replica.displaced }),
      options: {
        ...(version !== undefined && { version }),
        ...(capacity !== undefined && { capacity }),
        ...parts?.options,
        ...this.#guards,
      },
      ...machineDetailsOf(kind, machine.state),
    }
  }
}

showAs(NodeDatabase, (database) => ({ name: database.name, collections: database.list() }))
