/** The facts about a collection that a node's report quotes. */
import type { PeerId } from '../id/types.ts'
import type { Duration } from '../time/duration.ts'

/**
 * Limits on what a collection keeps. The oldest entries are removed while any limit is exceeded. An omitted limit keeps
 * its default, and `Infinity` lifts it. The limits are not part of the collection's id: those of the node that wrote
 * last apply.
 */
export interface Retention {
  /** Maximum number of entries. */
  entries?: number
  /** Maximum total size of the encoded values, in bytes. */
  bytes?: number
  /**
   * Time after which an entry is removed.
   *
   * @example
   * ```ts
   * const Orders = defineTopic<string>('orders', undefined, { retention: { age: '7d' } })
   * ```
   */
  age?: Duration
}

/** A value that lost a conflict in a merge, formatted for display. Each field is cut to 100 characters. */
export interface DisplacedText {
  /** The entry's key. Undefined in a Cell or Once. */
  readonly key: string | undefined
  /**
   * The value that won the merge conflict in which `value` was discarded. Undefined if `value` was discarded for
   * another reason: a queue exceeded its capacity and evicted it.
   */
  readonly kept: string | undefined
  readonly value: string
}

/** A summary of the values that merges have discarded (displaced) on a node since the node opened the collection. */
export interface DisplacedSummary {
  readonly count: number
  /**
   * The last five values that lost a conflict in a merge, oldest first. Empty if the collection has a secret or
   * requires tickets.
   */
  readonly latest: readonly DisplacedText[]
}

/**
 * The state of a job. A job is `delayed` by `delay`, `at`, `postpone` and the backoff between two attempts. A `failed`
 * job has no attempts left, and is also known as a dead letter.
 */
export type JobState = 'waiting' | 'delayed' | 'active' | 'completed' | 'failed'

/** What operators see of Locks, a WorkQueue or a Topic. Only the field of the collection's kind is present. */
export interface CollectionDetails {
  readonly locks?: {
    /** Numbers of requests that hold a lock, and that wait for one. */
    readonly holding: number
    readonly waiting: number
    /** The first requests, lock by lock, each lock's holders before its waiters. Only a holder has a `token`. */
    readonly requests: readonly {
      readonly lock: string
      readonly peer: PeerId
      readonly mode: 'exclusive' | 'shared'
      readonly token?: number
    }[]
  }
  /** Number of jobs in each state. */
  readonly jobs?: Readonly<Record<JobState, number>>
  /** What else applies to a WorkQueue. A limit is absent if the queue has none. */
  readonly queue?: {
    readonly isPaused: boolean
    readonly concurrency?: number
    /** `per` is in ms. */
    readonly rateLimit?: { readonly max: number; readonly per: number }
    /** Since when the oldest waiting job has waited, in ms since the epoch. Absent if there is none, or it has no times. */
    readonly waitingSince?: number
    /** The rows that wait in the queue's outbox, or were rejected. Only a node that has the outbox open reports them. */
    readonly outbox?: { readonly waiting: number; readonly rejected: number; readonly waitMs: number }
  }
  readonly topic?: {
    readonly start: number
    readonly end: number
    /** The `appendedAt` of the last entry, if it has one. */
    readonly appendedAt?: number
    readonly cursorCount: number
    /** The greatest lag of any cursor. */
    readonly maxLag: number
    /** The cursors with the greatest lag first. `lag` counts the entries from a cursor's position to the end. */
    readonly cursors: readonly { readonly name: string; readonly position: number; readonly lag: number; readonly consumer?: PeerId }[]
  }
}
