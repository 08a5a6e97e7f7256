import { decodeCanonical, type Duration, MosaikError } from '@mosaik/core'
import { canonicalBounded, check, renderError } from '@mosaik/core/internal'
import type { Job } from '../logic/job.ts'
import { MAX_WAIT_MS } from '../logic/settings.ts'
import type { RunningJob } from '../types.ts'
import { completedBytes, type JobElements } from '../machine/job-records.ts'
import type { Registration } from './registration.ts'

/** Results up to this size fit beside any data into a record of a merge, in bytes. */
const SMALL_RESULT_BYTES = 16 * 1024
/** Maximum size of a job's data and a larger result together. The rest of a command's 16 MiB is left for the report. */
const MAX_JOB_BYTES = 16 * 1024 * 1024 - SMALL_RESULT_BYTES
/** A command may be nested 31 levels deep, and wraps a result in four of them. */
const RESULT_LIMITS = { depth: 27 }

/** What the errors of `RunningJob.fatal` and `RunningJob.postpone` ask for. A number is the delay, ms. */
const requests = new WeakMap<object, 'fatal' | number>()

export function requestOf(error: unknown): 'fatal' | number | undefined {
  return requests.get(error as object)
}

/** Returns a handler's result as a report carries it, and its size. Throws `ERR_INVALID_DATUM`. */
export function reportedResult({ spec }: Job, result: unknown, elements: JobElements): { results: readonly unknown[]; size: number } {
  if (result === undefined) return { results: [], size: 0 }
  try {
    const bytes = canonicalBounded(elements.result.accept(result), RESULT_LIMITS)
    const size = bytes.length
    if (size > SMALL_RESULT_BYTES && size + completedBytes(spec, undefined, elements) > MAX_JOB_BYTES)
      throw new Error(`it has ${size} bytes, and a job's data and result together must stay below 16 MiB`)
    // Decoding makes a copy, so that the report is valid even if the program changes the result later.
    return { results: [decodeCanonical(bytes)], size }
  } catch (error) {
    throw new MosaikError('ERR_INVALID_DATUM', `the handler's result cannot be stored: ${renderError(error).message}`)
  }
}

/** One attempt whose handler a worker on this node has started. */
export class JobAttempt {
  readonly job: Job
  readonly registration: Registration
  /** The handler's argument. */
  handlerJob: RunningJob<unknown> | undefined
  /** The progress that has not been sent yet. */
  progress: number | undefined
  /** Cancels the attempt's timeout. */
  cancelTimeout: (() => void) | undefined
  /** Lets a client without a copy forget the job. */
  release: (() => void) | undefined
  /**
   * The transactions that may complete the job, until this replica has their outcome. These promises never reject. Undefined if
   * there never was one.
   */
  transactions: Set<Promise<unknown>> | undefined
  /** Whether such a transaction is known to have committed. */
  hasCommitted = false
  /** The error of the latest such transaction that has rejected. It fails the attempt, unless another one has committed. */
  rejection: { readonly error: unknown } | undefined
  /** Whether a timeout or an abort has waited for such transactions. */
  isEnding = false
  /** Created on first use, because most handlers never read their signal. */
  #controller: AbortController | undefined

  constructor(job: Job, registration: Registration) {
    this.job = job
    this.registration = registration
  }

  /** Whether a transaction has completed the job. If a snapshot has hidden the commit, the job's state shows it. */
  get isCompleted(): boolean {
    if (this.hasCommitted || this.transactions === undefined) return this.hasCommitted
    const now = this.registration.replica.machine.state.queue.job(this.job.id)
    const { order, attempt, startedAt } = this.job
    return (this.hasCommitted = now?.state === 'completed' && now.order === order && now.attempt === attempt && now.startedAt === startedAt)
  }

  /** Whether the job has left the queue after a transaction. A retention may have removed it as soon as it was completed. */
  get isGone(): boolean {
    return this.transactions !== undefined && this.registration.replica.machine.state.queue.job(this.job.id)?.order !== this.job.order
  }

  /** Queues the progress that has not been sent yet. */
  reportProgress(): void {
    if (this.progress !== undefined) this.registration.report([this.job.id, this.job.serial, 'progress', this.progress], 0)
    this.progress = undefined
  }

  /** Calls `then` once no transaction is pending: at once, if none is. */
  afterTransactions(then: () => void): void {
    if (this.transactions === undefined || this.transactions.size === 0) then()
    else void Promise.all(this.transactions).then(() => this.afterTransactions(then))
  }

  /** Like `afterTransactions`, but refuses new transactions, with which a handler could delay the attempt's end for ever. */
  endAfterTransactions(then: () => void): void {
    this.isEnding ||= (this.transactions?.size ?? 0) > 0
    this.afterTransactions(then)
  }

  get controller(): AbortController {
    return (this.#controller ??= new AbortController())
  }
}

export type ProgressListener = (attempt: JobAttempt, value: number) => void

/** An attempt as its handler sees it. The methods work without `this`, so that a handler may destructure them. */
export class HandlerJob<T> implements RunningJob<T> {
  readonly id: string
  readonly data: T
  readonly attempt: number
  readonly #attempt: JobAttempt
  readonly #onProgress: ProgressListener

  static attemptOf(job: unknown): JobAttempt | undefined {
    return job instanceof HandlerJob ? job.#attempt : undefined
  }

  constructor(attempt: JobAttempt, data: T, onProgress: ProgressListener) {
    this.id = attempt.job.id
    this.data = data
    this.attempt = attempt.job.attempt
    this.#attempt = attempt
    this.#onProgress = onProgress
  }

  get signal(): AbortSignal {
    void this.#attempt.registration.lease.signal // aborts the attempt if the lease ran out while the process stood still
    return this.#attempt.controller.signal
  }

  get progress(): (value: number) => void {
    return (value) => this.#onProgress(this.#attempt, check.number('progress', value))
  }

  fatal(message: string): Error {
    const error = new MosaikError('ERR_JOB_FAILED', message)
    requests.set(error, 'fatal')
    return error
  }

  postpone(duration: Duration): Error {
    const ms = Math.ceil(check.duration('duration', duration, { max: MAX_WAIT_MS }))
    const error = new Error(`the job asks to be postponed by ${ms} ms; its handler must throw this error`)
    requests.set(error, ms)
    return error
  }
}
