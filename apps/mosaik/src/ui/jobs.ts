/** Lists and changes the jobs of a WorkQueue for the page. */
import { type JobInfo, MosaikError, type WorkQueueWriter } from '@mosaik/node'
import { toJson } from '../data/values.ts'
import { invalidOption } from '../errors.ts'
import { JOB_STATE_ORDER } from '../monitor/collections.ts'
import type { CachedCollection } from './collection-cache.ts'
import { queryOf, truncated } from './rows.ts'
import type { JobEdit, JobRow, JobRows, QueueEdit } from './types.ts'

type Queue = WorkQueueWriter<unknown, unknown>

/** Returns the collection's handle. Throws `ERR_INVALID_OPTION` unless the collection is a WorkQueue. */
export function queueOf({ kind, handle }: CachedCollection): Queue {
  if (kind !== 'work-queue') throw invalidOption(`the collection is a ${kind}, which has no jobs`)
  return handle as unknown as Queue
}

/** Returns the counts, and the oldest jobs in the state that the query names, or else the job with its `id`. */
export function jobRows(queue: Queue, query: URLSearchParams): JobRows {
  const state = JOB_STATE_ORDER.find((each) => each === query.get('state'))
  const id = query.get('id') ?? ''
  const jobs = id === '' ? [...Iterator.from(queue.jobs(state)).take(queryOf(query).limit)] : [queue.get(id) ?? []].flat()
  return { counts: queue.counts, jobs: jobs.map(rowOf), isPaused: queue.isPaused, isOnline: queue.isOnline }
}

function rowOf({ data, result, ...job }: JobInfo<unknown, unknown>): JobRow {
  const textOf = (value: unknown): string => truncated(JSON.stringify(toJson(value)))
  return { ...job, data: textOf(data), ...(result !== undefined && { result: textOf(result) }) }
}

/** Validates the body of a request to change a job. Throws `ERR_INVALID_OPTION`. */
export function jobChangeIn(body: unknown): JobEdit {
  const { group, action, id, state } = (body ?? {}) as Partial<JobEdit>
  const isValid = typeof group === 'string' && typeof id === 'string' && state !== undefined && JOB_STATE_ORDER.includes(state)
  if (isValid && (action === 'retry' || action === 'remove')) return { group, action, id, state }
  throw invalidOption(
    'a change of a job must have the form {"group": id, "action": "retry" or "remove", "id": text, "state": the displayed state}',
  )
}

/**
 * Retries or removes a job. Rejects with `ERR_SUPERSEDED` if the job has left the state that the page displayed, so that
 * removing a waiting job does not cancel one that has started. The state is compared one round trip before the write.
 */
export async function changeJob(queue: Queue, { action, id, state }: JobEdit): Promise<void> {
  if (queue.get(id)?.state === state && (await queue[action](id)).result) return
  const now = queue.get(id)?.state
  const why = now === undefined ? 'is no longer in the queue' : now === state ? 'has not failed' : `is now ${now}`
  throw new MosaikError('ERR_SUPERSEDED', `the job ${why}; nothing was changed`)
}

/** Validates the body of a request to change a whole queue. Throws `ERR_INVALID_OPTION`. */
export function queueChangeIn(body: unknown): QueueEdit {
  const { group, action, state } = (body ?? {}) as QueueEdit
  const actions = ['pause', 'resume', 'retryAll', 'removeAll']
  if (typeof group === 'string' && actions.includes(action) && JOB_STATE_ORDER.includes(state)) return { group, action, state }
  throw invalidOption(
    `a change of a queue must have the form {"group": id, "action": one of ${actions.join(', ')}, "state": the displayed state}`,
  )
}

export async function changeQueue(queue: Queue, { action, state }: QueueEdit): Promise<void> {
  await (action === 'removeAll' ? queue.removeAll({ state }) : queue[action]())
}
