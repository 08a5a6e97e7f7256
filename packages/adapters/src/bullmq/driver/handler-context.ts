// Tells the calls of handlers from the other calls of a process, because only the former may pass the memory limit.
//
// BullMQ gives a backend no hook around a handler. But a Worker's loop asks or waits for jobs synchronously, so these requests mark
// the loop's async context, and its handlers inherit the mark. The loop begins after an `await`, so the caller of `run` stays unmarked.
import { AsyncLocalStorage } from 'node:async_hooks'
import type { QueueHost } from './host.ts'

interface MarkedWorker {
  readonly host: Promise<QueueHost>
}

export interface HandlerMark {
  readonly worker: MarkedWorker
  /** After `getNextJob`, which marks the program's own context: the key of the one job for which the mark holds, or null. */
  job?: string | null
}

const marks = new AsyncLocalStorage<HandlerMark>()

/** Marks the caller's async context. It must be called before any `await`. */
export function markHandlers(worker: MarkedWorker): HandlerMark {
  const current = marks.getStore()
  if (current?.worker === worker && current.job === undefined) return current
  const mark = { worker }
  marks.enterWith(mark)
  return mark
}

/** Whether the caller is a handler of a worker on this host. `opening` is the promise of `host`. */
export function isInHandler(opening: Promise<QueueHost>, host: QueueHost): boolean {
  const mark = marks.getStore()
  return mark?.worker.host === opening && mark.job !== null && (mark.job === undefined || host.held.has(mark.job))
}
