import { MosaikError } from '@mosaik/core'

/** The frozen refusal text of each error whose message differs from it. */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error. If it can refuse a replicated command, pass the text from `REFUSALS` as
 * `refusal`; by default the reply contains the message.
 */
export function invalidDatum(message: string, datum: unknown, refusal: string = message): MosaikError {
  const error = new MosaikError('ERR_INVALID_DATUM', message, { datum })
  if (refusal !== message) codes.set(error, refusal)
  return error
}

/**
 * Returns the text for the reply to a command that this error refused. It is the same on every member and in every
 * release.
 */
export function refusalTextOf(cause: unknown): string {
  return codes.get(cause as object) ?? failureMessage(cause)
}

export function failureMessage(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
