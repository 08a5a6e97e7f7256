import { attach, type JobInQueue, parentOf, releaseIfFree } from './flows.ts'
import { enqueueByLifo, postpone } from './moves.ts'
import type { QueueState } from './queue-state.ts'
import { type Deduplication, type DeduplicationMark, type NewJob, RefusalCode, type StoredJob } from './records.ts'

/** Adds a job, and returns its id or that of the job that stands for it. */
export function addJob(q: QueueState, given: NewJob, isInFlow: boolean = false): string | RefusalCode {
  const parent = parentOf(q, given)
  if (given.parent !== undefined && parent === undefined) return RefusalCode.NoParent
  q.touch()
  const generated = String(++q.head.lastId)
  const known = given.id ? q.job(given.id) : undefined
  if (known === undefined) return deduplicate(q, given.id || generated, given) ?? createJob(q, given.id || generated, given).id
  if (given.parent !== undefined && parent !== undefined) {
    if ((parentOf(q, known)?.job ?? parent.job) !== parent.job) return RefusalCode.OtherParent
    attach(q, known, given.parent, parent)
    if (known.state === 'completed' && !isInFlow) releaseIfFree(parent)
  }
  q.emit('duplicated', { jobId: known.id })
  return known.id
}

/** Adds jobs to any queues. A parent whose children have all completed already is released only at the end. */
export function addAcrossQueues(q: QueueState, entries: readonly (readonly [queue: string, job: NewJob])[]): (string | RefusalCode)[] {
  const results = entries.map(([name, job]) => addJob(q.context.queue(name), job, true))
  const parents = entries.map(([, job]) => parentOf(q, job))
  const incomplete = new Set(parents.filter((_, i) => results[i] === RefusalCode.OtherParent).map((parent) => parent?.job))
  for (const parent of parents) if (parent !== undefined && !incomplete.has(parent.job)) releaseIfFree(parent)
  return results
}

export function createJob(q: QueueState, id: string, given: NewJob): StoredJob {
  const { timestamp, delay, priority, scheduler, body } = given
  const job: StoredJob = { id, uid: q.context.newId(), at: 0, turn: 0, timestamp, delay, priority, made: 0, started: 0, stalls: 0 }
  job.scheduler = scheduler
  job.deduplicationId = given.deduplication?.id
  q.insert(job, body)
  q.emit('added', { jobId: id, name: body.name })
  if (given.waitsForChildren === true) {
    q.place(job, 'waiting-children', timestamp)
    q.emit('waiting-children', { jobId: id })
  } else if (delay > 0) postpone(q, job, timestamp + (given.skew ?? 0), delay)
  else enqueueByLifo(q, job, undefined, given.lifo)
  const parent: JobInQueue | undefined = parentOf(q, given)
  if (given.parent !== undefined && parent !== undefined) attach(q, job, given.parent, parent)
  return job
}

export function markOf(q: QueueState, deduplicationId: string | undefined): DeduplicationMark | undefined {
  const mark = deduplicationId === undefined ? undefined : q.read<DeduplicationMark>('dedup', deduplicationId)
  return (mark?.until ?? Infinity) > q.now ? mark : undefined
}

export function setMark(q: QueueState, deduplicationId: string, mark: DeduplicationMark): void {
  // The rules go by `until`. The Map's ttl only frees the memory, and is a minute late so that no clock can get ahead of it.
  const ttl = mark.until === undefined ? undefined : Math.min(Math.ceil(mark.until - q.now) + 60_000, MAX_TTL_MS)
  q.put(q.key('dedup', deduplicationId), JSON.stringify(mark), ttl)
}

/** The longest `ttl` of a Map. */
const MAX_TTL_MS = 36_500 * 86_400_000

/** Removes a mark, unless it has another job than `holder`. Returns whether it did. */
export function removeMark(q: QueueState, deduplicationId: string | undefined, holder?: string): boolean {
  const mark = markOf(q, deduplicationId)
  if (mark === undefined || mark.id !== (holder ?? mark.id)) return false
  q.remove(q.key('dedup', deduplicationId as string))
  return true
}

/** Removes a *successor*, which is the job that `keepLastIfActive` keeps until the active one has finished. Returns it. */
export function takeSuccessor(q: QueueState, deduplicationId: string): (NewJob & { readonly id: string }) | undefined {
  const successor = q.read<NewJob & { readonly id: string }>('successor', deduplicationId)
  if (successor !== undefined) q.remove(q.key('successor', deduplicationId))
  return successor
}

/** Called when the job `holder` has finished. A mark with a `ttl` stays. */
export function endMark(q: QueueState, deduplicationId: string, holder: string | undefined): void {
  if (markOf(q, deduplicationId)?.until === undefined) removeMark(q, deduplicationId, holder)
  const successor = takeSuccessor(q, deduplicationId)
  if (successor === undefined) return
  const generated = String(++q.head.lastId)
  const { id } = createJob(q, q.job(successor.id) === undefined ? successor.id : generated, { ...successor, timestamp: q.now, skew: 0 })
  setMark(q, deduplicationId, { id })
}

function untilOf(q: QueueState, { ttl = 0, keepLastIfActive }: Deduplication): number | undefined {
  return ttl > 0 && !keepLastIfActive ? q.now + ttl : undefined
}

/** Returns the id of the job that stands for the new one, if any. */
function deduplicate(q: QueueState, id: string, given: NewJob): string | undefined {
  const rule = given.deduplication
  if (rule === undefined) return undefined
  const mark = markOf(q, rule.id)
  const holder = mark && q.job(mark.id)
  const until = untilOf(q, rule)
  const isStale = mark !== undefined && mark.until === undefined && holder === undefined
  if (mark === undefined || isStale) {
    if (isStale) takeSuccessor(q, rule.id)
    setMark(q, rule.id, { id, until })
    return undefined
  }
  const report = (kept: string, dropped: string): string =>
    q.emit('deduplicated', { jobId: kept, deduplicationId: rule.id, deduplicatedJobId: dropped })
  const replaces = rule.replace && !given.waitsForChildren
  if (replaces && holder?.state === 'delayed') {
    q.delete(holder)
    takeSuccessor(q, rule.id)
    q.emit('removed', { jobId: holder.id, prev: 'delayed' })
    report(id, holder.id)
    setMark(q, rule.id, { id, until: until !== undefined && !rule.extend ? mark.until : until })
    return undefined
  }
  if (rule.keepLastIfActive && holder?.state === 'active') {
    setMark(q, rule.id, { ...mark, until: undefined })
    q.put(q.key('successor', rule.id), JSON.stringify({ ...given, id }))
  } else if (replaces) return mark.id
  else if (rule.extend && (rule.ttl ?? 0) > 0) setMark(q, rule.id, { ...mark, until })
  report(mark.id, id)
  if (rule.reschedule && !given.waitsForChildren && holder?.state === 'delayed')
    postpone(q, holder, given.timestamp + (given.skew ?? 0), given.delay)
  return mark.id
}
