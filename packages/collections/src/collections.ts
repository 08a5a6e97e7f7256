import {
  check,
  componentLogger,
  createClosing,
  type Duration,
  type GroupId,
  type Logger,
  metricsScope,
  type MetricsScope,
  MosaikError,
  optionNames,
  type OptionNames,
  shortId,
  type StoreId,
  warnUnknownOptions,
} from '@mosaik/core'
import { allPending, withoutContext } from '@mosaik/core/internal'
import type { Group, Groups, JoinOptions, LogStore, Preference, ReplicaOptions } from '@mosaik/raft'
import { type Definition, type CollectionDefinitionParts, partsOf, replicaOptionsOf } from './definition.ts'
import { DisplacedLog, type DisplacedSummary } from './driver/displaced-values.ts'
import { Housekeeper } from './driver/housekeeper.ts'
import { MemoryBudget, type MemoryLimits } from './driver/memory-budget.ts'
import { ReplicaMetrics } from './driver/metrics.ts'
import { CollectionReplica } from './driver/replica.ts'
import { CollectionHandle, WORK_LOOP_CLOSE_MS } from './handles/collection.ts'
import type { CollectionKind, CollectionMachine, CollectionCommand, CollectionReply } from './machines/index.ts'
import type { CollectionDetails, CollectionOptions, Version, WorkQueueOptions } from './types/index.ts'

/** Options for opening a collection that concern only this node. */
export interface OpenOptions extends Readonly<ReplicaOptions> {
  /** The store for the collection's Raft log on this node. Overrides the `storage` option of the definition. */
  readonly storage?: LogStore
  /**
   * This node's role in the collection's Raft group. It is not part of the collection's id.
   *
   * - `normal`, the default for writers: the node may vote and lead.
   * - `observer`, the default for readers: the node never votes or leads.
   * - `{ reluctant: 3 }`: the node votes, but waits three times as long before it tries to lead.
   *
   * If a node opens the collection several times, the preference that is most willing to lead applies.
   */
  readonly preference?: Preference
  /** How much of the collection's log this node keeps, as in `groups.join`. Not part of the id. */
  readonly retention?: JoinOptions['retention']
  /**
   * How long this handle's lease outlasts its last committed renewal. Leased entries, locks, active jobs and consumed
   * cursors belong to the lease, and end with it. Closing the handle or its network ends it, after the running handlers.
   *
   * If the node cannot renew the lease, it aborts the `signal` of what it holds with `ERR_LEASE_LOST`, before another
   * node can get it. A process that stood still does so when it runs again. The handle then takes a new lease. An
   * interruption of less than half of this time costs no lease.
   *
   * From 1 s to 1 h, for Locks to 20 s. Default 6 s. Not part of the id.
   */
  readonly leaseTimeout?: Duration
}

/**
 * The current state of an open collection, for monitoring.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface CollectionDescription {
  readonly id: StoreId
  readonly name: string
  readonly kind: CollectionKind
  readonly group: GroupId
  /** Number of entries. */
  readonly size: number
  /** The memory that the collection takes, as `memoryLimit` counts it. */
  readonly bytes?: number
  readonly version: Version
  readonly isOnline: boolean
  /**
   * Summary of the values that lost a conflict in a merge. Undefined if there were none since this node opened the
   * collection.
   */
  readonly displaced?: DisplacedSummary
  /** The options that were passed to the definition. */
  readonly options: WorkQueueOptions
  /** Returns the holders of Locks, the job counts of a WorkQueue or the cursors of a Topic. Lists have at most `limit` items. */
  readonly details?: (limit: number) => CollectionDetails
}

