import { type RunningJob, defineWorkQueue, MosaikError, type WorkLoop } from '@mosaik/node'
import { type Opener, unlessEarly } from '../../form.ts'
import type { KindWorkload } from '../harness/cluster.ts'
import type { CoordinationWorld } from '../harness/run-seed.ts'
import { LONG_CLOSE_MS } from '../harness/plan.ts'
import { DateOracle } from './date-oracle.ts'
import { BACKOFF_MS, createJobRecord, EVERY_MS, POSTPONE_MS, SCHEDULED_ATTEMPTS } from './records.ts'
import type { ScriptQueue, JobRecord, JobScript, JobsMember } from './records.ts'
import { JOB_COUNTS, JOB_RULES, type JobsRun } from './rules.ts'
import { RunOracle, type WorkerRecord } from './run-oracle.ts'
import { StateOracle } from './state-oracle.ts'

const SMALL_CAPACITY = 10
/** Distances of the jobs' dates from the true time, in ms. */
const DATES_MS = [-5_000, 0, 1_000, 4_000, 4_000, 15_000, 25_000]

const SCHEDULED: JobScript = { ms: 500, failures: 0, isFatal: false, isScheduled: true }

/** Every process adds jobs, runs them, waits for results, and sometimes removes or retries one. */
class JobsWorkload implements KindWorkload<ScriptQueue> {
  readonly #run: JobsRun
  readonly #capacity: number
  readonly #jobs = new Map<string, JobRecord>()
  /** The jobs that the clients have added, without the scheduled ones. */
  readonly #added: JobRecord[] = []
  readonly #runs: RunOracle
  readonly #states: StateOracle
  readonly #dates: DateOracle
  /** The calls of `result` that have not ended. */
  readonly #waits = new Set<{ readonly member: JobsMember; readonly id: string }>()
  /** The closing workers whose handlers outlast a lease, so that a job which they keep becomes overdue. */
  readonly #lingering = new Set<WorkerRecord>()
  #harm: ((member: JobsMember, attempt: number) => void) | undefined

  constructor(run: JobsRun) {
    this.#run = run
    this.#capacity = run.draw.pick([SMALL_CAPACITY, 100_000, 100_000])
    this.#runs = new RunOracle(run, this.#jobs)
    this.#states = new StateOracle(run, this.#jobs, this.#capacity)
    this.#dates = new DateOracle(run)
    run.log(`capacity: ${this.#capacity}`)
  }

