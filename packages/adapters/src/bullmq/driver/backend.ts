import { MosaikError } from '@mosaik/core'
import type {
  IQueueBackend,
  JobJson,
  JobsOptions,
  KeepJobs,
  MinimalJob,
  MoveToDelayedOpts,
  MoveToWaitingChildrenOpts,
  ParentKeyOpts,
  RepeatableOptions,
  RetryJobOpts,
  RetryOptions,
} from 'bullmq'
import { addFlow, addJob, removeMark } from '../logic/adding.ts'
import * as editing from '../logic/editing.ts'
import { makeOffer } from '../logic/offers.ts'
import type { QueueState } from '../logic/queue-state.ts'
import { stateNamed } from '../logic/reads.ts'
import { type FinishedState, type NewJob, PIECE, RefusalCode, type QueuedState, type StoredJob, type Taker } from '../logic/records.ts'
import { obliterate, purge, type Purge, removeDependency, removeJob, removePendingChildren } from '../logic/removing.ts'
import { advanceScheduler, type IterationOptions, removeScheduler, type Rhythm, upsertScheduler } from '../logic/schedulers.ts'
import * as working from '../logic/working.ts'
import type { RuleTerms } from './batches.ts'
import { QueueGetters } from './getters.ts'
import type { QueueHost } from './host.ts'
import { isOfRunningWorker, Prefetch } from './prefetch.ts'
import { accepted, attemptFailureOf, keepOf, newJobOf, nextJobReply, type RefusedCall } from './translation.ts'

type AnyJob = Pick<MinimalJob, 'id' | 'opts'>
type Keep = boolean | number | KeepJobs | undefined
type Finished = Promise<{ result: unknown[]; finishedOn: number }>

const ADDS: RuleTerms = { adds: true }
/** The length of the data from which a piece of `addBulk` takes no further job. */
const PIECE_LENGTH = 1024 * 1024
/** The pause after a failed request for a job, ms. BullMQ repeats the request at once. */
const FETCH_PAUSE_MS = 1_000

/** Answers a request with a job, and the next one with none, since a round trip for that request would delay the job. */
function repliesWith(job: working.JobCopy, [first, next]: Iterable<string>): working.TokenReply[] {
  const reply: working.TokenReply = [first as string, { job }]
  return next === undefined ? [reply] : [reply, [next, {}]]
}

/** The backend of one Queue, Worker, QueueEvents or FlowProducer. Each method runs a rule, or a series of them for many jobs. */
export class QueueBackend extends QueueGetters implements IQueueBackend {
  // A job that cannot be given back counts as stalled later.
  readonly #prefetch = new Prefetch((jobs) => void this.call((q) => working.giveBack(q, jobs)).catch(() => {}))

  forQueue(name: string, prefix: string | undefined = this.init.options.prefix): IQueueBackend {
    const options = { ...this.init.options, ...(prefix !== undefined && { prefix }) }
    return new QueueBackend({ host: this.init.host, name, options, isWorker: false })
  }

