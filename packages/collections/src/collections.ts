import { check, type GroupId, metricsScope, type MetricsScope, MosaikError, shortId, uniqueId } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import type { Groups } from '@mosaik/raft'
import { NodeDatabase } from './database/database.ts'
import { assertSameOptions } from './database/options.ts'
import { checkName, replicaOptionsOf } from './definition.ts'
import { machineDetailsOf } from './kinds/details.ts'
import { GroupReplica, replicaLoggerOf, replicaInit } from './host/group-replica.ts'
import { TickDriver } from './host/time/tick-driver.ts'
import { driveGate } from './host/time/lock-gate.ts'
import { type JoinedGroup, Membership } from './host/membership.ts'
import { MemoryBudget, type MemoryLimits } from './host/memory-budget.ts'
import type { LocksState } from './kinds/locks/state.ts'
import type { KindMachine } from './machine/types.ts'
import { type Attachment, OpenHandles, type HandleParts } from './host/open-handles.ts'
import type { CollectionDescription, Collections, DatabaseDescription, OpenOptions } from './types/collections.ts'
import type { Database, DatabaseOptions } from './types/database.ts'
import type { Definition } from './types/definition.ts'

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

/** Does what `network.database` does, for a result of `createCollections`. The database closes with `collections`. */
export function openDatabase(collections: Collections, name: string, options?: DatabaseOptions): Database {
  if (collections instanceof NodeCollections) return withoutContext(() => collections.database(name, options))
  throw new MosaikError('ERR_INVALID_OPTION', 'the first argument of openDatabase must be a result of createCollections')
}

interface Shared {
  readonly definition: Definition<unknown, unknown>
  readonly parts: HandleParts
  readonly replica: GroupReplica<unknown>
  readonly tickDriver: TickDriver | undefined
  handles: number
}

class NodeCollections extends OpenHandles {
  readonly #groups: Groups
  readonly #metrics: MetricsScope
  readonly #memory: MemoryBudget
  readonly #shared = new Map<GroupId, Shared>()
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
  }

  describe(): readonly CollectionDescription[] {
    return [...this.#shared.values()].map(({ definition, parts: { kind, options }, replica }) => ({
      id: definition.id,
      name: definition.name,
      kind,
      group: replica.group.id,
      size: replica.machine.size,
      bytes: replica.machine.bytes,
      writes: (replica.machine as KindMachine<unknown>).writes,
      version: replica.version,
      isOnline: replica.isOnline,
      ...(replica.displaced !== undefined && { displaced: replica.displaced }),
      options,
      ...machineDetailsOf(kind, replica.machine.state),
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
    const known = this.#databases.get(id)
    if (known?.isUsable === true) {
      assertSameOptions(name, known.options, options)
      return known
    }
    known?.leave()
    const database: NodeDatabase = new NodeDatabase(this.#groups, this.#memory, name, options, () => {
      this.dependents.delete(database)
      if (this.#databases.get(id) === database) this.#databases.delete(id)
    })
    this.#databases.set(id, database)
    this.adopt(database)
    return database
  }

  protected end(): void {
    this.#metrics.close()
    opened.delete(this.#groups)
  }

  protected attach(definition: Definition<unknown, unknown>, parts: HandleParts, isWriter: boolean, options: OpenOptions): Attachment {
    const { storage = parts.joining.storage, preference = isWriter ? 'normal' : 'observer', retention } = options
    const machine = parts.machine({ id: definition.id })
    // A collection with a secret does not publish its name.
    const shown = { name: parts.options.secret === undefined && definition.name, kind: parts.kind }
    const local = {
      ...(storage !== undefined && { storage }),
      ...(retention !== undefined && { retention }),
      ...replicaOptionsOf(options),
    }
    const group = this.#groups.join({ ...parts.joining, ...local, ...shown, preference, resubmit: true, machine })
    const shared = this.#share(group) ?? this.#begin(definition, parts, machine, group)
    const { replica, tickDriver } = shared
    shared.handles++
    const release = async (): Promise<void> => {
      if (--shared.handles > 0) return
      if (this.#shared.get(group.id) === shared) this.#shared.delete(group.id)
      await replica.close()
    }
    return {
      replica,
      types: shared.parts.types,
      release,
      saveTime: () => tickDriver?.saveTime(),
      dated: () => tickDriver?.timersStarted(),
      now: () => tickDriver?.now ?? 0,
    }
  }

  /**
   * Lets all handles of one collection on this node share one replica. Returns the existing replica, or undefined if
   * the caller must create one.
   *
   * `group` is the Raft group handle that the caller has just opened. An existing replica already has such a handle, so
   * in that case `group` is not needed and is closed.
   */
  #share(group: JoinedGroup): Shared | undefined {
    const shared = this.#shared.get(group.id)
    if (shared === undefined || shared.replica.group.position !== group.position) return undefined
    // The collection is already open on this node, so keep its existing group handle and close the new one. The node
    // stays in the group, because the existing handle is still open. Closing the new handle does not undo the
    // `preference` option with which it joined.
    void group.close()
    return shared
  }

  #begin(definition: Definition<unknown, unknown>, parts: HandleParts, machine: KindMachine<unknown>, group: JoinedGroup): Shared {
    const { endpoint } = this.#groups
    const { kind, options } = parts
    const replica = new GroupReplica(
      replicaInit(endpoint, new Membership(group, endpoint.clock), { ...definition, kind, options, machine }),
      this.#memory,
    )
    const tickDriver = machine.time && new TickDriver(replica, machine.time)
    if (kind === 'locks') driveGate(replica as GroupReplica<LocksState>)
    parts.driver?.(replica)
    const shared: Shared = { definition, parts, replica, tickDriver, handles: 0 }
    this.#shared.set(group.id, shared)
    return shared
  }
}
