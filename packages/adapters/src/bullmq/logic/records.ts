// The records of a queue. They are stored data, which docs/protocol/bullmq.md describes. A rule changes a record in place, so
// that it keeps the fields of later releases.

/** The version of the layout. A release refuses a queue with a greater one. */
export const FORMAT = 1
/** The size of a piece. `rules.ts` defines the term. */
export const PIECE = 250
/** The length of the data from which a piece takes no further job. */
export const PIECE_LENGTH: number = 1024 * 1024

export const STATES = ['active', 'delayed', 'completed', 'wait', 'prioritized', 'failed', 'waiting-children'] as const
export type QueuedState = (typeof STATES)[number]
export type FinishedState = 'completed' | 'failed'

/** Returns the state that BullMQ means by a name. No job is in its state `paused`. */
export function stateNamed(name: string): QueuedState | undefined {
  return name === 'waiting' ? 'wait' : STATES.find((state) => state === name)
}

/** An *edge* leads from a parent to a child. Its kind says what the parent knows of that child. */
export const EDGE_KINDS = ['processed', 'ignored', 'failed', 'unprocessed'] as const
export type EdgeKind = (typeof EDGE_KINDS)[number]

/** BullMQ's error codes. */
export const RefusalCode = {
  NoJob: -1,
  NoLock: -2,
  WrongState: -3,
  HasPendingChildren: -4,
  NoParent: -5,
  OtherLock: -6,
  OtherParent: -7,
  IsScheduled: -8,
  HasFailedChild: -9,
  IdTaken: -10,
  SlotsTaken: -11,
} as const
export type RefusalCode = (typeof RefusalCode)[keyof typeof RefusalCode]

/** A worker that asks for a job. */
export interface Taker {
  readonly token: string
  readonly holder: string
  readonly name: string | undefined
  readonly lockDuration: number
  readonly limiter: { readonly max: number; readonly duration: number } | undefined
}

/** The one entry of a queue that every transaction reads, and that every write changes. */
export interface QueueHead {
  format: number
  /** The id of the last write. */
  write: string
  /** A counter that orders jobs and events. */
  turn: number
  /** The last generated id of a job. */
  lastId: number
  counts: Partial<Record<QueuedState, number>>
  /** BullMQ's settings of the queue. */
  meta: Record<string, string>
  /** The number of stored events, and the time of the last one. */
  events: number
  eventAt: number
  /** The size of the stored events, and the turn at which it is measured again, since release 0.7 does not update it. */
  eventSize?: { bytes: number; until: number } | undefined
  /** The id of the last event that was removed. */
  trimmed?: string
  /** The present window of the rate limit. */
  limiter?: { used: number; until: number } | undefined
  /** Only release 0.7 reads and writes this. */
  offer?: unknown
  /** The time of the next search for stalled jobs. */
  sweepAt?: number
  /** Ranges of keys that were too large to remove in one step. */
  trash?: (readonly [prefix: string, before: string | null])[] | undefined
  /** The progress of the repair after a merge. */
  repair?: { pass: number; after?: string } | undefined
}

/** BullMQ's reference to a parent, with its flags for a failure of the child. */
export interface ParentKeys {
  readonly id: string
  readonly queueKey: string
  /** Fail, continue, ignore the dependency, or remove the dependency. */
  readonly fpof?: boolean
  readonly cpof?: boolean
  readonly idof?: boolean
  readonly rdof?: boolean
}

/** The part of a job that its moves do not change. `data` and `opts` are JSON. */
export interface JobBody {
  readonly name: string
  readonly data: string
  readonly opts: string
}

export interface StoredJob {
  id: string
  /** Unlike `id`, this is unique even among the lineages of a database. */
  readonly uid: string
  state?: QueuedState | undefined
  /** The order within the state: first by `at`, which is a time or a priority, and then by `turn`. */
  at: number
  turn: number
  timestamp: number
  delay: number
  priority: number
  made: number
  started: number
  stalls: number
  /** `holder` names the backend that has taken the job. */
  lock?: { token: string; until: number; holder: string } | undefined
  /** Whether a search for stalled jobs has seen the job since its lock was last renewed. */
  isSeen?: true | undefined
  processedOn?: number | undefined
  finishedOn?: number | undefined
  processedBy?: string
  progress?: string
  failedReason?: string | undefined
  stacktrace?: string
  returnvalue?: string | undefined
  /** The reason with which the next worker must fail the job. */
  deferredFailure?: string | undefined
  parent?: ParentKeys | undefined
  parentUid?: string | undefined
  scheduler?: string | undefined
  deduplicationId?: string | undefined
  /** The numbers of the first row of the log, and of the next one. */
  logs?: readonly [first: number, end: number]
  edges?: Partial<Record<EdgeKind, number>> | undefined
}

export interface Deduplication {
  readonly id: string
  readonly ttl?: number
  readonly extend?: boolean
  readonly replace?: boolean
  readonly keepLastIfActive?: boolean
  readonly reschedule?: boolean
}

/** A job that is to be added. */
export interface NewJob {
  readonly id?: string | undefined
  readonly body: JobBody
  readonly timestamp: number
  /** What must be added to `timestamp` for the time of the rules. See `Caller`. */
  readonly skew?: number
  readonly delay: number
  readonly priority: number
  readonly lifo?: boolean | undefined
  readonly parent?: ParentKeys | undefined
  readonly scheduler?: string | undefined
  readonly deduplication?: Deduplication | undefined
  readonly waitsForChildren?: boolean | undefined
}

/** Says which job stands for a deduplication id. Without `until`, it lasts as long as that job. */
export interface DeduplicationMark {
  id: string
  until?: number | undefined
}

export interface Scheduler {
  readonly id: string
  /** The time of its upcoming job. */
  next: number
  /** BullMQ's description of it. */
  fields: Record<string, string>
}

/** The number of finished jobs of one state, in all and for each minute, the newest first. */
export interface JobMetrics {
  count: number
  at: number
  countThen: number
  points: number[]
}
