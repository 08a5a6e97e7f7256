import { type Datum, type Metrics, noMetrics } from '@mosaik/core'
import { closedError } from '@mosaik/core/internal'
import { type DefinitionParts, storeIdOf } from '../definition.ts'
import type { LocalPart } from '../host/log.ts'
import { LocalCopy } from '../host/local-copy.ts'
import { SwitchedMetrics } from '../host/switched-metrics.ts'
import { COLLECTION_KINDS } from '../kinds/index.ts'
import { NEED } from '../kinds/kind.ts'
import type { CollectionOptions } from '../types/index.ts'
import type { DatabaseRuntime } from './runtime.ts'
import type { Slot } from './machine/slots.ts'

/**
 * Maximum number of a database's queues that have metrics of their own on one node. The same limit applies to its other
 * collections. The metrics of the database as a whole cover all of them.
 */
const MAX_MEASURED = 100
const UNMEASURED: Metrics = { ...noMetrics, beforeText: () => () => {} }

/** A slot that has a replica on this node. */
export interface UsedSlot {
  readonly slot: Slot
  readonly replica: LocalCopy<unknown>
  /**
   * Metrics that can be switched on and off while the replica runs. Set on a member for a kind with duties (see
   * `Kind.hasDuties`), which is the WorkQueue. Such a replica cannot be restarted with other metrics, since its `VoterGuard` would
   * forget the absent voters.
   */
  readonly queueMetrics: SwitchedMetrics | undefined
  /** The definition of the first open handle. */
  parts: DefinitionParts | undefined
  handles: number
}

/** Runs a replica for each collection of a database that has a handle on this node, or that needs one for a reason in `NEED`. */
export class SlotCopies {
  readonly #host: DatabaseRuntime
  readonly #options: CollectionOptions
  readonly #used = new Map<Slot, UsedSlot>()
  /**
   * The used slots by name and version. The slots in one list differ in kind or capacity, so once one of their collections
   * exists, reads of the others fail.
   */
  readonly #byIdentity = new Map<string, readonly Slot[]>()
  readonly #measuredQueues = new Set<Slot>()
  readonly #measuredOthers = new Set<Slot>()
  /** The log's status at the previous wakeup. A change wakes every replica. */
  #status: readonly unknown[] = []
  /** The database's last serial at the previous wakeup. */
  #serial = 0
  #hasWarned = false

