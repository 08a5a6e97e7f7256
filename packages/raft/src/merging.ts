import type { ApplyContext, KeyedStateMachine, SnapshotItem, SnapshotReceiver, SnapshotSource } from './types.ts'

/**
 * The set of writes that a state includes, whether it applied them or received them in a merge. Each write is
 * identified by its *stamp*: the caller's client session and the command's number in that session. A write has the same
 * stamp in every lineage.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface Coverage {
  has(session: string, number: number): boolean
  /**
   * Adds a write to the set, identified by its client session and command number. If the write is already in the set,
   * it is marked as recently added. The set forgets the least recently added writes first.
   */
  add(session: string, number: number): void
}

/**
 * For a merge of two states: the sets of writes that each state includes, and that the result will include.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface MergeCoverages {
  /** The writes that the local state includes. The incoming state is merged into the local one. */
  readonly ours: Pick<Coverage, 'has'>
  /**
   * The set of writes that the incoming state has seen. The incoming state is the one being merged into the local
   * state.
   */
  readonly theirs: Pick<Coverage, 'has'>
  /**
   * The set of writes that the merged state has seen. It starts as the union of `ours` and `theirs`.
   *
   * Whenever the merge discards an entry of either state, the state machine must add the id of the write that created
   * the entry (its stamp) to this set. A later merge then sees that the entry was removed, and does not bring it back
   * as a new one.
   */
  readonly merged: Pick<Coverage, 'add'>
}

/**
 * The result of a merge that has been computed, but has not yet replaced the current state.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface PreparedMerge {
  /**
   * Whether the merge changes the local state. A change is any difference in the entries, in their order, or in their
   * stamps. An entry's stamp is the id of the write that created it.
   */
  readonly isChanged: boolean
  /** Makes the merged state the current state. A merge that is never committed is discarded. */
  commit(): void
}

/**
 * A long computation, written as a generator so that its caller can pause it. It must yield every few milliseconds. The
 * caller may abandon it at any yield, and the state machine's state must then be unchanged.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export type Steps<Result> = Generator<void, Result, void>

/**
 * The methods that a state machine provides to merge the states of two lineages. Each entry of such a state carries a
 * *stamp*, the id of the write that created it.
 *
 * Every method must be deterministic. Suppose that two members have the same entries and stamps, whether from applying
 * the log or from installing a snapshot. On both members, the methods must then:
 * - produce the same bytes;
 * - make the same calls, in the same order, to a `Coverage` (the set of writes that a state has seen).
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface StateMerging<Command, Reply> {
  /**
   * Applies a command, and records on each entry that it writes which command wrote it. That record is called a stamp,
   * and consists of the command's `session` and `number`. Once the state's entries have stamps, this method is called
   * instead of the machine's own `apply`.
   *
   * The method must also update `coverage`, the set of writes that the state has seen, in this order:
   * 1. Add the command's own stamp.
   * 2. Add the stamps of any entries that the command removes or overwrites.
   *
   * If the machine refuses the write, the method must leave `coverage` unchanged.
   */
  apply(command: Command, context: ApplyContext, session: string, number: number, coverage: Coverage): Reply
  /**
   * Gives every existing entry a new stamp, derived from the entry's content. A stamp is the id by which a merge
   * recognizes a write.
   *
   * The method is called when the group starts recording stamps. A stamp normally identifies the command that wrote the
   * entry, but for the entries that exist at that point, the command is unknown.
   *
   * The group applies no commands until all steps of this method have finished.
   */
  restamp(): Steps<void>
  /**
   * Returns an immutable view of the stamps of all entries. An entry's stamp is the id of the write that stored it. The
   * view must match a snapshot: it covers exactly the entries that the state machine's `source` method would return
   * now.
   */
  stamps(): SnapshotSource
  /**
   * Returns a receiver that installs a snapshot together with its stamps. An entry's stamp is the id of the write that
   * stored it. Apart from restoring the stamps, the receiver works like the state machine's own `receiver`.
   *
   * The argument holds the items that `stamps()` produced for the same snapshot.
   */
  receiver(stamps: readonly SnapshotItem[]): SnapshotReceiver
  /**
   * Returns the current entries and their stamps (write ids), encoded as a sequence of binary records. The sequence is
   * immutable and can be iterated many times. A record is limited to about 64 KiB, unless it holds a single larger
   * entry.
   */
  records(): Iterable<Uint8Array>
  /**
   * Shrinks a record of another state before it is sent for merging into the current state. `record` comes from that
   * other state's `records()` method.
   *
   * The result omits each value that the current state already has. An equal value is not enough for that: the same
   * write must have stored it in both states, so that both entries have the same stamp (write id).
   */
  abridge(record: Uint8Array): Uint8Array
  /**
   * Converts a record to the form that every release with this machine reads, so that a lineage of a lower level can
   * absorb the state. `isLossy` says that the result lacks something that a caller has asked for.
   */
  lower?(record: Uint8Array): { readonly record: Uint8Array; readonly isLossy: boolean }
  /**
   * Merges another state, encoded in `records`, into a copy of the current state. The records may lack values that the
   * current state already has (see `abridge`).
   *
   * The returned generator does the work in steps, and makes the copy in its first step. The caller may commit the
   * result only if no command has been applied since that step, because the copy would lack such a command.
   */
  merge(records: Iterable<Uint8Array>, coverages: MergeCoverages): Steps<PreparedMerge>
}

/**
 * A state machine that merges the states of two lineages instead of resubmitting commands. All collections are such
 * machines.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface MergingStateMachine<Command, Query, Result, Reply> extends KeyedStateMachine<Command, Query, Result, Reply> {
  readonly merging: StateMerging<Command, Reply>
  /** Whether the command needs level 1. Releases up to 0.4.0 refuse a store from that level's `upgrade` entry on. */
  needsUpgrade?(command: Command): boolean
  /**
   * Returns the level that the group needs for this command: 0 if every release knows it, 1 from 0.5 on (the same as
   * `needsUpgrade`), 2 from 0.6 on. A call without a `fallback` raises the level. While an older member prevents level
   * 2 or above, later calls overtake that call, and at its timeout it rejects with `ERR_UNSUPPORTED`.
   */
  levelOf?(command: Command): number
  /** Returns the command to send in place of `command` while the group is below its level, if there is one. */
  fallback?(command: Command): Command | undefined
  /**
   * The level of a group that is founded without an older member. Any other group rises to it after an hour without
   * such a member. Default 0.
   */
  readonly preferredLevel?: number
}
