import type { Cursor, Index, LineageId } from '../types.ts'

/** Where a history comes from. */
export interface Lineage {
  readonly id: LineageId
  readonly parent?: LineageId
  /** The last entry it shares with its parent. */
  readonly fork?: Cursor
  /** What its founder knew the parent to have committed. Between this and the fork, the parent may have written something else. */
  readonly shared?: Index
}

/** What is compared when two lineages meet. */
export interface LineageFacts extends Lineage {
  /** Committed commands, each of a batch counted. */
  readonly commands: number
  /** Committed entries. */
  readonly entries: Index
  /** Whether the lineage could commit when it said so. */
  readonly quorum: boolean
}

/** Without the facts that a hello adds. */
export function bareLineage({ id, parent, fork, shared }: Lineage): Lineage {
  return { id, ...(parent !== undefined && { parent }), ...(fork !== undefined && { fork }), ...(shared !== undefined && { shared }) }
}

/** What a history says of itself when it meets another one. Drawn up anew for each message: a decision never rests on old facts. */
export interface LineageSummary {
  readonly id: LineageId
  /** Histories that this one continues, oldest first. */
  readonly ancestors: readonly LineageId[]
  /** Histories that it has taken in, oldest first. */
  readonly took: readonly LineageId[]
  /** Committed commands; each command of a batch counts. */
  readonly commands: number
  /** Whether the logs of most voters are on disk. */
  readonly durable: boolean
  /** What the lineage can hand over. Absent before version 3. */
  readonly handover?: Handover
}

export interface Handover {
  /** Whether the lineage can contribute its state, and merge that of another one. */
  readonly mergesStates: boolean
  /** Index from which on its leader could propose all commands again. */
  readonly first: Index
  /** For each ancestor, the last index that the lineage is known to share with it. */
  readonly forks: readonly Index[]
}

/** What tells which entries a history has, without its log. */
export interface LogOutline {
  /** The history after those that it continues, oldest first. */
  readonly line: readonly Lineage[]
  /** Where each term began in its log, oldest first. */
  readonly terms: readonly Cursor[]
}
