import { type Datum, type Endpoint, type Metrics, noMetrics, shortId } from '@mosaik/core'
import { storeIdOf } from '../definition.ts'
import { replicaInit } from '../host/group-replica.ts'
import { driveQueue } from '../kinds/work-queue/driver/queue-driver.ts'
import { undoRevivals } from '../kinds/map/driver/revivals.ts'
import type { MapEntries } from '../kinds/map/machine/entries.ts'
import type { WorkQueueState } from '../kinds/work-queue/machine/state.ts'
import type { HandleParts } from '../host/open-handles.ts'
import type { CollectionOptions } from '../types/index.ts'
import type { Slot } from './machine/slots.ts'
import { type DatabaseReplica, HostedReplica } from './replicas.ts'
import { SwitchedMetrics } from './switched-metrics.ts'

/** Number of a database's queues, and of its other collections, that have series on one node. The database's series count all. */
const MAX_MEASURED = 100
/** Why a queue's replica runs, by its need of series. */
const [FAILED, SCHEDULED, WORKED, OPEN] = [0, 1, 2, 3]
const UNMEASURED: Metrics = { ...noMetrics, beforeText: () => () => {} }

export interface Hosted {
  readonly replica: HostedReplica
  /** A queue's replica outlives its handles, and may not be replaced, since its `VoterGuard` would forget the blocked voters. */
  readonly queueMetrics: SwitchedMetrics | undefined
  /** The definition of the first open handle. */
  parts: HandleParts | undefined
  handles: number
}

/** Runs a replica for each collection of a database that has a handle on this node, or a duty for a leader. */
export class Hosting {
  readonly #endpoint: Endpoint
  readonly #database: DatabaseReplica
  readonly #options: CollectionOptions
  readonly #hosted = new Map<Slot, Hosted>()
  /** The hosted slots by identity. The reads of one must fail when another is created. */
  readonly #namesakes = new Map<string, readonly Slot[]>()
  readonly #measuredQueues = new Set<Hosted>()
  readonly #measuredOthers = new Set<Slot>()
  #status: readonly unknown[] = []
  /** The database's last serial at the previous wakeup. */
  #serial = 0
  #hasWarned = false

