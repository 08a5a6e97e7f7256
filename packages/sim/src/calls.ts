import { MosaikError } from '@mosaik/core'
import type { Clock } from '@mosaik/core'

/** The conditions under which the simulator makes one call. */
export interface CallConditions {
  readonly timeout: number
  readonly signal: AbortSignal | undefined
  /**
   * A deliberate defect that must make the call fail before anything is sent. Either its signal has already aborted, or
   * its command cannot be encoded.
   */
  readonly flaw?: 'aborted' | 'unencodable'
  /** Number of bytes added to the call's command to make it large. */
  readonly padding?: number
}

export const FAILS_ALONE = 'a call fails only because of its own deadline, signal or command (docs/consistency.md, promise 6 and errors)'

/** A value that no codec accepts. */
export const UNENCODABLE = (): void => {}

/** The abort reason that the simulator uses when it cancels a call. */
export class GivenUp extends Error {
  /** When the signal was aborted, on the caller's monotonic clock, in ms. */
  readonly at: number

  constructor(at: number) {
    super('given up')
    this.at = at
  }
}

/** Returns the options object to pass to a call. */
export function optionsOf({ timeout, signal }: CallConditions): { timeout: number; signal?: AbortSignal } {
  return { timeout, ...(signal !== undefined && { signal }) }
}

/** Whether `error` is the expected rejection of a call that was deliberately made invalid (see `flaw`). */
export function isRejectedForFlaw({ flaw, signal }: CallConditions, error: unknown): boolean {
  return flaw === 'aborted' ? error === signal?.reason : flaw === 'unencodable' && MosaikError.is(error, 'ERR_INVALID_DATUM')
}

/**
 * Watches a call that has just started, and checks that it obeys its own timeout and abort signal. The timeouts and
 * signals of other calls must not affect it.
 */
export function checkEnd(
  call: Promise<unknown>,
  limits: CallConditions & { readonly mayEndEarly?: () => boolean },
  clock: Pick<Clock, 'monotonic'>,
  fail: (problem: string) => void,
): void {
  const { timeout, signal, flaw } = limits
  const began = clock.monotonic()
  const onEnd = (hasSucceeded: boolean, error?: unknown): void => {
    const now = clock.monotonic()
    // Find out whether the call timed out. A timeout is reported as `ERR_OFFLINE` or `ERR_UNKNOWN`. The latter has
    // other causes too, so its message must be checked for the word "deadline".
    const isTimedOut = MosaikError.is(error, 'ERR_OFFLINE') || (MosaikError.is(error, 'ERR_UNKNOWN') && error.message.includes('deadline'))
    const reason: unknown = signal?.reason
    if (flaw !== undefined && (hasSucceeded || now > began)) fail(`was ${flaw} from the start, but was not rejected at once`)
    else if (isTimedOut && now < began + timeout - 1 && limits.mayEndEarly?.() !== true)
      fail(`timed out after ${Math.round(now - began)} ms, although its timeout is ${timeout} ms`)
    else if (reason instanceof GivenUp && now > Math.max(began, reason.at)) fail(`ended ${now - reason.at} ms after its signal aborted`)
  }
  call.then(
    () => onEnd(true),
    (error: unknown) => onEnd(false, error),
  )
}
