/** Lists and changes the jobs of a WorkQueue for the page. */
import { type JobInfo, MosaikError, type WorkQueueWriter } from '@mosaik/node'
import { toJson } from '../data/values.ts'
import { invalidOption } from '../errors.ts'
import { JOB_STATE_ORDER } from '../monitor/collections.ts'
import { plural } from '../terminal/units.ts'
import type { CachedCollection } from './collection-cache.ts'
import { truncated } from './display.ts'
import { queryOf } from './rows.ts'
import type { JobEdit, JobRow, JobRows, QueueEdit, WriteAnswer } from './types.ts'

type Queue = WorkQueueWriter<unknown, unknown>
type Job = JobInfo<unknown, unknown>

/** Returns the collection's handle. Throws `ERR_INVALID_OPTION` unless the collection is a WorkQueue. */
export function queueOf({ kind, handle }: CachedCollection): Queue {
  if (kind !== 'work-queue') throw invalidOption(`the collection is a ${kind}, which has no jobs`)
  return handle as unknown as Queue
}

/** Returns the counts, and the oldest jobs in the state that the query names, or else the jobs whose ids contain its `id`. */
export function jobRows(queue: Queue, query: URLSearchParams): JobRows {
  const state = JOB_STATE_ORDER.find((each) => each === query.get('state')) ?? 'waiting'
  const search = query.get('id') ?? ''
  const { limit, opened } = queryOf(query)
  const { counts, isPaused, isOnline } = queue
  const matches = search === '' ? undefined : jobsMatching(queue, search)
  const jobs = Iterator.from(matches ?? queue.jobs(state)).take(limit)
  return {
    search,
    counts,
    jobs: Array.from(jobs, rowOf),
    found: matches?.length ?? counts[state],
    opened: opened === undefined ? undefined : rowWith(queue, opened),
    isPaused,
    isOnline,
  }
}

/** Finds the jobs whose ids contain a text, in any case and whatever spaces surround it. An exact id comes first. */
function jobsMatching(queue: Queue, search: string): readonly Job[] {
  const part = (search.trim() || search).toLowerCase()
  const rankOf = ({ id }: Job): number => Number(id !== search) + Number(id.trim().toLowerCase() !== part)
  const matches = Iterator.from(queue.jobs()).filter(({ id }) => id.toLowerCase().includes(part))
  return matches.toArray().sort((a, b) => rankOf(a) - rankOf(b))
}

function rowWith(queue: Queue, id: string): JobRow | null {
  const job = queue.get(id)
  return job === undefined ? null : rowOf(job)
}

function rowOf(job: Job): JobRow {
  const { data, result, ...facts } = job
  const textOf = (value: unknown): string => truncated(JSON.stringify(toJson(value)))
  return { ...facts, stamp: stampOf(job), data: textOf(data), ...(result !== undefined && { result: textOf(result) }) }
}

function stampOf({ addedAt, startedAt, attempt }: Job): string {
  return [addedAt, startedAt, attempt].join('/')
}

/** Validates the body of a request to change a job. Throws `ERR_INVALID_OPTION`. */
export function jobChangeIn(body: unknown): JobEdit {
  const { group, action, id, state, stamp } = (body ?? {}) as Partial<JobEdit>
  const isValid = typeof group === 'string' && typeof id === 'string' && state !== undefined && JOB_STATE_ORDER.includes(state)
  if (isValid && (action === 'retry' || action === 'remove')) return { group, action, id, state, stamp }
  throw invalidOption(
    'a change of a job must have the form {"group": id, "action": "retry" or "remove", "id": text, "state": the displayed state}',
  )
}

/**
 * Retries or removes a job. Rejects with `ERR_SUPERSEDED` if the job is not as the page displayed it, so that
 * removing a waiting job does not cancel one that has started. The job is compared one round trip before the write.
 */
export async function changeJob(queue: Queue, edit: JobEdit): Promise<void> {
  const { action, id } = edit
  await queue.when.current()
  const change = changeSince(queue, edit)
  if (change === undefined && (await queue[action](id)).result) return
  throw new MosaikError('ERR_SUPERSEDED', `the job ${change ?? changeSince(queue, edit) ?? 'has not failed'}; nothing was changed`)
}

/** Says how a job differs from what the page displayed. Undefined if it does not. */
function changeSince(queue: Queue, { id, state, stamp }: Pick<JobEdit, 'id' | 'state' | 'stamp'>): string | undefined {
  const job = queue.get(id)
  if (job === undefined) return 'is no longer in the queue'
  if (job.state !== state) return `is now ${job.state}`
  return stamp === undefined || stamp === stampOf(job) ? undefined : 'has run again or was replaced'
}

/** Validates the body of a request to change a whole queue. Throws `ERR_INVALID_OPTION`. */
export function queueChangeIn(body: unknown): QueueEdit {
  const { group, action, state, only } = (body ?? {}) as QueueEdit
  const actions = ['pause', 'resume', 'retryAll', 'removeAll']
  const namesJobs = only === undefined || (Array.isArray(only) && only.every((job: Partial<JobRow> | null) => typeof job?.id === 'string'))
  if (typeof group === 'string' && actions.includes(action) && JOB_STATE_ORDER.includes(state) && namesJobs)
    return { group, action, state, only }
  throw invalidOption(
    `a change of a queue must have the form {"group": id, "action": one of ${actions.join(', ')}, "state": the displayed state}`,
  )
}

/** Changes a whole queue. A removal skips the jobs in `only` that have changed, as compared one round trip before the write. */
export async function changeQueue(queue: Queue, { action, state, only }: QueueEdit): Promise<WriteAnswer> {
  if (action !== 'removeAll') {
    await queue[action]()
    return {}
  }
  const removed = only === undefined ? (await queue.removeAll({ state })).result : await removeNamed(queue, state, only)
  const skipped = only === undefined ? 0 : only.length - removed
  const others = skipped === 0 ? '' : `, and skipped ${plural(skipped, 'job')} that had changed meanwhile`
  return { summary: `removed ${plural(removed, 'job')}${others}` }
}

async function removeNamed(queue: Queue, state: QueueEdit['state'], jobs: NonNullable<QueueEdit['only']>): Promise<number> {
  await queue.when.current()
  const unchanged = jobs.filter((job) => changeSince(queue, { ...job, state }) === undefined)
  const writes = await Promise.all(unchanged.map(({ id }) => queue.remove(id)))
  return writes.filter(({ result }) => result).length
}
