import type { Configuration } from '../configuration.ts'
import type { Lineage, LineageFacts } from '../lineage/lineage.ts'
import type { Cursor, Index, LineageId, Term } from '../types.ts'

/**
 * A record of one merge, stored in a snapshot's metadata. `other` is a lineage that the snapshot's lineage has absorbed
 * or is about to absorb.
 *
 * The record keeps the format of protocol version 1. `meetsOf` in `lineage/binding.ts` shows how the fields of `facts`
 * are used now.
 */
export interface Meet {
  readonly other: LineageId
  readonly facts: LineageFacts
}

/** The metadata of a snapshot: everything that the log needs to know about the entries that the snapshot replaces. */
export interface SnapshotMeta {
  readonly lineage: Lineage
  /** Index of the last entry that the snapshot includes. */
  readonly index: Index
  readonly term: Term
  /** Root hash of the snapshot's state, or an empty string before it has been computed. */
  readonly root: string
  /** The running hash of the log at `index`. */
  readonly hash: number
  /** Number of commands in the lineage up to `index`. */
  readonly commands: number
  readonly configuration: Configuration
  /** Index of the entry that set `configuration`. */
  readonly configurationIndex: Index
  /**
   * The other lineages that this lineage has absorbed in merges, up to the snapshot's `index`. If it has promised to
   * absorb another one next, that one is listed too.
   */
  readonly meets: readonly Meet[]
  /** The ancestors of `lineage`, oldest first. Absent in stores of format 1. */
  readonly ancestors?: readonly Lineage[]
  /** The first entry of each term, oldest first. Absent in stores of format 1. */
  readonly terms?: readonly Cursor[]
}

/** The size of a snapshot. Larger snapshots are taken less often. */
export interface SnapshotSize {
  readonly chunks: number
  readonly bytes: number
}
