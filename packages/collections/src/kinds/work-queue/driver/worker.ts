import { type Duration, MosaikError } from '@mosaik/core'
import { Alarm, check, timeSlice, withoutContext } from '@mosaik/core/internal'
import { WORK_LOOP_CLOSE_MS } from '../../../host/handle.ts'
import { isFinished, type Job } from '../logic/job.ts'
import type { GivenRetention } from '../../../logic/retention.ts'
import type { JobListener, JobQueue } from '../machine/queue.ts'
import type { WorkLoop } from '../../../types/retention.ts'
import type { LeaseKeeper } from '../../../host/time/lease-keeper.ts'
import { addListener } from '../../../host/local-copy.ts'
import { Registration } from './registration.ts'
import { awaitedJobsOf } from './results.ts'
import { AttemptRunner, type AttemptRunnerInit } from './runner.ts'

/** How long `close` waits for the queue to confirm that the worker has left, ms. */
const LEAVE_MS = 750

export interface WorkerInit extends AttemptRunnerInit {
  readonly leases: LeaseKeeper
  readonly concurrency: number
  readonly retention: GivenRetention | null
  /** Called before each registration, which creates the queue again if it was dropped. */
  readonly registering: () => void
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
  readonly #runner: AttemptRunner
  readonly #ending = new AbortController()
  readonly #done = Promise.withResolvers<void>()
  /** Undefined until the replica is online, at first and after a lost lease. */
  #registration: Registration | undefined
  /**
   * For each job that is still assigned to this worker, the last record on which the worker has acted. It keeps an
   * attempt from starting again while the report of its end is on its way.
   */
  readonly #known = new Map<string, Job>()
  /** Ids of the jobs that have changed since the worker last looked at them. */
  readonly #changed = new Set<string>()
  /** The assigned jobs on which the worker has yet to act, by id, in the order of their assignment. */
  readonly #due = new Map<string, { readonly job: Job; mayStart(): boolean }>()
  /** A worker takes no jobs from others while the copies with which it has started are on their way. */
  readonly #mayRegister: () => boolean
  #isSyncing = false
  #hasLostLease = false
  #lackedCopy = false
  /** Undefined until the node begins to stop. After that, whether the worker still takes jobs. */
  #servesWhileStopping: boolean | undefined
  /** Rings when the timeout of `close` is over. Undefined until `close` is called. */
  #closeAlarm: Alarm | undefined

