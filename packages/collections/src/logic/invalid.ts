import { MosaikError } from '@mosaik/core'

/**
 * For an error that makes members refuse a command, the text that they reply with. That text is fixed, because the
 * reply must be identical on every member. An error is listed only if the text differs from its message.
 */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error.
 *
 * Such an error can make the members of a group refuse a replicated command. Their reply then contains the text
 * `refusal`, which defaults to `message`. The reply must be identical on every member, even across releases. So if the
 * error can cause a command to be refused, pass a fixed text from `REFUSALS` as `refusal`.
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
