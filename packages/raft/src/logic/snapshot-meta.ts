import type { Configuration } from './configuration.ts'
import type { Lineage, LineageFacts } from './lineage/lineage.ts'
import type { Cursor, Index, LineageId, Term } from './types.ts'

/** What a snapshot keeps of histories that were met, in the form of the first release: see `binding.ts`. */
export interface Meet {
  readonly other: LineageId
  readonly facts: LineageFacts
}

/** All that a log needs to know of what a snapshot replaces. */
export interface SnapshotMeta {
  readonly lineage: Lineage
  /** The last entry whose effect is in the state. */
  readonly index: Index
  readonly term: Term
  /** Of the state, as a majority reported it; empty until then. */
  readonly root: string
  /** The running hash of the log at `index`. */
  readonly hash: number
  /** Commands in the lineage up to `index`. */
  readonly commands: number
  readonly configuration: Configuration
  /** The entry that set it. */
  readonly configurationIndex: Index
  /** The histories that were taken in up to `index`, and the one that is to be. */
  readonly meets: readonly Meet[]
  /** Histories that `lineage` continues, oldest first. Only for members of version 2 and later. */
  readonly ancestors?: readonly Lineage[]
  /** Where each term began, oldest first. Only for members of version 2 and later. */
  readonly terms?: readonly Cursor[]
}
