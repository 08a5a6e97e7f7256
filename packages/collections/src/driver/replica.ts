import { closedError, createBroadcast, mapWatch, MosaikError, sleep } from '@mosaik/core'
import type { Broadcast, Clock, Logger, PeerId, Prng, WaitOptions, Watch, WatchSource } from '@mosaik/core'
import { MAX_UNMEASURED, timeSlice } from '@mosaik/core/internal'
import type { ApplyContext, CallOptions, Group, GroupEvent, LineageId } from '@mosaik/raft'
import type { Part } from '../logic/values/element.ts'
import { LineageGraph } from '../logic/lineage-graph.ts'
import { lazyArray } from '../logic/structures/lazy-array.ts'
import { outcomeOf } from '../machines/reply.ts'
import type { AppliedWrite, CollectionMachine, CollectionCommand, MachineObserver, CollectionReply } from '../machines/types.ts'
import type { Change, Committed, Displaced, Lagged, Version } from '../types/index.ts'
import type { DisplacedLog, DisplacedSummary } from './displaced-values.ts'
import type { MemoryBudget } from './memory-budget.ts'
import type { ReplicaMetrics } from './metrics.ts'

/** Maximum number of changes buffered for a slow reader of `changes()`. Beyond it, the reader gets `lagged`. */
const BACKLOG = 4_096
/** Pause before `retry` makes its next attempt, ms. */
const RETRY_MS = 100
/** The deadline of a command that only its signal ends, ms. */
export const NO_TIMEOUT_MS: number = 2 ** 40
const NO_LINEAGE = '0'.repeat(64) as LineageId

export interface ReplicaInit<State> {
  /** The collection's name, as given in its definition. Used in error messages. */
  readonly name: string
  /**
   * The name to use in logs. Other nodes can read logs through the inspect service, so a collection with a secret uses
   * the short form of its group id here.
   */
  readonly publicName: string
  readonly machine: CollectionMachine<State>
  readonly group: Group<CollectionCommand, unknown, unknown, CollectionReply>
  /** This node's id. */
  readonly peer: PeerId
  /** The peers to which this node has a connection. */
  readonly connections: Watch<ReadonlySet<PeerId>>
  /** The `quorum` with which this node has joined the group. */
  readonly quorum: number
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly metrics: ReplicaMetrics
  readonly displaced: DisplacedLog
  readonly memory: MemoryBudget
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

/**
 * This node's copy of a collection, shared by all its handles. It owns the state machine and the group member,
 * publishes changes, and tracks whether the state has caught up.
 */
export class CollectionReplica<State> {
  readonly machine: CollectionMachine<State>
  readonly group: Group<CollectionCommand, unknown, unknown, CollectionReply>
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
  /** The lineage to which the current state belongs. */
  #lineage: LineageId | undefined
  /** The log index of the current state. */
  #index = 0
  readonly #lineages = new LineageGraph()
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
  /** The arguments of the writes that were called before this replica knew whether a voter is full. */
  readonly #early = new WeakSet<object>()
  #ticks = 0
  #isCaughtUp = false
  /**
   * True if a snapshot or merge has replaced the state, but the `reset` change has not been published yet. Publishing
   * waits until the new version is known.
   */
  #isReplaced = false
  /** The values that lost a conflict in a merge. They will be reported in the next `reset` change. */
  #displaced: readonly (() => Displaced)[] = []
  #readers = 0
  /** Number of loops that `untilReadable` has woken since `#ticks` was `at`. */
  #woken = { at: 0, count: 0 }
  #ended: Error | undefined

