import type { PeerId } from '@mosaik/core'
import type { HelloMessage } from './messages.ts'
import { Progress, type WindowLimits } from './progress.ts'
import type { LineageId, MemberId, Term } from './types.ts'

/** What a member announces with the heartbeats of a bond. */
export interface PeerStatus {
  readonly version: number
  /** Whether its state has stamps. Default false. */
  readonly hasStamps?: boolean
  /** Its `quorum` option. Default 1. */
  readonly quorum?: number
}

/** What a hello said, and under which lineage. */
export interface Introduction extends HelloMessage {
  readonly lineage: LineageId | undefined
  readonly term: Term
}

/** A member with whom there is a bond. A new bond makes a new peer. */
export class Peer {
  readonly id: MemberId
  /** When the bond came up. */
  readonly since: number
  /** An earlier life of the same peer had a vote when it came: it is no newcomer. */
  readonly isReturning: boolean
  /** When it last said something of the own lineage. */
  lastContactAt: number
  introduction: Introduction | undefined
  /** While this node leads. */
  progress: Progress | undefined
  /** The highest read round it has confirmed in this leadership. */
  readRound = 0
  /** It goes by the bond now, instead of heartbeats. */
  isQuiescent = false
  /** When it announced that it leaves. */
  leavingSince: number | undefined
  /** This member's last index when the peer announced that it leaves. */
  leavingIndex = 0
  /** Whether this leader has told it that it may leave. */
  isReleased = false
  /** Whether this leader awaits a sign of life from it. */
  isProbed = false
  /** The absent voters that it has reported, with the last contact in this member's ticked time. */
  readonly reports: Map<PeerId, Pick<Absence, 'incarnation' | 'since' | 'isForGood'>> = new Map()
  /** Since when it has said that it is of this history and has no leader. */
  leaderlessSince: number | undefined
  /** Protocol version that it has announced; 1 until then, and for members that announce none. */
  version = 1
  /** Whether it has announced that its state has stamps. */
  hasStamps = false
  /** When a snapshot was last offered to it. */
  offeredAt: number = -Infinity

  constructor(id: MemberId, now: number, isReturning = false) {
    this.id = id
    this.since = now
    this.isReturning = isReturning
    this.lastContactAt = now
  }

  get isLeaving(): boolean {
    return this.leavingSince !== undefined
  }

  /** Whether it is a voter or could become one: it has introduced itself, and not as an observer. */
  get mayVote(): boolean {
    return this.introduction !== undefined && this.introduction.preference !== 'observer'
  }

  /** Whether it has been here for less than `delay`. */
  isNewcomer(now: number, delay: number): boolean {
    return !this.isReturning && now - this.since < delay
  }

  /** Begin to feed it: with an empty window, from `next` on. */
  startReplication(next: number, window: WindowLimits): void {
    this.progress = new Progress(next, window)
    this.readRound = 0
    this.isProbed = true
    this.offeredAt = -Infinity
  }
}

/** A voter without a bond. */
export interface Absence {
  readonly incarnation: string
  /** When this member first missed the voter, in ticked time. */
  readonly notedAt: number
  /** When the voter was last in contact, in ticked time. */
  since: number
  /** Whether a member saw the contact end. Otherwise `since` is only when this member first missed the voter. */
  isWitnessed: boolean
  /** Whether there is proof that this incarnation will not return. */
  isForGood: boolean
  /** Whether it said goodbye to this member. */
  hasLeft: boolean
}
