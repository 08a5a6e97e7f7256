import type { Datum, GroupId, NetworkId } from '@mosaik/core'
import type { Shortage } from './logic/disk-use.ts'
import type { Index, Term } from './logic/types.ts'

/**
 * The position of a command in its group's log. It is the same on every member, and `(index, offset)` identifies the
 * command.
 */
export interface ApplyContext {
  readonly index: Index
  /** Position of the command within its batch, from 0. A batch is one log entry. */
  readonly offset: number
  readonly term: Term
  readonly groupId: GroupId
  readonly networkId: NetworkId
  /** The version of the rules by which to apply the command. Absent, which means 0, until the group's first `upgrade`. */
  readonly rulesVersion?: number
  /**
   * The leader's wall time when it accepted the command, in ms since 1970. It falls only if a leader's clock is over a minute
   * behind. Absent unless the state machine `usesTime`, and while the group could still return to release 0.9.
   */
  readonly now?: number
  /** 64 random hex digits, which reveal nothing about those of another command. They are present with `now`. */
  readonly seed?: string
  /** @internal Set for a machine with {@link LevelHooks}, for an entry that must have the outcome that it has in release 0.9. */
  readonly isBelowLevel?: boolean
  /** @internal The group's level. It is set for such a machine with `now`. */
  readonly level?: number
  /** @internal Set for such a machine if the leader has logged a limit. */
  readonly shortage?: Shortage
}

/** The part of a command's context that a migration gets too. */
export type AgreedTime = Pick<ApplyContext, 'now' | 'seed'>

/**
 * The state machine that a group replicates. Every member applies the same commands in the same order, so `apply` must
 * depend only on the state and its arguments: no clock, no randomness, no other I/O. If `apply` throws, the group fails
 * on this node (`ERR_GROUP_FAILED`). To refuse a command, return a reply that says so. Only `query` may be async.
 */
export interface Machine<Command, Query, Result, Reply = void> {
  /**
   * The state machine's name. Name and `version` are part of the group's id, so nodes with different state machines never join the
   * same group.
   *
   * @example
   * ```ts
   * let total = 0
   * const counter = {
   *   name: 'counter',
   *   apply: (by: number) => (total += by),
   *   query: (unit: string) => `${total} ${unit}`,
   *   snapshot: () => total,
   *   install: (state: number) => void (total = state),
   * }
   * ```
   */
  readonly name: string
  /** The state machine's version. Another version is another group, which starts empty. To keep the data, raise `rulesVersion`. */
  readonly version?: number
  /**
   * The newest version of the rules that `apply` implements. Default 0. Raise it with every change that would make old
   * and new members reach different states or replies, and keep the earlier rules: `apply` must follow
   * `context.rulesVersion`, which rises only through `Group.upgrade`.
   */
  readonly rulesVersion?: number
  /** Whether `apply` needs `context.now` or `context.seed`. Default false. */
  readonly usesTime?: boolean
  /** Codecs or schemas for the state machine's values. Each defaults to CBOR without validation. */
  readonly codecs?: {
    readonly command?: Datum<Command>
    readonly query?: Datum<Query>
    readonly result?: Datum<Result>
    readonly reply?: Datum<Reply>
  }
  apply(command: Command, context: ApplyContext): Reply
  /**
   * Returns the result of a query. Must not change the state. The result is not copied: if it is a mutable part of the
   * state, later commands change it, and a caller that changes it corrupts this member.
   */
  query(query: Query): Result
}

/**
 * A state machine whose snapshot is a single value. Encoding that value blocks the event loop, so use this only for small
 * states.
 */
export interface StateMachine<Command, Query, Result, Reply = void, Snapshot = unknown> extends Machine<Command, Query, Result, Reply> {
  readonly codecs?: Machine<Command, Query, Result, Reply>['codecs'] & { readonly snapshot?: Datum<Snapshot> }
  /** Returns the whole state. The returned value must not change when later commands change the state. */
  snapshot(): Snapshot
  /** Replaces the whole state. */
  install(snapshot: Snapshot): void
}

/**
 * A state machine whose state consists of any number of keyed items. Snapshots are read and installed a few thousand items at
 * a time, so they do not block the event loop. Hold the state in a persistent (immutable) data structure, so that
 * taking a view of it is cheap.
 *
 * ```ts
 * const source = (): SnapshotSource => {
 *   const now = tree // immutable: commands to come make another one
 *   return { count: now.size, items: (from) => now.entriesFrom(from) }
 * }
 * const receiver = (): SnapshotReceiver => {
 *   let aside = emptyTree
 *   return {
 *     add: (items) => void (aside = aside.withAll(items)),
 *     commit: () => void (tree = aside),
 *   }
 * }
 * ```
 */
export interface KeyedStateMachine<Command, Query, Result, Reply = void> extends Machine<Command, Query, Result, Reply> {
  /**
   * Returns a view of the current state, from which a snapshot is made. The view must stay the same when later commands
   * change the state. This method is called every few thousand commands.
   */
  source(): SnapshotSource
  /**
   * Returns a receiver that builds a new state from snapshot items. The current state stays in use until the receiver
   * commits.
   */
  receiver(): SnapshotReceiver
}

/** One item of a state. Every member must encode an item to the same bytes, and keys are unique within a state. */
export type SnapshotItem = readonly [key: Uint8Array, value: Uint8Array]

/** An immutable view of a state's items. */
export interface SnapshotSource {
  readonly count: number
  /**
   * Returns the items in ascending bytewise order of their keys. Items with a key below `from` are skipped; by default
   * none are. The implementation should find its starting point without scanning earlier items.
   */
  items(from?: Uint8Array): Iterable<SnapshotItem>
  /**
   * Optional faster form of `items(from)`, which avoids an allocation per item by writing the items into a buffer.
   *
   * It writes items to the start of `target`: as many as fit, and at most `maxItems`. Each item consists of key length
   * (u32, big-endian), value length (u32, big-endian), key and value. `target` may have a `byteOffset` other than 0.
   *
   * Returns the number of bytes written (`length`), and the key of the first item that was left out, if any (`next`).
   */
  packItems?(from: Uint8Array, target: Uint8Array, maxItems: number): { readonly length: number; readonly next: Uint8Array | undefined }
}

/** Builds a state from its items, which arrive in the order of their keys. */
export interface SnapshotReceiver {
  /**
   * Adds the next items. The receiver may keep their bytes without copying them. The items of one call share a buffer,
   * so keeping one of them keeps that whole buffer in memory.
   */
  add(items: readonly SnapshotItem[]): void
  /**
   * Replaces the state machine's state with the added items. If this is never called, the receiver is discarded and the state
   * is unchanged.
   */
  commit(): void
}
