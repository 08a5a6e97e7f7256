// The rules that change a queue. Those on one job are in `job-rules.ts`, and those that only read are in `reads.ts`.
//
// A *rule* is a pure function of one queue and of arguments that JSON can carry. It runs inside a transaction, as a script of BullMQ
// runs inside Redis. A process calls it by the name under which one of these three files exports it.
//
// An operation on any number of jobs takes several *steps*, each of which is one call of a rule. A *piece* is the part of the jobs or
// entries that one step handles.
import { addAcrossQueues, addJob } from './adding.ts'
import type { QueueState } from './queue-state.ts'
import type { NewJob, RefusalCode } from './records.ts'
import { renewLock } from './working.ts'

export { removeMark } from './adding.ts'
export { moveToWait, promote, setLimiter, setMeta, setPaused } from './editing.ts'
export { obliterate, purge, removeJob } from './removing.ts'
export { advanceScheduler, removeScheduler, upsertScheduler } from './schedulers.ts'
export { giveBack, sweepStalled, takeSeveral } from './working.ts'

function withSkew({ context: { caller } }: QueueState, job: NewJob): NewJob {
  return caller.skew === 0 ? job : { ...job, skew: caller.skew }
}

export function addJobs(q: QueueState, jobs: readonly NewJob[]): (string | RefusalCode)[] {
  return jobs.map((job) => addJob(q, withSkew(q, job)))
}

/** An id that the caller has given comes back as 0, which keeps the receipt small. */
export function addFlow(q: QueueState, entries: readonly (readonly [queue: string, job: NewJob])[]): (string | 0 | RefusalCode)[] {
  const ids = addAcrossQueues(
    q,
    entries.map(([queue, job]) => [queue, withSkew(q, job)]),
  )
  return ids.map((id, i) => (id === entries[i]?.[1].id ? 0 : id))
}

/** Returns the ids of the jobs that the caller no longer holds. */
export function renewLocks(q: QueueState, ids: readonly string[], tokens: readonly string[], duration: number): string[] {
  return ids.filter((id, i) => !renewLock(q, id, tokens[i] as string, duration))
}

export function publishEvent(q: QueueState, event: string, fields: Readonly<Record<string, string>>, kept?: number): string {
  const id = q.emit(event, fields)
  if (kept !== undefined && q.head.events >= kept + 100) q.events.trim(kept + 50) // as on Redis, the limit is approximate
  return id
}

export function trimEvents(q: QueueState, kept: number): number {
  q.touch()
  return q.events.trim(kept)
}
