import type { QueueState } from './queue-state.ts'
import type { QueuedState, StoredJob } from './records.ts'

// The moves that several rules share.

/** Lets a job wait for a worker, ahead of the others of its priority or behind them. */
export function enqueue(q: QueueState, job: StoredJob, previous: QueuedState | undefined, isAhead: boolean = false): void {
  q.place(job, job.priority > 0 ? 'prioritized' : 'wait', job.priority, isAhead)
  q.emit('waiting', { jobId: job.id, prev: previous })
}

/** Like `enqueue`, for BullMQ's option `lifo`, which counts only without a priority. */
export function enqueueByLifo(q: QueueState, job: StoredJob, previous: QueuedState | undefined, lifo: boolean | undefined): void {
  enqueue(q, job, previous, lifo === true && job.priority === 0)
}

export function postpone(q: QueueState, job: StoredJob, from: number, delay: number): void {
  job.delay = delay
  q.place(job, 'delayed', from + Math.max(0, delay))
  q.emit('delayed', { jobId: job.id, delay: job.at })
}

export function endDelay(q: QueueState, job: StoredJob): void {
  job.delay = 0
  enqueue(q, job, 'delayed')
}

export function isLocked(q: QueueState, job: StoredJob): boolean {
  return job.lock !== undefined && job.lock.until > q.now
}

export function hasFinished({ state }: StoredJob): boolean {
  return state === 'completed' || state === 'failed'
}
