import { uniqueId, type WaitOptions, type Endpoint } from '@mosaik/core'
import { allPending, closedError, explained, showAs, waitNames, warnUnknownOptions, check } from '@mosaik/core/internal'
import type { CallOptions, SnapshotItem } from '@mosaik/raft'
import { checkName, type DefinitionParts, partsOf, storeIdOf } from '../definition.ts'
import { ofWrite } from '../host/handle.ts'
import { type Attachment, describeMachine, type HandleOptions, OpenHandles } from '../host/open-handles.ts'
import { isOnMember, type LocalCopy } from '../host/local-copy.ts'
import { LeaseKeeper } from '../host/time/lease-keeper.ts'
import { callChannel, traceCall } from '../host/tracing.ts'
import { limitHistoryAge } from '../kinds/map/driver/history-age.ts'
import type { CollectionDescription, DatabaseDescription } from '../types/collections.ts'
import type { CollectionInfo, Database, DatabaseOptions, Transaction } from '../types/database.ts'
import type { Definition } from '../types/definition.ts'
import type { CollectionGroup, CollectionOptions, Version, Write } from '../types/index.ts'
import { DatabaseFeeds } from './feed/source.ts'
import { type DatabaseEnvironment, type DatabaseRuntime, hostDatabase } from './runtime.ts'
import { addressText, type CollectionAddress, identityOf, listCollections, type Slot } from './machine/slots.ts'
import type { DatabaseState } from './machine/state.ts'
import { addressOfDefinition, checkNameInDatabase } from './options.ts'
import { DatabaseProcedures } from './procedures.ts'
import { answerQuestion } from './questions.ts'
import { SlotCopies } from './slot-copies.ts'
import { DatabaseTransactions } from './transaction.ts'

/** Timeout of the lease behind `holdDatabase`, ms. If the restoring process dies, the database continues after this time. */
export const HOLD_MS = 30_000

