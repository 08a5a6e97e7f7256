import { endMark } from './adding.ts'
import { edgeCount, hasEdge, tellParent } from './flows.ts'
import { endDelay, enqueue, enqueueByLifo, isLocked, postpone } from './moves.ts'
import type { QueueState } from './queue-state.ts'
import {
  type FinishedState,
  type JobBody,
  type JobMetrics,
  PIECE,
  PIECE_LENGTH,
  RefusalCode,
  type StoredJob,
  type Taker,
} from './records.ts'
import { dropJob } from './removing.ts'
import { schedulerOf } from './slots.ts'

// How workers take, hold and finish jobs.

/** The token of a caller that needs no lock. */
export const NO_TOKEN = '0'
/** Time after which a worker of a full queue asks again, ms. */
const FULL_PAUSE_MS = 500

/** A job as it was at one call. */
export type JobCopy = Readonly<StoredJob> & JobBody

/** The job for a worker, or else the time in ms for which a rate limit holds it back. */
export interface TakeReply {
  readonly job?: JobCopy
  readonly limitedFor?: number
}

export function copyOfJob(q: QueueState, job: StoredJob): JobCopy {
  return { ...job, ...q.body(job) }
}

export function isMaxed(q: QueueState): boolean {
  return q.count('active') >= Number(q.head.meta['concurrency'] ?? Infinity)
}

function isHalted(q: QueueState): boolean {
  return q.head.meta['paused'] !== undefined || isMaxed(q)
}

/** Returns the number of waiting jobs that may start now, if no rate limit holds them back. */
export function countStartable(q: QueueState): number {
  const places = Number(q.head.meta['concurrency']) - q.count('active') || Infinity
  return isHalted(q) ? 0 : Math.min(places, q.count('wait') + q.count('prioritized'))
}

/** Returns the time until the window of the rate limit ends, if it has had `max` jobs, and else 0. */
export function limitedFor(q: QueueState, max: number): number {
  const { used = 0, until = 0 } = q.head.limiter ?? {}
  return used >= max ? Math.max(0, until - q.now) : 0
}

/** The queue's rate limit replaces that of a worker. */
function limitOf(q: QueueState, own: Taker['limiter']): Taker['limiter'] {
  const { max, duration } = q.head.meta
  return max === undefined ? own : { max: Number(max), duration: Number(duration) }
}

function endDueDelays(q: QueueState): void {
  for (const job of q.upTo('delayed', q.now)) endDelay(q, job)
}

/** Starts the next job. Returns undefined if the queue has none that waits or is delayed. */
function take(q: QueueState, taker: Taker): TakeReply | undefined {
  endDueDelays(q)
  const limit = limitOf(q, taker.limiter)
  const pause = limitedFor(q, limit?.max ?? Infinity)
  if (pause > 0 || isHalted(q)) return { limitedFor: pause }
  const job = q.first('wait') ?? q.first('prioritized')
  if (job === undefined) return q.count('delayed') === 0 ? undefined : {}
  if (!q.context.mayStart()) return { limitedFor: FULL_PAUSE_MS }
  if (limit !== undefined && job.deferredFailure === undefined) {
    const window = q.head.limiter
    if (window !== undefined && window.until > q.now) window.used++
    else q.head.limiter = { used: 1, until: q.now + Math.floor(Math.abs(limit.duration)) }
  }
  if (taker.token !== NO_TOKEN) job.lock = { token: taker.token, until: q.now + taker.lockDuration, holder: taker.holder }
  if (taker.name) job.processedBy = taker.name
  job.processedOn = q.now
  job.started++
  job.isSeen = undefined
  q.place(job, 'active')
  q.emit('active', { jobId: job.id, prev: 'waiting' })
  return { job: copyOfJob(q, job) }
}

/**
 * Makes the worker's request, and one for each of its `next` tokens as far as its share of the jobs reaches. If no job is left, a
 * further reply says so, since a round trip for that would delay the jobs.
 */
export function takeSeveral(q: QueueState, taker: Taker, next: readonly string[]): TakeReply[] {
  const replies: TakeReply[] = []
  const share = countStartable(q) / (1 + q.context.caller.rivalsOf(q.name, taker.holder))
  let length = 0
  for (const token of [taker.token, ...next]) {
    const taken = take(q, { ...taker, token }) ?? {}
    replies.push(taken)
    // After a scheduler's job, the worker makes another call first.
    if (taken.job === undefined || taken.job.scheduler !== undefined) return replies
    if (replies.length >= share || (length += taken.job.data.length) >= PIECE_LENGTH) break
  }
  return countStartable(q) > 0 ? replies : [...replies, take(q, taker) ?? {}]
}

