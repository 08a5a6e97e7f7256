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
   * The writes that the merged state includes, initially the union of `ours` and `theirs`. Whenever the merge drops an
   * entry of either state, the state machine must add that entry's stamp (the id of the write that created it) to this
   * set.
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
 * Long-running work as a generator. It must yield every few milliseconds, and must leave the state unchanged if it is
 * abandoned at any yield.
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
 * Every method must be deterministic. Members with the same entries and stamps must produce the same bytes. They must
 * also make the same calls, in the same order, to a `Coverage` (the set of writes that a state has seen). This holds
 * whether a member got its state by applying the log or by installing a snapshot.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface StateMerging<Command, Reply> {
  /**
   * Applies a command, and marks each entry that it writes with a stamp: the command's id, made of `session` and
   * `number`. Once the state's entries have stamps, this method is called instead of the machine's own `apply`.
   *
   * The machine must also update `coverage`, the set of writes that the state has seen. It adds the command's stamp
   * first, and then the stamps of any removed or overwritten entries. It adds nothing if it refuses the write.
   */
  apply(command: Command, context: ApplyContext, session: string, number: number, coverage: Coverage): Reply
  /**
   * Gives every entry a new stamp (write id) that is derived from the entry's content. No command is applied until this
   * finishes.
   */
  restamp(): Steps<void>
  /**
   * Returns an immutable view of the stamps (write ids) of all entries. The stamps belong to the entries that the state
   * machine's `source` would return at the time of this call.
   */
  stamps(): SnapshotSource
  /**
   * Like the machine's `receiver`, but also restores the entries' stamps (write ids). The argument holds the items from
   * an earlier call of `stamps()`.
   */
  receiver(stamps: readonly SnapshotItem[]): SnapshotReceiver
  /**
   * Returns the current entries and their stamps (write ids), encoded as a sequence of binary records. The sequence is
   * immutable and can be iterated many times. A record is limited to about 64 KiB, unless it holds a single larger
   * entry.
   */
  records(): Iterable<Uint8Array>
  /**
   * Shortens a record that `records()` returned for another state. It omits each value that the current state already
   * holds from the same write, as identified by the write's id (its stamp).
   */
  abridge(record: Uint8Array): Uint8Array
  /**
   * Merges another state into a copy of the current state. `records` encodes the other state, and may have been
   * shortened by `abridge`. The returned generator copies the current state in its first step. Its result may be
   * committed only if no command has been applied since the copy was made.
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
}
