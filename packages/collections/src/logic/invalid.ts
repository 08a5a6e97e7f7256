import { MosaikError } from '@mosaik/core'

/**
 * For each error, the fixed text with which members refuse a command that causes it. An error is listed only if that
 * text differs from its message.
 */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error. `refusal` is the text of the reply if members refuse a command because of this
 * error; it defaults to `message`. Replies are replicated, so pass a fixed text from `REFUSALS` whenever such a refusal
 * is possible.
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