/** The collections of a node. */
export interface Collections extends AsyncDisposable {
  /**
   * Opens a read-only handle. This node replicates the collection, but does not vote or lead unless `preference` says
   * so. Returns at once; `when.online` resolves when the replica has caught up. Throws `ERR_INVALID_OPTION` or
   * `ERR_CLOSED`.
   */
  reader<R, W>(definition: Definition<R, W>, options?: OpenOptions): R
  /** Opens a handle for reading and writing. This node may vote and lead, unless its `preference` is `observer`. */
  writer<R, W>(definition: Definition<R, W>, options?: OpenOptions): W
  /** Describes every collection that this node has open. */
  describe(): readonly CollectionDescription[]
  /**
   * The first step of closing: work loops take nothing new, except for jobs whose `result` this node awaits and no other
   * node can run. `timeout` is the time in ms that is left for handlers.
   *
   * @internal
   */
  windDown?(timeout: number): void
  /**
   * The second step of closing: ends all work loops, and aborts the handlers that still run after `timeout` ms. Everything
   * else stays open. Returns undefined if there is nothing to wait for.
   *
   * @internal
   */
  drain?(timeout: number): Promise<void> | undefined
  /**
   * The third step of closing: drains unless that has begun, and ends all leases. Returns undefined if there is nothing to
   * wait for.
   *
   * Internal: shared by Mosaik's packages; programs should not need it.
   */
  finish?(timeout: number): Promise<void> | undefined
  /** Gives the running handlers of jobs and topics 4 s to finish, and then closes every handle. Idempotent. */
  close(): Promise<void>
}

const OPEN = optionNames<OpenOptions>('collections.writer and collections.reader', {
  storage: true,
  preference: true,
  retention: true,
  replicas: true,
  quorum: true,
  existing: true,
  leaseTimeout: true,
})
const opened = new WeakSet<Groups>()

/**
 * Creates a node's collections on top of its groups. Close them before the groups. `memory` limits their bytes in
 * `total`, and in the JavaScript `heap`; by default nothing does. Throws `ERR_ALREADY_EXISTS` if the node already has
 * collections.
 */
export function createCollections(
  groups: Groups,
  memory: { readonly total?: number | undefined; readonly heap?: number | undefined } = {},
): Collections {
  const { total = Infinity, heap = Infinity } = memory
  for (const [name, limit] of Object.entries({ total, heap })) if (limit !== Infinity) check.integer(`memory.${name}`, limit, { min: 1 })
  if (opened.has(groups)) {
    throw new MosaikError('ERR_ALREADY_EXISTS', 'this node already has a collections service; use the existing one, or close it first')
  }
  opened.add(groups)
  return new NodeCollections(groups, { total, heap })
}

type Parts = CollectionDefinitionParts<unknown, unknown, unknown>
type Joined = Group<CollectionCommand, unknown, unknown, CollectionReply>

interface Shared {
  readonly definition: Definition<unknown, unknown>
  readonly options: CollectionOptions
  readonly replica: CollectionReplica<unknown>
  /** The schemas or codecs with which the first handle was opened. Later handles of the collection use them too. */
  readonly types: readonly unknown[]
  readonly housekeeper: Housekeeper | undefined
  readonly details: CollectionDescription['details']
  handles: number
}

type Closable = CollectionHandle<never, never, never>

class NodeCollections implements Collections {
  readonly #groups: Groups
  readonly #metrics: MetricsScope
  readonly #memory: MemoryBudget
  readonly #shared = new Map<GroupId, Shared>()
  readonly #handles = new Set<Closable>()
  readonly #closing = createClosing()
  /** Monotonic time until which handlers may run. Undefined until the node or its collections begin to close. */
  #drainBy: number | undefined
  #isDraining = false
  /** True once no handler can need another handle. */
  #isFinished = false

  constructor(groups: Groups, limits: MemoryLimits) {
    this.#groups = groups
    this.#metrics = metricsScope(groups.endpoint.metrics)
    this.#memory = new MemoryBudget(limits, this.#logger(), this.#metrics, { network: shortId(groups.endpoint.networkId) })
  }

