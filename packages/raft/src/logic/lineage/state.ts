import type { PeerId } from '@mosaik/core'
import type { BootstrapResponse } from '../messages.ts'
import type { Cursor, Index, LineageId } from '../types.ts'

/** The progress of a member without a lineage towards creating one. */
export interface BootstrapState {
  /** When this member joined the group, or stopped being an observer. */
  startedAt: number
  /** This member's pending bootstrap request and the responses so far. */
  ask:
    | { readonly lineageToBe: LineageId; readonly at: number; readonly asked: readonly PeerId[]; readonly answers: Map<PeerId, boolean> }
    | undefined
  /** The peer whose bootstrap request this member has granted. */
  granted: { readonly peerId: PeerId; readonly at: number } | undefined
  retryAt: number
  /**
   * Whether a peer has declined this member's bootstrap request. If so, this member no longer refuses other members'
   * requests just because it outranks them.
   */
  wasDeclined: boolean
  /**
   * Whether, at the last tick, this node was still waiting for a first response from a bootstrap node or from a group
   * member listed in the catalog. Such a node may already have a lineage.
   */
  isContactPending: boolean
}

export function initialBootstrapState(): BootstrapState {
  return { startedAt: 0, ask: undefined, granted: undefined, retryAt: 0, wasDeclined: false, isContactPending: false }
}

/** This member's progress in recovering a lineage that has lost its majority. */
export interface RecoveryState {
  /** When this member first noticed that its lineage cannot make progress and needs recovery. */
  since: number | undefined
  ask: RecoveryAttempt | undefined
  granted: { readonly peerId: PeerId; readonly at: number } | undefined
  /** The pending request for a peer's log entries. */
  fetching: { readonly peerId: PeerId; readonly previous: Cursor; readonly at: number } | undefined
  /**
   * Number of requests for a peer's log entries that have timed out in this recovery. Each timeout doubles the next
   * one, since a frame may take longer on a slow link.
   */
  lateFetches: number
  /**
   * Peers whose logs the recovery ignores, either because the log conflicts with committed entries or because the peer
   * never responded.
   */
  readonly contradicted: Set<PeerId>
  /** Whether an operator has declared that the missing voters will not return. */
  isForced: boolean
  retryAt: number
  /**
   * Set while this member is bonded with a member of another lineage that has a leader. It then tries to join that
   * lineage instead of creating a child lineage.
   */
  rejoin?: Rejoin | undefined
}

interface Rejoin {
  /** Earliest time at which this member asks the other lineage for its snapshot again. */
  askAt: number
  /**
   * Time until which this member waits for the other lineage to offer its snapshot, instead of creating a child
   * lineage.
   */
  awaitsUntil: number
  /** Whether the driver is fetching the snapshot of the lineage that this member wants to join. */
  isMoving: boolean
}

interface RecoveryAttempt {
  readonly lineageToBe: LineageId
  readonly at: number
  readonly asked: readonly PeerId[]
  readonly answers: Map<PeerId, BootstrapResponse>
}

export function initialRecoveryState(): RecoveryState {
  return {
    since: undefined,
    ask: undefined,
    granted: undefined,
    fetching: undefined,
    lateFetches: 0,
    contradicted: new Set(),
    isForced: false,
    retryAt: 0,
  }
}

/**
 * Maximum number of other lineages that a member tracks. Beyond it, the one with the oldest contact is dropped until
 * its next message.
 */
export const MAX_KNOWN_LINEAGES = 64

/**
 * This member's current knowledge of other lineages, for merging with them. It is never stored, and expires within
 * seconds.
 */
export interface MergeState {
  /** The other lineages from which a message arrived recently, most recent last. */
  readonly heard: Map<LineageId, KnownLineage>
  /**
   * The random nonce that this leader currently sends in `merge` messages. Another lineage's offer to absorb this one
   * is accepted only if it echoes this nonce or the previous one (`formerRound`).
   */
  round: number
  formerRound: number
  sentAt: number
  /**
   * Set while this lineage has promised to absorb another one. `at` is when this leader first saw the committed
   * promise, and `offerMs` is how long it keeps offering the merge to the other lineage.
   */
  bound: { readonly at: number; readonly offerMs: number } | undefined
  /** Members of other lineages that are waiting for a snapshot of this one. */
  readonly requesters: Set<PeerId>
  /** When this member last triggered a snapshot so that members of another lineage can join this one. */
  markedAt: number
  /**
   * When this follower last asked to become the leader because it is bonded with members that the leader cannot reach.
   */
  bridgedAt: number
  /**
   * The other lineages with which a merge is postponed until members run a newer version. Each is also a key of
   * `heard`.
   */
  readonly postponed: Set<LineageId>
  /**
   * Time until which this leader refuses commands that are resubmitted from an absorbed lineage, because it expects
   * that lineage to contribute its whole state instead.
   */
  expectsStateUntil: number
}

export interface KnownLineage {
  /**
   * The peer through which messages reach the other lineage: one of that lineage's members, or a follower in this
   * lineage that is bonded with one.
   */
  readonly via: PeerId
  readonly at: number
  /** The latest nonce (`round`) received in a `merge` message from that lineage's leader, or 0 if none has arrived. */
  readonly round: number
}

export function initialMergeState(): MergeState {
  return {
    heard: new Map(),
    round: 0,
    formerRound: 0,
    sentAt: -Infinity,
    bound: undefined,
    requesters: new Set(),
    markedAt: -Infinity,
    bridgedAt: -Infinity,
    postponed: new Set(),
    expectsStateUntil: -Infinity,
  }
}

/**
 * The state of a member whose lineage has ended in a merge by committing its `yield` entry. It is kept until the member
 * moves to another lineage.
 */
export interface EndedLineage {
  /** The lineage that absorbs this one. */
  readonly to: LineageId
  /** Index of the `yield` entry, which ended this lineage and is its last committed entry. */
  readonly last: Index
  readonly at: number
  /** Earliest time at which this member asks another lineage for its snapshot again. */
  askAt: number
  /** Time since which this member has had no bond with any other lineage that has a leader. */
  aloneSince: number | undefined
  /** Whether the driver is fetching the snapshot of the lineage that this member wants to join. */
  isMoving: boolean
}

/**
 * How this member's writes could survive a move to another lineage: by merging its state, or by resubmitting logged
 * commands. The driver reports these facts.
 */
export interface Holdings {
  /** Whether the state machine can merge states. */
  readonly mergesStates: boolean
  /** Whether the state records which command made each write (its stamps). Merging states requires this. */
  readonly hasStamps: boolean
  /** Whether the member resubmits the commands of its old lineage to the lineage that it joins after a merge. */
  readonly resubmits: boolean
  /**
   * Whether the member is about to leave the group, and is first trying to get its unmerged writes into a surviving
   * lineage.
   */
  readonly isClosing: boolean
  /** The oldest log index from which the store still has all commands. */
  readonly first: Index
}
