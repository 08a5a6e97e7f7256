import { MosaikError } from '@mosaik/core'

/**
 * Maps an error to the fixed text that members put in their reply when they refuse a command because of that error. An
 * error is listed only if this text differs from the error's message.
 */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error. If the error makes members refuse a command, they reply with the text
 * `refusal`, which defaults to `message`. That reply must be identical on every member. So pass a fixed text from
 * `REFUSALS` for any error that can cause a refusal.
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
