import type { ApplyContext, KeyedStateMachine, SnapshotItem, SnapshotReceiver, SnapshotSource } from './types.ts'

/**
 * The set of writes that a state has applied or merged, identified by their stamps. A stamp is the caller's client
 * session and the command's number in that session, and identifies the write in every lineage.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface Coverage {
  has(session: string, number: number): boolean
  /** Adds a stamp, or refreshes one that is already present. The least recently added stamps are forgotten first. */
  add(session: string, number: number): void
}

/**
 * The coverages that take part in a merge.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface MergeCoverages {
  /** Coverage of the local state, into which the other state is merged. */
  readonly ours: Pick<Coverage, 'has'>
  /** Coverage of the incoming state. */
  readonly theirs: Pick<Coverage, 'has'>
  /**
   * The union of both coverages. The machine must add the stamp of every entry, from either side, that the merged state
   * drops.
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
  /** Whether the merge changes the local state's entries, their order or their stamps. */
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
 * The methods with which a machine merges the states of two lineages. Every method must be deterministic: members with
 * the same entries and stamps produce the same bytes and make the same calls to a coverage in the same order, whether
 * they applied the log or installed a snapshot.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface StateMerging<Command, Reply> {
  /**
   * Replaces the machine's `apply` once the member has stamps. Entries that the command writes keep the command's
   * stamp. Unless it refuses the write, the machine adds that stamp to `coverage`, followed by the stamps of the
   * entries that the command removed or overwrote.
   */
  apply(command: Command, context: ApplyContext, session: string, number: number, coverage: Coverage): Reply
  /**
   * Replaces the stamps of all entries with stamps derived from their content. No command is applied until this
   * finishes.
   */
  restamp(): Steps<void>
  /**
   * Returns an immutable view of the current stamps. It matches the view that the machine's `source` returns at the
   * same moment.
   */
  stamps(): SnapshotSource
  /** Like the machine's `receiver`, for a state whose stamps are the items of a `stamps` view. */
  receiver(stamps: readonly SnapshotItem[]): SnapshotReceiver
  /**
   * Returns an immutable view of the current entries with their stamps, which can be iterated many times. A record has
   * about 64 KiB at most, unless it holds a single larger entry.
   */
  records(): Iterable<Uint8Array>
  /** Shortens a record of another state by removing the values that the current state holds under the same stamps. */
  abridge(record: Uint8Array): Uint8Array
  /**
   * Merges the records of another state, abridged or not, into a copy of the state that is taken at the first step. The
   * result may be committed only if no command has been applied since then.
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
