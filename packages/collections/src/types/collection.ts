import type { Lagged, StoreId, TicketValidator, WaitOptions } from '@mosaik/core'
import type { CallOptions, ConsensusOptions, Group, Index, LineageId, LogStore, ReplicaOptions, SyncOptions } from '@mosaik/raft'

/** The options of a collection's definition. All members need the same ones, except for `storage` and the inherited ones. */
export interface CollectionOptions extends ReplicaOptions {
  /**
   * Version of the collection, an integer from 0. Raise it for an incompatible change of the types: it is part of the
   * id, so each version is a separate collection.
   */
  version?: number
  /**
   * Settings for how a member that has fallen behind catches up. They are part of the group's id, so members with
   * different settings end up in different groups.
   */
  sync?: SyncOptions
  /**
   * A shared secret. Only nodes with the same secret can find and join the collection, and each member must prove that
   * it knows the secret. Default: every node that knows the collection's name may join.
   */
  secret?: string
  /** Members must hold a valid ticket for each of these validators. Part of the group's id. */
  requireTicket?: TicketValidator | readonly TicketValidator[]
  /** Consensus settings, as in `groups.join`. Part of the group's id. */
  consensus?: 'fast' | ConsensusOptions
  /** The log store on this node, which only this collection may use. Default: `memoryLog()`. */
  storage?: LogStore
}

/** A position in a collection's log. The same version means the same state on every member. */
export interface Version {
  /** The lineage that the index belongs to. 64 zeros before the replica has applied anything. */
  readonly lineage: LineageId
  /** The log index. Every write uses up an index, and so do a few internal entries of the group. */
  readonly index: Index
}

/** The version and result of a write that has been applied on this node. */
export interface Committed<R> {
  readonly version: Version
  readonly result: R
}

export type Write<R> = Promise<Committed<R>>

/**
 * A restricted view of a collection's group. It cannot write, query or close; use the collection's own methods for
 * that.
 */
export type CollectionGroup = Omit<
  Group<unknown, unknown, unknown, unknown>,
  | 'rulesVersion'
  | 'backup'
  | 'execute'
  | 'executeMany'
  | 'feed'
  | 'feedMany'
  | 'query'
  | 'leadership'
  | 'quorum'
  | 'isHandingOver'
  | 'close'
  | typeof Symbol.asyncDispose
>

/**
 * Methods that wait until a collection meets a condition. All except `current` and `updated` resolve at once if the
 * condition already holds. If the collection ends first, they reject with `ERR_CLOSED` or with the error that ended it.
 */
export interface CollectionConditions {
  /** Resolves when writes can reach a leader and this replica has caught up with all earlier writes. */
  online(options?: WaitOptions): Promise<void>
  offline(options?: WaitOptions): Promise<void>
  /**
   * Resolves when this replica has every write that was acknowledged before the call, so the reads that follow are
   * linearizable. It takes a round trip to a majority, and rejects with `ERR_OFFLINE` after `timeout` (default 15 s).
   *
   * @example
   * ```ts
   * const stock = network.database('shop').writer(defineMap<string, number>('stock'))
   * await stock.when.current()
   * console.log(stock.get('tea')) // includes what other nodes have just written
   * ```
   */
  current(options?: CallOptions): Promise<void>
  /**
   * Waits for the collection's next change, that is, until `version` changes. It does not resolve before the collection can be
   * read.
   *
   * @example
   * ```ts
   * const stock = network.database('shop').writer(defineMap<string, number>('stock'))
   * await network.ready()
   * while (!stock.has('tea')) await stock.when.updated()
   * ```
   */
  updated(options?: WaitOptions): Promise<void>
  /**
   * Resolves when this replica includes every write up to `version`. Local reads then work, even if the replica has yet to catch up.
   *
   * `version` may come from an earlier lineage (an earlier history of the group). The outcome then depends on what
   * became of that lineage:
   * - If the current lineage continues it, and the survivors knew the version to be committed, the call resolves as usual.
   * - If they did not, the call rejects with `ERR_SUPERSEDED`. The write may or may not have survived.
   * - If it was absorbed by another lineage in a merge, the call also rejects with `ERR_SUPERSEDED`.
   */
  reaches(version: Version | Committed<unknown> | Write<unknown>, options?: WaitOptions): Promise<void>
}

