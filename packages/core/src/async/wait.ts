import type { Clock } from '../time/clock.ts'
import type { WaitOptions } from './watch.ts'

/**
 * The promise, or a rejection with `signal.reason` when the signal aborts first. The listener is removed
 * either way; what the promise does later is ignored.
 */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason)
    if (signal.aborted) {
      onAbort()
      promise.catch(() => {}) // its failure has been overtaken by the abort
      return
    }
    signal.addEventListener('abort', onAbort, { once: true })
    const done = (): void => signal.removeEventListener('abort', onAbort)
    promise.then(
      (value) => (done(), resolve(value)),
      (error: unknown) => (done(), reject(error)),
    )
  })
}

/**
 * The same promise, except that a deadline of the platform (`AbortSignal.timeout`) which ends it tells what was waited for: `missing` becomes part of
 * the message. The error stays `signal.reason` itself, since callers compare it.
 */
export async function explained<T>(wait: Promise<T>, signal: AbortSignal | undefined, missing: () => string): Promise<T> {
  try {
    return await wait
  } catch (error) {
    if (signal?.aborted === true && error === signal.reason) explain(error, missing)
    throw error
  }
}

function explain(error: unknown, missing: () => string): void {
  // Of several waits with one signal the first that is told of the deadline explains it.
  if (!(error instanceof DOMException) || error.name !== 'TimeoutError' || Object.hasOwn(error, 'message')) return
  Object.defineProperty(error, 'message', { value: `${error.message}: ${missing()}`, configurable: true, writable: true })
}

/** Resolves `ms` from now by this clock. An abort rejects with `signal.reason` and cancels the timer. */
export function sleep(clock: Pick<Clock, 'after'>, ms: number, { signal }: WaitOptions = {}): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    signal?.throwIfAborted()
    const onAbort = (): void => {
      cancel()
      reject(signal?.reason)
    }
    const cancel = clock.after(ms, () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/**
 * Runs `work` for at most `ms`. When the time is over, its signal aborts with `late()` and the answer rejects with the
 * same error, whether `work` listens or not. An abort of `options.signal` does likewise with its reason.
 */
export async function deadline<T>(
  clock: Pick<Clock, 'after'>,
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
  late: () => Error,
  { signal }: WaitOptions = {},
): Promise<T> {
  signal?.throwIfAborted()
  const controller = new AbortController()
  const cancel = clock.after(ms, () => controller.abort(late()))
  const onAbort = (): void => controller.abort(signal?.reason)
  signal?.addEventListener('abort', onAbort, { once: true })
  try {
    return await abortable(work(controller.signal), controller.signal)
  } finally {
    cancel()
    signal?.removeEventListener('abort', onAbort)
  }
}
