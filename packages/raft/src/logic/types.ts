import type { PeerId, UniqueId } from '@mosaik/core'

/** The position of an entry in the log. The first entry has index 1, and 0 means no entry. */
export type Index = number
/** Raft's logical time: at most one leader in each term of a lineage. */
export type Term = number
/**
 * The id of a lineage: one continuous log of a group. A group has several lineages when its members start or recover
 * separately, until these merge.
 */
export type LineageId = UniqueId

/** A position in a log: the index and term of an entry. */
export interface Cursor {
  readonly term: Term
  readonly index: Index
}

/**
 * Identifies a member of a group: a node, together with the id of its current incarnation. An incarnation lasts as long
 * as the node keeps its log. A node that has lost state that it acknowledged must rejoin as a new incarnation, and so
 * counts as a different member.
 */
export interface MemberId {
  readonly peerId: PeerId
  /** A random id of 16 hex digits. A durable store preserves it across restarts. */
  readonly incarnation: string
}

/** Whether a log that ends at `a` is at least as up to date as one that ends at `b` (Raft paper, 5.4.1). */
export function isUpToDate(a: Cursor, b: Cursor): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index)
}
