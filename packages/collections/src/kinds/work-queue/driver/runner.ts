import { type Counter, MosaikError } from '@mosaik/core'
import { Alarm, bindContext, renderError, timeSlice } from '@mosaik/core/internal'
import { jobMemoryOf } from '../logic/job-index.ts'
import { type Job, MAX_ERROR } from '../logic/job.ts'
import { backoffAfter } from '../logic/settings.ts'
import type { WorkQueueState } from '../machine/state.ts'
import type { RunningJob, WorkOptions } from '../types.ts'
import { isOutOfRoom } from '../../../host/memory-budget.ts'
import type { LocalCopy } from '../../../host/local-copy.ts'
import { HandlerJob, JobAttempt, reportedResult, requestOf } from './attempt.ts'
import type { Registration } from './registration.ts'
import { traceRun } from './tracing.ts'

/** Shortest time between two writes of progress, ms. */
const PROGRESS_GAP_MS = 500
/** Delay of a job whose handler could not write for lack of room, ms. */
const NO_ROOM_DELAY_MS = 10_000
/** The values of the label `outcome` of the metric `jobs.attempts`. */
const OUTCOMES = ['completed', 'failed', 'timeout', 'postponed', 'rejected', 'removed', 'lost', 'closed'] as const
type Outcome = (typeof OUTCOMES)[number]

export interface AttemptRunnerInit {
  readonly replica: LocalCopy<WorkQueueState<unknown, unknown>>
  readonly handler: (job: RunningJob<unknown>) => unknown
  readonly onFailure: WorkOptions<unknown>['onFailure']
  /** Time limit of an attempt, ms. */
  readonly timeout: number | undefined
}

