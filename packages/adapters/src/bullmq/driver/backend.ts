// The backend of one Queue, Worker, QueueEvents or FlowProducer. This file has the methods that add, change and remove jobs.
import { MAX_MESSAGE_BYTES, MosaikError } from '@mosaik/core'
import type { IQueueBackend, JobJson, JobsOptions, ParentKeyOpts, RepeatableOptions, RetryOptions } from 'bullmq'
import { type FinishedState, type NewJob, PIECE, PIECE_LENGTH, type QueuedState, type RefusalCode, stateNamed } from '../logic/records.ts'
import type { Purge } from '../logic/removing.ts'
import type { IterationOptions, Rhythm } from '../logic/schedulers.ts'
import type { Sweep } from '../logic/working.ts'
import { accepted, finiteTime, newJobOf } from './translation.ts'
import { type AnyJob, WorkerCalls } from './worker-calls.ts'

/** The least that a job of a flow writes besides its data, in bytes. */
const FLOW_JOB_BYTES = 600

/** Makes steps until nothing remains, and returns the ids of all. */
async function inSteps<Progress>(first: Progress, step: (progress: Progress) => Promise<{ ids: string[]; rest: Progress | undefined }>) {
  const all: string[] = []
  for (let progress: Progress | undefined = first; progress !== undefined;) {
    const { ids, rest } = await step(progress)
    all.push(...ids)
    progress = rest
  }
  return all
}

export class QueueBackend extends WorkerCalls implements IQueueBackend {
  forQueue(name: string, prefix: string | undefined = this.init.options.prefix): IQueueBackend {
    const options = { ...this.init.options, ...(prefix !== undefined && { prefix }) }
    return new QueueBackend({ host: this.init.host, name, options, isWorker: false })
  }

  async addJob(job: JobJson, id: string, parentOptions?: ParentKeyOpts): Promise<string> {
    const [result] = await this.call('addJobs', [newJobOf(job, id, parentOptions)])
    return accepted<string>(result as string | RefusalCode, { command: 'addJob', parent: job.parentKey })
  }

  async addJobs(entries: Parameters<IQueueBackend['addJobs']>[0], onAdded?: (index: number, id: string) => void): Promise<string[]> {
    const ids: (string | RefusalCode)[] = []
    for (const { job } of entries) finiteTime('delay', job.opts.delay ?? 0) // before the first step
    while (ids.length < entries.length) {
      const piece: NewJob[] = []
      let length = 0
      for (const { job, jobId, parentKeyOpts } of entries.slice(ids.length, ids.length + PIECE)) {
        if (piece.length > 0 && (length += job.data?.length ?? 0) > PIECE_LENGTH) break
        piece.push(newJobOf(job, jobId, parentKeyOpts))
      }
      for (const id of await this.call('addJobs', piece)) {
        if (typeof id === 'string') onAdded?.(ids.length, id)
        ids.push(id)
      }
    }
    return ids as string[] // as on Redis, a refused job has its code in place of an id
  }

