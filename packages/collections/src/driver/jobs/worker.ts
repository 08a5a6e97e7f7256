import { canonicalPooled, check, type Counter, decodeCanonical, type Duration, MosaikError, singleLine } from '@mosaik/core'
import { WORK_LOOP_CLOSE_MS } from '../../handles/collection.ts'
import { failureMessage } from '../../logic/invalid.ts'
import { type Job, MAX_ERROR } from '../../logic/jobs/job.ts'
import { backoffAfter } from '../../logic/jobs/settings.ts'
import type { RetentionLimits } from '../../logic/retention.ts'
import type { JobListener, JobQueue } from '../../machines/jobs/queue.ts'
import type { WorkQueueState } from '../../machines/jobs/state.ts'
import type { WorkLoop } from '../../types/retention.ts'
import type { ActiveJob } from '../../types/work-queue.ts'
import { completedBytes } from '../../wire/job-records.ts'
import { Alarm } from '../alarm.ts'
import type { LeaseKeeper } from '../lease-keeper.ts'
import { addListener, type CollectionReplica } from '../replica.ts'
import { JobAttempt, type AttemptOwner, HandlerJob, isFatal } from './attempt.ts'
import { Registration } from './registration.ts'

/** Shortest time between two writes of progress, ms. */
const PROGRESS_GAP_MS = 500
/** How long `close` waits for the queue to confirm that the worker has left, ms. */
const LEAVE_MS = 750
/** Results up to this size fit beside any data into a record of a merge, in bytes. */
const SMALL_RESULT_BYTES = 16 * 1024
/** Maximum size of a job's data and a larger result together. The rest of a command's 16 MiB is left for the report. */
const MAX_JOB_BYTES = 16 * 1024 * 1024 - SMALL_RESULT_BYTES
/** The values of the label `outcome` of the metric `jobs.attempts`. */
const OUTCOMES = ['completed', 'failed', 'timeout', 'removed', 'lost', 'closed'] as const
type Outcome = (typeof OUTCOMES)[number]

export interface WorkerInit {
  readonly replica: CollectionReplica<WorkQueueState<unknown, unknown>>
  readonly leases: LeaseKeeper
  readonly handler: (job: ActiveJob<unknown>) => unknown
  readonly concurrency: number
  /** Time limit of an attempt, ms. */
  readonly timeout: number | undefined
  readonly retention: RetentionLimits
  /** Called once, when the worker no longer needs the handle's lease. */
  readonly ended: () => void
}

/**
 * Runs the jobs that the queue assigns to one call of `work`. The replicated state decides what runs: the worker starts
 * a handler for each job that is assigned to it there, and aborts the handler if the job no longer is.
 */
