import { enqueueByLifo, postpone } from './moves.ts'
import type { QueueState } from './queue-state.ts'
import type { EdgeKind, ParentKeys, StoredJob } from './records.ts'
import { partsOfKey } from './store.ts'

// How parents and their children affect each other.

/** A job of any queue. */
export interface JobInQueue {
  readonly q: QueueState
  readonly job: StoredJob
}

/** Finds the job with the key `prefix:queue:id`. Only the ids of a scheduler's jobs have colons. */
export function jobWithKey(q: QueueState, jobKey: string): JobInQueue | undefined {
  const [, queueKey, id] = /^(.*?:.*?):(repeat:.*:\d+)$/s.exec(jobKey) ?? /^(.*):([^:]*)$/s.exec(jobKey) ?? []
  return queueKey === undefined ? undefined : parentOf(q, { parent: { queueKey, id: id as string } })
}

/** Finds a job's parent. Its uid comes first, because a merge may have changed its id. */
export function parentOf(q: QueueState, { parent, parentUid }: Pick<StoredJob, 'parent' | 'parentUid'>): JobInQueue | undefined {
  if (parent === undefined) return undefined
  const home = q.context.queue(parent.queueKey)
  const job = (parentUid === undefined ? undefined : home.jobWithUid(parentUid)) ?? home.job(parent.id)
  return job && { q: home, job }
}

export function edgeCount(job: StoredJob, kind: EdgeKind): number {
  return job.edges?.[kind] ?? 0
}

/** Yields the key of each child, with its result or the reason of its failure. */
export function* edgesOf({ q, job }: JobInQueue, kind: EdgeKind): Generator<[child: string, value: string]> {
  if (edgeCount(job, kind) === 0) return
  for (const [key, value] of q.scan('edge', [job.uid, kind])) yield [partsOfKey(key).at(-1) as string, value]
}

export function hasEdge({ q, job }: JobInQueue, kind: EdgeKind, child: string): boolean {
  return q.text(q.key('edge', job.uid, kind, child)) !== undefined
}

export function setEdge(parent: JobInQueue, kind: EdgeKind, child: string, value: string = ''): void {
  if (!hasEdge(parent, kind, child)) addToCount(parent, kind, 1)
  parent.q.put(parent.q.key('edge', parent.job.uid, kind, child), value.toWellFormed())
}

/** Returns whether the edge existed. */
export function removeEdge(parent: JobInQueue, kind: EdgeKind, child: string): boolean {
  if (!hasEdge(parent, kind, child)) return false
  parent.q.remove(parent.q.key('edge', parent.job.uid, kind, child))
  addToCount(parent, kind, -1)
  return true
}

export function addToCount({ q, job }: JobInQueue, kind: EdgeKind, change: number): void {
  job.edges = { ...job.edges, [kind]: edgeCount(job, kind) + change }
  q.save(job)
}

/** Makes `parent` the job's parent, and has it wait for the job unless that has completed. */
export function attach(q: QueueState, job: StoredJob, keys: ParentKeys, parent: JobInQueue): void {
  job.parent = keys
  job.parentUid = parent.job.uid
  q.save(job)
  if (job.state === 'completed') setEdge(parent, 'processed', q.jobKey(job), job.returnvalue)
  else setEdge(parent, 'unprocessed', q.jobKey(job))
}

/** Whether a parent waits for children, and has none left. Until its queue is repaired, the counts do not tell. */
export function isFree({ q, job }: JobInQueue): boolean {
  return job.state === 'waiting-children' && edgeCount(job, 'unprocessed') === 0 && q.head.repair === undefined
}

export function release({ q, job }: JobInQueue): void {
  if (job.delay > 0) postpone(q, job, q.now, job.delay)
  else enqueueByLifo(q, job, 'waiting-children', true)
}

export function releaseIfFree(parent: JobInQueue): void {
  if (isFree(parent)) release(parent)
}

/** Reports a job's outcome to a parent that waits for it. By default a parent keeps waiting for a failed child. */
export function tellParent(q: QueueState, job: StoredJob, isCompleted: boolean): void {
  const { fpof, cpof, idof, rdof } = job.parent ?? {}
  const parent = isCompleted || fpof || cpof || idof || rdof ? parentOf(q, job) : undefined
  const child = q.jobKey(job)
  if (parent === undefined || !removeEdge(parent, 'unprocessed', child)) return
  if (isCompleted) setEdge(parent, 'processed', child, job.returnvalue)
  else if (fpof) return failParent(parent, child)
  else if (cpof || idof) setEdge(parent, 'ignored', child, job.failedReason)
  if (isFree(parent) || (!isCompleted && cpof && parent.job.state === 'waiting-children')) release(parent)
}

function failParent(parent: JobInQueue, child: string): void {
  const { job } = parent
  setEdge(parent, 'failed', child)
  if (job.state !== 'failed') job.deferredFailure = `child ${child} failed`
  if (job.state === 'delayed') job.delay = 0
  if (job.state === 'delayed' || job.state === 'waiting-children') release(parent)
}

/** Forgets the outcome of a finished job that is to run again, and has its parent wait for it again. */
export function reopen(q: QueueState, job: StoredJob): void {
  const parent = parentOf(q, job)
  const child = q.jobKey(job)
  const kinds: readonly EdgeKind[] = job.state === 'failed' ? ['failed', 'ignored'] : ['processed']
  if (parent !== undefined && kinds.some((kind) => removeEdge(parent, kind, child))) setEdge(parent, 'unprocessed', child)
  job.finishedOn = job.processedOn = job[job.state === 'failed' ? 'failedReason' : 'returnvalue'] = undefined
}
