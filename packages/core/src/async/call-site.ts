import { MosaikError } from '../check/error.ts'

const CALLED = '\n  called\n'
/**
 * Maximum number of stack traces that are captured in one burst of calls into Mosaik. Further calls in the burst get no
 * trace, because each capture takes several microseconds. A burst consists of the calls made before the microtask queue
 * next runs.
 *
 * After a burst with more calls than this, the next burst captures only one trace. That keeps the cost low for a
 * program that makes many calls in a loop.
 */
const MAX_CAPTURES_PER_TICK = 8

/**
 * The stack trace of a call that the application made into Mosaik.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface CallSite {
  readonly stack?: string
}

let limit = MAX_CAPTURES_PER_TICK
let calls = 0

function endStretch(): void {
  limit = calls > MAX_CAPTURES_PER_TICK ? 1 : MAX_CAPTURES_PER_TICK
  calls = 0
}

/**
 * Records where the application called the function `entry`, so that `located` can add that stack trace to a later
 * error. V8 itself includes the caller in an asynchronous stack trace only if the call is awaited.
 *
 * Capturing a trace is slow, so the function may skip it and return undefined. It counts the calls in each burst, which
 * lasts until the microtask queue next runs:
 * - Normally the first 8 calls of a burst capture a trace.
 * - If the previous burst had more than 8 calls, only the first call does.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function callSite(entry: (...args: never[]) => unknown): CallSite | undefined {
  if (calls++ === 0) void Promise.resolve().then(endStretch)
  if (calls > limit) return undefined
  const site: CallSite = {}
  Error.captureStackTrace(site, entry)
  return site
}

/**
 * Makes a `MosaikError` show where the application made the failed call. Appends that call's stack trace, `site`, to
 * the error's stack and returns the error.
 *
 * The error is left unchanged in two cases:
 * - A call site has already been appended to it. That happens when one error rejects many calls.
 * - It was created within the call, so its stack already shows the caller.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function located<E>(error: E, site: CallSite | undefined): E {
  if (site === undefined || !MosaikError.is(error)) return error
  const frames = site.stack?.split('\n').slice(1) ?? []
  const [caller] = frames
  if (caller === undefined || error.stack === undefined || error.stack.includes(CALLED) || error.stack.includes(caller)) return error
  error.stack += CALLED + frames.join('\n')
  return error
}

/**
 * Returns a promise that settles like `wait`. If it rejects, the error's stack also shows where the application called
 * the function `entry`.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function traced<T>(wait: Promise<T>, entry: (...args: never[]) => unknown): Promise<T> {
  const site = callSite(entry)
  // A call without a trace takes the extra microtask too. Otherwise it would settle before earlier calls that have one.
  return wait.catch((error: unknown) => {
    throw located(error, site)
  })
}