/** Runs the program's code for the attempts of one worker, and reports how each has ended. */
export class AttemptRunner {
  readonly #init: AttemptRunnerInit
  readonly #onIdle: () => void
  readonly #counters: Readonly<Record<Outcome, Counter>>
  /** The attempts whose handlers run and have not been aborted, by job id. */
  readonly #running = new Map<string, JobAttempt>()
  /** The attempts that the queue no longer has, but whose own transaction may have been the cause. Their handlers still run. */
  readonly #ending = new Set<JobAttempt>()
  /** Number of calls of `onFailure` that are due or running. */
  #pendingHooks = 0
  readonly #progressed = new Set<JobAttempt>()
  readonly #progressAlarm: Alarm
  #progressSentAt = -Infinity
  #hasRejected = false
  #hasLackedRoom = false
  /** Calls the handler in the context of `work`. */
  readonly #start = bindContext((job: Job, handlerJob: RunningJob<unknown>) => {
    const { replica, handler } = this.#init
    const { memory } = replica.host
    if (memory.isFull(replica.log)) return memory.jobCredit.run(() => traceRun(replica, job, handler, handlerJob))
    memory.jobCredit.earn(Infinity)
    return traceRun(replica, job, handler, handlerJob)
  })
  /** Aborts a handler's signal, so that its listeners run in the context of `work`. */
  readonly #abortHandler = bindContext((attempt: JobAttempt, reason: Error) => attempt.controller.abort(reason))

  /** `onIdle` is called whenever `isIdle` has become true. */
  constructor({ replica, handler, onFailure, timeout }: AttemptRunnerInit, ended: AbortSignal, onIdle: () => void) {
    this.#init = { replica, handler, onFailure: onFailure && bindContext(onFailure), timeout }
    this.#onIdle = onIdle
    const counters = OUTCOMES.map((outcome) => [outcome, replica.metrics.counter('jobs.attempts', { outcome })])
    this.#counters = Object.fromEntries(counters) as Record<Outcome, Counter>
    this.#progressAlarm = new Alarm(replica.clock, ended, () => this.#sendProgress())
  }

  get isIdle(): boolean {
    return this.#running.size + this.#ending.size === 0 && this.#pendingHooks === 0
  }

  /** Never rejects. */
  async run(job: Job, registration: Registration): Promise<void> {
    const { replica, timeout } = this.#init
    const { data } = replica.machine.state.queue.elements
    const attempt = new JobAttempt(job, registration)
    this.#running.set(job.id, attempt)
    attempt.release = replica.part?.keep(job.id)
    const misfit = job.spec.isCheckable === true ? data.typing.schema?.misfit(data.open(job.spec.data)) : undefined
    if (misfit !== undefined) return this.#reject(attempt, misfit)
    if (timeout !== undefined)
      attempt.cancelTimeout = replica.clock.after(timeout, () => attempt.endAfterTransactions(() => this.#onTimeout(attempt, timeout)))
    let result: unknown
    try {
      attempt.handlerJob = new HandlerJob(attempt, data.copy(job.spec.data), this.#onProgress)
      result = await this.#start(job, attempt.handlerJob)
    } catch (error) {
      return this.#conclude(attempt, () => this.#onThrown(attempt, error))
    }
    this.#conclude(attempt, () => {
      if (attempt.rejection === undefined) this.#complete(attempt, result)
      else this.#onThrown(attempt, attempt.rejection.error)
    })
  }

  /** Calls `report` for a handler that has ended, unless the attempt has ended in another way. */
  #conclude(attempt: JobAttempt, report: () => void): void {
    attempt.afterTransactions(() => {
      if (attempt.isCompleted) this.#end(attempt, 'completed')
      else if (this.#isRunning(attempt)) report()
    })
  }

  /** Notes that the queue has completed an active job. Only a transaction does that while the handler runs. */
  completed({ id, serial }: Job): void {
    const attempt = this.#running.get(id)
    if (attempt?.job.serial === serial) attempt.hasCommitted = true
  }

  /** Ends the attempt of one job, if it runs. The handler's outcome is then ignored. */
  abort(id: string, outcome: Outcome, reason: () => Error): void {
    const attempt = this.#running.get(id)
    if (attempt === undefined) return
    this.#running.delete(id)
    this.#ending.add(attempt)
    attempt.endAfterTransactions(() => {
      if (!attempt.isCompleted) this.#interrupt(attempt, outcome, reason())
    })
  }

  abortAll(outcome: Outcome, reason: Error): void {
    for (const attempt of [...this.#running.values(), ...this.#ending]) this.#interrupt(attempt, outcome, reason)
  }

  #interrupt(attempt: JobAttempt, outcome: Outcome, reason: Error): void {
    if (this.#end(attempt, attempt.isCompleted ? 'completed' : outcome)) this.#abortHandler(attempt, reason)
  }

  #complete(attempt: JobAttempt, result: unknown): void {
    const { job, registration } = attempt
    try {
      const { results, size } = reportedResult(job, result, this.#init.replica.machine.state.queue.elements)
      attempt.reportProgress()
      registration.report([job.id, job.serial, 'complete', results], size)
    } catch (error) {
      // Another attempt would repeat the handler's effects, and then fail in the same way.
      return this.#fail(attempt, 'failed', error, true)
    }
    this.#end(attempt, 'completed')
  }

  /** Returns a job to the queue because its data does not fit this node's schema. */
  #reject(attempt: JobAttempt, misfit: string): void {
    if (!this.#hasRejected)
      this.#init.replica.warn(
        "this node's schema rejects a job, which waits for another worker; deploy a worker that accepts it, or remove it. Further such jobs are counted but not logged\njob %j: %s",
        attempt.job.id,
        misfit,
      )
    this.#hasRejected = true
    attempt.registration.giveBack(attempt.job, 'misfit')
    this.#end(attempt, 'rejected')
  }

  #onThrown(attempt: JobAttempt, error: unknown): void {
    const request = requestOf(error) ?? this.#delayForRoom(error)
    if (typeof request !== 'number') return this.#fail(attempt, 'failed', error, request === 'fatal')
    attempt.reportProgress()
    attempt.registration.giveBack(attempt.job, request)
    this.#end(attempt, 'postponed')
  }

  /** Returns the job's delay in ms if a write of its handler has found no room, which is not the job's fault. */
  #delayForRoom(error: unknown): number | undefined {
    if (!isOutOfRoom(error)) return undefined
    if (!this.#hasLackedRoom)
      this.#init.replica.warn('a job is postponed until its handler can write. Further such jobs are counted but not logged\n%o', error)
    this.#hasLackedRoom = true
    return NO_ROOM_DELAY_MS
  }

  #onTimeout(attempt: JobAttempt, ms: number): void {
    const reason = new MosaikError('ERR_TIMEOUT', `the attempt has exceeded the worker's timeout of ${ms} ms`)
    if (attempt.isCompleted) return this.#interrupt(attempt, 'timeout', reason)
    if (!this.#isRunning(attempt)) return
    this.#fail(attempt, 'timeout', reason, false)
    this.#abortHandler(attempt, reason)
  }

  #fail(attempt: JobAttempt, outcome: Outcome, error: unknown, isFatal: boolean): void {
    if (attempt.isGone) return void this.#end(attempt, 'removed')
    const { replica } = this.#init
    const { job, registration } = attempt
    const delay = isFatal || job.attempt >= job.spec.attempts ? null : backoffAfter(job.attempt, job.spec.backoff, replica.prng.float())
    const consequence = delay === null ? 'stays until it is retried or removed' : 'is tried again'
    // Other nodes can read the first line of a warning, so the job's id and error are on the second.
    replica.warn('a job has failed in attempt %d, and %s\njob %j: %o', job.attempt, consequence, job.id, error)
    const { message, stack = '' } = renderError(error, replica.clock.isSimulated)
    // The errors that the worker or `fatal` has created are stored with their plain message, which programs may compare.
    const isOwn = (isFatal || outcome !== 'failed') && (error as Error).cause === undefined
    attempt.reportProgress()
    registration.reportFailure(job, storedText((isOwn && (error as Error).message) || message), storedText(stack), delay)
    void this.#callHook(attempt, error, delay === null)
    this.#end(attempt, outcome)
  }

  async #callHook(attempt: JobAttempt, error: unknown, isFinal: boolean): Promise<void> {
    const { job, handlerJob, registration } = attempt
    const { replica, onFailure } = this.#init
    if (onFailure === undefined || handlerJob === undefined) return
    this.#pendingHooks++
    await registration.reported()
    const slice = timeSlice(replica.clock)
    if (slice.isOver) await slice.next()
    try {
      if (!attempt.isCompleted) await onFailure(handlerJob, error, { isFinal })
    } catch (thrown) {
      replica.logError('onFailure has thrown, which does not affect the job\njob %j: %o', job.id, thrown)
    }
    this.#pendingHooks--
    if (this.isIdle) this.#onIdle()
  }

  #isRunning(attempt: JobAttempt): boolean {
    return this.#running.get(attempt.job.id) === attempt
  }

  /** Returns false if the attempt had already ended. */
  #end(attempt: JobAttempt, outcome: Outcome): boolean {
    if (this.#isRunning(attempt)) this.#running.delete(attempt.job.id)
    else if (!this.#ending.delete(attempt)) return false
    this.#progressed.delete(attempt)
    attempt.progress = undefined
    attempt.cancelTimeout?.()
    attempt.release?.()
    this.#counters[outcome].add()
    if (outcome === 'completed') this.#init.replica.host.memory.jobCredit.earn(jobMemoryOf(attempt.job))
    if (this.isIdle) this.#onIdle()
    return true
  }

  readonly #onProgress = (attempt: JobAttempt, value: number): void => {
    if (!this.#isRunning(attempt)) return
    attempt.progress = value
    this.#progressed.add(attempt)
    this.#progressAlarm.ringBy(this.#progressSentAt + PROGRESS_GAP_MS)
  }

  #sendProgress(): void {
    this.#progressSentAt = this.#init.replica.clock.monotonic()
    for (const attempt of this.#progressed) attempt.reportProgress()
    this.#progressed.clear()
  }
}

function storedText(text: string): string {
  return text.slice(0, MAX_ERROR).toWellFormed()
}