/** The tasks of `Database.beforeClose`. */
class CloseTasks {
  readonly #endpoint: Endpoint
  readonly #tasks = new Set<() => unknown>()
  readonly #running = new Set<Promise<unknown>>()
  #hasBegun = false

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  add(task: () => unknown): () => void {
    check.callback('task', task ?? null)
    const own = (): unknown => task()
    this.#tasks.add(own)
    if (this.#hasBegun) this.begin()
    return () => void this.#tasks.delete(own)
  }

  begin(): void {
    this.#hasBegun = true
    for (const task of this.#tasks) {
      this.#tasks.delete(task)
      const running: Promise<unknown> = Promise.try(task)
        .catch((error: unknown) => this.#endpoint.logger.error('a task of beforeClose has failed: %o', error))
        .then(() => this.#running.delete(running))
      this.#running.add(running)
    }
  }

  /** Resolves when all tasks have ended, or after `timeout` ms. Returns undefined if none runs. */
  finish(timeout: number): Promise<void> | undefined {
    this.begin()
    if (this.#running.size === 0) return undefined
    return new Promise((resolve) => {
      const cancel = this.#endpoint.clock.after(Math.ceil(timeout), () => {
        if (this.#running.size > 0)
          this.#endpoint.logger.warn(
            "a task of beforeClose, such as a BullMQ job or an outbox's last hand-over, has outlasted the close's timeout",
          )
        this.#running.clear()
        resolve()
      })
      void Promise.all(this.#running).then(() => (cancel(), resolve()))
    })
  }
}

/**
 * Pauses the workers, consumers and schedules of a database for a restore, by taking a lease that belongs to no collection (a
 * *hold*). The pause lasts until the result is disposed of or its signal aborts.
 */
export async function holdDatabase(database: Database): Promise<AsyncDisposable & { readonly signal: AbortSignal }> {
  const keeper = new LeaseKeeper((database as NodeDatabase).host.root, HOLD_MS, () => true)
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

/** Returns the collection with this name and version, if it exists. On a client, its copy must have arrived. */
export function storedCollection(database: Database, name: string, version: number | undefined): StoredCollection | undefined {
  const { slots, time } = (database as NodeDatabase).host.root.state
  const slot = slots.existing.get(identityOf(name, version))
  if (slot === undefined) return undefined
  const { kind, capacity, machine } = slot
  return { name, version, kind, capacity, size: machine.size, bytes: machine.bytes, now: time.now, items: () => machine.source().items() }
}

interface DatabaseInit extends DatabaseEnvironment {
  /** Called each time that a handle is opened. */
  onOpened?(slot: Slot, replica: LocalCopy<unknown>): void
  onClosed?(): void
}

export class NodeDatabase extends OpenHandles implements Database {
  readonly name: string
  readonly #options: DatabaseOptions
  readonly #host: DatabaseRuntime
  readonly #init: DatabaseInit
  /** The options that decide who may see the data. */
  readonly #guards: CollectionOptions
  readonly #replica: LocalCopy<DatabaseState>
  readonly #slotReplicas: SlotCopies
  readonly #transactions: DatabaseTransactions
  readonly #procedures: DatabaseProcedures
  readonly #closeTasks = new CloseTasks(this.endpoint)

  constructor(name: string, options: DatabaseOptions, init: DatabaseInit) {
    super(init.endpoint, `the database ${name} is closed`)
    const { secret, requireTicket } = options
    this.name = name
    this.#options = options
    this.#init = init
    this.#guards = { ...(secret !== undefined && { secret }), ...(requireTicket !== undefined && { requireTicket }) }
    const host = (this.#host = hostDatabase(name, this.#guards, init))
    this.#replica = host.root
    this.#slotReplicas = new SlotCopies(host, this.#guards)
    this.#transactions = new DatabaseTransactions(host)
    limitHistoryAge(host.root, host.root.machine.state.history)
    this.#procedures = new DatabaseProcedures(this, host)
    if (!isOnMember(host.root)) return
    host.root.group.leadership.onQuestion = (question) => answerQuestion(host, this.#slotReplicas, question)
    void new DatabaseFeeds(host, host.root)
  }

  get host(): DatabaseRuntime {
    return this.#host
  }
  get procedures(): DatabaseProcedures {
    return this.#procedures
  }
  get group(): CollectionGroup {
    return this.#host.group
  }
  get version(): Version {
    return this.#replica.version
  }
  get isOnline(): boolean {
    const { isOnline, log } = this.#replica
    return isOnline && log.client?.isReady !== false
  }
  get options(): DatabaseOptions {
    return this.#options
  }
  get isUsable(): boolean {
    return !this.isFinished && this.#replica.ended === undefined
  }

  get description(): DatabaseDescription {
    const { name, version, isOnline } = this
    const { log, machine, displaced } = this.#replica
    const writes = (): number => this.#slots().reduce((sum, slot) => sum + slot.machine.writes, 0)
    const { size, bytes } = machine
    return {
      id: uniqueId(name),
      name,
      group: log.id,
      size,
      bytes,
      get writes() {
        return writes()
      },
      version,
      isOnline,
      ...(displaced && { displaced }),
      ...(log.client && { client: { replica: log.client.replica, missing: log.missing } }),
      options: this.#guards,
      largest: (limit) => this.#largest(limit).map((slot) => this.#describe(slot)),
    }
  }

  async ready(options?: WaitOptions): Promise<void> {
    const replica = this.#replica
    warnUnknownOptions(replica.logger, waitNames, options)
    const missing = (): string => `waited for the database ${this.name}; ${replica.log.missing ?? 'it is catching up'}`
    await explained(
      replica.until(
        () =>
          (this.isOnline && (replica.log.client === undefined || replica.log.missing === undefined)) ||
          replica.log.client?.error !== undefined,
        options,
      ),
      options?.signal,
      missing,
    )
    const error = replica.log.client?.error
    if (error !== undefined) throw error
  }

  list(): readonly CollectionInfo[] {
    this.#replica.assertReadable()
    return listCollections(this.#replica.state.slots, (slot) => this.#slotReplicas.of(slot)?.replica.part?.hasCopy !== false)
  }

  fetchList(options?: CallOptions): Promise<readonly CollectionInfo[]> {
    return callChannel.hasSubscribers ? traceCall(this.#replica, 'fetchList', () => this.#fetchList(options)) : this.#fetchList(options)
  }

  async #fetchList(options: CallOptions | undefined): Promise<readonly CollectionInfo[]> {
    const { log } = this.#host
    this.assertOpen()
    if (log.client === undefined) return await log.read(options).then(() => this.list())
    const list = (await log.client.list(options)) as unknown as CollectionInfo[]
    return list.map(({ name, version, kind, entries, bytes }) => ({ name, version: version ?? undefined, kind, entries, bytes }))
  }

  describe(): readonly CollectionDescription[] {
    return this.#slotReplicas.opened().map((slot) => this.#describe(slot))
  }

  drop(collection: Definition<unknown, unknown> | CollectionInfo | string, options?: CallOptions): Write<boolean> {
    if (!callChannel.hasSubscribers) return ofWrite(this.#drop(collection, options))
    return ofWrite(traceCall(this.#replica, 'drop', () => this.#drop(collection, options)))
  }

  async #drop(given: Definition<unknown, unknown> | CollectionInfo | string, options: CallOptions | undefined): Write<boolean> {
    const named = typeof given === 'object' && given !== null ? given : { name: given, kind: undefined, version: undefined }
    const version = 'kind' in named ? named.version : partsOf(named).options.version
    return await this.#replica.execute('drop', [identityOf(checkNameInDatabase(checkName(named.name)), version)], options)
  }

  transaction<R>(body: (tx: Transaction) => R, options?: CallOptions): Write<R> {
    if (!callChannel.hasSubscribers) return ofWrite(this.#transactions.run(body, options))
    return ofWrite(traceCall(this.#replica, 'transaction', () => this.#transactions.run(body, options)))
  }

  beforeClose(task: () => unknown): () => void {
    this.assertOpen()
    return this.#closeTasks.add(task)
  }

  override windDown(timeout: number): void {
    super.windDown(timeout)
    this.#closeTasks.begin()
  }

  override drain(timeout: number): Promise<void> | undefined {
    return allPending([super.drain(timeout), this.#closeTasks.finish(timeout)])
  }

  override finish(timeout: number): Promise<void> | undefined {
    const finished = super.finish(timeout)
    return this.#host.ticks?.saveTime()?.then(() => finished) ?? finished
  }

  /** Leaves the group at once, so that the database can be opened again while this object still closes. */
  leave(): void {
    void this.#host.close()
    void this.close()
  }

  protected async end(): Promise<void> {
    await this.#host.ticks?.saveTime()
    await this.#host.close()
    this.#init.onClosed?.()
  }

  protected attach({ name }: Definition<unknown, unknown>, parts: DefinitionParts, _: boolean, options: HandleOptions): Attachment {
    this.#replica.signal.throwIfAborted()
    const slot = this.#replica.state.slots.at(addressText(addressOfDefinition(name, parts, options, this.name)))
    const used = this.#slotReplicas.attach(slot, parts, options.copy !== false)
    this.#init.onOpened?.(slot, used.replica)
    return { replica: used.replica, types: (used.parts ?? parts).types, release: () => Promise.resolve(this.#slotReplicas.release(used)) }
  }

  /** Returns the collections that exist, and then those that are open on this node but do not exist. */
  #slots(): Slot[] {
    const { existing } = this.#replica.state.slots
    return [...existing.values(), ...this.#slotReplicas.opened().filter(({ exists }) => !exists)]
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
    const { name, version, capacity, machine } = slot
    const { parts, replica } = this.#slotReplicas.of(slot) ?? {}
    return {
      id: storeIdOf(name, version),
      name,
      ...describeMachine(machine),
      group: this.#host.log.id,
      version: replica?.version ?? { ...this.version, index: Math.min(slot.changedAt, this.version.index) },
      isOnline: this.isOnline,
      ...(replica?.displaced && { displaced: replica.displaced }),
      options: {
        ...(version !== undefined && { version }),
        ...(capacity !== undefined && { capacity }),
        ...parts?.options,
        ...this.#guards,
      },
    }
  }
}

showAs(NodeDatabase, (database) => ({ name: database.name, collections: database.list() }))
