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
   * Adds a write's stamp (its session and command number), or marks an existing stamp as recently added. The least
   * recently added stamps are forgotten first.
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
  /** The writes that the incoming state includes. */
  readonly theirs: Pick<Coverage, 'has'>
  /**
   * The writes that the merged state includes, initially the union of `ours` and `theirs`. Whenever the merge drops an
   * entry of either state, the machine must add the stamp (write id) of that entry.
   */
  readonly merged: Pick<Coverage, 'add'>
}

/**
 * A merged state that has been built beside the current one.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface PreparedMerge {
  /**
   * Whether the merge changes the local state's entries, their order or their stamps (the ids of the writes that
   * created them).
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
 * The methods with which a state machine merges the states of two lineages. Each entry of such a state carries a
 * *stamp*, the id of the write that created it.
 *
 * Every method must be deterministic. Members with the same entries and stamps must produce the same bytes. They must
 * also make the same calls to a `Coverage`, in the same order. It must not matter whether a member applied the log or
 * installed a snapshot.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface StateMerging<Command, Reply> {
  /**
   * Applies a command and records its stamp, the pair of `session` and `number`. Once the state has stamps, this method
   * is called instead of the machine's own `apply`. Each entry that the command writes keeps that stamp.
   *
   * The machine adds the command's stamp to `coverage`, and then the stamps of any removed or overwritten entries. It
   * adds nothing if it refuses the write.
   */
  apply(command: Command, context: ApplyContext, session: string, number: number, coverage: Coverage): Reply
  /**
   * Gives every entry a new stamp (write id) that is derived from the entry's content. No command is applied until this
   * finishes.
   */
  restamp(): Steps<void>
  /**
   * Returns an immutable view of the stamps (write ids) of all entries. The view matches the entries that the machine's
   * `source` returns at the same moment.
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
   * Shortens a record from another state's `records()`. A value is omitted if the current state already holds it with
   * the same stamp (write id).
   */
  abridge(record: Uint8Array): Uint8Array
  /**
   * Merges another state into a copy of the current state. `records` encodes the other state, and may have been
   * shortened by `abridge`. The copy is taken in the generator's first step. The result may be committed only if no
   * command has been applied since that step.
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
