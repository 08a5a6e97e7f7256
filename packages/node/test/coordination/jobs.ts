import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import type { WorkQueueWriter } from '../../src/index.ts'
import { Jobs, type Run, Sums, type WorkerReport } from './messages.ts'
import { type RunOptions, type Worker, Workers } from './workers.ts'

/** What the workers and the witness have reported of one job. */
interface JobRecord {
  /** The starts of its handler. `outcome` is undefined if the handler has not returned. */
  readonly runs: (Run & { outcome?: 'returned' | 'aborted' })[]
  /** The result of each completion. */
  readonly results: Run[]
}

/** Collects the records of all jobs, and judges them. */
class JobRecords {
  completed = 0
  /** Number of starts after a job's first. */
  restarts = 0
  /** Number of handlers that returned a result after their job was taken from them. */
  lateResults = 0
  /** The worker that started a job last. */
  lastWorker: Worker | undefined
  readonly #records: readonly JobRecord[]

  constructor(jobs: number) {
    this.#records = Array.from({ length: jobs }, () => ({ runs: [], results: [] }))
  }

  onReport(worker: Worker, report: WorkerReport): void {
    if (!('run' in report)) return
    const { runs } = this.#records[report.run.job] as JobRecord
    if (report.type === 'given') {
      if (runs.push(report.run) > 1) this.restarts++
      this.lastWorker = worker
      return
    }
    const run = runs.find((other) => isSame(other, report.run)) as JobRecord['runs'][number]
    run.outcome = report.isAborted ? 'aborted' : 'returned'
    if (report.isAborted) this.lateResults++
  }

  /** Records a completion. With `mayRepeat`, the same completion may have been recorded before. */
  onCompleted(job: number, result: Run, mayRepeat: boolean): void {
    const { results } = this.#records[job] as JobRecord
    if (mayRepeat && results.some((other) => isSame(other, result))) return
    if (results.push(result) === 1) this.completed++
  }

  /** Throws unless every job was completed once, by its last attempt, while that attempt's worker still held it. */
  judge(): void {
    for (const [job, { runs, results }] of this.#records.entries()) {
      const expect = (holds: boolean, what: string): void => {
        if (!holds) assert.fail(`job ${job} ${what}: ${JSON.stringify({ runs, results })}`)
      }
      expect(results.length === 1, `was completed ${results.length} times`)
      const result = results[0] as Run
      expect(new Set(runs.map(({ attempt }) => attempt)).size === runs.length, 'has an attempt that started twice')
      expect(!runs.some(({ attempt }) => attempt > result.attempt), 'started again after the attempt that completed it')
      expect(runs.find((run) => isSame(run, result))?.outcome === 'returned', 'has a result that no handler returned in time')
    }
  }
}

function isSame(a: Run, b: Run): boolean {
  return a.job === b.job && a.attempt === b.attempt && a.worker === b.worker
}

/** Runs `jobs` jobs under faults. Returns a summary, or throws if a job was not completed exactly once. */
export async function playJobs(options: RunOptions & { readonly jobs: number }, part: 'jobs' | 'clients' = 'jobs'): Promise<string> {
  const { jobs, seconds } = options
  const records = new JobRecords(jobs)
  await using workers = await Workers.create(part, options)
  const db = part === 'clients' ? workers.network.database('shop', { client: true }) : undefined
  const queue = db?.writer(Jobs) ?? workers.network.collections.writer(Jobs, { preference: 'observer' })
  const sums = db?.reader(Sums)
  const fail = (error: unknown): void => workers.fail(`the witness failed: ${String(error)}`)
  witness(queue, records).catch(fail)
  await workers.start((worker, report) => records.onReport(worker, report))

  // Jobs are added at an even rate, but only while few are unfinished. The faults last until the last one is added, but
  // at most twice as long as planned.
  const maxUnfinished = Math.min(8_000, jobs / 4)
  let added = 0
  const since = performance.now()
  const addDue = (): void => {
    const due = Math.min(jobs, (jobs * (performance.now() - since)) / (seconds * 1_000), records.completed + maxUnfinished)
    for (; added < due; added++) queue.add(added, { timeout: options.timeoutMs }).catch(fail)
  }
  const adding = setInterval(addDue, 50)
  let underFaults: number
  try {
    await workers.harm({
      holder: () => records.lastWorker,
      progress: () => records.completed,
      isOver: () => added === jobs || performance.now() - since > 2 * seconds * 1_000,
    })
    underFaults = records.completed
    for (let done = underFaults; done < jobs; done = records.completed)
      await workers.until('a job to be completed', () => records.completed > done)
  } finally {
    clearInterval(adding)
  }
  await delay(options.leaseMs) // a second completion could still follow from a lease that has yet to expire
  if (sums !== undefined) assert.equal(await sums.fetch('jobs'), jobs, 'the jobs have a wrong sum')
  await Promise.all(workers.all.map((worker) => worker.kill())) // reads the rest of their output
  records.judge()
  assert.deepEqual({ ...queue.counts, completed: 0 }, { waiting: 0, delayed: 0, active: 0, completed: 0, failed: 0 })
  assert.ok(records.restarts > 0, 'no fault hit a running job')
  return `completed ${jobs} jobs once each, ${underFaults} of them during ${String(workers)}; ${records.restarts} starts were repeats, and ${records.lateResults} late results were ignored`
}

/** Records every completion that the queue reports. After a gap in the changes, it reads the completed jobs instead. */
async function witness(queue: WorkQueueWriter<number, Run>, records: JobRecords): Promise<void> {
  let scannedIndex = 0
  for await (const change of queue.changes()) {
    if (change.type !== 'write') {
      scannedIndex = queue.version.index
      for (const { data, result } of queue.jobs('completed')) records.onCompleted(data, result as Run, true)
    } else if (change.job?.state === 'completed') {
      records.onCompleted(change.job.data, change.job.result as Run, change.version.index <= scannedIndex)
    }
  }
}