  reader<R, W>(definition: Definition<R, W>, options?: OpenOptions): R {
    return withoutContext(() => this.#open(definition, 'reader', options)) as R
  }

  writer<R, W>(definition: Definition<R, W>, options?: OpenOptions): W {
    return withoutContext(() => this.#open(definition, 'writer', options)) as W
  }

  describe(): readonly CollectionDescription[] {
    return [...this.#shared.values()].map(({ definition, options, replica, details }) => ({
      id: definition.id,
      name: definition.name,
      kind: replica.machine.kind,
      group: replica.group.id,
      size: replica.machine.size,
      bytes: replica.machine.bytes,
      version: replica.version,
      isOnline: replica.isOnline,
      ...(replica.displaced !== undefined && { displaced: replica.displaced }),
      options,
      ...(details !== undefined && { details }),
    }))
  }

  windDown(timeout: number): void {
    this.#drainBy = this.#groups.endpoint.clock.monotonic() + timeout
    for (const handle of [...this.#handles]) CollectionHandle.windDown(handle, timeout)
  }

  drain(timeout: number): Promise<void> | undefined {
    this.#drainBy = this.#groups.endpoint.clock.monotonic() + timeout
    this.#isDraining = true
    return allPending([...this.#handles].map((handle) => CollectionHandle.drain(handle, timeout)))
  }

  finish(timeout: number): Promise<void> | undefined {
    const endLeases = (): Promise<void> | undefined => {
      this.#isFinished = true
      return allPending([...this.#handles].map((handle) => CollectionHandle.finish(handle)))
    }
    return (this.#isDraining ? undefined : this.drain(timeout))?.then(endLeases) ?? endLeases()
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    // The handlers of one collection may use any other, so all of them end before the first handle closes.
    const drained = this.#isFinished ? undefined : this.drain(this.#drainTimeout())
    if (drained !== undefined) await drained
    this.#isFinished = true
    await Promise.all([...this.#handles].map((handle) => handle.close()))
    this.#metrics.close()
    opened.delete(this.#groups)
  }

  #open(definition: Definition<unknown, unknown>, role: 'reader' | 'writer', options: OpenOptions | undefined): unknown {
    const parts = partsOf(definition)
    const { id, name } = definition
    const isWriter = role === 'writer'
    const usual: Preference = isWriter ? 'normal' : 'observer'
    if (this.#isFinished) throw new MosaikError('ERR_CLOSED', 'the collections of this node are closed')
    const { storage = parts.joining.storage, preference = usual, retention } = check.options('options', options)
    const { logger } = this.#groups.endpoint
    warnUnknownOptions(logger, withNames(TYPES, parts.typeNames, true), parts.named)
    warnUnknownOptions(logger, withNames(DEFINITION, parts.optionNames), parts.options)
    warnUnknownOptions(logger, OPEN, options)
    const machine = parts.machine({ id })
    const max = parts.maxLeaseTimeout ?? '1h'
    const leaseTimeout = Math.ceil(check.duration<'6s'>('leaseTimeout', options?.leaseTimeout, { min: '1s', max, default: '6s' }))
    // A collection with a secret does not publish its name.
    const shown = { name: parts.options.secret === undefined && name, kind: machine.kind }
    const local = {
      ...(storage !== undefined && { storage }),
      ...(retention !== undefined && { retention }),
      ...replicaOptionsOf(options),
    }
    const joining = { ...parts.joining, ...local, ...shown, preference, resubmit: true }
    const group = this.#groups.join({ ...joining, machine })
    const shared = this.#share(parts, group) ?? this.#begin(definition, parts, machine, group)
    shared.handles++
    const release = async (): Promise<void> => {
      this.#handles.delete(handle as Closable)
      if (--shared.handles > 0) return
      if (this.#shared.get(group.id) === shared) this.#shared.delete(group.id)
      await shared.replica.close()
    }
    const readAfterClose = (): void =>
      this.#logger().warn(
        'the collection %s was read after it was closed, and no longer changes; close its network later, or end the loop that reads it (`await using` closes at the end of the block)',
        shared.replica.publicName,
      )
    const saveTime = (): Promise<void> | undefined => shared.housekeeper?.saveTime()
    const drainTimeout = (): number => this.#drainTimeout()
    const handle = parts[role]({
      id,
      name,
      replica: shared.replica,
      isWriter,
      leaseTimeout,
      release,
      readAfterClose,
      saveTime,
      dated: () => shared.housekeeper?.dated(),
      drainTimeout,
    })
    this.#handles.add(handle as Closable)
    if (this.#drainBy !== undefined) CollectionHandle.windDown(handle as Closable, 0)
    return handle
  }

  /**
   * Lets all handles of one collection on this node share one replica. Returns the existing replica, or undefined if
   * the caller must create one.
   *
   * `group` is the Raft group handle that the caller has just opened. An existing replica already has such a handle, so
   * in that case `group` is not needed and is closed.
   */
  #share({ types }: Parts, group: Joined): Shared | undefined {
    const shared = this.#shared.get(group.id)
    if (shared === undefined || shared.replica.group.position !== group.position) return undefined
    if (types.some((type, i) => type !== shared.types[i])) {
      this.#logger().warn(
        'collection %s: another handle on this node was opened with different types; the types of the first handle apply',
        shared.replica.publicName,
      )
    }
    // The collection is already open on this node, so keep its existing group handle and close the new one. The node
    // stays in the group, because the existing handle is still open. Closing the new handle does not undo the
    // `preference` option with which it joined.
    void group.close()
    return shared
  }

  #begin(definition: Definition<unknown, unknown>, parts: Parts, machine: CollectionMachine<unknown>, group: Joined): Shared {
    const { types, options } = parts
    const { id: peer, connections, clock, prng, metrics, networkId } = this.#groups.endpoint
    const publicName = options.secret === undefined ? definition.name : shortId(group.id)
    const replica = new CollectionReplica({
      name: definition.name,
      publicName,
      machine,
      group,
      peer,
      connections,
      quorum: group.quorum,
      clock,
      prng,
      logger: this.#logger(),
      metrics: new ReplicaMetrics({
        metrics,
        network: networkId,
        group: group.id,
        store: definition.id,
        name: publicName,
        kind: machine.kind,
      }),
      memory: this.#memory,
      displaced: new DisplacedLog(this.#logger(), publicName, options),
    })
    const housekeeper = machine.time && new Housekeeper(replica, machine.time)
    parts.driver?.(replica)
    const describe = parts.details?.bind(parts)
    const details = describe && ((limit: number) => describe(machine.state, limit))
    const shared: Shared = { definition, options, replica, types, housekeeper, details, handles: 0 }
    this.#shared.set(group.id, shared)
    return shared
  }

  #drainTimeout(): number {
    return this.#drainBy === undefined ? WORK_LOOP_CLOSE_MS : Math.max(0, this.#drainBy - this.#groups.endpoint.clock.monotonic())
  }

  #logger(): Logger {
    return componentLogger(this.#groups.endpoint.logger, 'mosaik:collections')
  }
}

/** The option names of a definition. Names inside `sync` and `consensus` are checked when the group is joined. */
const DEFINITION: OptionNames = optionNames<CollectionOptions & { capacity?: number }>('the definition of a collection', {
  version: true,
  sync: true,
  secret: true,
  requireTicket: true,
  consensus: true,
  storage: true,
  replicas: true,
  quorum: true,
  existing: true,
  capacity: true,
})

/**
 * The property names allowed in the second argument of `defineMap` and `definePriorityQueue`. That argument holds the
 * types, but callers often put an option there by mistake. They then get a warning that tells them to move the option
 * to the third argument.
 */
const TYPES: OptionNames = optionNames<{ priority?: unknown; key?: unknown; value?: unknown }>(
  'an object of types',
  { priority: true, key: true, value: true },
  Object.fromEntries(Array.from(DEFINITION.names.keys(), (name) => [name, `it in the third argument: (name, {}, { ${name}: … })`])),
)

/** Returns `common` with the names that only one kind has. With `isInstead`, they replace the common names. */
function withNames(common: OptionNames, own: readonly string[] | undefined, isInstead = false): OptionNames {
  if (own === undefined) return common
  return { ...common, names: new Map([...(isInstead ? [] : common.names), ...own.map((name) => [name, undefined] as const)]) }
}