  constructor(host: DatabaseRuntime, options: CollectionOptions) {
    const { root } = host
    this.#host = host
    this.#options = options
    root.state.slots.onAdded = (to) =>
      COLLECTION_KINDS[to.kind].withoutReplica?.(root, to.machine.state, (command) => host.submit(Object.assign(command, { to })))
    host.startDuties = () => root.state.touched.forEach((slot) => this.#review(slot))
    root.onReplaced(() => (this.#status = []))
    root.listen(() => this.#wake())
    if (host.log.client !== undefined) {
      const hasCopy = (): boolean => this.#used.values().some(({ replica }) => replica.part?.hasCopy)
      root.listen(root.metrics.lazily(() => root.metrics.setHasCopy(hasCopy())))
    }
    root.signal.addEventListener('abort', () => {
      for (const { replica } of this.#used.values()) this.#close(replica)
    })
  }

  of(slot: Slot): UsedSlot | undefined {
    return this.#used.get(slot)
  }

  /** Returns the collections that have a handle. */
  opened(): Slot[] {
    return [...this.#used].flatMap(([slot, { handles }]) => (handles > 0 ? [slot] : []))
  }

  attach(slot: Slot, parts: DefinitionParts, hasCopy: boolean): UsedSlot {
    const part = this.#host.log.client?.open(slot, hasCopy)
    const used = this.#used.get(slot) ?? this.#start(slot, NEED.handle, part)
    if (used.handles++ > 0) return used
    this.#measure(used, NEED.handle)
    used.replica.setIsOpen(true)
    used.parts = parts
    slot.types.forEach((type, i) => type.bind(parts.types[i] as Datum<unknown> | undefined))
    return used
  }

  release(used: UsedSlot): void {
    if (--used.handles === 0) used.replica.setIsOpen(false)
    this.#review(used.slot)
  }

  #start(slot: Slot, need: number, part?: LocalPart): UsedSlot {
    const host = this.#host
    const { name, kind, machine } = slot
    const { metricName, hasDuties, driver } = COLLECTION_KINDS[kind]
    const queueMetrics = hasDuties === true && part === undefined ? new SwitchedMetrics(host.endpoint.metrics) : undefined
    const metrics = queueMetrics ?? (this.#admit(slot, need) ? host.endpoint.metrics : UNMEASURED)
    const id = storeIdOf(name, slot.version)
    const replica = new LocalCopy(host, { id, name, kind, metricName, options: this.#options, machine, slot, part, metrics })
    const used: UsedSlot = { slot, replica, queueMetrics, parts: undefined, handles: 0 }
    this.#used.set(slot, used)
    this.#byIdentity.set(slot.identity, [...(this.#byIdentity.get(slot.identity) ?? []), slot])
    driver?.(replica)
    replica.wake()
    return used
  }

  #measure({ slot, replica, queueMetrics }: UsedSlot, need: number): void {
    if (queueMetrics !== undefined && !replica.signal.aborted && this.#admit(slot, need)) queueMetrics.open()
  }

  #measuredLike({ kind }: Slot): Set<Slot> {
    return COLLECTION_KINDS[kind].hasDuties === true ? this.#measuredQueues : this.#measuredOthers
  }

  /** Returns whether a collection may have metrics. It takes a free place, or that of a collection with a lower `NEED`. */
  #admit(slot: Slot, need: number): boolean {
    const measured = this.#measuredLike(slot)
    if (measured.has(slot)) return true
    if (measured.size >= MAX_MEASURED) {
      const text = 'database %s: only %d of its queues and %d other collections have metrics of their own'
      if (!this.#hasWarned) this.#host.root.logger.info(text, this.#host.root.publicName, MAX_MEASURED, MAX_MEASURED)
      this.#hasWarned = true
      const spare = need > NEED.size ? this.#leastInNeed(measured, need) : undefined
      if (spare === undefined) return false
      measured.delete(spare.slot)
      spare.queueMetrics?.close()
      if (this.#needOf(spare.slot, spare) < NEED.duty) this.#end(spare)
    }
    measured.add(slot)
    return true
  }

  /** Returns the collection with the least need below `limit`. Among equals it is the last, so that the others keep their series. */
  #leastInNeed(slots: Iterable<Slot>, limit: number): UsedSlot | undefined {
    let found: UsedSlot | undefined
    let least = limit - 1
    for (const slot of slots) {
      const used = this.#used.get(slot)
      const need = this.#needOf(slot, used)
      if (need > least) continue
      found = used
      least = need
    }
    return found
  }

  #needOf(slot: Slot, used: UsedSlot | undefined): number {
    if (used !== undefined && used.handles > 0) return NEED.handle
    // A client has no duties, and holds only what its handles use.
    if (this.#host.log.client !== undefined || !slot.exists || this.#host.signal.aborted) return NEED.none
    return COLLECTION_KINDS[slot.kind].need?.(slot.machine.state) ?? NEED.size
  }

  #wake(): void {
    const { log, isOnline, state } = this.#host.root
    const status = [isOnline, log.isEarly, log.isRebuilding, log.leader, log.group?.isLeader, log.lineage, log.term]
    if (status.some((each, i) => each !== this.#status[i])) for (const slot of this.#used.keys()) state.touched.add(slot)
    const known = this.#serial
    this.#status = status
    this.#serial = state.serial
    for (const slot of state.touched) {
      state.touched.delete(slot)
      this.#review(slot)?.replica.wake()
      if (slot.serial > known) for (const other of this.#byIdentity.get(slot.identity) ?? []) if (other !== slot) state.touched.add(other)
    }
  }

  /** Starts or ends a slot's replica according to its `NEED`. Returns the slot's record if the replica is running afterwards. */
  #review(slot: Slot): UsedSlot | undefined {
    let used = this.#used.get(slot)
    const need = this.#needOf(slot, used)
    if (used !== undefined && need < NEED.duty && (need === NEED.none || !this.#measuredLike(slot).has(slot))) {
      this.#end(used)
      used = undefined
    }
    if (used === undefined && (need === NEED.none || (need < NEED.duty && !this.#admit(slot, need)))) return undefined
    used ??= this.#start(slot, need)
    this.#measure(used, need)
    return used
  }

  #end(used: UsedSlot): void {
    const { slot } = used
    const others = this.#byIdentity.get(slot.identity)?.filter((other) => other !== slot) ?? []
    if (others.length > 0) this.#byIdentity.set(slot.identity, others)
    else this.#byIdentity.delete(slot.identity)
    this.#used.delete(slot)
    this.#measuredLike(slot).delete(slot)
    this.#close(used.replica)
    this.#host.log.client?.release(slot)
    for (const other of others) this.#used.get(other)?.replica.wake() // the closed replica has reset their shared series
  }

  #close(replica: LocalCopy<unknown>): void {
    replica.end(this.#host.root.ended ?? closedError(`the collection ${replica.name}`))
  }
}
