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
   * Whether a peer has declined this member's bootstrap request. From then on, this member's higher rank is no longer a
   * reason to refuse other members' requests.
   */
  wasDeclined: boolean
  /**
   * Whether this node was still waiting for a first response at the last tick. It waits for bootstrap nodes and for
   * group members listed in the catalog, because these may already have a lineage.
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
  /**
   * The pending request for a peer's log entries. It asks for the entries after position `previous`, and was sent at
   * time `at`.
   */
  fetching: { readonly peerId: PeerId; readonly previous: Cursor; readonly at: number } | undefined
  /**
   * Number of requests for a peer's log entries that have timed out in this recovery. Each one doubles the next
   * request's timeout, because the link may be slow.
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
   * This member's attempt to join another lineage instead of creating a child lineage. Set while it has a bond with a
   * member of another lineage that has a leader.
   */
  rejoin?: Rejoin | undefined
}

interface Rejoin {
  /** Earliest time at which this member asks the other lineage for its snapshot again. */
  askAt: number
  /** Deadline for the other lineage to offer its snapshot. Until then, this member does not create a child lineage. */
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
 * Maximum number of other lineages that a member tracks. When one more appears, the member forgets the lineage with the
 * oldest contact. That lineage is tracked again when it sends a message.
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
   * The random nonce that this leader currently sends in `merge` messages. It lets the leader recognize stale offers to
   * absorb this lineage. A valid offer must echo this nonce or the previous one (`formerRound`).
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
   * When this follower last asked to become the leader. It does so if it is bonded with members that the leader cannot
   * reach.
   */
  bridgedAt: number
  /**
   * The other lineages whose merge with this one is postponed until members run a newer version. Only lineages with
   * recent messages (the keys of `heard`) are listed.
   */
  readonly postponed: Set<LineageId>
  /**
   * Deadline for an absorbed lineage to send its whole state. Until then, this leader refuses individual commands that
   * are resubmitted from that lineage.
   */
  expectsStateUntil: number
}

export interface KnownLineage {
  /**
   * The peer through which messages reach the other lineage. It is either a member of that lineage, or a follower in
   * this lineage that has a bond with such a member.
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
 * What a member tracks after its lineage has ended in a merge, until it moves to another lineage. A lineage ends when
 * it commits its `yield` entry.
 */
export interface EndedLineage {
  /** The lineage that absorbs this one. */
  readonly to: LineageId
  /** Index of the `yield` entry, which ended this lineage and is its last committed entry. */
  readonly last: Index
  readonly at: number
  /** Earliest time at which this member asks another lineage for its snapshot again. */
  askAt: number
  /** Time since which no other lineage with a leader has been reachable. Undefined while one is reachable. */
  aloneSince: number | undefined
  /** Whether the driver is fetching the snapshot of the lineage that this member wants to join. */
  isMoving: boolean
}

/**
 * Describes a member's ability to carry its writes over to another lineage. A member can do so by merging its state, or
 * by resubmitting logged commands. The driver reports these facts.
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