/** Names a worker's hold on an active job. */
export type Hold = readonly [uid: string, token: string]

export function holdOf({ uid, lock }: StoredJob): Hold {
  return [uid, lock?.token ?? NO_TOKEN]
}

/** Returns the job, unless the hold has ended. */
export function heldJob(q: QueueState, [uid, token]: Hold): StoredJob | undefined {
  const job = q.jobWithUid(uid)
  return job?.state === 'active' && holdOf(job)[1] === token ? job : undefined
}

/** Returns jobs that their worker has not started to the front of the queue, in their order, and refunds the rate limit. */
export function giveBack(q: QueueState, holds: readonly Hold[], limiter: Taker['limiter']): void {
  const window = q.head.limiter
  const began = (window?.until ?? Infinity) - Math.abs(limitOf(q, limiter)?.duration ?? 0)
  for (const job of holds.toReversed().flatMap((hold) => heldJob(q, hold) ?? [])) {
    if (window !== undefined && job.deferredFailure === undefined && (job.processedOn as number) >= began) window.used--
    job.lock = undefined
    job.started--
    enqueue(q, job, 'active', true)
  }
}

/** Returns whether the caller still holds the job. */
export function renewLock(q: QueueState, id: string, token: string, duration: number): boolean {
  const job = q.job(id)
  if (job?.lock === undefined || job.lock.token !== token) return false
  job.lock = { ...job.lock, until: q.now + duration }
  job.isSeen = undefined
  q.save(job)
  return true
}

/** Ends the caller's hold on an active job. The token decides, not the time: a late worker may finish until its job counts as stalled. */
function unlock(job: StoredJob, token: string): RefusalCode | undefined {
  if (token !== NO_TOKEN && job.lock?.token !== token) return job.lock === undefined ? RefusalCode.NoLock : RefusalCode.OtherLock
  if (job.state !== 'active') return RefusalCode.WrongState
  return (job.lock = undefined)
}

/** What a worker reports of a failed attempt. */
export type AttemptFailure = Partial<Record<'failedReason' | 'stacktrace', string>>

export interface JobOutcome {
  readonly state: FinishedState
  readonly fields: AttemptFailure & { readonly returnvalue?: string }
  /** The number of finished jobs that stay, their age in seconds, and how many are removed for their age at once. */
  readonly keep: { readonly count?: number; readonly age?: number; readonly limit?: number }
  readonly attempts: number | undefined
  readonly maxDataPoints: number | undefined
}

/** Finishes a job, and with `next` takes another. */
export function finish(
  q: QueueState,
  job: StoredJob,
  token: string,
  outcome: JobOutcome,
  next: Taker | undefined,
): { readonly taken: TakeReply | undefined; readonly finishedOn: number } | RefusalCode {
  const { state, attempts = 0 } = outcome
  const isCompleted = state === 'completed'
  if (isCompleted && edgeCount(job, 'unprocessed') > 0) return RefusalCode.HasPendingChildren
  if (isCompleted && edgeCount(job, 'failed') > 0) return RefusalCode.HasFailedChild
  const refusal = unlock(job, token)
  if (refusal !== undefined) return refusal
  Object.assign(job, outcome.fields, { finishedOn: q.now, made: job.made + 1 })
  if (!isCompleted) job.deferredFailure = undefined
  q.unplace(job)
  if (job.deduplicationId !== undefined) endMark(q, job.deduplicationId, job.id)
  tellParent(q, job, isCompleted)
  retain(q, job, outcome)
  const value = isCompleted ? { returnvalue: job.returnvalue } : { failedReason: job.failedReason }
  q.emit(state, { jobId: job.id, ...value, prev: 'active' })
  if (!isCompleted && job.made >= attempts) q.emit('retries-exhausted', { jobId: job.id, attemptsMade: job.made })
  if (outcome.maxDataPoints) measure(q, state, outcome.maxDataPoints)
  const taken = next && take(q, next)
  if (taken === undefined && q.count('wait') + q.count('active') + q.count('prioritized') === 0) q.emit('drained')
  return { taken, finishedOn: q.now }
}

function retain(q: QueueState, job: StoredJob, { state, keep: { count = -1, age, limit } }: JobOutcome): void {
  if (count === 0) return dropJob(q, job, 'retention')
  q.place(job, state, q.now)
  if (age !== undefined) for (const old of q.upTo(state, q.now - age * 1_000, limit)) dropJob(q, old, 'retention')
  if (count > 0) for (const old of q.upTo(state, Infinity, q.count(state) - count)) dropJob(q, old, 'retention')
}

