// Converts between BullMQ's values and those of the rules.
import { MosaikError } from '@mosaik/core'
import type { JobJson, KeepJobs, ParentKeyOpts } from 'bullmq'
import { type NewJob, RefusalCode } from '../logic/records.ts'
import type { AttemptFailure, JobCopy, JobOutcome, TakeReply } from '../logic/working.ts'

/** What the message of a refusal names. `command` is the name of BullMQ's script. */
export interface RefusedCall {
  readonly command: string
  readonly job?: string | undefined
  readonly state?: string
  readonly parent?: string | undefined
}

/** Programs compare BullMQ's messages, and it does not export them. */
function messageOf(code: RefusalCode, { command, job, state, parent }: RefusedCall): string {
  const messages: Record<RefusalCode, string> = {
    [RefusalCode.NoJob]: `Missing key for job ${job}. ${command}`,
    [RefusalCode.NoLock]: `Missing lock for job ${job}. ${command}`,
    [RefusalCode.WrongState]: `Job ${job} is not in the ${state} state. ${command}`,
    [RefusalCode.HasPendingChildren]: `Job ${job} has pending dependencies. ${command}`,
    [RefusalCode.NoParent]: `Missing key for parent job ${parent}. ${command}`,
    [RefusalCode.OtherLock]: `Lock mismatch for job ${job}. Cmd ${command} from ${state}`,
    [RefusalCode.OtherParent]: `The parent job ${parent} cannot be replaced. ${command}`,
    [RefusalCode.IsScheduled]: `Job ${job} belongs to a job scheduler and cannot be removed directly. ${command}`,
    [RefusalCode.HasFailedChild]: `Cannot complete job ${job} because it has at least one failed child. ${command}`,
    [RefusalCode.IdTaken]: `Cannot create job scheduler iteration - job ID already exists. ${command}`,
    [RefusalCode.SlotsTaken]: `Cannot create job scheduler iteration - current and next time slots already have jobs. ${command}`,
  }
  return messages[code]
}

/** Throws BullMQ's error if a rule's result is a refusal. */
export function accepted<T>(result: T | RefusalCode, subject: RefusedCall): Exclude<T, RefusalCode> {
  if (typeof result !== 'number' || result >= 0) return result as Exclude<T, RefusalCode>
  const error = Object.assign(new Error(messageOf(result as RefusalCode, subject)), { code: result })
  throw result === RefusalCode.HasFailedChild ? Object.assign(error, { name: 'UnrecoverableError' }) : error
}

/** Returns a time or a duration as a number. Throws if it is not finite, since no job could be ordered by it. */
export function finiteTime(name: string, value: unknown): number {
  if (Number.isFinite(Number(value))) return Number(value)
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${name} is ${String(value)}; it must be a finite number of milliseconds, so check the date or the sum behind it`,
  )
}

export function newJobOf(job: JobJson, id: string | undefined, { addToWaitingChildren }: ParentKeyOpts = {}): NewJob {
  const { name, data, opts, timestamp, parent } = job
  const rule = opts.deduplication
  return {
    id: id ? String(id) : undefined,
    body: { name: String(name), data: (data ?? '{}').toWellFormed(), opts: JSON.stringify(opts) },
    timestamp: finiteTime('timestamp', timestamp),
    delay: finiteTime('delay', opts.delay ?? 0),
    priority: Number(opts.priority) || 0,
    lifo: Boolean(opts.lifo) || undefined,
    parent: parent && { ...parent, id: String(parent.id) },
    scheduler: job.repeatJobKey,
    deduplication: rule?.id ? { ...rule, id: String(rule.id), ttl: finiteTime('deduplication.ttl', rule.ttl ?? 0) } : undefined,
    waitsForChildren: addToWaitingChildren,
  }
}

export function jobJsonOf(job: JobCopy): JobJson {
  const { id, name, data, timestamp, delay, priority, processedOn, finishedOn, processedBy, parent, deduplicationId } = job
  const json = {
    ...{ id, name, data, timestamp, delay, priority, processedOn, finishedOn, processedBy, deduplicationId },
    opts: JSON.parse(job.opts) as unknown,
    progress: JSON.parse(job.progress ?? '0') as unknown,
    attemptsMade: job.made,
    attemptsStarted: job.started,
    stalledCounter: job.stalls,
    failedReason: job.failedReason,
    deferredFailure: job.deferredFailure,
    stacktrace: job.stacktrace,
    returnvalue: job.returnvalue,
    parent: parent && { ...parent },
    parentKey: parent && `${parent.queueKey}:${parent.id}`,
    repeatJobKey: job.scheduler,
    debounceId: deduplicationId,
  }
  return json as JobJson
}

/** Returns the list that BullMQ expects of a request for a job. It names no end of a delay, at which all workers would ask. */
export function nextJobReply(taken: TakeReply | undefined): unknown[] {
  if (taken === undefined) return []
  const { job, limitedFor = 0 } = taken
  return job === undefined ? [null, 0, limitedFor, 0] : [jobJsonOf(job), job.id, 0, 0]
}

export function keepOf(rule: boolean | number | KeepJobs | undefined): JobOutcome['keep'] {
  if (typeof rule === 'number') return { count: rule }
  if (typeof rule !== 'object') return { count: rule ? 0 : -1 }
  // JSON turns NaN into null, which as an age would remove every job.
  return Object.fromEntries(Object.entries({ ...rule }).filter(([, value]) => !Number.isNaN(value)))
}

export function attemptFailureOf({ failedReason, stacktrace }: Readonly<Record<string, unknown>> = {}): AttemptFailure {
  const fields = Object.entries({ failedReason, stacktrace }).filter(([, value]) => value !== undefined)
  return Object.fromEntries(fields.map(([name, value]) => [name, String(value)]))
}

/** The names in `queue.keys`. The first is empty. */
export const KEY_NAMES: readonly string[] =
  ' active wait waiting-children paused id delayed prioritized stalled-check completed failed stalled repeat limiter meta events pc marker de'.split(
    ' ',
  )

export const CURSORS = {
  processed: 'nextProcessedCursor',
  unprocessed: 'nextUnprocessedCursor',
  ignored: 'nextIgnoredCursor',
  failed: 'nextFailedCursor',
} as const

/** BullMQ recognizes a lost connection by this message, and then tries again without an `error` event. */
export function lostConnection(cause?: unknown): Error {
  return new Error('Connection is closed.', { cause })
}
