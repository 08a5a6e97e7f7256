import { createBroadcast, mapWatch, MosaikError } from '@mosaik/core'
import type { Broadcast, Clock, Logger, PeerId, Prng, WaitOptions, Watch, WatchSource } from '@mosaik/core'
import { MAX_UNMEASURED, timeSlice } from '@mosaik/core/internal'
import type { ApplyContext, CallOptions, LineageId } from '@mosaik/raft'
import type { Part } from '../logic/values/element.ts'
import { lazyArray } from '../logic/structures/lazy-array.ts'
import { outcomeOf } from '../machine/reply.ts'
import type { AppliedWrite, CollectionMachine, CollectionCommand, MachineObserver, CollectionReply } from '../machine/types.ts'
import type { Change, Committed, Displaced, Lagged, Version } from '../types/index.ts'
import type { DisplacedLog, DisplacedSummary } from './displaced-values.ts'
import type { JoinedGroup, Membership } from './membership.ts'
import type { MemoryBudget } from './memory-budget.ts'
import type { ReplicaMetrics } from './metrics.ts'

/** Maximum number of changes buffered for a slow reader of `changes()`. Beyond it, the reader gets `lagged`. */
const BACKLOG = 4_096
/** The deadline of a command that only its signal ends, ms. */
export const NO_TIMEOUT_MS: number = 2 ** 40
const NO_LINEAGE = '0'.repeat(64) as LineageId

export type Execution = ReturnType<JoinedGroup['execute']>

/** Leases with the same timeout. `prepareRenewal` returns the function that confirms it, unless the lease needs none. */
export type RenewalBatch = Set<{ readonly id: string; prepareRenewal(): (() => void) | undefined }>

export interface ReplicaInit<State> {
  /** The collection's name, as given in its definition. Used in error messages. */
  readonly name: string
  /**
   * The name to use in logs. Other nodes can read logs through the inspect service, so a collection with a secret uses
   * the short form of its group id here.
   */
  readonly publicName: string
  readonly machine: CollectionMachine<State>
  readonly membership: Membership
  /** Changes whenever the collection or the membership does. */
  readonly wakeups: WatchSource<number>
  /** This node's id. */
  readonly peer: PeerId
  /** The peers to which this node has a connection. */
  readonly connections: Watch<ReadonlySet<PeerId>>
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly metrics: ReplicaMetrics
  readonly displaced: DisplacedLog
}

/**
 * Why a replica's state was replaced:
 * - `snapshot`: it has installed a snapshot of its lineage.
 * - `merge`: the state of another lineage was merged into it.
 * - `superseded`: its lineage has ended, and it now holds the state of the lineage that continues.
 * - `rewound`: it has gone back to an earlier state of its lineage, as after a disk error, and applies entries again.
 */
export type ReplacementCause = 'snapshot' | 'merge' | 'superseded' | 'rewound'

/** Whether a replacement ends this node's leases, because the new state may lack what they hold. */
export function endsLeases(cause: ReplacementCause): boolean {
  return cause === 'superseded' || cause === 'rewound'
}

/** Whether a database has refused to create a collection. It may accept it after another collection has been dropped. */
export function isCreationRefused(error: unknown): error is MosaikError {
  return MosaikError.is(error, 'ERR_MACHINE_MISMATCH') || MosaikError.is(error, 'ERR_FULL')
}

/**
 * This node's copy of a collection, shared by all its handles. It publishes the machine's changes, and sends
 * its commands.
 */
