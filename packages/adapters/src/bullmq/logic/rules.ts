// The rules that may write. Those that only read are in `reads.ts`.
//
// A *rule* is a pure function of one queue and of arguments that JSON can carry. It runs inside a transaction, as a script of BullMQ
// runs inside Redis. A process calls it by the name under which one of these two files exports it.
//
// An operation on any number of jobs takes several *steps*, each of which is one call of a rule. A *piece* is the part of the jobs or
// entries that one step handles.
import * as adding from './adding.ts'
import * as editing from './editing.ts'
import type { QueueState } from './queue-state.ts'
import { type NewJob, RefusalCode, type StoredJob } from './records.ts'
import * as removing from './removing.ts'
import * as working from './working.ts'

export { removeMark } from './adding.ts'
export { moveToWait, promote, setLimiter, setMeta, setPaused } from './editing.ts'
export { obliterate, purge, removeJob } from './removing.ts'
export { advanceScheduler, removeScheduler, upsertScheduler } from './schedulers.ts'
export { giveBack, sweepStalled, takeSeveral } from './working.ts'

type ById<F> = F extends (q: QueueState, job: StoredJob, ...args: infer A) => infer R
  ? (q: QueueState, id: string, ...args: A) => R | RefusalCode
  : never

function byId<A extends unknown[], R>(rule: (q: QueueState, job: StoredJob, ...args: A) => R) {
  return (q: QueueState, id: string, ...args: A): R | RefusalCode => {
    const job = q.job(String(id))
    return job === undefined ? RefusalCode.NoJob : rule(q, job, ...args)
  }
}

export const finish: ById<typeof working.finish> = byId(working.finish)
export const delayActive: ById<typeof working.delayActive> = byId(working.delayActive)
export const retryActive: ById<typeof working.retryActive> = byId(working.retryActive)
export const awaitChildren: ById<typeof working.awaitChildren> = byId(working.awaitChildren)
export const handBack: ById<typeof working.handBack> = byId(working.handBack)
export const rerun: ById<typeof editing.rerun> = byId(editing.rerun)
export const setData: ById<typeof editing.setProgress> = byId((q, job, data: string) => q.setData(job, data))
export const setProgress: ById<typeof editing.setProgress> = byId(editing.setProgress)
export const setDelay: ById<typeof editing.setDelay> = byId(editing.setDelay)
export const setPriority: ById<typeof editing.setPriority> = byId(editing.setPriority)
export const addLogRow: ById<typeof editing.addLogRow> = byId(editing.addLogRow)
export const trimLog: ById<typeof editing.trimLog> = byId(editing.trimLog)
export const removeDependency: ById<typeof removing.removeDependency> = byId(removing.removeDependency)
export const removePendingChildren: ById<typeof removing.removePendingChildren> = byId(removing.removePendingChildren)

function withSkew({ context: { caller } }: QueueState, job: NewJob): NewJob {
  return caller.skew === 0 ? job : { ...job, skew: caller.skew }
}

export function addJobs(q: QueueState, jobs: readonly NewJob[]): (string | RefusalCode)[] {
  return jobs.map((job) => adding.addJob(q, withSkew(q, job)))
}

/** An id that the caller has given comes back as 0, which keeps the receipt small. */
export function addFlow(q: QueueState, entries: readonly (readonly [queue: string, job: NewJob])[]): (string | 0 | RefusalCode)[] {
  const ids = adding.addFlow(
    q,
    entries.map(([queue, job]) => [queue, withSkew(q, job)]),
  )
  return ids.map((id, i) => (id === entries[i]?.[1].id ? 0 : id))
}

/** Returns the ids of the jobs that the caller no longer holds. */
export function renewLocks(q: QueueState, ids: readonly string[], tokens: readonly string[], duration: number): string[] {
  return ids.filter((id, i) => !working.renewLock(q, id, tokens[i] as string, duration))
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
