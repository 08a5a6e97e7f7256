import { MosaikError } from '@mosaik/core'

/**
 * A map from an error to the text that members reply with when that error makes them refuse a command. The text is
 * fixed, because the reply must be identical on every member. An error that is not in the map uses its own message as
 * that text.
 */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error.
 *
 * If such an error occurs while a replicated command is applied, the members refuse the command, and reply with the
 * text `refusal`. That text defaults to `message`.
 *
 * The reply must be identical on every member, even if they run different releases. So if the error can occur while a
 * command is applied, pass one of the fixed texts in `REFUSALS` as `refusal`.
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