export class JobWorker implements WorkLoop {
  readonly #init: WorkerInit
  readonly #queue: JobQueue
  readonly #counters: Readonly<Record<Outcome, Counter>>
  readonly #ending = new AbortController()
  readonly #done = Promise.withResolvers<void>()
  #registration: Registration
  /** The attempts whose handlers run and have not been aborted, by job id. */
  readonly #running = new Map<string, JobAttempt>()
  /**
   * For each job that is still assigned to this worker, the last record on which the worker has acted. It keeps an
   * attempt from starting again while the report of its end is on its way.
   */
  readonly #known = new Map<string, Job>()
  /** Ids of the jobs that have changed since the worker last looked at them. */
  #changed = new Set<string>()
  #isSyncDue = false
  readonly #progressed = new Set<JobAttempt>()
  readonly #progressAlarm: Alarm
  #progressSentAt = -Infinity
  /** Rings when the handlers have had their time to end. Undefined until `close` is called. */
  #closeAlarm: Alarm | undefined
  readonly #owner: AttemptOwner = {
    checkLease: () => void this.#registration.lease.signal,
    progressed: (attempt, value) => this.#onProgress(attempt, value),
  }

  constructor(init: WorkerInit) {
    const { replica } = init
    this.#init = init
    this.#queue = replica.machine.state.queue
    const counters = OUTCOMES.map((outcome) => [outcome, replica.metrics.counter('jobs.attempts', { outcome })])
    this.#counters = Object.fromEntries(counters) as Record<Outcome, Counter>
    this.#progressAlarm = new Alarm(replica.clock, this.#ending.signal, () => this.#sendProgress())
    this.#registration = this.#register()
    const onJob: JobListener = (id, before, after) => {
      const me = this.#registration.id
      if (before?.worker === me || after?.worker === me) this.#changed.add(id)
    }
    const { signal } = this.#ending
    addListener(this.#queue.listeners, onJob, signal)
    replica.onReplaced(() => this.#reviewAll(), signal)
    replica.listen(() => this.#planSync(), signal)
  }

  async close(options?: { timeout?: Duration }): Promise<void> {
    const timeout = check.duration('timeout', check.options('options', options).timeout, { default: WORK_LOOP_CLOSE_MS })
    const { clock } = this.#init.replica
    if (this.#closeAlarm === undefined && this.#running.size > 0) this.#registration.pause()
    this.#closeAlarm ??= new Alarm(clock, this.#ending.signal, () => this.#leave())
    this.#closeAlarm.ringBy(clock.monotonic() + timeout)
    if (this.#running.size === 0) this.#leave()
    await this.#done.promise
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #register(): Registration {
    const { replica, leases, retention, concurrency } = this.#init
    const lease = leases.take()
    const registration = new Registration(replica, lease, retention)
    const { signal } = lease
    const onEnd = (): void => this.#onLeaseEnded(signal.reason as Error)
    // `{ signal }` removes the listener when the worker ends, since the lease may serve other workers for long.
    signal.addEventListener('abort', onEnd, { once: true, signal: this.#ending.signal })
    lease.ready().then(
      () => this.#reviewAll(),
      () => {}, // `onEnd` handles the end of the lease
    )
    registration.offer(concurrency)
    return registration
  }

  #onLeaseEnded(reason: Error): void {
    const { replica } = this.#init
    this.#known.clear()
    for (const attempt of [...this.#running.values()]) this.#abort(attempt, 'lost', reason)
    if (this.#closeAlarm !== undefined) return this.#leave()
    try {
      if (!MosaikError.is(reason, 'ERR_LEASE_LOST')) throw reason
      this.#registration = this.#register()
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_CLOSED')) replica.logger.error('collection %s: a worker has stopped: %s', replica.publicName, error)
      this.#leave()
    }
  }

  /** Ends the worker. It aborts the handlers that still run, and hands their jobs back. */
  #leave(): void {
    if (this.#ending.signal.aborted) return
    const { replica, ended } = this.#init
    this.#ending.abort()
    for (const attempt of [...this.#running.values()]) {
      const message = 'the worker was closed before the handler ended, so the job is handed back; close({ timeout }) allows more time'
      this.#abort(attempt, 'closed', new MosaikError('ERR_CLOSED', message))
    }
    const left = this.#registration.lease.signal.aborted ? undefined : this.#registration.leave()
    const finish = (): void => {
      cancel()
      this.#done.resolve()
    }
    const cancel = replica.clock.after(LEAVE_MS, finish)
    if (left === undefined || !replica.group.isOnline) finish()
    // Until the queue has the worker's last reports, the lease keeps other workers from starting those jobs again.
    void Promise.resolve(left).then(() => (finish(), ended()))
  }

  #reviewAll(): void {
    for (const id of [...this.#known.keys(), ...this.#queue.index.heldBy(this.#registration.id)]) this.#changed.add(id)
    this.#planSync()
  }

  /** Handlers are the program's code, so they start in a task of their own and not inside the group's. */
  #planSync(): void {
    if (this.#ending.signal.aborted) return
    this.#registration.offer(this.#init.concurrency)
    if (this.#changed.size === 0 || this.#isSyncDue) return
    this.#isSyncDue = true
    void Promise.resolve().then(() => this.#sync())
  }

  #sync(): void {
    const changed = this.#changed
    this.#changed = new Set()
    this.#isSyncDue = false
    const registration = this.#registration
    const assigned: Job[] = []
    for (const id of changed) {
      const [job, known] = [this.#queue.job(id), this.#known.get(id)]
      const isOurs = job?.worker === registration.id
      const isKnown = isOurs && job.serial === known?.serial
      if (known !== undefined && !isKnown) this.#forget(known, job)
      if (isOurs && (!isKnown || (known.isOffered && !job.isOffered))) assigned.push(job)
    }
    for (const job of assigned.sort((a, b) => a.serial - b.serial)) {
      // A handler may close the worker, or block the event loop until the lease has run out.
      if (this.#closeAlarm !== undefined || !registration.lease.isValid) return
      this.#known.set(job.id, job)
      if (job.isOffered) registration.report([job.id, job.serial, 'confirm'], 0)
      else void this.#run(new JobAttempt(job))
    }
  }

  /** Called when an attempt is no longer in the replicated state. `job` is what the queue has under that id now. */
  #forget(known: Job, job: Job | undefined): void {
    this.#known.delete(known.id)
    const attempt = this.#running.get(known.id)
    if (attempt === undefined) return
    if (job?.order !== known.order) this.#abort(attempt, 'removed', new MosaikError('ERR_NOT_FOUND', 'the job was removed from its queue'))
    else
      this.#abort(attempt, 'lost', new MosaikError('ERR_LEASE_LOST', 'the queue has taken the job from this worker in a recovery or merge'))
  }

  async #run(attempt: JobAttempt): Promise<void> {
    const { replica, handler, timeout } = this.#init
    const { job } = attempt
    this.#running.set(job.id, attempt)
    if (timeout !== undefined) attempt.cancelTimeout = replica.clock.after(timeout, () => this.#onTimeout(attempt, timeout))
    let result: unknown
    try {
      result = await handler(new HandlerJob(attempt, this.#queue.elements.data.copy(job.spec.data), this.#owner))
    } catch (error) {
      return this.#fail(attempt, 'failed', messageOf(error), isFatal(error))
    }
    if (this.#isRunning(attempt)) this.#complete(attempt, result)
  }

  #complete(attempt: JobAttempt, result: unknown): void {
    const { id, serial, spec } = attempt.job
    const { elements } = this.#queue
    let bytes: Uint8Array | undefined
    try {
      // The lists nest the result as deeply as a command does, plus the level by which a command's limit is lower.
      if (result !== undefined) bytes = canonicalPooled([[[[[elements.result.accept(result)]]]]])
      if (
        bytes !== undefined &&
        bytes.length > SMALL_RESULT_BYTES &&
        bytes.length + completedBytes(spec, undefined, elements) > MAX_JOB_BYTES
      )
        throw new Error(`it has ${bytes.length} bytes, and a job's data and result together must stay below 16 MiB`)
    } catch (error) {
      // Another attempt would repeat the handler's effects, and then fail in the same way.
      return this.#fail(attempt, 'failed', `the handler's result cannot be stored: ${messageOf(error)}`, true)
    }
    this.#sendProgressOf(attempt)
    // Decoding makes a copy, so that the report is valid even if the program changes the result later.
    const results = bytes === undefined ? [] : (decodeCanonical(bytes.subarray(4)) as readonly unknown[])
    this.#registration.report([id, serial, 'complete', results], bytes?.length ?? 0)
    this.#end(attempt, 'completed')
  }

  #fail(attempt: JobAttempt, outcome: Outcome, message: string, isFinal: boolean): void {
    if (!this.#isRunning(attempt)) return
    const { prng, logger, publicName } = this.#init.replica
    const { id, serial, spec, attempt: number } = attempt.job
    const error = message.slice(0, MAX_ERROR).toWellFormed()
    const delay = isFinal || number >= spec.attempts ? null : backoffAfter(number, spec.backoff, prng.float())
    // Other nodes can read the first line of a warning, so the job's id and error are on the second.
    if (delay === null)
      logger.warn(
        'collection %s: a job has failed in attempt %d, and stays until it is retried or removed\njob %j: %s',
        publicName,
        number,
        id,
        singleLine(error),
      )
    this.#sendProgressOf(attempt)
    this.#registration.report([id, serial, 'fail', error, delay], 3 * error.length)
    this.#end(attempt, outcome)
  }

  #onTimeout(attempt: JobAttempt, ms: number): void {
    const reason = new MosaikError('ERR_TIMEOUT', `the attempt has exceeded the worker's timeout of ${ms} ms`)
    this.#fail(attempt, 'timeout', reason.message, false)
    attempt.controller.abort(reason)
  }

  #abort(attempt: JobAttempt, outcome: Outcome, reason: Error): void {
    if (!this.#isRunning(attempt)) return
    this.#end(attempt, outcome)
    attempt.controller.abort(reason)
  }

  #isRunning(attempt: JobAttempt): boolean {
    return this.#running.get(attempt.job.id) === attempt
  }

  #end(attempt: JobAttempt, outcome: Outcome): void {
    this.#running.delete(attempt.job.id)
    this.#progressed.delete(attempt)
    attempt.cancelTimeout?.()
    this.#counters[outcome].add()
    if (this.#closeAlarm !== undefined && this.#running.size === 0) this.#leave()
  }

  #onProgress(attempt: JobAttempt, value: number): void {
    if (!this.#isRunning(attempt)) return
    attempt.progress = value
    this.#progressed.add(attempt)
    this.#progressAlarm.ringBy(this.#progressSentAt + PROGRESS_GAP_MS)
  }

  #sendProgress(): void {
    this.#progressSentAt = this.#init.replica.clock.monotonic()
    for (const attempt of this.#progressed) this.#sendProgressOf(attempt)
    this.#progressed.clear()
  }

  #sendProgressOf(attempt: JobAttempt): void {
    if (attempt.progress !== undefined) this.#registration.report([attempt.job.id, attempt.job.serial, 'progress', attempt.progress], 0)
    attempt.progress = undefined
  }
}

/** A handler may throw anything, even a value that cannot be converted to text. */
function messageOf(error: unknown): string {
  try {
    return String(failureMessage(error))
  } catch {
    return 'the handler threw a value that has no text form'
  }
}