  constructor(endpoint: Endpoint, database: DatabaseReplica, options: CollectionOptions) {
    this.#endpoint = endpoint
    this.#database = database
    this.#options = options
    database.state.slots.onAdded = (to) => {
      if (to.kind === 'map')
        undoRevivals(database, to.machine.state as MapEntries<unknown, unknown>, (args) =>
          database.submit({ method: 'transaction', args, to }),
        )
    }
    database.onReplaced(() => (this.#status = []))
    database.listen(() => this.#wake())
    database.signal.addEventListener('abort', () => {
      for (const { replica } of this.#hosted.values()) void replica.close()
    })
  }

  of(slot: Slot): Hosted | undefined {
    return this.#hosted.get(slot)
  }

  /** Returns the collections that have a handle. */
  opened(): Slot[] {
    return [...this.#hosted].flatMap(([slot, { handles }]) => (handles > 0 ? [slot] : []))
  }

  attach(slot: Slot, parts: HandleParts): Hosted {
    const hosted = this.#hosted.get(slot) ?? this.#host(slot, parts.driver?.bind(parts))
    if (hosted.handles++ > 0) return hosted
    this.#measure(hosted)
    hosted.parts = parts
    slot.types.forEach((type, i) => type.bind(parts.types[i] as Datum<unknown> | undefined))
    return hosted
  }

  release(hosted: Hosted): void {
    hosted.handles--
    this.#review(hosted.replica.slot)
  }

  #host(slot: Slot, drive: ((replica: never) => void) | undefined): Hosted {
    const database = this.#database
    const options = this.#options
    const { name, kind, machine } = slot
    const id = storeIdOf(name, slot.version)
    const publicName = options.secret === undefined ? name : shortId(id)
    const queueMetrics = kind === 'work-queue' ? new SwitchedMetrics(this.#endpoint.metrics) : undefined
    const metrics = queueMetrics ?? (this.#admit(slot, this.#measuredOthers) ? this.#endpoint.metrics : UNMEASURED)
    const subject = { id, name, publicName, kind, options, machine, metrics }
    const replica = new HostedReplica(replicaInit(this.#endpoint, database.membership, subject), database, slot)
    const hosted: Hosted = { replica, queueMetrics, parts: undefined, handles: 0 }
    this.#hosted.set(slot, hosted)
    this.#namesakes.set(slot.identity, [...(this.#namesakes.get(slot.identity) ?? []), slot])
    drive?.(replica as never)
    replica.wake()
    return hosted
  }

  /** Gives a queue its series if there is room, or if another queue has less need of them. */
  #measure(hosted: Hosted): void {
    const measured = this.#measuredQueues
    if (hosted.queueMetrics === undefined || measured.has(hosted) || hosted.replica.signal.aborted) return
    const spare = measured.size < MAX_MEASURED ? undefined : leastInNeed(measured, needOf(hosted))
    if (spare !== undefined) {
      measured.delete(spare)
      spare.queueMetrics?.close()
      if (needOf(spare) === FAILED) this.#end(spare)
    }
    if (this.#admit(hosted, measured)) hosted.queueMetrics.open()
  }

  #admit<T>(item: T, measured: Set<T>): boolean {
    if (measured.size < MAX_MEASURED) measured.add(item)
    else if (!this.#hasWarned) {
      this.#hasWarned = true
      const text = 'database %s: only %d of its queues and %d other collections have metrics of their own'
      this.#database.logger.info(text, this.#database.publicName, MAX_MEASURED, MAX_MEASURED)
    }
    return measured.has(item)
  }

  #wake(): void {
    const { group, isOnline, state } = this.#database
    const status = [isOnline, group.leader, group.isLeader, group.lineage, group.term]
    if (status.some((each, i) => each !== this.#status[i])) for (const slot of this.#hosted.keys()) state.touched.add(slot)
    const known = this.#serial
    this.#status = status
    this.#serial = state.serial
    for (const slot of state.touched) {
      state.touched.delete(slot)
      this.#review(slot)?.replica.wake()
      if (slot.serial > known) for (const other of this.#namesakes.get(slot.identity) ?? []) if (other !== slot) state.touched.add(other)
    }
  }

  /** Starts or ends the replica of a collection without handles. Returns the one that continues. */
  #review(slot: Slot): Hosted | undefined {
    let hosted = this.#hosted.get(slot)
    if ((hosted?.handles ?? 0) === 0 && !hasDuties(slot)) {
      // The count of failures stays visible after the last worker has gone.
      const hasRoom = this.#measuredQueues.size < MAX_MEASURED || (hosted !== undefined && this.#measuredQueues.has(hosted))
      if (!hasRoom || !hasFailedJobs(slot)) {
        if (hosted !== undefined) this.#end(hosted)
        return undefined
      }
    }
    hosted ??= this.#host(slot, driveQueue)
    this.#measure(hosted)
    return hosted
  }

  #end(hosted: Hosted): void {
    const { slot } = hosted.replica
    const others = this.#namesakes.get(slot.identity)?.filter((other) => other !== slot) ?? []
    if (others.length > 0) this.#namesakes.set(slot.identity, others)
    else this.#namesakes.delete(slot.identity)
    this.#hosted.delete(slot)
    this.#measuredQueues.delete(hosted)
    this.#measuredOthers.delete(slot)
    void hosted.replica.close()
    for (const other of others) this.#hosted.get(other)?.replica.wake() // the closed replica has reset their shared series
  }
}

function needOf({ handles, replica: { slot } }: Hosted): number {
  return handles > 0 ? OPEN : hasWorkers(slot) ? WORKED : hasDuties(slot) ? SCHEDULED : FAILED
}

/** Returns the queue with the least need below `limit`. Among equals it is the last, so that the others keep their series. */
function leastInNeed(queues: Iterable<Hosted>, limit: number): Hosted | undefined {
  let found: Hosted | undefined
  let least = limit - 1
  for (const queue of queues) {
    const need = needOf(queue)
    if (need > least) continue
    found = queue
    least = need
  }
  return found
}

function queueOf({ kind, machine }: Slot): WorkQueueState<unknown, unknown>['queue'] | undefined {
  return kind === 'work-queue' ? (machine.state as WorkQueueState<unknown, unknown>).queue : undefined
}

/** A lost worker counts until its jobs are cleared. */
function hasWorkers(slot: Slot): boolean {
  const queue = queueOf(slot)
  return queue !== undefined && queue.workers.byId.size + queue.index.lost.size > 0
}

function hasDuties(slot: Slot): boolean {
  return hasWorkers(slot) || (queueOf(slot)?.index.schedules.size ?? 0) > 0
}

function hasFailedJobs(slot: Slot): boolean {
  return (queueOf(slot)?.index.count('failed') ?? 0) > 0
}