function measure(q: QueueState, state: FinishedState, maxDataPoints: number): void {
  const metrics = q.read<JobMetrics>('metrics', state) ?? { count: 0, at: q.now, countThen: 0, points: [] }
  const minutes = Math.min(maxDataPoints, Math.floor(q.now / 60_000) - Math.floor(metrics.at / 60_000))
  if (minutes > 0) {
    const idle = Array.from({ length: minutes - 1 }, () => 0)
    metrics.points = [...idle, metrics.count - metrics.countThen, ...metrics.points].slice(0, maxDataPoints)
    Object.assign(metrics, { at: q.now, countThen: metrics.count })
  }
  metrics.count++
  q.put(q.key('metrics', state), JSON.stringify(metrics))
}

export interface Delaying {
  readonly from: number
  readonly delay: number
  readonly isAttempt: boolean
  readonly failure: AttemptFailure
}

export function delayActive(
  q: QueueState,
  job: StoredJob,
  token: string,
  how: Delaying,
  next: Taker | undefined,
): TakeReply | undefined | RefusalCode {
  const refusal = unlock(job, token)
  if (refusal !== undefined) return refusal
  Object.assign(job, how.failure, { made: job.made + Number(how.isAttempt) })
  postpone(q, job, how.from + q.context.caller.skew, how.delay)
  const taken = next && take(q, next)
  return taken?.job && taken
}

export function retryActive(q: QueueState, job: StoredJob, token: string, lifo: boolean, failure: AttemptFailure): RefusalCode | undefined {
  endDueDelays(q)
  const refusal = unlock(job, token)
  if (refusal === undefined) enqueueByLifo(q, Object.assign(job, failure, { made: job.made + 1 }), 'active', lifo)
  return refusal
}

/** Returns an active job to the front of the queue without counting an attempt. */
export function handBack(q: QueueState, job: StoredJob, token: string): { readonly limitedFor: number } | RefusalCode {
  const refusal = unlock(job, token)
  if (refusal === undefined) enqueue(q, job, 'active', true)
  else if (refusal !== RefusalCode.WrongState) return refusal
  return { limitedFor: limitedFor(q, 0) }
}

/** Lets an active job wait for one child, or for any. Returns false if there is none to wait for. */
export function awaitChildren(q: QueueState, job: StoredJob, token: string, child: string | undefined): boolean | RefusalCode {
  if (edgeCount(job, 'failed') > 0) return RefusalCode.HasFailedChild
  if (child === undefined ? edgeCount(job, 'unprocessed') === 0 : !hasEdge({ q, job }, 'unprocessed', child)) return false
  const refusal = unlock(job, token)
  if (refusal !== undefined) return refusal
  q.place(job, 'waiting-children', q.now)
  q.emit('waiting-children', { jobId: job.id, prev: 'active' })
  return true
}

/** The progress of a search for stalled jobs. */
export interface Sweep {
  readonly maxStalls: number
  readonly interval: number
  readonly after?: string
}

/**
 * Makes one step of a search for stalled jobs. A job has stalled if an earlier search has seen it, it has not been renewed since,
 * and its lock has expired. So a clock that is ahead takes no job from a worker that renews it.
 */
export function sweepStalled(q: QueueState, sweep: Sweep): { readonly ids: string[]; readonly rest: Sweep | undefined } {
  const ids: string[] = []
  if (sweep.after === undefined) {
    if ((q.head.sweepAt ?? -Infinity) > q.now || q.count('active') === 0) return { ids, rest: undefined }
    q.head.sweepAt = q.now + sweep.interval
    q.touch()
  }
  const jobs = [...q.jobs('active', { after: sweep.after }).take(PIECE)]
  const rest = jobs.length < PIECE ? undefined : { ...sweep, after: q.placeKey(jobs.at(-1) as StoredJob) }
  for (const job of jobs) {
    if (job.isSeen === undefined) q.save(Object.assign(job, { isSeen: true }))
    else if (!isLocked(q, job)) {
      const isLast = ++job.stalls > sweep.maxStalls && schedulerOf(q, job.scheduler) === undefined
      if (isLast) job.deferredFailure = 'job stalled more than allowable limit'
      requeue(q, job)
      q.emit('stalled', { jobId: job.id })
      ids.push(job.id)
    }
  }
  return { ids, rest }
}

/** Takes an active job from its worker. */
export function requeue(q: QueueState, job: StoredJob): void {
  job.lock = undefined
  q.place(job, 'wait', 0, true)
  q.emit('waiting', { jobId: job.id, prev: 'active' })
}
