// Takes, holds and finishes the jobs of one backend.
import type { MinimalJob, MoveToDelayedOpts, WorkerOptions } from 'bullmq'
import type { ArgumentsOf, ResultOf, RuleName } from '../logic/calls.ts'
import type { RefusalCode, Taker } from '../logic/records.ts'
import { holdOf, type JobCopy, type JobOutcome, type TakeReply } from '../logic/working.ts'
import { checkTrace, markHandlers, markJob } from './handler-context.ts'
import type { QueueHost } from './host.ts'
import { Prefetch, WORKER_TOKEN } from './prefetch.ts'
import { accepted, attemptFailureOf, finiteTime, nextJobReply } from './translation.ts'

export type AnyJob = Pick<MinimalJob, 'id' | 'opts'>
export type Finished = Promise<{ result: unknown[]; finishedOn: number }>

export interface WorkerInit {
  readonly host: Promise<QueueHost>
  readonly options: Partial<WorkerOptions>
}

/** The parts of a backend that its jobs use. */
interface WorkerConnection {
  call<N extends RuleName>(rule: N, ...args: ArgumentsOf<N>): Promise<ResultOf<N>>
  toKey(id: string): string
  /** Returns the signal that aborts when the worker closes or pauses. */
  interruption(): AbortSignal
  /** Resolves when the worker is in the list of workers, or is interrupted. */
  listed(): Promise<void>
}

/** The pause after a failed request for a job, ms. BullMQ repeats the request at once. */
const FETCH_PAUSE_MS = 1_000

export class WorkerJobs {
  /** The name under which a worker holds its locks. */
  holder = ''
  readonly #init: WorkerInit
  readonly #connection: WorkerConnection
  readonly #prefetch: Prefetch

  constructor(init: WorkerInit, connection: WorkerConnection) {
    this.#init = init
    this.#connection = connection
    this.#prefetch = new Prefetch(init.options.concurrency ?? 1, (jobs) => void this.#giveBack(jobs))
  }

  /** Gives back the jobs that were taken ahead of the worker's requests. */
  releaseUnclaimed(): void {
    this.#prefetch.release()
  }

