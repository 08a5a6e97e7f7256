import { MosaikError } from '@mosaik/core'
import type { Clock } from '@mosaik/core'

/** How one call is made. */
export interface CallConditions {
  readonly timeout: number
  readonly signal: AbortSignal | undefined
  /** Why the call must fail without sending anything: its signal has aborted already, or its command cannot be encoded. */
  readonly flaw?: 'aborted' | 'unencodable'
  /** Bytes by which its command is made larger. */
  readonly padding?: number
}

export const FAILS_ALONE =
  'a call ends at its own deadline, with its own signal or for its own command (docs/consistency.md, promise 6 and errors)'

/** A value that no codec accepts. */
export const UNENCODABLE = (): void => {}

/** The reason of a signal that the simulator has aborted. */
export class GivenUp extends Error {
  /** Monotonic time of the caller, ms. */
  readonly at: number

  constructor(at: number) {
    super('given up')
    this.at = at
  }
}

/** As options of a call. */
export function optionsOf({ timeout, signal }: CallConditions): { timeout: number; signal?: AbortSignal } {
  return { timeout, ...(signal !== undefined && { signal }) }
}

/** Whether this is the error with which a call that has a flaw must fail. */
export function isRejectedForFlaw({ flaw, signal }: CallConditions, error: unknown): boolean {
  return flaw === 'aborted' ? error === signal?.reason : flaw === 'unencodable' && MosaikError.is(error, 'ERR_INVALID_DATUM')
}

/** Checks that a call which has just begun ends when its own limits say so, whatever the limits of other calls are. */
export function checkEnd(
  call: Promise<unknown>,
  limits: CallConditions,
  clock: Pick<Clock, 'monotonic'>,
  fail: (problem: string) => void,
): void {
  const { timeout, signal, flaw } = limits
  const began = clock.monotonic()
  const onEnd = (hasSucceeded: boolean, error?: unknown): void => {
    const now = clock.monotonic()
    // `ERR_UNKNOWN` has other causes, too, and only its message tells them apart.
    const isTimedOut = MosaikError.is(error, 'ERR_OFFLINE') || (MosaikError.is(error, 'ERR_UNKNOWN') && error.message.includes('deadline'))
    const reason: unknown = signal?.reason
    if (flaw !== undefined && (hasSucceeded || now > began)) fail(`is ${flaw}, and was not rejected at once`)
    else if (isTimedOut && now < began + timeout - 1) fail(`timed out after ${Math.round(now - began)} ms of ${timeout} ms`)
    else if (reason instanceof GivenUp && now > Math.max(began, reason.at)) fail(`ended ${now - reason.at} ms after its signal aborted`)
  }
  call.then(
    () => onEnd(true),
    (error: unknown) => onEnd(false, error),
  )
}
