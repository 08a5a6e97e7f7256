import { type GroupId, type MetricsScope, MosaikError, shortId, uniqueId } from '@mosaik/core'
import { check, type GroupCondition, markLayerFactory, metricsScope, warnUnknownOptions, withoutContext } from '@mosaik/core/internal'
import type { Groups } from '@mosaik/raft'
import type { ClientGroups, FeedSink, GroupClient } from '@mosaik/raft/internal'
import { ClientLog } from './database/client/client-log.ts'
import { NodeDatabase } from './database/database.ts'
import type { DatabaseMachine } from './database/machine/machine.ts'
import { assertSameOptions, DATABASE, joinOptionsOf } from './database/options.ts'
import { standaloneWarner } from './database/standalone-warning.ts'
import { checkName, type DefinitionParts, replicaOptionsOf } from './definition.ts'
import { conditionOf } from './host/condition.ts'
import { GroupLog, type JoinedGroup } from './host/group-log.ts'
import { CollectionRuntime } from './host/runtime.ts'
import type { CollectionLog } from './host/log.ts'
import { MemoryBudget, type MemoryLimits } from './host/memory-budget.ts'
import { chooseLimits } from './host/memory-limits.ts'
import { type Attachment, describeMachine, type HandleOptions, OpenHandles } from './host/open-handles.ts'
import { replicaLoggerOf } from './host/local-copy.ts'
import { COLLECTION_KINDS } from './kinds/index.ts'
import type { KindMachine } from './machine/types.ts'
import type { CollectionDescription, Collections, DatabaseDescription } from './types/collections.ts'
import type { Database, DatabaseOptions } from './types/database.ts'
import type { Definition } from './types/definition.ts'

const opened = new WeakSet<Groups>()

/**
 * Creates a node's collections on top of its groups. Close them before the groups.
 *
 * `memory` limits their bytes. Beyond either limit, writes that add data reject with `ERR_FULL`:
 * - `total` is the network's `memoryLimit`. Default: a quarter of the container's or host's memory beyond 128 MiB.
 * - `heap` is the part in the JavaScript heap. Default: half of the heap (less below 96 MiB), or no limit if `total` is `Infinity`.
 *
 * Throws `ERR_INVALID_OPTION`, or `ERR_ALREADY_EXISTS` if the node already has collections.
 */
export function createCollections(
  groups: Groups,
  memory: { readonly total?: number | undefined; readonly heap?: number | undefined } = {},
): Collections {
  const limits = chooseLimits(groups.endpoint, memory)
  if (opened.has(groups)) {
    throw new MosaikError('ERR_ALREADY_EXISTS', 'this node already has a collections service; use the existing one, or close it first')
  }
  opened.add(groups)
  return new NodeCollections(groups, limits)
}
markLayerFactory(createCollections, 'collections')

/** Does what `network.database` does, for a result of `createCollections`. The database closes with `collections`. */
export function openDatabase(collections: Collections, name: string, options?: DatabaseOptions): Database {
  if (collections instanceof NodeCollections) return withoutContext(() => collections.database(name, options))
  if (collections === undefined)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      'the first argument of openDatabase is undefined; if the node lacks the layer collections, add groups: createGroups and collections: createCollections to its layers',
    )
  throw new MosaikError('ERR_INVALID_OPTION', 'the first argument of openDatabase must be a result of createCollections')
}

/** A standalone collection that is open on this node. All its handles share the host. */
interface Standalone {
  readonly definition: Definition<unknown, unknown>
  readonly parts: DefinitionParts
  readonly machine: KindMachine<unknown>
  readonly host: CollectionRuntime<unknown>
  handles: number
}

class NodeCollections extends OpenHandles {
  readonly #groups: Groups
  readonly #metrics: MetricsScope
  readonly #memory: MemoryBudget
  readonly #standalone = new Map<GroupId, Standalone>()
  readonly #databases = new Map<string, NodeDatabase>()

  constructor(groups: Groups, limits: MemoryLimits) {
    const { endpoint } = groups
    super(endpoint, 'the collections of this node are closed')
    this.#groups = groups
    this.#metrics = metricsScope(endpoint.metrics)
    const labels = { network: shortId(endpoint.networkId) }
    this.#memory = new MemoryBudget(limits, replicaLoggerOf(endpoint), this.#metrics, labels, (share) =>
      groups.reportMemory?.(limits.total, share),
    )
    groups.consult?.(() => this.#conditions())
  }