  async takeNext(token: string, name?: string): Promise<unknown[]> {
    markHandlers(this.#init, WORKER_TOKEN.test(token) ? 'loop' : 'getNextJob')
    const host = await this.#init.host
    try {
      // A new worker does not overtake those that wait. Nothing else is awaited here, so that its first request precedes the
      // calls that follow `waitUntilReady`, as on Redis.
      await this.#connection.listed()
      const taken = await this.#prefetch.claim(token, host.clock, (next) => this.#take(host, this.#taker(host, token, name), next))
      if (taken.job !== undefined) markJob('getNextJob', this.#connection.toKey(taken.job.id), host.held)
      return nextJobReply(taken)
    } catch (error) {
      await host.rest(FETCH_PAUSE_MS, this.#connection.interruption())
      throw error
    }
  }

  /** Describes this worker, unless its node is closing. */
  #taker(host: QueueHost, token: string, name: string | undefined = this.#init.options.name): Taker | undefined {
    const { limiter } = this.#init.options
    if (limiter) finiteTime('limiter.duration', limiter.duration)
    return host.isClosing
      ? undefined
      : { token, holder: this.holder, name, lockDuration: this.#lockDuration, limiter: limiter ?? undefined }
  }

  get #lockDuration(): number {
    return finiteTime('lockDuration', this.#init.options.lockDuration ?? 30_000)
  }

  async #take(host: QueueHost, taker: Taker | undefined, next: readonly string[]): Promise<TakeReply[]> {
    // After an error of a closed database, BullMQ would pause for 15 s before it could close the worker.
    if (taker === undefined) return []
    const replies = await this.#connection.call('takeSeveral', taker, next)
    if (replies[0]?.job === undefined && replies.length === 1) return replies
    // The `add` of a job must return first, because programs attach their listeners after it.
    const [mayStart] = await Promise.all([this.#hold(host, replies), host.batches.hasJustAdded ? host.turn() : undefined])
    return mayStart ? replies : []
  }

  /** Notes the jobs in these replies, and resolves with whether their handlers may start. If not, the jobs have gone back. */
  async #hold(host: QueueHost, replies: readonly TakeReply[]): Promise<boolean> {
    const jobs = replies.flatMap(({ job }) => job ?? [])
    for (const { id, lock } of jobs)
      if (lock !== undefined) host.held.add(this.#connection.toKey(id), lock.token, this.holder, this.#lockDuration)
    // BullMQ renews a lock only once the handler has started.
    const mayStart = await host.db.procedures.arrival(this.#connection.interruption(), this.#lockDuration / 4)
    if (!mayStart) await this.#giveBack(jobs)
    return mayStart
  }

  async #giveBack(jobs: readonly JobCopy[]): Promise<void> {
    await this.#connection.call('giveBack', jobs.map(holdOf), this.#init.options.limiter).catch(() => {}) // they then count as stalled later
    for (const job of jobs) (await this.#init.host).held.remove(this.#connection.toKey(job.id), holdOf(job)[1])
  }

  /** Runs a rule that ends the hold on an active job, and throws BullMQ's error if it is refused. */
  async endHold<R>(
    id: string,
    token: string,
    command: string,
    run: (host: QueueHost) => Promise<R | RefusalCode>,
    nextOf?: (result: R) => TakeReply | undefined,
  ): Promise<R> {
    const host = await this.#init.host
    checkTrace(this.#init, host.held, this.#connection.toKey(id), token)
    // The rule may take a job, which must not overtake those that go back.
    if (this.#prefetch.unclaimed !== undefined) await this.#prefetch.unclaimed
    const outcome = await run(host).catch((error: unknown) => (this.#prefetch.note(token), Promise.reject(error)))
    if (outcome === false) return outcome as never // the job has no child to wait for, and stays active
    const next = this.#prefetch.note(token, typeof outcome === 'number' ? undefined : nextOf?.(outcome))
    host.held.remove(this.#connection.toKey(id), token)
    if (next?.job !== undefined && !(await this.#hold(host, [next]))) this.#prefetch.note(token, Object.assign(next, { job: undefined }))
    if (next?.job !== undefined) markJob('moveToCompleted', this.#connection.toKey(next.job.id), host.held)
    return accepted<R>(outcome, { job: id, command, state: 'active' })
  }

  async finish(job: AnyJob, given: Pick<JobOutcome, 'state' | 'fields' | 'keep'>, token: string, fetchNext: boolean): Finished {
    const id = String(job.id)
    const outcome = { ...given, attempts: job.opts.attempts, maxDataPoints: this.#init.options.metrics?.maxDataPoints }
    const finish = (host: QueueHost) =>
      this.#connection.call('finish', id, token, outcome, fetchNext ? this.#taker(host, token) : undefined)
    const { taken, finishedOn } = await this.endHold(id, token, 'moveToFinished', finish, (result) => result.taken)
    return { result: nextJobReply(taken), finishedOn }
  }

  async postpone(id: string, from: number, delay: number, token: string, options: MoveToDelayedOpts): Promise<unknown[]> {
    const times = { from: finiteTime('timestamp', from), delay: finiteTime('delay', delay) }
    const how = { ...times, isAttempt: !options.skipAttempt, failure: attemptFailureOf(options.fieldsToUpdate) }
    const postpone = (host: QueueHost) =>
      this.#connection.call('delayActive', id, token, how, options.fetchNext ? this.#taker(host, token) : undefined)
    return nextJobReply(await this.endHold<TakeReply | undefined>(id, token, 'moveToDelayed', postpone, (taken) => taken))
  }

  async extendLocks(ids: readonly string[], tokens: readonly string[], duration: number): Promise<string[]> {
    const [ms, { held }] = [finiteTime('the duration of the lock', duration), await this.#init.host]
    for (const [i, id] of ids.entries()) held.renew(this.#connection.toKey(id), tokens[i] as string, ms)
    return await this.#connection.call('renewLocks', ids, tokens, ms)
  }
}
