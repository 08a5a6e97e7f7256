// The methods of a backend with which a worker takes, holds and finishes jobs.
import type { KeepJobs, MinimalJob, MoveToDelayedOpts, MoveToWaitingChildrenOpts, RetryJobOpts } from 'bullmq'
import type { RefusalCode, Taker } from '../logic/records.ts'
import { holdOf, type JobCopy, type JobOutcome, NO_TOKEN, type TakeReply } from '../logic/working.ts'
import { QueueGetters } from './getters.ts'
import type { QueueHost } from './host.ts'
import { Prefetch } from './prefetch.ts'
import { accepted, attemptFailureOf, finiteTime, keepOf, nextJobReply } from './translation.ts'

export type AnyJob = Pick<MinimalJob, 'id' | 'opts'>
type Keep = boolean | number | KeepJobs | undefined
type Finished = Promise<{ result: unknown[]; finishedOn: number }>

/** The pause after a failed request for a job, ms. BullMQ repeats the request at once. */
const FETCH_PAUSE_MS = 1_000

export class WorkerCalls extends QueueGetters {
  readonly #prefetch = new Prefetch(this.init.options.concurrency ?? 1, (jobs) => void this.#giveBack(jobs))

  async moveToActive(token: string, name?: string): Promise<unknown[]> {
    const host = await this.init.host
    try {
      // A new worker does not overtake those that wait. Nothing else is awaited here, so that its first request precedes the
      // calls that follow `waitUntilReady`, as on Redis.
      await this.listed()
      return nextJobReply(await this.#prefetch.claim(token, host.clock, (next) => this.#take(host, this.#taker(host, token, name), next)))
    } catch (error) {
      await host.rest(FETCH_PAUSE_MS, this.interruption)
      throw error
    }
  }

  /** Describes this worker, unless its node is closing. */
  #taker(host: QueueHost, token: string, name: string | undefined = this.init.options.name): Taker | undefined {
    const { limiter } = this.init.options
    if (limiter) finiteTime('limiter.duration', limiter.duration)
    return host.isClosing
      ? undefined
      : { token, holder: this.holder, name, lockDuration: this.#lockDuration, limiter: limiter ?? undefined }
  }

  get #lockDuration(): number {
    return finiteTime('lockDuration', this.init.options.lockDuration ?? 30_000)
  }

