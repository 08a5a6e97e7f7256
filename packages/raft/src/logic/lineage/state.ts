import type { PeerId } from '@mosaik/core'
import type { BootstrapResponse } from '../messages.ts'
import type { Cursor, Index, LineageId } from '../types.ts'

/** Where a lineage that has lost its majority stands, on this node. */
export interface RecoveryState {
  /** Since when no majority of the voters has had a bond. */
  since: number | undefined
  ask: RecoveryAttempt | undefined
  granted: { readonly peerId: PeerId; readonly at: number } | undefined
  /** From whom entries are fetched. */
  fetching: { readonly peerId: PeerId; readonly previous: Cursor; readonly at: number } | undefined
  /** Requests for entries that have timed out. Each doubles the timeout, since a frame may need longer on a narrow link. */
  lateFetches: number
  /** Whose log contradicts what somebody knows to be committed. */
  readonly contradicted: Set<PeerId>
  /** The operator has said that missing voters will not return. */
  isForced: boolean
  retryAt: number
  /** Set while this member is bonded with a living lineage, which it would rather join. */
  rejoin?: Rejoin | undefined
}

interface Rejoin {
  /** When that lineage may be asked for its state again. */
  askAt: number
  /** Until when this member waits for an offer instead of founding a child. */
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

/** Other histories that are known at once; beyond it the one that was silent longest is forgotten until it is heard again. */
export const MAX_KNOWN_LINEAGES = 64

/** What this member knows of other histories just now. None of it is stored, and none of it is kept for longer than a few seconds. */
export interface MergeState {
  /** Histories that have been heard lately, the newest last. */
  readonly heard: Map<LineageId, KnownLineage>
  /** Names what this leader says in a period; an offer is accepted only as an answer to one of the last two periods. */
  round: number
  formerRound: number
  sentAt: number
  /** Since when this leader has known that its history is bound, and for how long it offers to take the other one in. */
  bound: { readonly at: number; readonly offerMs: number } | undefined
  /** Members of ended histories that wait for a snapshot of this one. */
  readonly requesters: Set<PeerId>
  /** When a snapshot was last wanted for them. */
  markedAt: number
  /** When this follower last asked to lead because it reaches members that the leader does not. */
  bridgedAt: number
  /** Lineages in `heard` with which a merge waits for an upgrade. */
  readonly postponed: Set<LineageId>
  /** Until when this leader refuses commands that are proposed again, because the state of their lineage is expected. */
  expectsStateUntil: number
}

export interface KnownLineage {
  /** The member that carries messages there: one of the other history, or a follower that is bonded with one. */
  readonly via: PeerId
  readonly at: number
  /** The newest round of the other history's leader; 0 before it has said anything. */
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

/** How far a node without a lineage has come. */
export interface BootstrapState {
  /** When it joined the group, or was no longer an observer. */
  startedAt: number
  /** The own question to the others. */
  ask:
    | { readonly lineageToBe: LineageId; readonly at: number; readonly asked: readonly PeerId[]; readonly answers: Map<PeerId, boolean> }
    | undefined
  /** Whom this node has promised to follow. */
  granted: { readonly peerId: PeerId; readonly at: number } | undefined
  retryAt: number
  /** Somebody has declined: from now on it does not insist on founding itself. */
  wasDeclined: boolean
  /** As of the last tick: whether a bootstrap node or a member in the catalog has not answered. */
  isContactPending: boolean
}

export function initialBootstrapState(): BootstrapState {
  return { startedAt: 0, ask: undefined, granted: undefined, retryAt: 0, wasDeclined: false, isContactPending: false }
}

/** A history that has committed its end, on a member that still has all of it. */
export interface EndedLineage {
  /** The history that takes it in. */
  readonly to: LineageId
  /** Its last entry. */
  readonly last: Index
  readonly at: number
  /** When a living history may be asked for its state (again). */
  askAt: number
  /** Since when no member of a living history has been bonded. */
  aloneSince: number | undefined
  /** The driver is fetching the state of another history. */
  isMoving: boolean
}

/** What this member could hand over to another lineage. */
export interface Holdings {
  /** Whether its machine can merge states. */
  readonly mergesStates: boolean
  /** Whether its state has stamps. */
  readonly hasStamps: boolean
  /** Whether it proposes the commands of an ended lineage again. */
  readonly resubmits: boolean
  /** Whether it is about to leave, and hands over what it can before that. */
  readonly isClosing: boolean
  /** Index from which on its store has the commands that made its state. */
  readonly first: Index
}