  constructor(init: WorkerInit) {
    const { replica } = init
    const { signal } = this.#ending
    this.#init = init
    this.#mayRegister = replica.arrival()
    this.#queue = replica.machine.state.queue
    this.#runner = new AttemptRunner(init, signal, () => this.#isClosing && this.#leave())
    const onJob: JobListener = (id, before, after) => {
      const me = this.#registration?.id
      if (me !== undefined && (before?.worker === me || after?.worker === me)) this.#changed.add(id)
      if (before !== undefined && before.worker === me && after?.state === 'completed') this.#runner.completed(before)
    }
    addListener(this.#queue.listeners, onJob, signal)
    replica.onReplaced(() => this.#reviewAll(), signal)
    replica.listen(() => this.#scheduleSync(), signal)
    this.#scheduleSync()
  }

  async close(options?: { timeout?: Duration }): Promise<void> {
    const timeout = check.duration('timeout', check.options('options', options).timeout, { default: WORK_LOOP_CLOSE_MS })
    const { clock } = this.#init.replica
    if (!this.#isClosing && !this.#runner.isIdle) this.#registration?.pause()
    this.#closeAlarm ??= new Alarm(clock, this.#ending.signal, () => this.#leave())
    this.#closeAlarm.ringBy(clock.monotonic() + timeout)
    if (this.#runner.isIdle) this.#leave()
    await this.#done.promise
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /**
   * Stops taking jobs, because the node is stopping. A request that the node is finishing may wait for the `result` of a
   * job that no other node can run. The worker then continues until this node waits for no result.
   */
  windDown(): void {
    if (this.#servesWhileStopping !== undefined || this.#isClosing) return
    this.#servesWhileStopping = false
    addListener(awaitedJobsOf(this.#init.replica).listeners, () => withoutContext(() => this.#scheduleSync()), this.#ending.signal)
    this.#scheduleSync()
  }

  #decideWhetherToServe(): void {
    const { byHandle } = awaitedJobsOf(this.#init.replica)
    const ids = byHandle.values().flatMap((calls) => calls.keys())
    const awaited = ids.map((id) => this.#queue.job(id)).filter((job) => job !== undefined)
    const isAlone = (): boolean =>
      this.#queue.workers.byId.entries().every(([id, { places }]) => places === 0 || id === this.#registration?.id)
    if (this.#servesWhileStopping === true) this.#servesWhileStopping = awaited.some((job) => !isFinished(job))
    else this.#servesWhileStopping = awaited.some(({ state }) => state === 'waiting') && isAlone()
    if (this.#servesWhileStopping) this.#registration?.resume()
    else this.#registration?.pause()
  }

  get #isClosing(): boolean {
    return this.#closeAlarm !== undefined
  }

  get #lacksCopy(): boolean {
    return this.#init.replica.log.client?.lacksCopy === true
  }

  #register(): void {
    const { replica, leases, retention } = this.#init
    try {
      const lease = leases.take()
      const { signal } = lease
      this.#registration = new Registration(replica, lease, retention, this.#init.registering)
      lease.onInterrupted(() => this.#registration?.abandon([...this.#known.values()], this.#ending.signal), this.#ending.signal)
      // `{ signal }` removes the listener when the worker ends, since the lease may outlive this worker.
      signal.addEventListener('abort', () => this.#onLeaseEnded(signal.reason as Error), { once: true, signal: this.#ending.signal })
      lease.ready().then(
        () => this.#reviewAll(),
        () => {}, // the listener handles the end of the lease
      )
    } catch (error) {
      this.#stop(error)
    }
  }

  #onLeaseEnded(reason: Error): void {
    this.#registration = undefined
    this.#hasLostLease = true
    this.#known.clear()
    this.#due.clear()
    this.#runner.abortAll('lost', reason)
    if (MosaikError.is(reason, 'ERR_LEASE_LOST')) this.#scheduleSync()
    else this.#stop(reason)
  }

  #stop(error: unknown): void {
    if (!MosaikError.is(error, 'ERR_CLOSED')) this.#init.replica.logError('a worker has stopped:\n%o', error)
    this.#leave()
  }

  /** Ends the worker. It aborts the handlers that still run, and hands their jobs back. */
  #leave(): void {
    if (this.#ending.signal.aborted) return
    const { replica, ended } = this.#init
    this.#ending.abort()
    // The jobs are handed back before the handlers are aborted, so that no job can still be completed.
    const left = this.#registration?.lease.signal.aborted === false ? this.#registration.leave() : undefined
    const message =
      'the worker was closed before the handler ended, so the job is handed back if it is unfinished; close({ timeout }) allows more time'
    this.#runner.abortAll('closed', new MosaikError('ERR_CLOSED', message))
    const finish = (): void => {
      cancel()
      this.#done.resolve()
    }
    const cancel = replica.clock.after(LEAVE_MS, finish)
    if (left === undefined || !replica.log.isOnline) finish()
    // Until the queue has the worker's last reports, the lease keeps other workers from starting those jobs again.
    void Promise.resolve(left).then(() => {
      finish()
      ended()
    })
  }

  #reviewAll(): void {
    if (this.#registration === undefined) return
    for (const id of [...this.#known.keys(), ...this.#due.keys(), ...this.#queue.index.heldBy(this.#registration.id)]) this.#changed.add(id)
    this.#scheduleSync()
  }

  #scheduleSync(): void {
    if (this.#ending.signal.aborted) return
    if (this.#registration === undefined && !this.#isClosing && this.#init.replica.isOnline && this.#mayRegister()) this.#register()
    if (this.#lacksCopy) this.#registration?.pause()
    else if (this.#servesWhileStopping !== undefined && !this.#isClosing) this.#decideWhetherToServe()
    else if (!this.#isClosing && this.#lackedCopy) this.#registration?.resume()
    this.#lackedCopy = this.#lacksCopy
    // A replica that is online may have lost its lease by falling behind. It has caught up when the next lease is valid.
    if (!this.#hasLostLease || this.#registration?.lease.isValid === true) this.#registration?.offer(this.#init.concurrency)
    if (this.#changed.size + this.#due.size > 0 && !this.#isSyncing) void this.#sync()
  }

  /**
   * Acts on the changed jobs, and lets timers and the network run in between. Each handler starts in a microtask of its
   * own: outside the group's task, and so that work behind a handler's first `await` counts towards the time slice.
   */
  async #sync(): Promise<void> {
    const slice = timeSlice(this.#init.replica.clock)
    this.#isSyncing = true
    await Promise.resolve()
    this.#review()
    for (const id of this.#due.keys()) {
      await Promise.resolve()
      if (slice.isOver) await slice.next()
      this.#review()
      const due = this.#due.get(id)
      if (due?.mayStart() === false && !this.#lacksCopy) break
      this.#due.delete(id)
      if (due !== undefined) this.#act(due.job)
    }
    this.#isSyncing = false
  }

  /** Aborts the attempts that the worker no longer has, which frees their places, and notes the new ones. */
  #review(): void {
    if (this.#changed.size === 0) return
    const assigned: Job[] = []
    for (const id of this.#changed) {
      const job = this.#queue.job(id)
      const known = this.#known.get(id)
      const isOurs = job?.worker !== undefined && job.worker === this.#registration?.id
      const isKnown = isOurs && job.serial === known?.serial
      this.#due.delete(id)
      if (known !== undefined && !isKnown) this.#forget(known, job)
      if (isOurs && (!isKnown || (known.isOffered && !job.isOffered))) assigned.push(job)
    }
    this.#changed.clear()
    const mayStart = this.#init.replica.arrival()
    for (const job of assigned.sort((a, b) => a.serial - b.serial)) this.#due.set(job.id, { job, mayStart })
  }

  #act(job: Job): void {
    const { id } = job
    const registration = this.#registration
    // An earlier handler may have closed the worker, or blocked the event loop until the lease ran out.
    if (this.#ending.signal.aborted || registration?.lease.isValid !== true) return
    this.#known.set(id, job)
    // Below level 2 a single job cannot be returned. A closing worker then runs it, so that it does not wait.
    if ((this.#isClosing || this.#lacksCopy || this.#servesWhileStopping === false) && this.#queue.hasLevel2)
      registration.giveBack(job, 'closing')
    else if (job.isOffered) registration.report([id, job.serial, 'confirm'], 0)
    else void this.#runner.run(job, registration)
  }

  /** Called when an attempt is no longer in the replicated state. `job` is what the queue has under that id now. */
  #forget({ id, order }: Job, job: Job | undefined): void {
    this.#known.delete(id)
    const removed = (): Error => new MosaikError('ERR_NOT_FOUND', 'the job was removed from its queue')
    const lost = (): Error => new MosaikError('ERR_LEASE_LOST', 'the queue has taken the job from this worker in a recovery or merge')
    if (job?.order === order) this.#runner.abort(id, 'lost', lost)
    else this.#runner.abort(id, 'removed', removed)
  }
}
