import { type ActiveJob, MosaikError } from '@mosaik/node'
import { HoldingOracle } from '../harness/holdings.ts'
import { createJobRecord, type JobRecord, type JobRun, type JobScript, type JobsMember, SCHEDULED_ATTEMPTS } from './records.ts'
import type { JobsRun } from './rules.ts'

/** One call of `work`. */
export interface WorkerRecord {
  readonly member: JobsMember
  readonly concurrency: number
  readonly running: Set<JobRun>
  isOpen: boolean
  /** False once the worker closes with a timeout that a handler may exceed. */
  isPatient: boolean
  /** Virtual time at which the worker last had no room for a job, or could not take one. */
  busyAt: number
}

/** Judges the calls of the handlers: when they start, how often, and beside which others. */
export class RunOracle {
  readonly #run: JobsRun
  readonly #jobs: Map<string, JobRecord>
  readonly #holdings: HoldingOracle
  #workers: WorkerRecord[] = []
  #started = 0

  constructor(run: JobsRun, jobs: Map<string, JobRecord>) {
    this.#run = run
    this.#jobs = jobs
    this.#holdings = new HoldingOracle(run)
  }

  createWorker(member: JobsMember, concurrency: number): WorkerRecord {
    const worker = { member, concurrency, running: new Set<JobRun>(), isOpen: true, isPatient: true, busyAt: this.#run.now }
    this.#workers.push(worker)
    return worker
  }

  /** Returns the virtual time since which some worker has had room for a job. */
  idleSince(): number {
    return Math.min(this.#run.now, ...this.#workers.map(({ busyAt }) => busyAt))
  }

  started(worker: WorkerRecord, { id, attempt, signal }: ActiveJob<JobScript>): JobRun {
    const [{ member, running, concurrency }, { now }] = [worker, this.#run]
    const job = this.#jobs.get(id) ?? createJobRecord(id, { attempts: SCHEDULED_ATTEMPTS, priority: 0, delay: 0 }, now)
    const names = job.options.key === undefined ? [id] : [id, job.options.key]
    const { lineage } = member
    const run: JobRun = {
      number: ++this.#started,
      member,
      job,
      attempt,
      lineage,
      names,
      signal,
      at: now,
      endedAt: Infinity,
      outcome: 'running',
    }
    this.#run.detail?.(`${member.name} starts attempt ${attempt} of ${id} as run ${run.number}`)
    if (!worker.isOpen || member.state === 'closing')
      this.#run.violate('closes-take-no-work', `${id} starts on ${member.name}, which is closing`)
    this.#jobs.set(id, job)
    running.add(run)
    worker.busyAt = now
    // A handler whose signal has aborted no longer counts.
    const { length } = [...running].filter((each) => !each.signal.aborted)
    if (length > concurrency) this.#run.violate('workers-work', `a worker on ${member.name} runs ${length} jobs`)
    // A merge may bring the completion of a job that runs here. As after a removal, its key is then free at once.
    for (const other of this.#workers.flatMap((each) => [...each.running])) {
      const { state, result } = (member.hasCopy ? member.handle.get(other.job.id) : undefined) ?? {}
      const completing = state === 'completed' ? other.job.runs.find(({ number }) => number === result) : undefined
      if (completing !== undefined && this.#run.interruptions.hasForkedSince(completing.at)) this.#holdings.end(other)
    }
    if (job.removingAt === Infinity) this.#holdings.begin(run)
    if (!signal.aborted) this.#checkStart(run)
    job.runs.push(run)
    return run
  }

  ended(worker: WorkerRecord, run: JobRun, outcome: JobRun['outcome']): void {
    const { signal, job, member } = run
    const reason: unknown = signal.reason
    this.#run.detail?.(`${member.name} ends run ${run.number} of ${job.id}: ${signal.aborted ? String(reason) : outcome}`)
    Object.assign(run, { endedAt: this.#run.now, outcome: signal.aborted ? 'aborted' : outcome })
    worker.running.delete(run)
    this.#holdings.end(run)
    if (!signal.aborted || member.state === 'killed' || MosaikError.is(reason, 'ERR_LEASE_LOST')) return
    if (MosaikError.is(reason, 'ERR_TIMEOUT')) this.#run.count('attempts timed out')
    else if (MosaikError.is(reason, 'ERR_NOT_FOUND') && job.removingAt !== Infinity) this.#run.count('active jobs removed')
    else if (MosaikError.is(reason, 'ERR_CLOSED') && worker.isPatient && member.isPatient)
      this.#run.violate('closes-wait', `${job.id} on ${member.name} was aborted by a close with a long timeout`)
    else if (MosaikError.is(reason, 'ERR_CLOSED') && !(worker.isOpen && member.isRunning)) this.#run.count('jobs handed back')
    else if (!this.#run.interruptions.hasForkedSince(run.at))
      this.#run.surprise(`${job.id} on ${member.name} was aborted: ${String(reason)}`)
  }

  /** Records that a client is about to remove a job. The next job of its key may then start before it is cancelled. */
  removing(job: JobRecord): void {
    job.removingAt = Math.min(job.removingAt, this.#run.now)
    for (const run of job.runs) this.#holdings.end(run)
  }

  check(): void {
    const { now, interruptions } = this.#run
    this.#holdings.check()
    this.#workers = this.#workers.filter(({ member, isOpen, running }) => member.isRunning && (isOpen || running.size > 0))
    for (const worker of this.#workers) {
      const { member, isOpen, running, concurrency } = worker
      if (!isOpen || running.size >= concurrency || !member.isServed) worker.busyAt = now
      for (const { job, at, signal } of running) {
        if (job.removedAt === Infinity || at > job.removingAt || signal.aborted || !member.isServed) continue
        if (interruptions.isOverdue(job.removedAt, 0) && !interruptions.hasForkedSince(at))
          this.#run.violate('removal-cancels', `${job.id} was removed, but still runs on ${member.name}`)
      }
    }
  }

  #checkStart(start: JobRun): void {
    const run = this.#run
    const { job, member, attempt, lineage } = start
    const [{ id, options, runs }, { interruptions }] = [job, run]
    const previous = runs.at(-1)
    const text = `attempt ${attempt} of ${id} on ${member.name}`
    // A client that adds an id again after its removal creates another job.
    const isOneJob = job.adds < 2 || job.removingAt === Infinity
    run.count('starts')
    if (previous === undefined && options.delay > 0) run.count('starts after a delay')
    if (previous?.outcome === 'threw') run.count('starts after a backoff')
    if (previous?.member.state === 'killed' && previous.outcome === 'running') run.count('starts after a lost worker')
    if (previous !== undefined && previous.lineage !== lineage && previous.outcome !== 'running') run.count('jobs that ran in two lineages')
    if (interruptions.isEarly(job.calledAt, options.delay) && options.delay > 0)
      run.violate('never-early', `${text} starts ${Math.round(run.now - job.calledAt)} ms after add(), with a delay of ${options.delay} ms`)
    if (!isOneJob || interruptions.hasForkedSince(job.calledAt)) return
    if (job.completedAt !== Infinity && !member.hasStoodStill) run.violate('completed-once', `${text} starts after the job was completed`)
    // Only an attempt that was postponed, or that `close` may have handed back, is free.
    const counted = runs.filter(
      ({ signal, outcome, member: other }) =>
        outcome !== 'postponed' && other.stoppedAt === other.endedAt && !MosaikError.is(signal.reason, 'ERR_CLOSED'),
    )
    if (attempt < 1 || Math.max(attempt, counted.length + 1) > options.attempts * (1 + job.retries))
      run.violate('attempts-count', `${text} starts after ${counted.length} runs, although it has ${options.attempts} attempts`)
    if (previous?.outcome === 'running' && interruptions.isFullStop(previous.member.endedAt) && attempt > previous.attempt + 1)
      run.violate('outages-cost-one-attempt', `${text} follows attempt ${previous.attempt}, during which all processes were killed`)
    if (options.key !== undefined && job.retries === 0 && !member.hasStoodStill && member.hasCopy) this.#checkKey(start)
  }

  /** Checks that the jobs that were added earlier with the same key are finished. */
  #checkKey({ job, member, attempt }: JobRun): void {
    const { interruptions } = this.#run
    const earlier = [...this.#jobs.values()].filter(({ options, addedAt }) => options.key === job.options.key && addedAt < job.calledAt)
    if (attempt === 1 && earlier.some(({ completedAt }) => completedAt > job.addedAt && completedAt !== Infinity))
      this.#run.count('starts behind a key')
    for (const { id, retries, removingAt, calledAt } of earlier) {
      const state = member.handle.get(id)?.state ?? 'completed'
      if (state === 'completed' || state === 'failed' || retries > 0 || removingAt !== Infinity || interruptions.hasForkedSince(calledAt))
        continue
      this.#run.violate('jobs-keep-order', `${job.id} starts on ${member.name} while ${id}, which has the same key, is ${state}`)
    }
  }
}
