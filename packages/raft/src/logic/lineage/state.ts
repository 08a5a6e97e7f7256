import type { PeerId } from '@mosaik/core'
import type { BootstrapResponse } from '../messages.ts'
import type { Cursor, Index, LineageId } from '../types.ts'

/**
 * The progress of a member's attempt to start the group, by creating a lineage (a history of the group). It applies
 * while the member belongs to no lineage.
 */
export interface BootstrapState {
  /** When this member joined the group, or stopped being an observer. */
  startedAt: number
  /**
   * This member's pending request to start the group, or undefined if there is none. A member needs its peers' consent
   * before it creates a lineage (a history of the group). `asked` lists the peers that it has asked, and `answers`
   * holds their responses so far.
   */
  ask:
    | { readonly lineageToBe: LineageId; readonly at: number; readonly asked: readonly PeerId[]; readonly answers: Map<PeerId, boolean> }
    | undefined
  /** The peer whose bootstrap request this member has granted. */
  granted: { readonly peerId: PeerId; readonly at: number } | undefined
  retryAt: number
  /**
   * Whether a peer has declined this member's request to create the group's first lineage (a bootstrap request).
   *
   * This decides how the member answers the same request from a peer that is less suited, for example one without a
   * disk. At first the member declines, because it wants to start the group itself. Once its own request has been
   * declined, it lets such a peer go ahead.
   */
  wasDeclined: boolean
  /**
   * Whether, at the last tick, this node was still trying to reach a peer that may know an existing lineage of the
   * group. Such peers are the bootstrap nodes and the group members that discovery has found.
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
   * Peers whose logs this member ignores while it recovers from a lost majority. A peer is added if its log conflicts
   * with committed entries, or if it never responded.
   */
  readonly contradicted: Set<PeerId>
  /** Whether an operator has declared that the missing voters will not return. */
  isForced: boolean
  retryAt: number
  /**
   * This member's attempt to recover from a lost majority by joining another lineage. It is set while this member is
   * connected to a member of another lineage that has a leader.
   *
   * The other way to recover is to start a new (child) lineage that continues this member's own log.
   */
  rejoin?: Rejoin | undefined
}

interface Rejoin {
  /** Earliest time at which this member repeats its request for a snapshot of the lineage that it wants to join. */
  askAt: number
  /**
   * Time until which this member waits for the lineage that it wants to join to offer a snapshot. If no offer has
   * arrived by then, the member may recover from its lost majority without that lineage. It does so by starting a new
   * (child) lineage that continues its own log.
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
   * The random nonce that this leader currently sends in `merge` messages. When another lineage offers to absorb this
   * one, its offer must echo this nonce or the previous one (`formerRound`). Any other offer is stale.
   */
  round: number
  formerRound: number
  sentAt: number
  /**
   * The timing of this leader's offer to absorb another lineage. Undefined if no such merge is promised.
   *
   * The leader first commits a log entry that promises the merge. It then offers the merge to the other lineage for a
   * limited time.
   * - `at` is when this leader first saw that entry committed.
   * - `offerMs` is how long it keeps offering, counted from `at`.
   */
  bound: { readonly at: number; readonly offerMs: number } | undefined
  /** Members of other lineages that are waiting for a snapshot of this one. */
  readonly requesters: Set<PeerId>
  /**
   * The time at which this member last asked the group to take a snapshot for a merge. Members of another lineage need
   * a snapshot in order to join this one.
   */
  markedAt: number
  /**
   * When this follower last asked to become the leader. A follower asks for that if it is connected to members that the
   * current leader cannot reach.
   */
  bridgedAt: number
  /** The keys of `heard` whose voters do not allow this lineage's level. */
  readonly older: Set<LineageId>
}

export interface KnownLineage {
  /**
   * The peer through which messages reach the other lineage. It is either a member of that lineage, or a follower in
   * this lineage that is connected to such a member.
   */
  readonly via: PeerId
  readonly at: number
  /**
   * The latest nonce that the other lineage's leader has sent in a `merge` message, or 0 if none has arrived. This
   * member echoes the nonce in its own `merge` messages to that leader, to prove that they are recent.
   */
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
    older: new Set(),
  }
}

/**
 * What a member tracks after its lineage has ended in a merge, until the member moves to another lineage. A lineage
 * ends by committing a `yield` log entry, which names the lineage that absorbs it.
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
  /** Whether this member is currently fetching the snapshot of the lineage that it wants to join. */
  isMoving: boolean
}

/**
 * Describes whether a member can carry its writes over to another lineage. There are two ways: it can merge its state
 * into that lineage, or resubmit the commands in its log. The driver reports this information to the Raft core.
 */
export interface Holdings {
  /** Whether the state machine can merge states. */
  readonly mergesStates: boolean
  /**
   * Whether the state records, for each write, the id of the command that made it. These ids are called stamps. Two
   * states cannot be merged without them.
   */
  readonly hasStamps: boolean
  /** The level of the state. Default 0. */
  readonly level?: number
  /** Whether the member resubmits the commands of its old lineage to the lineage that it joins after a merge. */
  readonly resubmits: boolean
  /**
   * Whether the member is about to leave the group. It may still hold writes that have not been merged yet. Before it
   * leaves, it tries to hand those writes to a lineage that will continue.
   */
  readonly isClosing: boolean
  /** The oldest log index from which the store still has all commands. */
  readonly first: Index
}
