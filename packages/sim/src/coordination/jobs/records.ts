import type { WorkQueueWriter } from '@mosaik/node'
import type { Holding } from '../harness/holdings.ts'
import type { CoordinationMember } from '../harness/member.ts'

/** The first wait after a handler threw, in ms. It doubles with each attempt. */
export const BACKOFF_MS = 700
/** The time by which a handler postpones its job, in ms. */
export const POSTPONE_MS = 400
/** The period of the schedule, in ms. */
export const EVERY_MS = 6_000
/** The `attempts` of a scheduled job. */
export const SCHEDULED_ATTEMPTS = 3

/** The data of a job, which tells its handler what to do. */
export interface JobScript {
  readonly ms: number
  /** Number of the first attempts that throw. */
  readonly failures: number
  readonly isFatal: boolean
  readonly isScheduled: boolean
  /** Whether the handler does what the operator has passed to `KindWorkload.sabotage`. */
  readonly isHarmful?: boolean
}

/** A job's result is the number of the run that returned it. */
export type ScriptQueue = WorkQueueWriter<JobScript, number>
export type JobsMember = CoordinationMember<ScriptQueue>

/** What the clients and the handlers know of one job. All times are virtual ms, and `Infinity` means not yet. */
export interface JobRecord {
  readonly id: string
  readonly options: {
    readonly attempts: number
    readonly priority: number
    readonly delay: number
    readonly key?: string
    readonly at?: number
  }
  /** The first call of `add`, and its first return. */
  readonly calledAt: number
  addedAt: number
  /** Number of calls of `add`. */
  adds: number
  /** The first call of `remove`, and its return. */
  removingAt: number
  removedAt: number
  /** Number of calls of `retry`. */
  retries: number
  /** The first time at which a member showed the job as completed. */
  completedAt: number
  /** For each lineage, the job's result. */
  readonly results: Map<string | undefined, number | undefined>
  readonly runs: JobRun[]
}

/** One call of a handler. */
export interface JobRun extends Holding {
  readonly number: number
  readonly member: JobsMember
  readonly job: JobRecord
  readonly attempt: number
  readonly lineage: string | undefined
  readonly at: number
  endedAt: number
  /** `aborted` if the signal had aborted when the handler ended. */
  outcome: 'running' | 'returned' | 'threw' | 'fatal' | 'postponed' | 'aborted'
}

export function createJobRecord(id: string, options: JobRecord['options'], calledAt: number): JobRecord {
  const times = { calledAt, addedAt: Infinity, removingAt: Infinity, removedAt: Infinity, completedAt: Infinity }
  return { id, options, ...times, adds: 0, retries: 0, results: new Map(), runs: [] }
}
