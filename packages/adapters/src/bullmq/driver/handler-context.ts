// Tells the calls of handlers from the other calls of a process, because only the former may pass the memory limit.
//
// BullMQ gives a backend no hook around a handler. But a Worker's loop asks or waits for jobs synchronously, so these requests mark
// the loop's async context, and its handlers inherit the mark. The loop begins after an `await`, so the caller of `run` stays unmarked.
//
// A manual worker's loop is the program's own, and shares its first mark with its caller, which may be a producer. So each
// `getNextJob` and `moveToCompleted` makes a new mark, which holds only for the jobs that the context has taken up to that call.
//
// A mark cannot follow a job that a helper returns. Such a worker is *untraced*: its handlers look like the producers of its process.
// All of them get a part of the handlers' margin, which is too small to stop the workers.
import { AsyncLocalStorage } from 'node:async_hooks'
import type { HeldJobs } from './held-jobs.ts'
import type { QueueHost } from './host.ts'
import { WORKER_TOKEN } from './prefetch.ts'

interface MarkedWorker {
  readonly host: Promise<QueueHost>
}

/**
 * The call that has marked an async context. `loop` is a Worker's own request for a job. `wait` is `waitForJob`, which both a
 * Worker's loop and `getNextJob` call, so the next request for a job changes it to one of those.
 */
type MarkOrigin = 'wait' | 'loop' | 'getNextJob' | 'moveToCompleted'

interface HandlerMark {
  readonly worker: MarkedWorker
  origin: MarkOrigin
  /** The keys of the jobs that the context has taken manually. */
  jobs: readonly string[]
}

const marks = new AsyncLocalStorage<HandlerMark>()

function markOn({ host }: MarkedWorker): HandlerMark | undefined {
  const mark = marks.getStore()
  return mark?.worker.host === host ? mark : undefined
}

/** Marks the caller's async context. It must be called before any `await`. */
export function markHandlers(worker: MarkedWorker, origin: MarkOrigin): void {
  const current = markOn(worker)
  if (current?.origin === 'loop') return
  if (current?.origin === 'wait' && current.worker === worker) current.origin = origin
  else marks.enterWith({ worker, origin, jobs: current?.jobs ?? [] })
}

/** Gives a manual worker a new mark, for the job that its completion may take. It must be called before any `await`. */
export function markCompletion(worker: MarkedWorker): void {
  const current = markOn(worker)
  if (current !== undefined && current.jobs.length > 0) markHandlers(worker, 'moveToCompleted')
}

/** Adds a job to the caller's mark, if that has this origin. */
export function markJob(origin: MarkOrigin, job: string, held: HeldJobs): void {
  const mark = marks.getStore()
  if (mark?.origin === origin) mark.jobs = [...mark.jobs.filter((key) => key !== job && held.has(key)), job]
}

/** Whether the caller is a handler of a worker on the same host as `connection`. */
export function isInHandler(connection: MarkedWorker, held: HeldJobs): boolean {
  const mark = markOn(connection)
  return mark !== undefined && (mark.origin === 'loop' || mark.jobs.some((job) => held.has(job)))
}

/** Called when the caller finishes `job`. If that is a manual worker that does not count as a handler, the worker is untraced. */
export function checkTrace(connection: MarkedWorker, held: HeldJobs, job: string, token: string): void {
  if (!isInHandler(connection, held) && !WORKER_TOKEN.test(token)) held.setUntraced(job)
}
