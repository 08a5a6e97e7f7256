import { reopen } from './flows.ts'
import { endDelay, enqueue, enqueueByLifo, postpone } from './moves.ts'
import type { QueueState } from './queue-state.ts'
import { type FinishedState, PIECE, RefusalCode, type StoredJob } from './records.ts'
import { sortable } from './store.ts'
import { limitedFor } from './working.ts'

// What a program changes in a job that it need not hold, and in the queue's settings.

export interface Rerun {
  readonly state: FinishedState
  readonly lifo: boolean | undefined
  readonly resetAttemptsMade?: boolean | undefined
  readonly resetAttemptsStarted?: boolean | undefined
}

export function rerun(q: QueueState, job: StoredJob, how: Rerun): RefusalCode | undefined {
  if (job.state !== how.state) return RefusalCode.WrongState
  reopen(q, job)
  if (how.resetAttemptsMade) job.made = 0
  if (how.resetAttemptsStarted) job.started = 0
  enqueueByLifo(q, job, how.state, how.lifo)
  return undefined
}

export function promote(q: QueueState, id: string): RefusalCode | undefined {
  const job = q.job(id)
  if (job?.state !== 'delayed') return RefusalCode.WrongState
  endDelay(q, job)
  return undefined
}

/** Lets the first jobs of a state wait again. Returns whether there may be more. */
export function moveToWait(q: QueueState, state: FinishedState | 'delayed', count: number, until: number | undefined): boolean {
  const jobs = q.upTo(state, until === undefined ? q.now : until + q.context.caller.skew, count)
  for (const job of jobs) {
    if (state !== 'delayed') reopen(q, job)
    enqueue(q, job, state)
  }
  return jobs.length > 0 && jobs.length >= Math.min(count, PIECE)
}

export function setDelay(q: QueueState, job: StoredJob, delay: number): RefusalCode | undefined {
  if (job.state !== 'delayed') return RefusalCode.WrongState
  postpone(q, job, q.now, delay)
  return undefined
}

export function setPriority(q: QueueState, job: StoredJob, priority: number, lifo: boolean): void {
  job.priority = priority
  q.save(job)
  if (job.state === 'wait' || job.state === 'prioritized') q.place(job, priority > 0 ? 'prioritized' : 'wait', priority, lifo)
}

export function setData(q: QueueState, job: StoredJob, data: string): void {
  q.setData(job, data)
}

export function setProgress(q: QueueState, job: StoredJob, progress: string): void {
  job.progress = progress
  q.save(job)
  q.emit('progress', { jobId: job.id, data: progress })
}

export function logKey(q: QueueState, job: StoredJob, row: number): string {
  return q.key('log', job.uid, sortable(row))
}

/** Keeps the last rows of a job's log. Returns their number. */
export function trimLog(q: QueueState, job: StoredJob, kept: number): { readonly count: number } {
  const [first, end] = job.logs ?? [0, 0]
  const from = Math.max(first, end - kept)
  if (from > first) q.clear(q.prefix('log', job.uid), logKey(q, job, from))
  job.logs = [from, end]
  q.save(job)
  return { count: end - from }
}

export function addLogRow(q: QueueState, job: StoredJob, row: string, kept: number): { readonly count: number } {
  const [first, end] = job.logs ?? [0, 0]
  q.put(logKey(q, job, end), row.toWellFormed())
  job.logs = [first, end + 1]
  return trimLog(q, job, kept)
}

/** Sets settings, and removes those that are null. Returns the number that were added or removed. */
export function setMeta(q: QueueState, values: readonly (readonly [name: string, value: string | null])[]): number {
  const { meta } = q.head
  const changes = values.filter(([name, value]) => (meta[name] ?? null) !== value)
  const count = changes.filter(([name, value]) => value === null || meta[name] === undefined).length
  for (const [name, value] of changes) {
    q.touch()
    if (value === null) delete meta[name]
    else meta[name] = value
  }
  return count
}

export function setPaused(q: QueueState, isPaused: boolean): void {
  setMeta(q, [['paused', isPaused ? '1' : null]])
  q.emit(isPaused ? 'paused' : 'resumed')
}

/** Uses up the rate limit for `ms`, or ends its window. Returns the number of windows that were open. */
export function setLimiter(q: QueueState, ms: number | undefined): number {
  const wasOpen = limitedFor(q, 0) > 0
  q.touch()
  q.head.limiter = ms === undefined ? undefined : { used: Number.MAX_SAFE_INTEGER, until: q.now + ms }
  return Number(wasOpen)
}
