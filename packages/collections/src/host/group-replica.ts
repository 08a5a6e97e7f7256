import { closedError, componentLogger, type Endpoint, type Logger, type Metrics, shortId, type StoreId } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { CollectionCommand, CollectionMachine } from '../machine/types.ts'
import type { CollectionOptions } from '../types/index.ts'
import { DisplacedLog } from './displaced-values.ts'
import type { Membership } from './membership.ts'
import type { MemoryBudget } from './memory-budget.ts'
import { ReplicaMetrics, type ReplicaMetricsInit } from './metrics.ts'
import { CollectionReplica, type Execution, type ReplicaInit } from './replica.ts'

export function replicaLoggerOf({ logger }: Endpoint): Logger {
  return componentLogger(logger, 'mosaik:collections')
}

/** What a replica stands for. `options` are those of its group. */
export interface Subject<State> extends Pick<ReplicaMetricsInit, 'kind'> {
  readonly id: StoreId
  readonly name: string
  readonly publicName?: string
  readonly options: CollectionOptions
  readonly machine: CollectionMachine<State>
  readonly metrics?: Metrics
}

export function replicaInit<State>(endpoint: Endpoint, membership: Membership, subject: Subject<State>): ReplicaInit<State> {
  const { id: peer, connections, clock, prng, networkId: network } = endpoint
  const { group, wakeups } = membership
  const { id: store, name, kind, options, machine, metrics: registry = endpoint.metrics } = subject
  const publicName = subject.publicName ?? (options.secret === undefined ? name : shortId(group.id))
  const logger = replicaLoggerOf(endpoint)
  const metrics = new ReplicaMetrics({ metrics: registry, network, group: group.id, store, name: publicName, kind })
  const displaced = new DisplacedLog(logger, group, publicName, options, kind === 'database')
  return { name, publicName, machine, membership, wakeups, peer, connections, clock, prng, logger, metrics, displaced }
}

/** The replica of a group's whole state: a standalone collection, or a database. */
export class GroupReplica<State> extends CollectionReplica<State> {
  readonly memory: MemoryBudget
  /** The arguments of the writes that were called before this replica knew whether a voter is full. */
  readonly #early = new WeakSet<object>()

  constructor(init: ReplicaInit<State>, memory: MemoryBudget) {
    super(init)
    this.memory = memory
    this.listen(() => this.onWakeup())
    this.until(() => false).catch((error: unknown) => this.end(error as Error))
    memory.add(this)
    this.listen(() => memory.update(this))
    this.group.leadership.onFirstSend = (command) => {
      if (this.#early.has(command.args)) memory.assertRoom(this, command)
    }
  }

  grows(command: CollectionCommand): boolean {
    return this.machine.grows(command)
  }

  collections(): Iterable<CollectionMachine<unknown>> {
    return [this.machine]
  }

  assertRoom(command: CollectionCommand): void {
    if (!this.membership.isCaughtUp) this.#early.add(command.args)
    this.memory.assertRoom(this, command)
  }

  submit(command: CollectionCommand, options?: CallOptions): Execution {
    return this.group.execute(command, options)
  }

  /** Leaves the group. */
  async close(): Promise<void> {
    await this.group.close()
    this.end(closedError(`the collection ${this.name}`))
  }

  protected override end(error: Error): void {
    this.membership.end(error)
    this.memory.remove(this)
    super.end(error)
  }
}
