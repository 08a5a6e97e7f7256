import { closedError, createBroadcast, mapWatch, MosaikError, sleep } from '@mosaik/core'
import type { Broadcast, Clock, Logger, WaitOptions, WatchSource } from '@mosaik/core'
import type { ApplyContext, Group, GroupEvent, LineageId } from '@mosaik/raft'
import type { Part } from '../logic/values/element.ts'
import { LineageGraph } from '../logic/lineage-graph.ts'
import { lazyArray } from '../logic/structures/lazy-array.ts'
import type { AppliedWrite, CollectionMachine, CollectionCommand, MachineObserver, CollectionReply } from '../machines/types.ts'
import type { Change, Displaced, Lagged, Version } from '../types/index.ts'
import type { DisplacedLog, DisplacedSummary } from './displaced-values.ts'
import type { ReplicaMetrics } from './metrics.ts'

/** Changes kept for readers that fall behind. */
const BACKLOG = 4_096
/** Before it asks again whether it has caught up, when the answer did not come. */
const ASK_AGAIN_MS = 1_000
const NO_LINEAGE = '0'.repeat(64) as LineageId

export interface ReplicaInit<State> {
  /** The name in the definition. Errors use it. */
  readonly name: string
  /** The name in logs, which other nodes can read through inspect. It is the short id for a collection with a secret. */
  readonly publicName: string
  readonly machine: CollectionMachine<State>
  readonly group: Group<CollectionCommand, unknown, unknown, CollectionReply>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: ReplicaMetrics
  readonly displaced: DisplacedLog
}

/** A collection on this node, whatever the number of its handles: the state, what changes it, and how current it is. */
export class Replica<State> {
  readonly machine: CollectionMachine<State>
  readonly group: Group<CollectionCommand, unknown, unknown, CollectionReply>
  readonly #init: ReplicaInit<State>
  readonly #lineages = new LineageGraph()
  /** Each reader makes its own of a change. */
  readonly #changes: Broadcast<() => Change> = createBroadcast({ backlog: BACKLOG })
  /** Set whenever something that is waited for may have come true. */
  readonly #wakeups: WatchSource<number>
  readonly #ending = new AbortController()
  readonly #observer: MachineObserver = {
    replacing: () => this.#init.metrics.syncStarted(),
    replaced: (dropped, displaced = []) => this.#onReplaced(dropped, displaced),
    misfit: (part, reason) => this.#onMisfit(part, reason),
  }
  /** What has been warned of: once each. */
  readonly #misfits = new Set<Part>()
  #ticks = 0
  #isCaughtUp = false
  /** Another state is there, and its version not yet. */
  #isReplaced = false
  /** Displaced values that the next reset reports. */
  #displaced: readonly (() => Displaced)[] = []
  #readers = 0
  #ended: Error | undefined

  constructor(init: ReplicaInit<State>) {
    this.#init = init
    this.machine = init.machine
    this.group = init.group
    this.#wakeups = mapWatch(init.group.position, () => ++this.#ticks)
    this.#wakeups.listen(() => this.#onPosition())
    this.#wakeups.until(() => false).catch((error: unknown) => this.#end(error as Error))
    init.machine.observe(this.#observer)
    void this.#followLineages(init.group.events())
    this.#keepCurrent(this.#ending.signal).catch(() => {}) // ended with the group, which everyone else is told of
  }

  get version(): Version {
    const { lineage = NO_LINEAGE, position } = this.group
    const { index } = position.value
    return { lineage: index === 0 ? NO_LINEAGE : lineage, index } // nothing is the same in every history
  }

  get isOnline(): boolean {
    return this.#isCaughtUp && this.group.isOnline
  }

  get displaced(): DisplacedSummary | undefined {
    return this.#init.displaced.summary
  }

  get publicName(): string {
    return this.#init.publicName
  }

  get logger(): Logger {
    return this.#init.logger
  }

  /** Why it is over, if it is. */
  get ended(): Error | undefined {
    return this.#ended
  }

  /** `holds` is asked whenever something has happened. Rejects with why the replica has ended, and `signal.reason`. */
  async until(holds: () => boolean, wait?: WaitOptions): Promise<void> {
    await this.#wakeups.until(holds, wait)
  }

  /** Rejects `ERR_SUPERSEDED`, too. */
  async reaches(version: Version, wait?: WaitOptions): Promise<void> {
    const compare = (): 'reached' | 'ahead' | 'never' =>
      this.#lineages.compare(version, { lineage: this.group.lineage, index: this.group.position.value.index })
    for (;;) {
      await this.until(() => compare() !== 'ahead', wait)
      if (compare() === 'reached') return
      // Where a lineage comes from is told an instant later than that it is there.
      await sleep(this.#init.clock, 0, wait)
      if (compare() === 'never') throw superseded(version, this.version)
    }
  }

  /** From this call on; `left` must be called once when the reader is gone. */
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
    if (index <= this.group.position.value.index) return // a member that has fetched stamps applies entries again
    this.#publishReset()
    const lineage = this.group.lineage ?? NO_LINEAGE
    this.#changes.publish(() => ({ type: 'write', version: { lineage, index }, ...write() }))
  }

  #onReplaced(dropped: number, displaced: readonly (() => Displaced)[]): void {
    const { logger, metrics, publicName: name } = this.#init
    if (dropped > 0) logger.warn('collection %s: %d items of a snapshot or merge did not belong to it and were left out', name, dropped)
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
      'collection %s has a %s that does not fit the types of this node; give all nodes the same definition, and raise its `version` when types change. The value is kept, as on every member, and further ones are only counted: %s',
      name,
      part,
      reason,
    )
  }

  #onPosition(): void {
    this.#init.metrics.size(this.machine.size)
    this.#publishReset()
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
      if (event.type !== 'lineage') continue
      this.#lineages.entered(event.lineage, event.parent, event.fork)
      this.#wake()
    }
  }

  /** A leader may be known long before a newcomer has what the group holds: only who has read what was committed then is current. */
  async #keepCurrent(signal: AbortSignal): Promise<void> {
    const { group, clock } = this.#init
    while (this.#ended === undefined) {
      await group.when.online({ signal })
      const isCurrent = await group.query(null, { consistency: 'strong', signal }).then(
        () => true,
        () => false,
      )
      if (!isCurrent) {
        await sleep(clock, ASK_AGAIN_MS, { signal })
        continue
      }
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
    this.#ending.abort(error)
  }
}

function superseded({ lineage, index }: Version, here: Version): MosaikError {
  return new MosaikError(
    'ERR_SUPERSEDED',
    `version ${index} is of lineage ${lineage}, which has ended; the collection continues as ${here.lineage}: look whether the write is there before you repeat it`,
  )
}
