import { MosaikError } from '@mosaik/core'

/**
 * The refusal text for each error. When an error makes the members refuse a command, they reply with this text. It is a
 * fixed text, because the reply must be identical on every member. For an error that is not in this map, they reply
 * with the error's own message.
 */
const codes = new WeakMap<object, string>()

/**
 * Creates an `ERR_INVALID_DATUM` error.
 *
 * `refusal` matters only if the error can occur while a replicated command is applied. The members then refuse the
 * command, and reply with this text. It defaults to `message`.
 *
 * That reply must be identical on every member, even if they run different releases. So for such an error, pass one of
 * the fixed texts in `REFUSALS`.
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

/** The error that stops a member of a database, since skipping `what` would make its state differ from the others'. */
export function unknownFeature(what: string): MosaikError {
  return new MosaikError('ERR_UNSUPPORTED', `this release of Mosaik does not know ${what}; upgrade this node`)
}
