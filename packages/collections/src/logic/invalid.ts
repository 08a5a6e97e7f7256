import { MosaikError } from '@mosaik/core'

/**
 * Maps an error to the fixed text that goes into the replicated reply, if that text differs from the error's message.
 */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error. If the error can make members refuse a replicated command, pass a fixed text
 * from `REFUSALS` as `refusal`. That text goes into the command's reply; it defaults to `message`.
 */
export function invalidDatum(message: string, datum: unknown, refusal: string = message): MosaikError {
  const error = new MosaikError('ERR_INVALID_DATUM', message, { datum })
  if (refusal !== message) codes.set(error, refusal)
  return error
}

/**
 * Returns the text to put in the reply when a command is refused because of this error. The text is the same on every
 * member and in every release.
 */
export function refusalTextOf(cause: unknown): string {
  return codes.get(cause as object) ?? failureMessage(cause)
}

export function failureMessage(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
