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
   * Whether a peer has declined this member's request. The member then stops competing with lower-ranked requesters.
   */
  wasDeclined: boolean
  /** Whether, at the last tick, a bootstrap node or a member in the catalog had yet to respond. */
  isContactPending: boolean
}

export function initialBootstrapState(): BootstrapState {
  return { startedAt: 0, ask: undefined, granted: undefined, retryAt: 0, wasDeclined: false, isContactPending: false }
}

/** This member's progress in recovering a lineage that has lost its majority. */
export interface RecoveryState {
  /** Time since which the lineage has needed recovery. */
  since: number | undefined
  ask: RecoveryAttempt | undefined
  granted: { readonly peerId: PeerId; readonly at: number } | undefined
  /** The pending request for a peer's log entries. */
  fetching: { readonly peerId: PeerId; readonly previous: Cursor; readonly at: number } | undefined
  /**
   * Number of requests for log entries that have timed out. Each one doubles the timeout, since a frame may take longer
   * on a slow link.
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
  /** Whether the driver is fetching the offered state. */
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
   * Set while this lineage has promised to absorb another: when this leader first saw the promise, and for how many ms
   * it keeps repeating its offer.
   */
  bound: { readonly at: number; readonly offerMs: number } | undefined
  /** Members of other lineages that are waiting for a snapshot of this one. */
  readonly requesters: Set<PeerId>
  /** When this member last triggered a snapshot for `requesters`. */
  markedAt: number
  /** When this follower last requested leadership because it reaches members that the leader cannot. */
  bridgedAt: number
  /** The other lineages with which a merge is postponed until members are upgraded. A subset of the keys of `heard`. */
  readonly postponed: Set<LineageId>
  /**
   * Time until which this leader refuses commands that are resubmitted from an absorbed lineage, because it expects
   * that lineage to contribute its whole state instead.
   */
  expectsStateUntil: number
}

export interface KnownLineage {
  /** The peer that relays messages to that lineage: one of its members, or a follower that is bonded with one. */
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
  /** Index of the `yield` entry, the last of this lineage. */
  readonly last: Index
  readonly at: number
  /** Earliest time at which this member asks another lineage for its snapshot again. */
  askAt: number
  /** Time since which this member has had no bond with any other lineage that has a leader. */
  aloneSince: number | undefined
  /** Whether the driver is fetching the state of another lineage. */
  isMoving: boolean
}

/**
 * What this member could carry over to another lineage in a merge (its state or its commands), as reported by the
 * driver.
 */
export interface Holdings {
  /** Whether the state machine can merge states. */
  readonly mergesStates: boolean
  /** Whether the state records which command made each write (its stamps). Merging states requires this. */
  readonly hasStamps: boolean
  /** Whether the member resubmits the commands of its old lineage to the lineage that it joins after a merge. */
  readonly resubmits: boolean
  /** Whether the member is about to leave the group, and is first handing over as many of its writes as it can. */
  readonly isClosing: boolean
  /** The oldest log index from which the store still has all commands. */
  readonly first: Index
}
