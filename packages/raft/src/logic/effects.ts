import type { PeerId } from '@mosaik/core'
import type { Configuration } from './configuration.ts'
import type { Entry, Span } from './entry.ts'
import type { LogOutline, Lineage } from './lineage/lineage.ts'
import type { Message } from './messages.ts'
import type { SnapshotMeta } from './snapshot-meta.ts'
import type { Index, LineageId, MemberId, Term } from './types.ts'

/** The state that must survive a restart, apart from the log entries. */
export interface HardState {
  readonly lineage: Lineage | undefined
  readonly term: Term
  /** The member that this member voted for in `term`. */
  readonly vote: MemberId | undefined
  readonly commit: Index
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'
export type Standing = 'voter' | 'learner' | 'observer'
export type RefusalReason = 'no-leader' | 'busy' | 'leaving' | 'yielded'

/**
 * An action that the Raft core asks its driver (the layer that does the I/O) to perform, or a change that the core
 * reports. The driver executes effects in order, except that a `send` is held back until the write that it depends on
 * is durable.
 */
export type Effect =
  | PersistEffect
  | SendEffect
  | ApplyEffect
  /** Take a snapshot right after applying `snapshot.index`, then report `snapshot-taken`. */
  | { readonly type: 'take-snapshot'; readonly snapshot: SnapshotMeta }
  /**
   * Fetch this snapshot from other members (the leader last) and install it, then report `snapshot-installed` or
   * `snapshot-failed`.
   */
  | { readonly type: 'need-snapshot'; readonly snapshot: SnapshotMeta }
  /**
   * A majority of the voters agrees on this snapshot's root hash. Keep and serve it; older snapshots may be discarded.
   */
  | { readonly type: 'snapshot-settled'; readonly snapshot: SnapshotMeta }
  /**
   * The store may discard the entries up to `upTo`, once it has saved the snapshot from the last `snapshot-settled`
   * effect.
   */
  | { readonly type: 'prune'; readonly upTo: Index }
  /** The read may now be served: the state machine has applied at least `index`. */
  | { readonly type: 'read-ready'; readonly id: number; readonly index: Index }
  | { readonly type: 'read-refused'; readonly id: number; readonly reason: RefusalReason }
  /** The leader has appended the proposal at `index`. It is not committed yet. */
  | { readonly type: 'accepted'; readonly id: number; readonly index: Index; readonly term: Term }
  /** The proposal was not appended to the log in this attempt. */
  | { readonly type: 'refused'; readonly id: number; readonly reason: RefusalReason }
  | { readonly type: 'role'; readonly role: Role; readonly term: Term }
  | { readonly type: 'leader'; readonly leader: PeerId | undefined; readonly term: Term }
  | { readonly type: 'lineage'; readonly lineage: Lineage }
  /** The latest configuration has changed. It may not be committed yet. */
  | { readonly type: 'membership'; readonly configuration: Configuration }
  | { readonly type: 'committed'; readonly index: Index }
  /**
   * This lineage has ended: it has committed its last entry (`yield`) and will merge into the lineage `by`. The member
   * keeps its log and state for now.
   */
  | { readonly type: 'ended'; readonly by: LineageId }
  /**
   * The leader has postponed the merge with lineage `other` until the members of both lineages are upgraded to a
   * version that can merge states.
   */
  | { readonly type: 'merge-postponed'; readonly other: LineageId }
  /**
   * This member's lineage has ended in a merge or lost its majority, and the member can move to the lineage that `by`
   * describes. The driver must fetch that lineage's `snapshot` without touching the current state, then archive the
   * current log and restart the member from the snapshot as a new incarnation. If the fetch fails, it reports
   * `successor-failed`.
   */
  | { readonly type: 'need-successor'; readonly by: LogOutline; readonly snapshot: SnapshotMeta }
  /**
   * This member cannot continue without discarding a vote or entries that it has acknowledged, so it has to rejoin as a
   * new incarnation.
   */
  | { readonly type: 'breach'; readonly reason: string }
  /** This member's log or state differs from the majority's, so it has to rejoin as a new incarnation. */
  | { readonly type: 'diverged'; readonly index: Index; readonly peerId: PeerId }
  /** Deliver the next tick in `ms` milliseconds, ahead of the regular schedule. */
  | { readonly type: 'tick-in'; readonly ms: number }
  /** A write to the store has been pending for `ms` milliseconds. */
  | { readonly type: 'store-stalled'; readonly ms: number }
  /** An unrecoverable error has occurred: stop the group on this node. */
  | { readonly type: 'fatal'; readonly reason: string }
  /** The member has finished leaving the group, and the driver can shut down. */
  | { readonly type: 'departed' }

/**
 * One write to the store: truncate the log, append the entries, then save the hard state. Writes complete in order, and
 * the driver reports the latest completed one with `stored`.
 */
export interface PersistEffect {
  readonly type: 'persist'
  readonly write: number
  /** Index from which existing entries are deleted before `entries` are appended. */
  readonly truncateFrom: Index | undefined
  readonly entries: readonly Span[]
  readonly hardState: HardState | undefined
}

export interface SendEffect {
  readonly type: 'send'
  readonly to: PeerId
  /** Sequence number of the write to the store that must be durable before the message is sent. */
  readonly after: number
  readonly message: Message
}

/** Apply these committed entries to the state machine in order, then report `applied`. */
export interface ApplyEffect {
  readonly type: 'apply'
  readonly entries: readonly Span[]
}

/** The stored state from which a core restarts. */
export interface RestoredState {
  readonly hardState: HardState
  readonly snapshot: SnapshotMeta | undefined
  readonly entries: readonly Entry[]
}