  /** Runs a rule on the job that `subject` names, and throws BullMQ's error if it is refused. */
  async #onJob<R>(subject: RefusedCall, rule: (q: QueueState, job: StoredJob, host: QueueHost) => R | RefusalCode, terms?: RuleTerms) {
    const result = await this.call((q, host) => {
      const job = q.job(String(subject.job))
      return job === undefined ? RefusalCode.NoJob : rule(q, job, host)
    }, terms)
    return accepted<R>(result, subject)
  }

  /** Like `#onJob`, for a rule that ends a worker's hold on an active job. */
  #endHold<R>(id: string, token: string, command: string, rule: (q: QueueState, job: StoredJob, host: QueueHost) => R | RefusalCode) {
    return this.#onJob({ job: id, command, state: 'active' }, rule).finally(() => this.#prefetch.note(token))
  }

  async addJob(job: JobJson, id: string, parentOptions?: ParentKeyOpts): Promise<string> {
    const given = newJobOf(job, id, parentOptions)
    const add = (q: QueueState): string | RefusalCode => {
      const result = addJob(q, given)
      working.handOver(q)
      return result
    }
    return accepted<string>(await this.call(add, ADDS), { command: 'addJob', parent: job.parentKey })
  }

  async addJobs(entries: Parameters<IQueueBackend['addJobs']>[0], onAdded?: (index: number, id: string) => void): Promise<string[]> {
    const ids: (string | RefusalCode)[] = []
    while (ids.length < entries.length) {
      const piece: NewJob[] = []
      let length = 0
      for (const { job, jobId, parentKeyOpts } of entries.slice(ids.length, ids.length + PIECE)) {
        if (piece.length > 0 && (length += job.data?.length ?? 0) > PIECE_LENGTH) break
        piece.push(newJobOf(job, jobId, parentKeyOpts))
      }
      for (const id of await this.call((q) => piece.map((job) => addJob(q, job)), ADDS)) {
        if (typeof id === 'string') onAdded?.(ids.length, id)
        ids.push(id)
      }
    }
    return ids as string[] // as on Redis, a refused job has its code in place of an id
  }

  async addFlow(entries: Parameters<IQueueBackend['addFlow']>[0]): Promise<[null, string | number][]> {
    const jobs = entries.map(
      ({ prefix, queueName, jobData, jobId, parentKeyOpts }) =>
        [`${(prefix as string | undefined) ?? 'bull'}:${queueName}`, newJobOf(jobData, jobId, parentKeyOpts)] as const,
    )
    return (await this.call((q) => addFlow(q, jobs), ADDS)).map((id) => [null, id])
  }

  /** Describes this worker, unless its node is closing. */
  #taker(host: QueueHost, token: string, name: string | undefined = this.init.options.name): Taker | undefined {
    const { lockDuration = 30_000, limiter } = this.init.options
    return host.isClosing ? undefined : { token, holder: this.holder, name, lockDuration, limiter }
  }

  async moveToActive(token: string, name?: string): Promise<unknown[]> {
    try {
      const host = await this.init.host
      // A new worker does not overtake those that wait. Nothing else is awaited here, so that its first request precedes the
      // calls that follow `waitUntilReady`, as on Redis.
      await this.listed()
      const prefetched = this.#prefetch.claim(token, host.clock)
      // After an error of a closed database, BullMQ would pause for 15 s before it could close the worker.
      if (prefetched !== undefined || host.isClosing) return nextJobReply(prefetched ?? {})
      const tokens = this.#prefetch.tokensFrom(token, this.init.options.concurrency ?? 1)
      const mayBeAdding = !host.batches.isIdle
      const handed = this.hasPendingCalls ? undefined : this.offer?.claim(this.#taker(host, token, name) as Taker)
      const replies = handed === undefined ? await this.#take(token, name, tokens) : repliesWith(handed, tokens())
      // The `add` of this job must return first, because programs attach their listeners after it.
      if (replies[0]?.[1].job !== undefined && (host.batches.hasJustAdded || (handed && mayBeAdding))) await host.turn()
      return nextJobReply(this.#prefetch.keep(replies, host.clock))
    } catch (error) {
      await this.rest(FETCH_PAUSE_MS)
      throw error
    }
  }

  #take(token: string, name: string | undefined, tokens: () => Iterable<string>): Promise<working.TokenReply[]> {
    return this.call((q, host) => {
      const taker = this.#taker(host, token, name)
      return taker === undefined ? [] : working.takeSeveral(q, taker, this.isInterrupted ? [token] : tokens())
    })
  }

  override close(force?: boolean): Promise<void> {
    this.#prefetch.release()
    return super.close(force)
  }

  async moveToCompleted(job: AnyJob, value: unknown, keep: Keep, token: string, fetchNext: boolean): Finished {
    const fields = { returnvalue: JSON.stringify(value) ?? 'null' }
    return await this.#finish(
      job,
      { state: 'completed', fields, keep: keepOf(keep ?? this.init.options.removeOnComplete) },
      token,
      fetchNext,
    )
  }

  // oxlint-disable-next-line max-params -- BullMQ defines the signature
  moveToFailed(job: AnyJob, reason: string, keep: Keep, token: string, fetchNext: boolean, more?: Record<string, unknown>): Finished {
    const fields = { ...attemptFailureOf(more), failedReason: String(reason ?? null) }
    return this.#finish(job, { state: 'failed', fields, keep: keepOf(keep ?? this.init.options.removeOnFail) }, token, fetchNext)
  }

  async #finish(
    { id, opts }: AnyJob,
    given: Pick<working.JobOutcome, 'state' | 'fields' | 'keep'>,
    token: string,
    fetchNext: boolean,
  ): Finished {
    const outcome = { ...given, attempts: opts.attempts, maxDataPoints: this.init.options.metrics?.maxDataPoints }
    const { taken, finishedOn, hasOffered } = await this.#endHold(id as string, token, 'moveToFinished', (q, job, host) => {
      const next = fetchNext ? this.#taker(host, token) : undefined
      const result = working.finish(q, job, token, outcome, next)
      if (typeof result === 'number') return result
      const willWait = (result === undefined || result.dueAt !== undefined) && isOfRunningWorker(token) && !this.isInterrupted
      return { taken: result, finishedOn: q.now, hasOffered: willWait && next !== undefined && makeOffer(q, next) }
    })
    if (hasOffered && !this.isInterrupted) this.offer?.open()
    this.#prefetch.note(token, taken)
    return { result: nextJobReply(taken), finishedOn }
  }

  async moveToDelayed(
    id: string,
    from: number,
    delay: number,
    token: string = working.NO_TOKEN,
    options: MoveToDelayedOpts = {},
  ): Promise<unknown[]> {
    const how = { from, delay, isAttempt: !options.skipAttempt, failure: attemptFailureOf(options.fieldsToUpdate) }
    const taken = await this.#endHold(id, token, 'moveToDelayed', (q, job, host) =>
      working.delayActive(q, job, token, how, options.fetchNext ? this.#taker(host, token) : undefined),
    )
    this.#prefetch.note(token, taken)
    return nextJobReply(taken)
  }

  moveToWaitingChildren(id: string, token: string, { child }: MoveToWaitingChildrenOpts = {}): Promise<boolean> {
    return this.#endHold(id, token, 'moveToWaitingChildren', (q, job) =>
      working.awaitChildren(q, job, token, child && `${child.queue}:${child.id}`),
    )
  }

  async moveJobFromActiveToWait(id: string, token: string = working.NO_TOKEN): Promise<number> {
    return (await this.#endHold(id, token, 'moveJobFromActiveToWait', (q, job) => working.handBack(q, job, token))).limitedFor
  }

  retryJob(id: string, lifo: boolean, token: string = working.NO_TOKEN, options: RetryJobOpts = {}): Promise<void> {
    const failure = attemptFailureOf(options.fieldsToUpdate)
    return this.#endHold(id, token, 'retryJob', (q, job) => working.retryActive(q, job, token, lifo, failure))
  }

  async extendLock(id: string, token: string, duration: number): Promise<number> {
    return Number(await this.call((q) => working.renewLock(q, id, token, duration)))
  }

  extendLocks(ids: readonly string[], tokens: readonly string[], duration: number): Promise<string[]> {
    return this.call((q) => ids.filter((id, i) => !working.renewLock(q, id, tokens[i] as string, duration)))
  }

  moveStalledJobsToWait(): Promise<string[]> {
    const { maxStalledCount = 1, stalledInterval = 30_000 } = this.init.options
    return this.#inSteps<working.Sweep>(working.sweepStalled, { maxStalls: maxStalledCount, interval: stalledInterval })
  }

  /** Runs a rule until nothing remains, and returns the ids of all its steps. */
  async #inSteps<Progress>(step: (q: QueueState, progress: Progress) => { ids: string[]; rest: Progress | undefined }, first: Progress) {
    const all: string[] = []
    for (let progress: Progress | undefined = first; progress !== undefined;) {
      const given: Progress = progress
      const { ids, rest }: ReturnType<typeof step> = await this.call((q) => step(q, given))
      all.push(...ids)
      progress = rest
    }
    return all
  }

  retryFinishedJob({ id, opts }: AnyJob, state: FinishedState, options: RetryOptions = {}): Promise<void> {
    return this.#onJob({ job: id, command: 'reprocessJob', state }, (q, job) =>
      editing.rerun(q, job, { ...options, state, lifo: opts.lifo }),
    )
  }

  async promote(id: string): Promise<void> {
    accepted(await this.call((q) => editing.promote(q, id)), { job: id, command: 'promote', state: 'delayed' })
  }

  async retryFinishedJobs(state: FinishedState = 'failed', count: number = PIECE, until?: number): Promise<number> {
    return Number(await this.call((q) => editing.moveToWait(q, state, count, until ?? q.now)))
  }

  async promoteJobs(count: number = PIECE): Promise<number> {
    return Number(await this.call((q) => editing.moveToWait(q, 'delayed', count, Infinity)))
  }

  updateData({ id }: AnyJob, data: unknown): Promise<void> {
    const text = JSON.stringify(data) ?? '{}'
    return this.#onJob({ job: id, command: 'updateData' }, (q, job) => q.setData(job, text), ADDS)
  }

  updateProgress(id: string, progress: unknown): Promise<void> {
    const text = JSON.stringify(progress) ?? '0'
    return this.#onJob({ job: id, command: 'updateProgress' }, (q, job) => editing.setProgress(q, job, text))
  }

  async addLog(id: string, row: string, kept?: number): Promise<number> {
    return (await this.#onJob({ job: id, command: 'addLog' }, (q, job) => editing.addLogRow(q, job, String(row), kept || Infinity), ADDS))
      .count
  }

  clearLogs(id: string, kept: number = 0): Promise<void> {
    return this.call((q) => {
      const job = q.job(id)
      if (job?.logs !== undefined) editing.trimLog(q, job, kept)
    })
  }

  changeDelay(id: string, delay: number): Promise<void> {
    return this.#onJob({ job: id, command: 'changeDelay', state: 'delayed' }, (q, job) => editing.setDelay(q, job, Number(delay)))
  }

  changePriority(id: string, priority: number = 0, lifo: boolean = false): Promise<void> {
    return this.#onJob({ job: id, command: 'changePriority' }, (q, job) => editing.setPriority(q, job, Number(priority), lifo))
  }

  async remove(id: string, withChildren: boolean): Promise<number> {
    return accepted<number>(await this.call((q) => removeJob(q, String(id), withChildren)), { job: id, command: 'removeJob' })
  }

  removeUnprocessedChildren(id: string): Promise<void> {
    return this.call((q) => {
      const job = q.job(id)
      if (job !== undefined) removePendingChildren(q, job)
    })
  }

  removeChildDependency(id: string, parent: string): Promise<boolean> {
    return this.#onJob({ job: id, parent, command: 'removeChildDependency' }, (q, job) => removeDependency(q, job, parent))
  }

  removeDeduplicationKey(deduplicationId: string, id: string): Promise<number> {
    return this.call((q) => Number(removeMark(q, String(deduplicationId), id)))
  }

  deleteDeduplicationKey(deduplicationId: string): Promise<number> {
    return this.call((q) => Number(removeMark(q, String(deduplicationId))))
  }

  async drain(withDelayed: boolean): Promise<void> {
    const states: QueuedState[] = withDelayed ? ['wait', 'delayed', 'prioritized'] : ['wait', 'prioritized']
    await this.#inSteps<Purge>(purge, { states, left: Infinity, until: Infinity })
  }

  async cleanJobsByState(name: string, until: number, limit: number = 0): Promise<string[]> {
    const state = stateNamed(name)
    const ids = await this.#inSteps<Purge>(purge, { states: state === undefined ? [] : [state], left: limit || Infinity, until })
    await this.call((q) => q.emit('cleaned', { count: ids.length }))
    return state === 'wait' || state === 'active' ? ids.reverse() : ids
  }

  async obliterate({ force, count }: { force: boolean; count: number }): Promise<number> {
    const result = await this.call((q) => obliterate(q, force, count))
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
    given: RepeatableOptions,
    next: JobsOptions,
  ): Promise<[string, number]> {
    const [rhythm, options] = [{ ...given } as Rhythm, { ...next } as IterationOptions]
    const input = { id: String(id), slot, rhythm, data, template: JSON.stringify(template ?? {}), options }
    const result = await this.call((q) => upsertScheduler(q, input), ADDS).catch(async (error: unknown) => {
      // Programs declare their schedulers again at each start, which must work while the queues are full.
      if (!MosaikError.is(error, 'ERR_FULL') || !(await this.isJobScheduler(input.id))) throw error
      return await this.call((q) => upsertScheduler(q, input))
    })
    return accepted<[string, number]>(result, { command: 'addJobScheduler' })
  }

  updateJobSchedulerNextMillis(id: string, slot: number, _data: string, next: JobsOptions, producer?: string): Promise<string | null> {
    const options = { ...next } as IterationOptions
    return this.call((q) => advanceScheduler(q, id, slot, options, producer))
  }

  async removeJobScheduler(id: string): Promise<number> {
    return Number(!(await this.call((q) => removeScheduler(q, String(id)))))
  }

  pause(isPaused: boolean): Promise<void> {
    return this.call((q) => editing.setPaused(q, isPaused))
  }

  setQueueMeta(values: Readonly<Record<string, string | number>>): Promise<number> {
    const texts = Object.entries(values).map(([name, value]) => [name, String(value)] as const)
    return this.call((q) => editing.setMeta(q, texts))
  }

  removeQueueMetaFields(names: readonly string[]): Promise<number> {
    const removals = names.map((name) => [name, undefined] as const)
    return this.call((q) => editing.setMeta(q, removals))
  }

  async setRateLimit(ms: number): Promise<void> {
    await this.call((q) => editing.setLimiter(q, ms))
  }

  removeRateLimitKey(): Promise<number> {
    return this.call((q) => editing.setLimiter(q, undefined))
  }

  async trimEvents(kept: number): Promise<number> {
    for (let total = 0; ;) {
      const count = await this.call((q) => (q.touch(), q.events.trim(kept)))
      if (count === 0) return total
      total += count
    }
  }

  publishEvent({ event, ...fields }: Readonly<Record<string, string | number>>): Promise<string> {
    return this.call((q) => q.emit(String(event), fields))
  }
}
