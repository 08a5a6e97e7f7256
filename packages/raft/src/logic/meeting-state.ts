import type { PeerId } from '@mosaik/core'
import type { LineageId } from './types.ts'

/** Other histories that are known at once; beyond it the one that was silent longest is forgotten until it is heard again. */
export const MAX_HEARD = 64

/** What this member knows of other histories just now. None of it is stored, and none of it is kept for longer than a few seconds. */
export interface Meeting {
  /** Histories that have been heard lately, the newest last. */
  readonly heard: Map<LineageId, Heard>
  /** Names what this leader says in a period; an offer is accepted only as an answer to one of the last two periods. */
  round: number
  formerRound: number
  spokeAt: number
  /** Since when this leader has known that its history is bound, and for how long it offers to take the other one in. */
  bound: { readonly at: number; readonly patience: number } | undefined
  /** Members of ended histories that wait for a snapshot of this one. */
  readonly askers: Set<PeerId>
  /** When a snapshot was last wanted for them. */
  markedAt: number
  /** When this follower last asked to lead because it reaches members that the leader does not. */
  bridgedAt: number
  /** Lineages in `heard` with which a merge waits for an upgrade. */
  readonly postponed: Set<LineageId>
  /** Until when this leader refuses commands that are proposed again, because the state of their lineage is expected. */
  expectsStateUntil: number
}

export interface Heard {
  /** The member that carries messages there: one of the other history, or a follower that is bonded with one. */
  readonly via: PeerId
  readonly at: number
  /** The newest round of the other history's leader; 0 before it has said anything. */
  readonly round: number
}

export function noMeeting(): Meeting {
  return {
    heard: new Map(),
    round: 0,
    formerRound: 0,
    spokeAt: -Infinity,
    bound: undefined,
    askers: new Set(),
    markedAt: -Infinity,
    bridgedAt: -Infinity,
    postponed: new Set(),
    expectsStateUntil: -Infinity,
  }
}