  #conditions(): ReadonlyMap<GroupId, GroupCondition> {
    const conditions = new Map<GroupId, GroupCondition>()
    const add = (log: CollectionLog, isOnline: boolean, isLimited: boolean): void => {
      const condition = conditionOf(log, isOnline, isLimited ? this.#memory : undefined)
      if (condition !== undefined) conditions.set(log.id, condition)
    }
    for (const { host, parts } of this.#standalone.values()) add(host.log, host.root.isOnline, parts.kind !== 'locks')
    for (const { host, isOnline } of this.#databases.values()) add(host.log, isOnline, true)
    return conditions
  }

  describe(): readonly CollectionDescription[] {
    return [...this.#standalone.values()].map(({ definition, parts, machine, host: { log, root } }) => ({
      id: definition.id,
      name: definition.name,
      ...describeMachine(machine),
      group: log.id,
      version: root.version,
      isOnline: root.isOnline,
      ...(root.displaced !== undefined && { displaced: root.displaced }),
      options: parts.options,
    }))
  }

  describeMemory(): MemoryBudget['usage'] {
    return this.#memory.usage
  }

  describeDatabases(): readonly DatabaseDescription[] {
    return Array.from(this.#databases.values(), (database) => database.description)
  }

  database(name: string, options: DatabaseOptions | undefined): Database {
    this.assertOpen()
    const id = uniqueId(checkName(name))
    warnUnknownOptions(this.#groups.endpoint.logger, DATABASE, options)
    const known = this.#databases.get(id)
    if (known?.isUsable === true) {
      assertSameOptions(name, known.options, options)
      return known
    }
    known?.leave()
    const groups = this.#groups
    const { endpoint } = groups
    const own = { ...check.options('options', options) }
    const database: NodeDatabase = new NodeDatabase(name, own, {
      endpoint,
      memory: this.#memory,
      openLog: (machine) => this.#openLog(name, own, machine),
      onOpened: (slot, replica) => warn(slot, replica.publicName),
      onClosed: () => {
        this.dependents.delete(database)
        if (this.#databases.get(id) === database) this.#databases.delete(id)
      },
    })
    const warn = standaloneWarner(groups, database.host.root, own)
    this.#databases.set(id, database)
    this.adopt(database)
    return database
  }

  #openLog(name: string, options: DatabaseOptions, machine: DatabaseMachine): CollectionLog {
    const groups = this.#groups
    const { endpoint } = groups
    const joining = { ...joinOptionsOf(name, options), machine }
    if (!check.boolean('client', options.client, { default: groups.isClient === true }))
      return new GroupLog(groups.join(joining), endpoint.clock)
    const use = (sink: FeedSink): GroupClient => (groups as Groups & ClientGroups).use(joining, sink)
    return new ClientLog({ endpoint, memory: this.#memory, machine, isPublic: options.secret === undefined, use })
  }

  protected end(): void {
    this.#metrics.close()
    opened.delete(this.#groups)
  }

  protected attach(
    definition: Definition<unknown, unknown>,
    parts: DefinitionParts,
    isWriter: boolean,
    options: HandleOptions,
  ): Attachment {
    if (options.copy === false)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `the standalone collection ${definition.name} needs a copy; open it in a database for copy: false`,
      )
    const { storage = parts.joining.storage, preference = isWriter ? 'normal' : 'observer', retention } = options
    const machine = parts.machine()
    // A collection with a secret does not publish its name.
    const shown = { name: parts.options.secret === undefined && definition.name, storeName: definition.name, kind: parts.kind }
    const local = {
      ...(storage !== undefined && { storage }),
      ...(retention !== undefined && { retention }),
      ...replicaOptionsOf(options),
    }
    const group = this.#groups.join({ ...parts.joining, ...local, ...shown, preference, resubmit: true, inFlightUntil: 'applied', machine })
    const open = this.#reuse(group) ?? this.#open(definition, parts, machine, group)
    open.handles++
    const release = async (): Promise<void> => {
      if (--open.handles > 0) return
      if (this.#standalone.get(group.id) === open) this.#standalone.delete(group.id)
      await open.host.close()
    }
    return { replica: open.host.root, types: open.parts.types, release }
  }

  /**
   * Returns the collection if it is already open on this node, and then closes `group`, the handle that the caller has just
   * joined with. The node stays a member through the host's own handle, and keeps the `preference` of both.
   */
  #reuse(group: JoinedGroup): Standalone | undefined {
    const open = this.#standalone.get(group.id)
    if (open?.host.log.group?.position !== group.position) return undefined // an earlier membership may have failed
    void group.close()
    return open
  }

  #open(definition: Definition<unknown, unknown>, parts: DefinitionParts, machine: KindMachine<unknown>, group: JoinedGroup): Standalone {
    const { endpoint } = this.#groups
    const { kind, options } = parts
    const { metricName, hasGate = false, driver } = COLLECTION_KINDS[kind]
    const log = new GroupLog(group, endpoint.clock)
    const host = new CollectionRuntime({ ...definition, kind, metricName, options, machine, endpoint, log, memory: this.#memory, hasGate })
    driver?.(host.root)
    const open: Standalone = { definition, parts, machine, host, handles: 0 }
    this.#standalone.set(group.id, open)
    return open
  }
}
