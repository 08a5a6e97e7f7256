import { MosaikError } from '@mosaik/node'
import type { PeerId } from '@mosaik/node'
import { safeJson } from '../data/files/cells.ts'
import { toJson } from '../data/values.ts'
import type { NodeState } from '../monitor/index.ts'
import { nameIn } from './tables.ts'

/** Whether a function's implementation has run. */
export type Ran = 'yes' | 'no' | 'maybe'

/**
 * Exit codes of a failed `mosaik call`. An unknown outcome has the general code 1, because a crash or a forced exit
 * also gives that code.
 */
const EXIT_CODES: Readonly<Record<Ran, number>> = { maybe: 1, no: 3, yes: 4 }
const VERDICTS: Readonly<Record<Ran, string>> = { yes: 'The call ran.', no: 'The call did not run.', maybe: 'The call may have run.' }

const RAN = new Set(['ERR_APPLICATION', 'ERR_HANDLER_FAILED'])
const NOT_RUN = new Set(['ERR_OFFLINE', 'ERR_NOT_ALLOWED', 'ERR_BUSY', 'ERR_INVALID_DATUM', 'ERR_TOO_LARGE', 'ERR_INVALID_OPTION'])
/** Matches the library's own verdict, which does not consider the results that a streaming call has delivered. */
const MAY_HAVE_RUN = /; (?:it|the call) may or may not have run$/

/** The failure of a call to one handler. */
export interface CallFailure {
  readonly ran: Ran
  readonly code: `ERR_${string}`
  readonly message: string
  /** The value of an `ERR_APPLICATION`, as JSON. */
  readonly value?: unknown
}

/** An error whose message ends by saying whether the call ran. */
export class FailedCall extends MosaikError {
  readonly exitCode: number

  constructor({ ran, code, message }: CallFailure) {
    super(code, `${message}\n${VERDICTS[ran]}`)
    this.exitCode = EXIT_CODES[ran]
  }
}

/** Describes an error that was thrown before the call could be sent. */
export function notSent(error: unknown, signal: AbortSignal): CallFailure {
  if (signal.aborted) return { ran: 'no', code: 'ERR_INTERRUPTED', message: 'stopped before the call was sent' }
  return { ran: 'no', code: codeOf(error), message: error instanceof Error ? error.message : String(error) }
}

export interface CallSetting {
  readonly name: string
  readonly nodes: readonly NodeState[]
  readonly signal: AbortSignal
  /** Whether a streaming call has delivered results, which proves that it ran. */
  readonly hasResults: boolean
}

/** Describes the error with which a call rejected. */
export function failureOf(error: unknown, { name, nodes, signal, hasResults }: CallSetting): CallFailure {
  const code = signal.aborted ? 'ERR_INTERRUPTED' : codeOf(error)
  const ran = hasResults || RAN.has(code) ? 'yes' : NOT_RUN.has(code) ? 'no' : 'maybe'
  if (signal.aborted) return { ran, code, message: 'stopped before the call had ended' }
  if (code === 'ERR_APPLICATION') {
    const value = toJson((error as MosaikError).value)
    return { ran, code, message: `function ${name} reported the error ${safeJson(JSON.stringify(value))}`, value }
  }
  const message = (error instanceof Error ? error.message : String(error)).replace(MAY_HAVE_RUN, '')
  return { ran, code, message: message.replaceAll(/\b12D3Koo\w{45}\b/g, (peer) => nameIn(nodes, peer as PeerId)) }
}

/** Sums up the failures of a call to each of `count` handlers. */
export function failureOfAll(failures: readonly CallFailure[], count: number): CallFailure {
  const isUnknown = failures.some(({ ran }) => ran === 'maybe')
  const notRun = failures.filter(({ ran }) => ran === 'no').length
  return {
    ran: isUnknown ? 'maybe' : notRun === count ? 'no' : 'yes',
    code: 'ERR_INCOMPLETE',
    message: `the call failed on ${failures.length} of ${count} handlers${notRun > 0 ? `, and did not run on ${notRun} of those` : ''}`,
  }
}

function codeOf(error: unknown): CallFailure['code'] {
  return MosaikError.is(error) ? (error.code as CallFailure['code']) : 'ERR_UNKNOWN'
}
