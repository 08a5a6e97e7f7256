import { deserialize } from 'node:v8'
import { MessageChannel } from 'node:worker_threads'
import type { RunningJob } from '@mosaik/collections'
import { MosaikError } from '@mosaik/core'
import { callUser } from '@mosaik/core/internal'
import { Piscina } from 'piscina'
import type { ThreadOutcome, ThreadTask } from './thread-main.ts'
import { packThrown, unpackThrown } from './thrown.ts'

const IDLE_MS = 30_000
/** Time that a thread gets for its abort listeners, which may have child processes to kill, ms. */
const ABORT_GRACE_MS = 50
const PROGRESS_MS = 100

/** The threads of one call of `inThreads`. */
export class JobThreads {
  readonly #url: string
  readonly #pool: Piscina<ThreadTask | undefined, ThreadOutcome>
  /** The unfinished tasks, each with the controller that ends it and its thread. */
  readonly #tasks = new Map<ThreadTask, AbortController>()
  /** Number of threads that have failed without a job since one last started. */
  #failures = 0

  constructor(threadMain: string, url: string, threads: number) {
    this.#url = url
    this.#pool = new Piscina({
      filename: threadMain,
      name: 'runThreadTask',
      minThreads: 0,
      maxThreads: threads,
      idleTimeout: IDLE_MS,
      stricterFIFO: true,
      recordTiming: false,
      atomics: 'disabled', // Otherwise an idle thread blocks, and the module's timers and sockets stand still.
    })
    this.#pool.on('workerCreate', () => (this.#failures = 0))
    this.#pool.on('workerDestroy', () => setImmediate(() => this.#replaceThread()))
    this.#pool.on('error', (error: unknown) => {
      callUser('a thread without a job', () => Promise.reject(error))
      // More failures than threads mean that threads cannot start.
      if (++this.#failures > threads) for (const ending of this.#waiting()) ending.abort(error)
    })
  }

  async run(job: RunningJob<unknown>): Promise<unknown> {
    const outcome = await this.#attempt(job)
    if (outcome.type === 'returned') return deserialize(outcome.result)
    if (outcome.type === 'postponed') throw job.postpone(outcome.duration)
    const thrown = unpackThrown(outcome.thrown)
    if (outcome.type === 'threw') throw thrown
    throw Object.defineProperties(job.fatal(''), Object.getOwnPropertyDescriptors(thrown))
  }

  async #attempt(job: RunningJob<unknown>): Promise<ThreadOutcome> {
    const { id, data, attempt, signal } = job
    signal.throwIfAborted()
    const { port1, port2: aborts } = new MessageChannel()
    const progress = new Float64Array(new SharedArrayBuffer(8)).fill(NaN)
    const task: ThreadTask = { url: this.#url, id, data, attempt, aborts, progress, started: new Uint8Array(new SharedArrayBuffer(1)) }
    const ending = new AbortController()
    let grace: NodeJS.Timeout | undefined
    const onAbort = (): void => {
      port1.postMessage(packThrown(signal.reason))
      grace = setTimeout(() => ending.abort(), ABORT_GRACE_MS)
    }
    let reported = NaN
    const reportProgress = (): void => {
      if (Object.is(progress[0], reported)) return
      reported = progress[0] as number
      job.progress(reported)
    }
    const polling = setInterval(reportProgress, PROGRESS_MS)
    signal.addEventListener('abort', onAbort)
    this.#tasks.set(task, ending)
    try {
      return await this.#pool.run(task, { signal: ending.signal, transferList: [aborts] as never })
    } catch (error) {
      signal.throwIfAborted()
      const what = task.started[0] === 0 ? 'could not start the job' : 'crashed or exited before its handler ended'
      throw new MosaikError('ERR_JOB_FAILED', `the thread of ${this.#url} ${what}`, { cause: ending.signal.reason ?? error })
    } finally {
      this.#tasks.delete(task)
      signal.removeEventListener('abort', onAbort)
      clearInterval(polling)
      clearTimeout(grace)
      port1.close()
      reportProgress()
    }
  }

  #waiting(): AbortController[] {
    return [...this.#tasks].flatMap(([task, ending]) => (task.started[0] === 0 ? [ending] : []))
  }

  /** Piscina replaces a thread only when it gets another task, so an empty task keeps the waiting ones from hanging. */
  #replaceThread(): void {
    if (this.#waiting().length > 0) this.#pool.run(undefined).catch(() => {})
  }
}
