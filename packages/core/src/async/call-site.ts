import { MosaikError } from '../check/error.ts'

const CALLED = '\n  called\n'
/** Calls between two turns of the microtask queue that are looked at: each takes some microseconds. */
const MAX_CAPTURES_PER_TICK = 8

/** Where the program made a call. */
export interface CallSite {
  readonly stack?: string
}

let left = MAX_CAPTURES_PER_TICK

/**
 * Where the program has called `entry`, for `located`. V8 tells that by itself only of calls that are awaited. Undefined for all but the first
 * calls of a turn, so that programs which make many pay nothing.
 */
export function callSite(entry: (...args: never[]) => unknown): CallSite | undefined {
  if (left === 0) return undefined
  if (left === MAX_CAPTURES_PER_TICK) queueMicrotask(() => void (left = MAX_CAPTURES_PER_TICK))
  left--
  const site: CallSite = {}
  Error.captureStackTrace(site, entry)
  return site
}

/** The same error, which now names the line of the program: once, since one error may end many calls, and not where it was made within the call. */
export function located<E>(error: E, site: CallSite | undefined): E {
  if (site === undefined || !MosaikError.is(error)) return error
  const frames = site.stack?.split('\n').slice(1) ?? []
  const [caller] = frames
  if (caller === undefined || error.stack === undefined || error.stack.includes(CALLED) || error.stack.includes(caller)) return error
  error.stack += CALLED + frames.join('\n')
  return error
}

/** The same promise, except that an error which comes later names the line of the program that called `entry`. */
export function traced<T>(wait: Promise<T>, entry: (...args: never[]) => unknown): Promise<T> {
  const site = callSite(entry)
  return site === undefined
    ? wait
    : wait.catch((error: unknown) => {
        throw located(error, site)
      })
}