export abstract class CollectionReplica<State> {
  readonly machine: CollectionMachine<State>
  readonly group: JoinedGroup
  readonly membership: Membership
  readonly name: string
  readonly peer: PeerId
  readonly quorum: number
  readonly clock: Clock
  readonly prng: Prng
  readonly metrics: ReplicaMetrics
  readonly #init: ReplicaInit<State>
  readonly #replacements = new Set<(cause: ReplacementCause) => void>()
  /** The cause of a replacement that has not been passed to the listeners of `onReplaced` yet. */
  #replacement: ReplacementCause | undefined
  /**
   * Broadcasts the changes to the readers of `changes()`. Each change is published as a function, so that each reader
   * builds its own copy.
   */
  readonly #changes: Broadcast<() => Change>
  /** Wakes the callers that wait for a condition. Its value changes whenever a condition may have become true. */
  readonly #wakeups: WatchSource<number>
  readonly #ending = new AbortController()
  readonly #observer: MachineObserver = {
    replacing: () => this.#init.metrics.syncStarted(),
    replaced: (dropped, displaced) => {
      this.#replacement = displaced === undefined ? 'snapshot' : 'merge'
      this.#onReplaced(dropped, displaced ?? [])
    },
    misfit: (part, reason) => this.#onMisfit(part, reason),
  }
  /** The parts (key, value, priority) for which a schema mismatch has already been logged. */
  readonly #misfits = new Set<Part>()
  /**
   * True if a snapshot or merge has replaced the state, but the `reset` change has not been published yet. Publishing
   * waits until the new version is known.
   */
  #isReplaced = false
  /** The values that lost a conflict in a merge. They will be reported in the next `reset` change. */
  #displaced: readonly (() => Displaced)[] = []
  #readers = 0
  readonly #measure: () => void
  #isMeasureDue = false
  /** Number of loops that `untilReadable` has woken since `#wakeups` was `at`. */
  #woken = { at: 0, count: 0 }
  #ended: Error | undefined

  constructor(init: ReplicaInit<State>) {
    this.#init = init
    this.#changes = createBroadcast({ backlog: BACKLOG, clock: init.clock })
    this.machine = init.machine
    this.membership = init.membership
    this.group = init.membership.group
    this.name = init.name
    this.peer = init.peer
    this.quorum = this.group.quorum
    this.clock = init.clock
    this.prng = init.prng
    this.metrics = init.metrics
    this.#measure = init.metrics.lazily(() => {
      this.#isMeasureDue = false
      if (this.mismatch === undefined) init.metrics.size(init.machine.size, init.machine.bytes)
    })
    this.#wakeups = init.wakeups
    init.machine.observe(this.#observer)
  }

  get version(): Version {
    const { lineage = NO_LINEAGE, position } = this.group
    const index = Math.min(position.value.index, this.changedAt)
    return { lineage: index === 0 ? NO_LINEAGE : lineage, index } // the empty state is the same in every lineage
  }

  /** The state, for a program's reads. */
  get state(): State {
    const { mismatch } = this
    if (mismatch !== undefined) throw mismatch
    return this.machine.state
  }

  get isDroppable(): boolean {
    return false
  }

  /** False while a database lacks the collection. */
  get exists(): boolean {
    return true
  }

  /** Whether the state may be that of a collection which a database has dropped since, because the replica replays its log. */
  get mayShowDropped(): boolean {
    return false
  }

  /** The error of all reads while a database has a collection of another kind under this name. */
  get mismatch(): Error | undefined {
    return undefined
  }

  /** Number of times that the collection has been dropped while this replica ran. */
  get drops(): number {
    return 0
  }

  /** Whether a restore keeps consumers waiting. */
  get isHeld(): boolean {
    return false
  }

  /** Log index of the last change that readers see, or `Infinity` for the last entry. */
  protected get changedAt(): number {
    return this.machine.time?.changedAt ?? Infinity
  }

  get isOnline(): boolean {
    return this.#ended === undefined && this.membership.isCaughtUp && this.group.isOnline
  }

  /** Whether this member leads, and has caught up. */
  get isLeading(): boolean {
    return this.group.isLeader && this.isOnline
  }

  get displaced(): DisplacedSummary | undefined {
    return this.#init.displaced.summary
  }

  get publicName(): string {
    return this.#init.publicName
  }

  get connections(): Watch<ReadonlySet<PeerId>> {
    return this.#init.connections
  }

  get logger(): Logger {
    return this.#init.logger
  }

  /** The error with which the replica has ended. Undefined while it runs. */
  get ended(): Error | undefined {
    return this.#ended
  }

  /** Aborts when the replica ends. */
  get signal(): AbortSignal {
    return this.#ending.signal
  }

  /**
   * Calls `listener` after each batch of applied entries, and when the leader, the lineage or `isOnline` changes.
   * `signal` removes the listener.
   */
  listen(listener: () => void, signal?: AbortSignal): void {
    if (signal?.aborted === true) return
    const stop = this.#wakeups.listen(listener)
    signal?.addEventListener('abort', stop, { once: true })
  }

  /** Calls `listener` when the state has been replaced and its version is known, before the listeners of `listen`. */
  onReplaced(listener: (cause: ReplacementCause) => void, signal?: AbortSignal): void {
    addListener(this.#replacements, listener, signal)
  }

  /** Calls `listener` now, and whenever `watch` changes while the replica runs. */
  follow<T>(watch: Watch<T>, listener: () => void): void {
    const following = mapWatch(watch, listener)
    this.signal.addEventListener('abort', () => following.close(), { once: true })
  }

  /** Calls `duty` each time this member has become the leader and has caught up. Its signal aborts when that ends. */
  whileLeading(duty: (signal: AbortSignal) => void): void {
    let leadership: AbortController | undefined
    this.signal.addEventListener('abort', () => leadership?.abort(), { once: true })
    const review = (): void => {
      if (this.isLeading === (leadership !== undefined)) return
      leadership?.abort()
      leadership = this.isLeading ? new AbortController() : undefined
      if (leadership !== undefined) duty(leadership.signal)
    }
    this.listen(review)
    review()
  }

  /** See `Membership.retry`. */
  retry<T>(attempt: () => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.membership.retry(attempt, signal)
  }

  /** Sends a command that may be applied twice without harm, until it has been applied. Rejects like `retry`. */
  executeUntilApplied<R>(method: string, args: readonly unknown[], signal: AbortSignal): Promise<Committed<R>> {
    return this.retry(() => this.execute<R>(method, args, { signal, timeout: NO_TIMEOUT_MS }), signal)
  }

  /** The memory of this node's collections. */
  abstract readonly memory: MemoryBudget

  /** See `MemoryBudget.assertRoom`. */
  abstract assertRoom(command: CollectionCommand): void

  /** Passes a command of this collection to the group. */
  abstract submit(command: CollectionCommand, options?: CallOptions): Execution

  /** Returns the leases that one command renews together. */
  renewalBatchOf(_timeout: number): RenewalBatch {
    return new Set()
  }

  /** Sends one command on behalf of a driver. Rejects like a write. */
  async execute<R>(method: string, args: readonly unknown[], options?: CallOptions): Promise<Committed<R>> {
    const { index, reply } = await this.submit({ method, args }, options)
    return this.committed(method, index, reply)
  }

  /** Returns the version and result of an applied command. Throws `ERR_INVALID_DATUM` if it was refused. */
  committed<R>(method: string, index: number, reply: CollectionReply): Committed<R> {
    const outcome = outcomeOf(reply)
    if ('code' in outcome) throw new MosaikError(outcome.code, outcome.refused)
    if ('refused' in outcome)
      throw new MosaikError('ERR_INVALID_DATUM', `the members of this collection refused the ${method}() call: ${outcome.refused}`)
    const version = { lineage: this.group.lineage ?? NO_LINEAGE, index }
    try {
      return { version, result: this.machine.resultOf(method, outcome.result) as R }
    } catch (error) {
      // The write has succeeded, but this node's codec cannot read the value that it has replaced.
      return {
        version,
        get result(): R {
          throw error
        },
      }
    }
  }

  /**
   * Resolves when `holds` returns true; it is called after every change. Rejects with the error that ended the replica,
   * or with `signal.reason`.
   */
  async until(holds: () => boolean, wait?: WaitOptions): Promise<void> {
    await this.#wakeups.until(holds, wait)
  }

  /** Like `until`, for a program's loop. If one write wakes many loops, they take turns with timers and the network. */
  async untilReadable(holds: () => boolean, wait: WaitOptions): Promise<void> {
    await this.#wakeups.until(() => this.mismatch !== undefined || holds(), wait)
    if (this.#woken.at !== this.#wakeups.value) this.#woken = { at: this.#wakeups.value, count: 0 }
    if (++this.#woken.count > MAX_UNMEASURED) await timeSlice(this.clock).next()
  }

  /**
   * Subscribes to all future changes. Returns an iterator, `changes`, and a cleanup function, `left`. The subscriber
   * must call `left` once when it stops reading.
   */
  changes(wait?: WaitOptions): { readonly changes: AsyncIterableIterator<(() => Change) | Lagged>; readonly left: () => void } {
    if (++this.#readers === 1) this.#observer.applied = (write, context) => this.#onApplied(write, context)
    const left = (): void => {
      if (--this.#readers === 0) this.#observer.applied = undefined
    }
    const changes = this.#changes.subscribe(wait)
    this.#publishMismatch()
    return { changes, left }
  }

  abstract close(): Promise<void>

  #onApplied(write: () => AppliedWrite, { index }: ApplyContext): void {
    // Skip a write that is being applied for the second time, because it has already been published as a change. Writes
    // are applied again when a member rebuilds its state from a snapshot, to add the metadata that merges need, and
    // then replays the later log entries.
    if (index <= this.group.position.value.index) return
    // A member applies its uncommitted entries before it moves to another lineage. If they hold a merge, the move's reset reports it.
    if (this.#isReplaced && index > this.group.committed.value) return
    const lineage = this.group.lineage ?? NO_LINEAGE
    if (this.#isReplaced) this.#publishReset({ lineage, index: index - 1 })
    this.#changes.publish(() => ({ type: 'write', version: { lineage, index }, ...write() }))
  }

  #onReplaced(dropped: number, displaced: readonly (() => Displaced)[]): void {
    const { logger, metrics, publicName: name } = this.#init
    if (dropped > 0) logger.warn('collection %s: %d items of a snapshot or merge were malformed and were left out', name, dropped)
    if (displaced.length > 0) {
      metrics.displaced(displaced.length)
      this.#init.displaced.add(displaced)
      if (this.#readers > 0) this.#displaced = this.#displaced.concat(displaced)
    }
    this.#isReplaced = true
  }

  #onMisfit(part: Part, reason: string): void {
    const { logger, metrics, publicName: name } = this.#init
    metrics.misfit()
    if (this.#misfits.has(part)) return
    this.#misfits.add(part)
    logger.warn(
      'collection %s has a %s that is not valid for the types of this node; give all nodes the same definition, and raise its `version` when types change. The data is kept, and further mismatches of this kind are counted but not logged. Cause: %s',
      name,
      part,
      reason,
    )
  }

  /** Must be called at each wakeup, before its listeners. */
  protected onWakeup(): void {
    if (!this.#isMeasureDue) {
      this.#isMeasureDue = true
      this.#measure()
    }
    if (this.#isReplaced) this.#publishReset(this.version)
    if (this.#readers > 0) this.#publishMismatch()
    const cause = this.#replacement
    if (cause === undefined) return
    const { hasMoved, isRewound } = this.membership
    this.#replacement = undefined
    const isSuperseded = cause === 'snapshot' && hasMoved
    for (const listener of [...this.#replacements]) listener(isSuperseded ? 'superseded' : isRewound ? 'rewound' : cause)
  }

  #publishMismatch(): void {
    const { mismatch } = this
    if (mismatch === undefined) return
    this.#changes.publish(() => {
      throw mismatch
    })
  }

  #publishReset(version: Version): void {
    this.#isReplaced = false
    const displaced = this.#displaced
    this.#displaced = []
    const copies = (): Displaced[] => lazyArray((array) => displaced.forEach((copy) => array.push(copy())))
    this.#changes.publish(() => ({ type: 'reset', version: { ...version }, ...(displaced.length > 0 && { displaced: copies() }) }))
  }

  protected end(error: Error): void {
    if (this.#ended !== undefined) return
    this.#ended = error
    this.#wakeups.close(error)
    this.#changes.close()
    this.machine.observe(undefined)
    this.#init.metrics.close()
    this.#ending.abort(error)
  }
}

/** Keeps `listener` in a set of listeners until `signal` aborts. */
export function addListener<T>(listeners: Set<T>, listener: T, signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) return
  listeners.add(listener)
  signal?.addEventListener('abort', () => listeners.delete(listener), { once: true })
}