  get #mayFill(): boolean {
    return this.#capacity === SMALL_CAPACITY
  }

  open(open: Opener, copy: boolean): ScriptQueue {
    const settings = { capacity: this.#capacity, attempts: SCHEDULED_ATTEMPTS, backoff: { initial: BACKOFF_MS, factor: 2, jitter: 0 } }
    return open(defineWorkQueue<JobScript, number>('jobs', {}, settings), { copy })
  }

  start(member: JobsMember): void {
    const { handle, draw } = member
    if (member.hasCopy) this.#states.start(member)
    this.#dates.start(member)
    this.#work(member)
    member.repeat(3_500, () => Promise.all(Array.from({ length: draw.pick([1, 1, 4]) }, () => this.#add(member))))
    if (member.hasCopy) member.repeat(5_000, () => this.#tidy(member))
    member.spawn(async () => {
      const end = await member.call('schedule', () => handle.schedule('regular', { every: EVERY_MS }, SCHEDULED))
      if (end.type === 'returned') this.#states.scheduled()
    })
  }

  check(members: readonly JobsMember[]): void {
    const reader = members.find(({ isServed }) => isServed)
    this.#runs.check()
    this.#dates.check(members)
    this.#states.check(members, reader, this.#runs)
  }

  async sabotage(member: JobsMember, harm: (victim: JobsMember) => void): Promise<void> {
    const run = this.#run
    const job = createJobRecord('harmful', { attempts: 3, priority: 2, delay: 0 }, run.now)
    let last = 0
    // A client may retry the job once it has failed for good. It then counts as a new job, whose attempts start again.
    this.#harm = (victim, attempt) => {
      if (attempt > last) harm(victim)
      last = attempt > last ? attempt : Infinity
    }
    this.#jobs.set(job.id, job)
    job.adds++
    const script = { ms: 50, failures: 0, isFatal: false, isScheduled: false, isHarmful: true }
    member.spawn(() => member.call('add(harmful)', () => member.handle.add(script, { id: job.id, ...job.options }), this.#mayFill))
    await run.until(() => job.completedAt !== Infinity || job.runs.length >= job.options.attempts, 30_000)
    this.#harm = undefined
  }

  unfinished(member: JobsMember): string | undefined {
    const job = [...(member.hasCopy ? member.handle.jobs() : [])].find(
      ({ state, data }) => state !== 'completed' && state !== 'failed' && !data.isScheduled,
    )
    const wait = [...this.#waits].find((each) => each.member === member)
    return job ? `${member.name} shows ${job.id} as ${job.state}` : wait && `result(${wait.id}) on ${member.name} has not ended`
  }

  stateOf(handle: ScriptQueue): unknown {
    return [[...handle.jobs()], handle.counts, [...handle.schedules]]
  }

  conclude(member: JobsMember): void {
    this.#states.conclude(member)
  }

  /** Runs a worker. Now and then it closes, and another one with other options takes its place. */
  #work(member: JobsMember): void {
    const { handle, draw } = member
    const begin = (): [WorkerRecord, WorkLoop] => {
      const worker = this.#runs.createWorker(member, draw.pick([1, 1, 2]))
      const options = { concurrency: worker.concurrency, ...(draw.chance(0.3) && { timeout: 2_000 }) }
      return [worker, handle.work((job) => this.#handle(worker, job), options)]
    }
    let [worker, loop] = begin()
    member.repeat(8_000, async () => {
      const isHalfBusy = worker.running.size > 0 && worker.running.size < worker.concurrency
      if (isHalfBusy) {
        // These jobs reach the queue just before the worker withdraws its free place.
        this.#lingering.add(worker)
        for (let n = 0; n < 4; n++) member.spawn(() => this.#add(member))
        await member.sleep(1)
      }
      worker.isOpen = false
      const timeout = draw.pick(isHalfBusy ? [300, LONG_CLOSE_MS, LONG_CLOSE_MS] : [1, 300, 4_000, LONG_CLOSE_MS])
      worker.isPatient = timeout === LONG_CLOSE_MS
      await loop.close({ timeout })
      if (member.isRunning) [worker, loop] = begin()
    })
  }

  async #handle(worker: WorkerRecord, job: RunningJob<JobScript>): Promise<number> {
    const { ms, failures, isFatal } = job.data
    const run = this.#runs.started(worker, job)
    this.#dates.started(run)
    if (ms > 1_000) job.progress(job.attempt)
    if (job.data.isHarmful === true) worker.member.endpoint.clock.after(0, () => this.#harm?.(worker.member, job.attempt))
    await worker.member.sleep(ms, job.signal)
    if (this.#lingering.has(worker) && !job.signal.aborted) await worker.member.sleep(this.#run.plan.leaseMs + 3_000, job.signal)
    const isPostponed = job.attempt === 1 && worker.member.draw.chance(0.05)
    const outcome = isPostponed ? 'postponed' : job.attempt > failures ? 'returned' : isFatal ? 'fatal' : 'threw'
    this.#runs.ended(worker, run, outcome)
    if (outcome === 'returned') return run.number
    this.#run.count('jobs postponed', Number(isPostponed))
    if (isPostponed) throw job.postpone(POSTPONE_MS)
    // The queue stores the stack, whose paths would make a seed's run depend on the checkout.
    throw Object.assign(outcome === 'fatal' ? job.fatal('the job is hopeless') : new Error('the handler fails'), { stack: 'at handler' })
  }

  /** Adds a new job, or sometimes the last one again. */
  async #add(member: JobsMember): Promise<void> {
    const run = this.#run
    const { handle, draw } = member
    const last = this.#added.at(-1)
    const job = last !== undefined && last.removingAt === Infinity && draw.chance(0.1) ? last : this.#createJob(member)
    const { id, options, addedAt } = job
    const { delay, ...withoutDelay } = options
    const timing = options.at === undefined ? { ...withoutDelay, delay } : withoutDelay
    const ms = Math.round(draw.around(draw.pick([20, 600, 600, 3_000])))
    const script = { ms, failures: draw.pick([0, 0, 0, 0, 0, 1, 1, 2]), isFatal: draw.chance(0.15), isScheduled: false }
    run.count(++job.adds > 1 ? 'repeated ids' : 'jobs')
    const what = `add(${id}, ${JSON.stringify({ ...script, ...options })})`
    const end = await member.call(what, () => handle.add(script, { id, ...timing }), this.#mayFill)
    if (end.type !== 'returned') return
    if (end.value.result && addedAt !== Infinity && job.removingAt === Infinity && !run.interruptions.hasForkedSince(addedAt))
      run.violate('jobs-stay', `${id} was added twice`)
    job.addedAt = Math.min(job.addedAt, run.now)
    if (draw.chance(0.3)) member.spawn(() => this.#awaitResult(member, job))
  }

  #createJob({ draw }: JobsMember): JobRecord {
    const options = {
      attempts: draw.pick([1, 2, 3, 3, 5]),
      priority: draw.pick([0, 0, 0, 1, -1]),
      delay: draw.pick([0, 0, 0, 0, 500, 4_000, 15_000]),
    }
    const key = options.delay < 4_000 && draw.chance(0.3) ? { key: `key ${draw.int(1, 2)}` } : {}
    const isDated = this.#run.hasBurstsAndDates && draw.chance(0.5)
    const date = isDated && { delay: 0, at: Math.round(this.#run.world.clock.now()) + draw.pick(DATES_MS) }
    const job = createJobRecord(`job ${this.#added.length}`, { ...options, ...(date || key) }, this.#run.now)
    this.#dates.add(job)
    this.#added.push(job)
    this.#jobs.set(job.id, job)
    return job
  }

  /** Retries or removes a dead letter. If there is none, sometimes removes an active job. */
  async #tidy(member: JobsMember): Promise<void> {
    const { handle, draw } = member
    const jobsIn = (state: 'failed' | 'active') => unlessEarly(() => [...handle.jobs(state)]) ?? []
    const [failed] = jobsIn('failed')
    const active = draw.chance(0.2) ? jobsIn('active').find(({ data }) => !data.isScheduled) : undefined
    const job = this.#jobs.get((active ?? failed)?.id ?? '')
    if (job === undefined) return
    const { id } = job
    if (active === undefined && job.retries === 0 && !failed?.data.isScheduled) {
      job.retries++
      const end = await member.call(`retry(${id})`, () => handle.retry(id))
      return this.#run.count('dead letters retried', Number(end.type === 'returned' && end.value.result))
    }
    this.#runs.removing(job)
    const end = await member.call(`remove(${id})`, () => handle.remove(id))
    if (end.type === 'returned' && end.value.result) job.removedAt = Math.min(job.removedAt, this.#run.now)
  }

  async #awaitResult(member: JobsMember, job: JobRecord): Promise<void> {
    const run = this.#run
    const [wait, { id, runs }] = [{ member, id: job.id }, job]
    const fail = (what: string): void => run.violate('results-tell-the-truth', `result(${id}) on ${member.name} ${what}`)
    this.#waits.add(wait)
    try {
      const result = await member.handle.result(id)
      run.count('results')
      if (!runs.some(({ number, outcome }) => number === result && outcome === 'returned')) fail(`is ${result}, which no run returned`)
    } catch (error) {
      if (MosaikError.is(error, 'ERR_JOB_FAILED')) {
        if (job.completedAt !== Infinity && job.retries === 0 && job.adds === 1 && !run.interruptions.hasForkedSince(job.calledAt))
          fail('says that a completed job has failed')
      } else if (MosaikError.is(error, 'ERR_NOT_FOUND')) {
        // A job that was added during a fork is only in one lineage until the merge, and a client may move to the other.
        const mayLack =
          run.interruptions.mayHaveLost(job.addedAt) || (member.isClient && run.interruptions.hasForkedBetween(job.addedAt, job.addedAt))
        if (job.removingAt === Infinity && !mayLack) fail('does not find a job that nobody removed')
      } else if (member.isRunning || !MosaikError.is(error, 'ERR_CLOSED')) throw error
    } finally {
      this.#waits.delete(wait)
    }
  }
}

export const JOBS_WORLD: CoordinationWorld<keyof typeof JOB_RULES, (typeof JOB_COUNTS)[number]> = {
  name: 'jobs',
  rules: JOB_RULES,
  counts: JOB_COUNTS,
  createWorkload: (run) => new JobsWorkload(run),
}