  async #take(host: QueueHost, taker: Taker | undefined, next: readonly string[]): Promise<TakeReply[]> {
    // After an error of a closed database, BullMQ would pause for 15 s before it could close the worker.
    if (taker === undefined) return []
    const replies = await this.call('takeSeveral', taker, next)
    if (replies[0]?.job === undefined && replies.length === 1) return replies
    // The `add` of a job must return first, because programs attach their listeners after it.
    const [mayStart] = await Promise.all([this.#hold(host, replies), host.batches.hasJustAdded ? host.turn() : undefined])
    return mayStart ? replies : []
  }

  /** Notes the jobs in these replies, and resolves with whether their handlers may start. If not, the jobs have gone back. */
  async #hold(host: QueueHost, replies: readonly TakeReply[]): Promise<boolean> {
    const jobs = replies.flatMap(({ job }) => job ?? [])
    for (const { id, lock } of jobs) if (lock !== undefined) host.held.add(this.toKey(id), lock.token, this.holder, this.#lockDuration)
    // BullMQ renews a lock only once the handler has started.
    const mayStart = await host.db.procedures.arrival(this.interruption, this.#lockDuration / 4)
    if (!mayStart) await this.#giveBack(jobs)
    return mayStart
  }

  async #giveBack(jobs: readonly JobCopy[]): Promise<void> {
    await this.call('giveBack', jobs.map(holdOf), this.init.options.limiter).catch(() => {}) // they then count as stalled later
    for (const job of jobs) (await this.init.host).held.remove(this.toKey(job.id), holdOf(job)[1])
  }

  override close(force?: boolean): Promise<void> {
    this.#prefetch.release()
    return super.close(force)
  }

  /** Runs a rule that ends the hold on an active job, and throws BullMQ's error if it is refused. */
  async #endHold<R>(
    id: string,
    token: string,
    command: string,
    run: (host: QueueHost) => Promise<R | RefusalCode>,
    nextOf?: (result: R) => TakeReply | undefined,
  ) {
    const host = await this.init.host
    // The rule may take a job, which must not overtake those that go back.
    if (this.#prefetch.unclaimed !== undefined) await this.#prefetch.unclaimed
    const outcome = await run(host).catch((error: unknown) => (this.#prefetch.note(token), Promise.reject(error)))
    if (outcome === false) return outcome as never // the job has no child to wait for, and stays active
    const next = this.#prefetch.note(token, typeof outcome === 'number' ? undefined : nextOf?.(outcome))
    host.held.remove(this.toKey(id), token)
    if (next?.job !== undefined && !(await this.#hold(host, [next]))) this.#prefetch.note(token, Object.assign(next, { job: undefined }))
    return accepted<R>(outcome, { job: id, command, state: 'active' })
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

  async #finish(job: AnyJob, given: Pick<JobOutcome, 'state' | 'fields' | 'keep'>, token: string, fetchNext: boolean): Finished {
    const id = String(job.id)
    const outcome = { ...given, attempts: job.opts.attempts, maxDataPoints: this.init.options.metrics?.maxDataPoints }
    const finish = (host: QueueHost) => this.call('finish', id, token, outcome, fetchNext ? this.#taker(host, token) : undefined)
    const { taken, finishedOn } = await this.#endHold(id, token, 'moveToFinished', finish, (result) => result.taken)
    return { result: nextJobReply(taken), finishedOn }
  }

  async moveToDelayed(
    id: string,
    from: number,
    delay: number,
    token: string = NO_TOKEN,
    options: MoveToDelayedOpts = {},
  ): Promise<unknown[]> {
    const times = { from: finiteTime('timestamp', from), delay: finiteTime('delay', delay) }
    const how = { ...times, isAttempt: !options.skipAttempt, failure: attemptFailureOf(options.fieldsToUpdate) }
    const postpone = (host: QueueHost) => this.call('delayActive', id, token, how, options.fetchNext ? this.#taker(host, token) : undefined)
    return nextJobReply(await this.#endHold<TakeReply | undefined>(id, token, 'moveToDelayed', postpone, (taken) => taken))
  }

  moveToWaitingChildren(id: string, token: string, { child }: MoveToWaitingChildrenOpts = {}): Promise<boolean> {
    return this.#endHold<boolean>(id, token, 'moveToWaitingChildren', () =>
      this.call('awaitChildren', id, token, child && `${child.queue}:${child.id}`),
    )
  }

  async moveJobFromActiveToWait(id: string, token: string = NO_TOKEN): Promise<number> {
    return (await this.#endHold(id, token, 'moveJobFromActiveToWait', () => this.call('handBack', id, token))).limitedFor
  }

  async retryJob(id: string, lifo: boolean, token: string = NO_TOKEN, options: RetryJobOpts = {}): Promise<void> {
    await this.#endHold(id, token, 'retryJob', () => this.call('retryActive', id, token, lifo, attemptFailureOf(options.fieldsToUpdate)))
  }

  async extendLock(id: string, token: string, duration: number): Promise<number> {
    return 1 - (await this.extendLocks([id], [token], duration)).length
  }

  async extendLocks(ids: readonly string[], tokens: readonly string[], duration: number): Promise<string[]> {
    const [ms, { held }] = [finiteTime('the duration of the lock', duration), await this.init.host]
    for (const [i, id] of ids.entries()) held.renew(this.toKey(id), tokens[i] as string, ms)
    return await this.call('renewLocks', ids, tokens, ms)
  }
}
