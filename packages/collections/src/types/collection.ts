import type { StoreId, TicketValidator, WaitOptions } from '@mosaik/core'
import type { ConsensusOptions, Group, Index, LineageId, LogStore, SyncOptions } from '@mosaik/raft'

/** What a definition says beside name and types. All members of a collection need the same, but for `storage`. */
export interface CollectionOptions {
  /** Raise it for an incompatible change of the types: each version is a separate collection. Part of the id. A whole number from 0. */
  version?: number
  /** How late members catch up. Part of the group's id. */
  sync?: SyncOptions
  /** Only nodes with the same secret can find and join the collection; each member proves that it has it. Default: every node that knows the name may join. */
  secret?: string
  /** Members must hold valid tickets for all of these. Part of the group's id. */
  requireTicket?: TicketValidator | readonly TicketValidator[]
  /** Part of the group's id. */
  consensus?: 'fast' | ConsensusOptions
  /** A store of this node, for one collection. Default: `memoryLog()`. */
  storage?: LogStore
  /** Number of members that must confirm each write, as in `groups.join`. Default: that of the node, or 1. Not part of the id. */
  quorum?: number
}

/** A point in a collection's history: the same version is the same state on every member. */
export interface Version {
  /** 64 zeros while nothing is here. */
  readonly lineage: LineageId
  /** Of the log: every write takes one, and so do a few entries of the group's own. */
  readonly index: Index
}

/** A write that has been applied here. */
export interface Committed<R> {
  readonly version: Version
  readonly result: R
}

export type Write<R> = Promise<Committed<R>>

/** A collection's group, for looking at: it is written and closed through the collection. */
export type CollectionGroup = Omit<
  Group<unknown, unknown, unknown, unknown>,
  'execute' | 'executeMany' | 'feed' | 'feedMany' | 'query' | 'close' | typeof Symbol.asyncDispose
>

/** Each resolves at once when it already holds (`updated` never does), and rejects when the collection ends: `ERR_CLOSED`, or with what ended it. */
export interface CollectionConditions {
  /** Writes reach a leader, and what was written before is here. */
  online(options?: WaitOptions): Promise<void>
  offline(options?: WaitOptions): Promise<void>
  /** Resolves when `version` next changes. */
  updated(options?: WaitOptions): Promise<void>
  /**
   * This replica has everything up to there. A version of a history that this one continues from counts as long as it is not behind the
   * fork; behind it, or in a history that has lost, it never comes: `ERR_SUPERSEDED`.
   */
  reaches(version: Version | Committed<unknown> | Write<unknown>, options?: WaitOptions): Promise<void>
}

/** What all collections have in common. `S` is what `snapshot()` gives, `C` what `changes()` tells. */
export interface Collection<S, C extends Change = Change> extends AsyncDisposable {
  readonly id: StoreId
  /** Of what is read here now. */
  readonly version: Version
  /** See `when.online`. Without it reads answer what was last known here, and writes wait. */
  readonly isOnline: boolean
  readonly group: CollectionGroup
  /** The state as it is now, for good. O(1). */
  snapshot(): S
  readonly when: CollectionConditions
  /**
   * What each write has changed, in order, from this call on. A reader that falls behind by more than 4 096 gets `lagged`, then the newest. Ends with
   * the collection; an abort rejects with `signal.reason`.
   */
  changes(options?: WaitOptions): AsyncIterable<C>
  /**
   * What waits rejects `ERR_CLOSED`. With the last handle the node leaves the group. The last state stays readable; the first read of it is
   * reported as a warning. Idempotent.
   */
  close(): Promise<void>
}

/** A snapshot or a merge has replaced the whole state. Read it again. */
export type Reset = { readonly type: 'reset'; readonly version: Version }

/** A value that a merge removed, although no caller had removed or overwritten it. It is a copy. */
export type Displaced<K = unknown, V = unknown> = {
  /** Undefined in a Cell or Once. */
  readonly key: K
  /** The value that won the conflict. Undefined if `value` exceeded a queue's capacity. */
  readonly kept: V | undefined
  readonly value: V
}

/** A reset of a kind whose merges can displace values. `displaced` is missing if there are none. Its first use copies the values. */
export type DisplacingReset<K, V> = Reset & { readonly displaced?: readonly Displaced<K, V>[] }

/** The reader was too slow for this many changes. */
export type Lagged = { readonly type: 'lagged'; readonly missed: number }

/** Any collection's change. Every `write` has the `method` of the writer, its arguments by name, and its `result`; also when nothing changed. */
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
