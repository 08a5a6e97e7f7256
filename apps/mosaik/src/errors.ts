import { MosaikError } from '@mosaik/node'

/** Returns the error for a mistake in a command's arguments, or in a request of the page. */
export function invalidOption(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
