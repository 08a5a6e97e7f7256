import { MosaikError } from '../check/error.ts'

const CALLED = '\n  called\n'
/**
 * Maximum number of stack traces captured until the microtask queue next runs. Each capture takes several microseconds.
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

let left = MAX_CAPTURES_PER_TICK

/**
 * Captures the stack trace of the application's call to `entry`, for use with `located`. V8 includes the caller in an
 * asynchronous stack trace only if the call is awaited. Returns undefined after 8 captures until the microtask queue
 * next runs, so programs that make many calls do not pay for it.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function callSite(entry: (...args: never[]) => unknown): CallSite | undefined {
  if (left === 0) return undefined
  if (left === MAX_CAPTURES_PER_TICK) queueMicrotask(() => void (left = MAX_CAPTURES_PER_TICK))
  left--
  const site: CallSite = {}
  Error.captureStackTrace(site, entry)
  return site
}

/**
 * Appends the application's call site to the stack of a `MosaikError`, and returns the error. Does nothing if the stack
 * already has a call site (one error may reject many calls), or if the error was created within the call itself.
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
 * Returns a promise that settles like `wait`, and adds the application's call to `entry` to the stack of its error.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function traced<T>(wait: Promise<T>, entry: (...args: never[]) => unknown): Promise<T> {
  const site = callSite(entry)
  return site === undefined
    ? wait
    : wait.catch((error: unknown) => {
        throw located(error, site)
      })
}