/**
 * The properties and methods that all collections have. `S` is the result type of `snapshot()`, and `C` is the type
 * that `changes()` yields.
 */
export interface Collection<S, C extends Change = Change> extends AsyncDisposable {
  readonly id: StoreId
  /** The version of the state that reads on this node currently return. */
  readonly version: Version
  /**
   * True if writes can reach a leader and this replica has caught up (see `when.online`). While it is false, reads
   * return the last known state and writes wait. In a database, reads throw `ERR_OFFLINE` until this node has first caught up.
   */
  readonly isOnline: boolean
  readonly group: CollectionGroup
  /**
   * Returns the current state, which later writes do not affect. O(1). The array of a Vec, PriorityQueue or Topic is a Proxy,
   * so spread it before you pass it to `structuredClone` or `postMessage`.
   */
  snapshot(): S
  readonly when: CollectionConditions
  /**
   * Yields every change in order, from this call on. A reader that falls more than 4 096 changes behind gets `lagged`,
   * followed by the newest changes. The iteration ends when the collection ends. If the signal aborts, the iteration
   * rejects with `signal.reason`. It yields nothing before the collection can be read.
   */
  changes(options?: WaitOptions): AsyncIterable<C>
  /**
   * Calls `listener` synchronously after each batch of changes, when `isOnline` changes, and at times without either. It is cheaper
   * than `changes` for a caller that reads the state anyway. The first call waits until the collection can be read. Returns a
   * function that removes the listener.
   */
  listen(listener: () => void): () => void
  /**
   * Closes the handle, and rejects its pending waits with `ERR_CLOSED`. The node leaves the collection's group once all
   * of the node's handles to this collection are closed. The final state stays readable, but the first read after
   * closing logs a warning. Idempotent.
   */
  close(): Promise<void>
}

/** A snapshot or a merge has replaced the whole state. Read it again. */
export type Reset = { readonly type: 'reset'; readonly version: Version }

/**
 * A copy of a value that the collection lost when two lineages (diverged histories of its group) were merged. Values
 * that a write removes or overwrites do not count as displaced.
 */
export type Displaced<K = unknown, V = unknown> = {
  /** The entry's key. Undefined in a Cell or Once. */
  readonly key: K
  /**
   * The value that was kept instead of `value` when the two conflicted. Undefined if `value` was evicted because a
   * queue exceeded its capacity.
   */
  readonly kept: V | undefined
  readonly value: V
}

/**
 * A `reset` change that also lists, in `displaced`, the values that were dropped when two lineages merged. `displaced`
 * is missing if there are none. The values are copied when the array is first accessed.
 */
export type DisplacingReset<K, V> = Reset & { readonly displaced?: readonly Displaced<K, V>[] }

export type { Lagged }

/**
 * A change of any collection. A change of type `write` holds the name of the write method, its arguments by name and
 * its `result`. A write is reported even if it changed nothing.
 */
export type Change =
  | { readonly type: 'write'; readonly version: Version; readonly [detail: string]: unknown }
  | DisplacingReset<unknown, unknown>
  | Lagged

export type Wrote<Method extends string, Detail, Result> = {
  readonly type: 'write'
  readonly version: Version
  readonly method: Method
  readonly result: Result
} & { readonly [Name in keyof Detail]: Detail[Name] }

/**
 * The message of the tracing channel `mosaik.collections.call`, which surrounds a program's writes, transactions, strong reads and calls
 * for locks. It has neither the call's keys nor its values, until the channel adds the `result` or the `error`.
 */
export interface CollectionTrace {
  /** The name of the collection or the database, as logs show it. */
  readonly name: string
  /** The kind of the collection, such as `map`, or `database`. */
  readonly kind: string
  /** The method, such as `set` or `transaction`. All `fetch` methods of a collection appear as `fetch`, and `when.current` as `current`. */
  readonly operation: string
  readonly error?: unknown
}