  async addFlow(entries: Parameters<IQueueBackend['addFlow']>[0]): Promise<[null, string | number][]> {
    // The leader would find that out only after it had built the whole transaction.
    if (entries.reduce((bytes, { jobData }) => bytes + FLOW_JOB_BYTES + (jobData.data?.length ?? 0), 0) > MAX_MESSAGE_BYTES)
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the flow's ${entries.length} jobs take more than ${MAX_MESSAGE_BYTES} bytes; let the parent add its children with addBulk`,
      )
    const jobs = entries.map(
      ({ prefix, queueName, jobData, jobId, parentKeyOpts }) =>
        [`${(prefix as string | undefined) ?? 'bull'}:${queueName}`, newJobOf(jobData, jobId, parentKeyOpts)] as const,
    )
    return (await this.call('addFlow', jobs)).map((id, i) => [null, id || (jobs[i]?.[1].id as string)])
  }

  async moveStalledJobsToWait(): Promise<string[]> {
    const { maxStalledCount = 1, stalledInterval = 30_000 } = this.init.options
    const first: Sweep = { maxStalls: maxStalledCount, interval: finiteTime('stalledInterval', stalledInterval) }
    return await inSteps(first, (sweep) => this.call('sweepStalled', sweep))
  }

  async retryFinishedJob({ id, opts }: AnyJob, state: FinishedState, options: RetryOptions = {}): Promise<void> {
    accepted(await this.call('rerun', String(id), { ...options, state, lifo: opts.lifo }), { job: id, command: 'reprocessJob', state })
  }

  async promote(id: string): Promise<void> {
    accepted(await this.call('promote', id), { job: id, command: 'promote', state: 'delayed' })
  }

  async retryFinishedJobs(state: FinishedState = 'failed', count: number = PIECE, until?: number): Promise<number> {
    if (Number.isNaN(until)) finiteTime('timestamp', until)
    return Number(await this.call('moveToWait', state, count, until))
  }

  async promoteJobs(count: number = PIECE): Promise<number> {
    return Number(await this.call('moveToWait', 'delayed', count, Infinity))
  }

  async updateData({ id }: AnyJob, data: unknown): Promise<void> {
    accepted(await this.call('setData', String(id), JSON.stringify(data) ?? '{}'), { job: id, command: 'updateData' })
  }

  async updateProgress(id: string, progress: unknown): Promise<void> {
    accepted(await this.call('setProgress', id, JSON.stringify(progress) ?? '0'), { job: id, command: 'updateProgress' })
  }

  async addLog(id: string, row: string, kept?: number): Promise<number> {
    return accepted(await this.call('addLogRow', String(id), String(row), kept || Infinity), { job: id, command: 'addLog' }).count
  }

  async clearLogs(id: string, kept: number = 0): Promise<void> {
    await this.call('trimLog', id, kept || 0)
  }

  async changeDelay(id: string, delay: number): Promise<void> {
    accepted(await this.call('setDelay', id, finiteTime('delay', delay)), { job: id, command: 'changeDelay', state: 'delayed' })
  }

  async changePriority(id: string, priority: number = 0, lifo: boolean = false): Promise<void> {
    accepted(await this.call('setPriority', id, Number(priority) || 0, lifo), { job: id, command: 'changePriority' })
  }

  async remove(id: string, withChildren: boolean): Promise<number> {
    return accepted<number>(await this.call('removeJob', String(id), withChildren), { job: id, command: 'removeJob' })
  }

  async removeUnprocessedChildren(id: string): Promise<void> {
    await this.call('removePendingChildren', id)
  }

  async removeChildDependency(id: string, parent: string): Promise<boolean> {
    return accepted<boolean>(await this.call('removeDependency', id, parent), { job: id, parent, command: 'removeChildDependency' })
  }

  async removeDeduplicationKey(deduplicationId: string, id: string): Promise<number> {
    return Number(await this.call('removeMark', String(deduplicationId), id))
  }

  async deleteDeduplicationKey(deduplicationId: string): Promise<number> {
    return Number(await this.call('removeMark', String(deduplicationId)))
  }

  #purge(first: Purge): Promise<string[]> {
    return inSteps(first, (progress) => this.call('purge', progress))
  }

  async drain(withDelayed: boolean): Promise<void> {
    const states: QueuedState[] = withDelayed ? ['wait', 'delayed', 'prioritized'] : ['wait', 'prioritized']
    await this.#purge({ states, left: Infinity, until: Infinity })
  }

  async cleanJobsByState(name: string, until: number, limit: number = 0): Promise<string[]> {
    const state = stateNamed(name)
    if (Number.isNaN(until)) finiteTime('grace', until)
    const ids = await this.#purge({ states: state === undefined ? [] : [state], left: limit || Infinity, until })
    await this.call('publishEvent', 'cleaned', { count: String(ids.length) })
    return state === 'wait' || state === 'active' ? ids.reverse() : ids
  }

  async obliterate({ force, count }: { force: boolean; count: number }): Promise<number> {
    const result = await this.call('obliterate', force, count)
    if (result === 'not paused') throw new Error('Cannot obliterate non-paused queue')
    if (result === 'active') throw new Error('Cannot obliterate queue with active jobs')
    return Number(result === 'more')
  }

  async removeOrphanedJobs(): Promise<number> {
    return 0
  }

  async removeDeprecatedPriorityKey(): Promise<number> {
    return 0
  }

  // oxlint-disable-next-line max-params -- BullMQ defines the signature
  async addJobScheduler(
    id: string,
    slot: number,
    data: string,
    template: JobsOptions,
    rhythm: RepeatableOptions,
    next: JobsOptions,
  ): Promise<[string, number]> {
    for (const name of ['every', 'offset', 'startDate', 'endDate'] as const) finiteTime(name, rhythm[name] ?? 0)
    if (!rhythm.every) finiteTime('the next time of the scheduler', slot)
    const input = {
      id: String(id),
      slot,
      rhythm: rhythm as Rhythm,
      data,
      template: JSON.stringify(template ?? {}),
      options: next as IterationOptions,
    }
    return accepted<[string, number]>(await this.call('upsertScheduler', input), { command: 'addJobScheduler' })
  }

  async updateJobSchedulerNextMillis(
    id: string,
    slot: number,
    _data: string,
    next: JobsOptions,
    producer?: string,
  ): Promise<string | null> {
    return await this.call(
      'advanceScheduler',
      id,
      finiteTime('the next time of the scheduler', slot || 0),
      next as IterationOptions,
      producer,
    )
  }

  async removeJobScheduler(id: string): Promise<number> {
    return Number(!(await this.call('removeScheduler', String(id))))
  }

  pause(isPaused: boolean): Promise<void> {
    return this.call('setPaused', isPaused)
  }

  async setQueueMeta(values: Readonly<Record<string, string | number>>): Promise<number> {
    finiteTime('the duration of the rate limit', values['duration'] ?? 0)
    return await this.call(
      'setMeta',
      Object.entries(values).map(([name, value]) => [name, String(value)] as const),
    )
  }

  removeQueueMetaFields(names: readonly string[]): Promise<number> {
    return this.call(
      'setMeta',
      names.map((name) => [name, null] as const),
    )
  }

  async setRateLimit(ms: number): Promise<void> {
    await this.call('setLimiter', finiteTime('the duration of the rate limit', ms))
  }

  removeRateLimitKey(): Promise<number> {
    return this.call('setLimiter', undefined)
  }

  async trimEvents(kept: number): Promise<number> {
    for (let total = 0; ;) {
      const count = await this.call('trimEvents', kept)
      if (count === 0) return total
      total += count
    }
  }

  publishEvent({ event, ...fields }: Readonly<Record<string, string | number | undefined>>, maxEvents?: number): Promise<string> {
    const texts = Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)] as const]))
    return this.call('publishEvent', String(event), Object.fromEntries(texts), maxEvents)
  }
}