  constructor(init: ReplicaInit<State>) {
    this.#init = init
    this.#changes = createBroadcast({ backlog: BACKLOG, clock: init.clock })
    this.machine = init.machine
    this.group = init.group
    this.name = init.name
    this.peer = init.peer
    this.quorum = init.quorum
    this.clock = init.clock
    this.prng = init.prng
    this.metrics = init.metrics
    init.memory.add(this)
    init.group.office.onFirstSend = (command) => {
      if (this.#early.has(command.args)) init.memory.assertRoom(this, command)
    }
    this.#wakeups = mapWatch(init.group.position, () => ++this.#ticks)
    this.#wakeups.listen(() => this.#onPosition())
    this.#wakeups.until(() => false).catch((error: unknown) => this.#end(error as Error))
    init.machine.observe(this.#observer)
    void this.#followLineages(init.group.events())
    // `#keepCurrent` rejects when the group ends. That error can be ignored here, because `#end` already passes it to
    // waiting callers.
    this.#keepCurrent(this.#ending.signal).catch(() => {})
  }

  get version(): Version {
    const { lineage = NO_LINEAGE, position } = this.group
    const index = Math.min(position.value.index, this.machine.time?.changedAt ?? Infinity)
    return { lineage: index === 0 ? NO_LINEAGE : lineage, index } // the empty state is the same in every lineage
  }

  get isOnline(): boolean {
    return this.#isCaughtUp && this.group.isOnline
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

  /** Calls `duty` each time this member has become the leader and has caught up. Its signal aborts when that ends. */
  whileLeading(duty: (signal: AbortSignal) => void): void {
    let office: AbortController | undefined
    this.signal.addEventListener('abort', () => office?.abort(), { once: true })
    this.listen(() => {
      if (this.isLeading === (office !== undefined)) return
      office?.abort()
      office = this.isLeading ? new AbortController() : undefined
      if (office !== undefined) duty(office.signal)
    })
  }

  /**
   * Calls `attempt` until it does not fail for a passing reason, such as a missing leader or a lost lease. Rejects with
   * any other error, and with the reason of `signal` instead of making another attempt.
   */
  async retry<T>(attempt: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (;;) {
      try {
        return await attempt()
      } catch (error) {
        if (!isTransient(error) || error === this.#ended) throw error
      }
      await sleep(this.clock, RETRY_MS, { signal })
    }
  }

  /** Sends a command that may be applied twice without harm, until it has been applied. Rejects like `retry`. */
  executeUntilApplied<R>(method: string, args: readonly unknown[], signal: AbortSignal): Promise<Committed<R>> {
    return this.retry(() => this.execute<R>(method, args, { signal, timeout: NO_TIMEOUT_MS }), signal)
  }

  /** Resolves when the replica includes every write that was acknowledged before this call. Rejects like `retry`. */
  async confirmCurrent(signal: AbortSignal): Promise<void> {
    await this.retry(() => this.group.query(null, { consistency: 'strong', signal }), signal)
  }

  /** See `MemoryBudget.assertRoom`. */
  assertRoom(command: CollectionCommand): void {
    if (!this.#isCaughtUp) this.#early.add(command.args)
    this.#init.memory.assertRoom(this, command)
  }

  /** Sends one command on behalf of a driver. Rejects like a write. */
  async execute<R>(method: string, args: readonly unknown[], options?: CallOptions): Promise<Committed<R>> {
    const { index, reply } = await this.group.execute({ method, args }, options)
    return this.committed(method, index, reply)
  }

  /** Returns the version and result of an applied command. Throws `ERR_INVALID_DATUM` if it was refused. */
  committed<R>(method: string, index: number, reply: CollectionReply): Committed<R> {
    const outcome = outcomeOf(reply)
    if ('refused' in outcome)
      throw new MosaikError('ERR_INVALID_DATUM', `the members of this collection refused the ${method}() call: ${outcome.refused}`)
    return { version: { lineage: this.version.lineage, index }, result: this.machine.resultOf(method, outcome.result) as R }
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
    await this.#wakeups.until(holds, wait)
    if (this.#woken.at !== this.#ticks) this.#woken = { at: this.#ticks, count: 0 }
    if (++this.#woken.count > MAX_UNMEASURED) await timeSlice(this.clock).next()
  }

  /** Returns whether the replica includes `version`, may include it later, or never will. */
  compare(version: Version): 'reached' | 'ahead' | 'never' {
    return this.#lineages.compare(version, { lineage: this.group.lineage, index: this.group.position.value.index })
  }

  /**
   * Resolves when the replica includes `version`. Rejects like `until`, and with `ERR_SUPERSEDED` if the replica can
   * never reach that version.
   */
  async reaches(version: Version, wait?: WaitOptions): Promise<void> {
    const compare = (): string => this.compare(version)
    for (;;) {
      await this.until(() => compare() !== 'ahead', wait)
      if (compare() === 'reached') return
      // The wanted version seems to belong to a lineage that this replica will never reach, but that may be a false
      // alarm. The replica may have just switched to a child lineage, which continues the old one. It learns that the
      // two are related from an event that arrives slightly after the switch. So wait for that event, then compare
      // again.
      await sleep(this.#init.clock, 0, wait)
      if (compare() === 'never') throw superseded(version, this.version)
    }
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
    return { changes: this.#changes.subscribe(wait), left }
  }

  /** Leaves the group. */
  async close(): Promise<void> {
    await this.group.close()
    this.#end(closedError(`the collection ${this.#init.name}`))
  }

  #onApplied(write: () => AppliedWrite, { index }: ApplyContext): void {
    // Skip a write that is being applied for the second time, because it has already been published as a change. Writes
    // are applied again when a member rebuilds its state from a snapshot, to add the metadata that merges need, and
    // then replays the later log entries.
    if (index <= this.group.position.value.index) return
    this.#publishReset()
    const lineage = this.group.lineage ?? NO_LINEAGE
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

  #onPosition(): void {
    const { size, bytes } = this.machine
    this.#init.metrics.size(size, bytes)
    this.#init.memory.update(this, bytes)
    this.#publishReset()
    const [before, cause] = [this.#lineage, this.#replacement]
    const { index } = this.group.position.value
    const isRewound = index < this.#index
    this.#lineage = this.group.lineage
    this.#index = index
    if (cause === undefined) return
    this.#replacement = undefined
    const isSuperseded = cause === 'snapshot' && before !== undefined && before !== this.#lineage
    for (const listener of [...this.#replacements]) listener(isSuperseded ? 'superseded' : isRewound ? 'rewound' : cause)
  }

  #publishReset(): void {
    if (!this.#isReplaced) return
    this.#isReplaced = false
    const { version } = this
    const displaced = this.#displaced
    this.#displaced = []
    const copies = (): Displaced[] => lazyArray((array) => displaced.forEach((copy) => array.push(copy())))
    this.#changes.publish(() => ({ type: 'reset', version: { ...version }, ...(displaced.length > 0 && { displaced: copies() }) }))
  }

  #wake(): void {
    this.#wakeups.set(++this.#ticks)
  }

  async #followLineages(events: AsyncIterable<GroupEvent>): Promise<void> {
    for await (const event of events) {
      if (event.type === 'leader') this.#wake()
      if (event.type !== 'lineage') continue
      this.#lineages.entered(event.lineage, event.parent, event.fork)
      this.#wake()
    }
  }

  /**
   * Tracks whether this replica has caught up with the group, for as long as the replica runs. A new member may know
   * the leader long before it has the group's state. It therefore counts as caught up only after a strong
   * (linearizable) read has succeeded.
   */
  async #keepCurrent(signal: AbortSignal): Promise<void> {
    const { group } = this.#init
    while (this.#ended === undefined) {
      await group.when.online({ signal })
      await this.confirmCurrent(signal)
      this.#isCaughtUp = true
      this.#wake()
      await group.when.offline({ signal })
      this.#isCaughtUp = false
      this.#wake()
    }
  }

  #end(error: Error): void {
    if (this.#ended !== undefined) return
    this.#ended = error
    this.#isCaughtUp = false
    this.#wakeups.close(error)
    this.#changes.close()
    this.machine.observe(undefined)
    this.#init.metrics.close()
    this.#init.memory.remove(this)
    this.#ending.abort(error)
  }
}

/** Keeps `listener` in a set of listeners until `signal` aborts. */
export function addListener<T>(listeners: Set<T>, listener: T, signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) return
  listeners.add(listener)
  signal?.addEventListener('abort', () => listeners.delete(listener), { once: true })
}

/** Whether a call has failed in a way that another attempt may overcome. */
export function isTransient(error: unknown): error is MosaikError {
  return MosaikError.is(error) && ['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_SUPERSEDED', 'ERR_LEASE_LOST', 'ERR_STORAGE'].includes(error.code)
}

function superseded({ lineage, index }: Version, here: Version): MosaikError {
  return new MosaikError(
    'ERR_SUPERSEDED',
    `version ${index} belongs to a Raft log (lineage ${lineage}) that has ended; the collection continues in another log (lineage ${here.lineage}); check whether the write took effect before you repeat it`,
  )
}
