import { MosaikError } from '@mosaik/core'

/** Codes of errors whose message says it in other words. */
const codes = new WeakMap<object, string>()

/** `refusal`: of `REFUSALS`, where what others have sent may be refused with this error. Default: the message. */
export function invalidDatum(message: string, datum: unknown, refusal: string = message): MosaikError {
  const error = new MosaikError('ERR_INVALID_DATUM', message, { datum })
  if (refusal !== message) codes.set(error, refusal)
  return error
}

/** What a reply says of a command that was refused with this error: the same on every member, whatever its version. */
export function refusalTextOf(cause: unknown): string {
  return codes.get(cause as object) ?? failureMessage(cause)
}

export function failureMessage(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
