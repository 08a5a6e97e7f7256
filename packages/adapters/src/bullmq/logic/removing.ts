import { removeMark, takeSuccessor } from './adding.ts'
import { edgesOf, jobWithKey, isFree, type JobInQueue, parentOf, removeEdge } from './flows.ts'
import { isLocked } from './moves.ts'
import type { QueueState } from './queue-state.ts'
import { EDGE_KINDS, PIECE, RefusalCode, type QueuedState, STATES, type StoredJob } from './records.ts'
import { isUpcoming } from './slots.ts'

/** Why a job is removed. `retention` leaves its deduplication mark, and `bulk` takes a parent in its queue with the last child. */
type Cause = 'call' | 'retention' | 'bulk'

/** Stops a parent from waiting for a job. Returns whether it did wait. */
export function detach(q: QueueState, job: StoredJob, parent: JobInQueue | undefined, cause: Cause = 'call'): boolean {
  if (parent === undefined || !removeEdge(parent, 'unprocessed', q.jobKey(job))) return false
  if (!isFree(parent)) return true
  if (cause === 'bulk' && parent.q === q) dropJob(q, parent.job, cause)
  else parent.q.place(parent.job, 'wait', 0, true)
  if (cause !== 'bulk') parent.q.emit('waiting', { jobId: parent.job.id, prev: 'waiting-children' })
  return true
}

/** Removes a job without an event. */
export function dropJob(q: QueueState, job: StoredJob, cause: Cause): void {
  if (q.jobWithUid(job.uid) === undefined) return
  detach(q, job, parentOf(q, job), cause)
  if (cause !== 'retention' && removeMark(q, job.deduplicationId, job.id)) takeSuccessor(q, job.deduplicationId as string)
  q.delete(job)
}

function childrenOf(parent: JobInQueue, which: 'all' | 'pending'): JobInQueue[] {
  const kinds = which === 'all' ? EDGE_KINDS : (['unprocessed'] as const)
  return kinds.flatMap((kind) => [...edgesOf(parent, kind)]).flatMap(([key]) => jobWithKey(parent.q, key) ?? [])
}

function isTreeLocked(root: JobInQueue): boolean {
  return isLocked(root.q, root.job) || childrenOf(root, 'pending').some(isTreeLocked)
}

function removeTree(root: JobInQueue, children: 'none' | 'all' | 'pending'): void {
  const { q, job } = root
  if (q.jobWithUid(job.uid) === undefined || (children === 'pending' && (isLocked(q, job) || job.state === 'failed'))) return
  detach(q, job, parentOf(q, job))
  if (children !== 'none') for (const child of childrenOf(root, children)) removeTree(child, children)
  const previous = job.state
  dropJob(q, job, 'call')
  q.emit('removed', { jobId: job.id, prev: previous })
}

/** Returns 0 if a worker holds the job or one of those children, and else 1. */
export function removeJob(q: QueueState, id: string, withChildren: boolean): 0 | 1 | RefusalCode {
  const job = q.job(id)
  if (job === undefined) return 1
  if (isUpcoming(q, job)) return RefusalCode.IsScheduled
  if (withChildren ? isTreeLocked({ q, job }) : isLocked(q, job)) return 0
  removeTree({ q, job }, withChildren ? 'all' : 'none')
  return 1
}

export function removePendingChildren(q: QueueState, job: StoredJob): void {
  for (const child of childrenOf({ q, job }, 'pending')) removeTree(child, 'pending')
}

export function removeDependency(q: QueueState, job: StoredJob, parentKey: string | undefined): boolean | RefusalCode {
  const parent = parentKey === undefined ? undefined : jobWithKey(q, parentKey)
  if (parent === undefined) return RefusalCode.NoParent
  if (!detach(q, job, parent)) return false
  job.parent = job.parentUid = undefined
  q.save(job)
  return true
}

/** The progress of a removal that takes several steps. It spares the jobs that have entered their state after it began. */
export interface Purge {
  /** The states that remain, and the place in the first up to which it is done. */
  readonly states: readonly QueuedState[]
  readonly after?: string | undefined
  /** The number of jobs that it may still look at. */
  readonly left: number
  /** It removes only jobs that are at least this old. */
  readonly until: number
  readonly lastTurn?: number
}

/** Makes one step of `drain` or `clean`. Returns the ids of the removed jobs, and what remains to be done. */
export function purge(q: QueueState, progress: Purge): { readonly ids: string[]; readonly rest: Purge | undefined } {
  const { until, lastTurn = q.head.turn } = progress
  let { after, left } = progress
  let budget = PIECE
  const ids: string[] = []
  for (const [i, state] of progress.states.entries()) {
    const isTimed = state === 'completed' || state === 'failed' || state === 'waiting-children'
    const skew = state === 'waiting-children' ? 0 : q.context.caller.skew
    for (const job of q.jobs(state, { after })) {
      if (left === 0 || (isTimed && job.at > until + skew) || (state === 'wait' && job.turn > lastTurn)) break
      if (budget-- === 0) return { ids, rest: { states: progress.states.slice(i), after, left, until, lastTurn } }
      left--
      after = q.placeKey(job)
      const time = state === 'prioritized' ? job.timestamp : (job.processedOn ?? job.timestamp)
      if (Math.abs(job.turn) > lastTurn || (!isTimed && (time > until || isLocked(q, job) || isUpcoming(q, job)))) continue
      ids.push(job.id)
      dropJob(q, job, 'bulk')
    }
    after = undefined
  }
  return { ids, rest: undefined }
}

/** Makes one step of removing the whole queue. */
export function obliterate(q: QueueState, force: boolean, count: number): 'done' | 'more' | 'not paused' | 'active' {
  if (q.head.meta['paused'] === undefined) return 'not paused'
  if (!force && q.count('active') > 0) return 'active'
  const jobs = STATES.values().flatMap((state) => q.jobs(state))
  const piece = [...jobs.take(Math.max(1, Math.min(count, PIECE)))]
  for (const job of piece) dropJob(q, job, 'bulk')
  // The last step must see all entries, so it changes nothing else.
  return !q.isWritten && q.erase() ? 'done' : 'more'
}
