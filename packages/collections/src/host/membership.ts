import { type Clock, mapWatch, MosaikError, sleep, type WaitOptions, type WatchSource } from '@mosaik/core'
import type { Group, GroupEvent, LineageId } from '@mosaik/raft'
import { LineageGraph } from './logic/lineage-graph.ts'
import type { CollectionCommand, CollectionReply } from '../machine/types.ts'
import type { Version } from '../types/index.ts'

/** Pause before `retry` makes its next attempt, ms. */
const RETRY_MS = 100

export type JoinedGroup = Group<CollectionCommand, unknown, unknown, CollectionReply>

/** Follows this node's position in the group of a collection or a database, and whether it has caught up. */
export class Membership {
  readonly group: JoinedGroup
  /** Changes after each batch of applied entries, and when the leader, the lineage or `isCaughtUp` does. It closes at the end. */
  readonly wakeups: WatchSource<number>
  isCaughtUp = false
  /** Whether the latest wakeup has brought another lineage, or a lower index. */
  hasMoved = false
  isRewound = false
  /** Whether the replica has started, gone back or changed its lineage since it was last caught up. It may then pass through old states. */
  isReplaying = true
  readonly #clock: Clock
  readonly #lineages = new LineageGraph()
  #ticks = 0
  #lineage: LineageId | undefined
  #index = 0
  readonly #ending = new AbortController()

  constructor(group: JoinedGroup, clock: Clock) {
    this.group = group
    this.#clock = clock
    this.wakeups = mapWatch(group.position, () => ++this.#ticks)
    this.wakeups.listen(() => {
      const { index } = group.position.value
      this.hasMoved = this.#lineage !== undefined && this.#lineage !== group.lineage
      this.isRewound = index < this.#index
      this.isReplaying = !this.isCaughtUp && (this.isReplaying || this.isRewound || this.hasMoved)
      this.#lineage = group.lineage
      this.#index = index
    })
    void this.#followLineages(group.events())
    // This rejects when the group ends, and `wakeups` passes that error to waiting callers.
    this.#keepCurrent(this.#ending.signal).catch(() => {})
  }

  end(error: Error): void {
    this.isCaughtUp = false
    this.#ending.abort(error)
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
        if (!isTransient(error) || error === this.#ending.signal.reason) throw error
      }
      await sleep(this.#clock, RETRY_MS, { signal })
    }
  }

  /** Resolves when the replica includes every write that was acknowledged before this call. Rejects like `retry`. */
  async confirmCurrent(signal: AbortSignal): Promise<void> {
    await this.retry(() => this.group.query(null, { consistency: 'strong', signal }), signal)
  }

  /** Returns whether the replica includes `version`, may include it later, or never will. */
  compare(version: Version): 'reached' | 'ahead' | 'never' {
    return this.#lineages.compare(version, { lineage: this.group.lineage, index: this.group.position.value.index })
  }

  /**
   * Resolves when the replica includes `version`. Rejects with the error that ended the group, and with `ERR_SUPERSEDED` if the replica can
   * never reach that version.
   */
  async reaches(version: Version, wait?: WaitOptions): Promise<void> {
    const compare = (): string => this.compare(version)
    for (;;) {
      await this.wakeups.until(() => compare() !== 'ahead', wait)
      if (compare() === 'reached') return
      // The wanted version seems to belong to a lineage that this replica will never reach, but that may be a false
      // alarm. The replica may have just switched to a child lineage, which continues the old one. It learns that the
      // two are related from an event that arrives slightly after the switch. So wait for that event, then compare
      // again.
      await sleep(this.#clock, 0, wait)
      if (compare() === 'never') throw superseded(version, this.group.lineage)
    }
  }

  #wake(): void {
    this.wakeups.set(++this.#ticks)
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
    const { group } = this
    while (!signal.aborted) {
      await group.when.online({ signal })
      await this.confirmCurrent(signal)
      this.isCaughtUp = true
      this.#wake()
      await group.when.offline({ signal })
      this.isCaughtUp = false
      this.#wake()
    }
  }
}

/** Whether a call has failed in a way that another attempt may overcome. */
export function isTransient(error: unknown): error is MosaikError {
  return MosaikError.is(error) && ['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_SUPERSEDED', 'ERR_LEASE_LOST', 'ERR_STORAGE'].includes(error.code)
}

function superseded({ lineage, index }: Version, here: LineageId | undefined): MosaikError {
  return new MosaikError(
    'ERR_SUPERSEDED',
    `version ${index} belongs to a Raft log (lineage ${lineage}) that has ended; the collection continues in another log (lineage ${here}); read the current state before you repeat a write or continue from a position`,
  )
}
