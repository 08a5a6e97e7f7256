import type { ApplyContext, KeyedStateMachine, SnapshotItem, SnapshotReceiver, SnapshotSource } from './types.ts'

/**
 * The stamps that a state has applied or merged. A stamp identifies a write in every lineage: it is the caller's session and the number of
 * the command in that session.
 */
export interface Coverage {
  has(session: string, number: number): boolean
  /** Covers a stamp, or renews one that is covered. The stamps that were added least recently are forgotten first. */
  add(session: string, number: number): void
}

/** The coverages that take part in a merge. */
export interface MergeCoverages {
  /** Coverage of the state that continues. */
  readonly ours: Pick<Coverage, 'has'>
  /** Coverage of the incoming state. */
  readonly theirs: Pick<Coverage, 'has'>
  /** The union of both. The machine adds the stamp of every entry of either side that the merged state does not hold. */
  readonly merged: Pick<Coverage, 'add'>
}

/** A merged state that has been built beside the current one. */
export interface PreparedMerge {
  /** Whether the merged state differs from the state that the merge began with, in entries, order or stamps. */
  readonly isChanged: boolean
  /** Makes it the current state. A merge that is never committed is discarded. */
  commit(): void
}

/** Long work. It yields after a few milliseconds at most, and may be abandoned at any yield without an effect on the state. */
export type Steps<Result> = Generator<void, Result, void>

/**
 * How a machine merges the states of two lineages. Every method is deterministic: members with the same entries and stamps produce the same
 * bytes and the same calls to a coverage, in the same order, whether they applied the log or installed a snapshot.
 */
export interface StateMerging<Command, Reply> {
  /**
   * Like the machine's `apply`, which a member uses only while it has no stamps. Entries that the command writes keep its stamp. The machine
   * adds that stamp to `coverage` unless it refuses the write, and then the stamps of the entries that the command removed or overwrote.
   */
  apply(command: Command, context: ApplyContext, session: string, number: number, coverage: Coverage): Reply
  /** Replaces the stamps of all entries by stamps that are derived from their content. No command is applied until it ends. */
  restamp(): Steps<void>
  /** A view of the current stamps, which belongs to the view that the machine's `source` returns at the same moment. */
  stamps(): SnapshotSource
  /** Like the machine's `receiver`, for a state whose stamps are the items of a `stamps` view. */
  receiver(stamps: readonly SnapshotItem[]): SnapshotReceiver
  /**
   * A view of the current entries with their stamps, which can be iterated many times. A record has about 64 KiB at most, unless it holds a
   * single larger entry.
   */
  records(): Iterable<Uint8Array>
  /** Returns a record of another state without the values that the current state holds under the same stamps. */
  abridge(record: Uint8Array): Uint8Array
  /**
   * Merges the records of another state, abridged or not, into a copy of the state as it is at the first step. The result may be committed
   * only if no command was applied in between.
   */
  merge(records: Iterable<Uint8Array>, coverages: MergeCoverages): Steps<PreparedMerge>
}

/** A machine whose lineages merge their states instead of proposing commands again. The collections are such machines. */
export interface MergingStateMachine<Command, Query, Result, Reply> extends KeyedStateMachine<Command, Query, Result, Reply> {
  readonly merging: StateMerging<Command, Reply>
}
