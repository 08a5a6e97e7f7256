import type { Cursor, Index, LineageId } from '../types.ts'

/**
 * The identity and origin of a lineage: one Raft log, from its `founding` entry on.
 *
 * A group normally has one lineage. It has several when members bootstrap separately, or when survivors recover from
 * the loss of their majority by forking a child lineage. Lineages merge when their members connect.
 */
export interface Lineage {
  readonly id: LineageId
  readonly parent?: LineageId
  /** The last entry that this lineage took over from its parent. */
  readonly fork?: Cursor
  /**
   * The parent's commit index as known when this lineage forked from it. Both lineages have the same entries up to this
   * index. Between it and `fork`, the parent may have committed different entries.
   */
  readonly shared?: Index
}

/** A lineage together with statistics about its log. */
export interface LineageFacts extends Lineage {
  /** Number of committed commands. Each command of a batch counts. */
  readonly commands: number
  /** Number of committed entries. */
  readonly entries: Index
  /** Whether the lineage had a leader when these facts were sent. */
  readonly quorum: boolean
}

/** Returns only the `Lineage` fields, dropping extras such as those of `LineageFacts`. */
export function bareLineage({ id, parent, fork, shared }: Lineage): Lineage {
  return { id, ...(parent !== undefined && { parent }), ...(fork !== undefined && { fork }), ...(shared !== undefined && { shared }) }
}

/**
 * The facts that two leaders compare to decide which lineage survives a merge. It is rebuilt for each message, so that
 * no decision rests on stale facts.
 */
export interface LineageSummary {
  readonly id: LineageId
  /** The lineages from which this one descends, oldest first. */
  readonly ancestors: readonly LineageId[]
  /** The lineages that this one has absorbed, oldest first. */
  readonly took: readonly LineageId[]
  /** Number of committed commands. Each command of a batch counts. */
  readonly commands: number
  /** Whether a majority of the voters keeps its log on disk. */
  readonly durable: boolean
  /** What the lineage could carry over if another lineage absorbed it. Absent before protocol version 3. */
  readonly handover?: Handover
}

export interface Handover {
  /**
   * Whether the lineage can contribute its state to another lineage, and merge another lineage's state into its own.
   */
  readonly mergesStates: boolean
  /** The oldest log index from which the leader still has all commands, and could resubmit them to another lineage. */
  readonly first: Index
  /** For each ancestor, the last index that the lineage is known to share with it. */
  readonly forks: readonly Index[]
}

/**
 * An outline of a lineage's log. It is enough to tell which entries the log contains, without the entries themselves.
 */
export interface LogOutline {
  /** The lineage's ancestors, oldest first, followed by the lineage itself. */
  readonly line: readonly Lineage[]
  /** The first entry of each term in the log, oldest first. */
  readonly terms: readonly Cursor[]
}
