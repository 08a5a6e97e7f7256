import type { PeerId } from '@mosaik/core'
import type { FoundingAnswer } from './messages.ts'
import type { Cursor, LineageId } from './types.ts'

/** Where a lineage that has lost its majority stands, on this node. */
export interface Recovery {
  /** Since when no majority of the voters has had a bond. */
  since: number | undefined
  ask: RecoveryAsk | undefined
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

interface RecoveryAsk {
  readonly lineageToBe: LineageId
  readonly at: number
  readonly asked: readonly PeerId[]
  readonly answers: Map<PeerId, FoundingAnswer>
}

export function noRecovery(): Recovery {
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
