import { MosaikError } from '@mosaik/core'

/** Returns the MosaikError that `run` throws. Fails if it throws anything else, or nothing. */
export function caught(run: () => unknown): MosaikError {
  try {
    run()
  } catch (error) {
    if (MosaikError.is(error)) return error
    throw new Error(`not a MosaikError: ${String(error)}`, { cause: error })
  }
  throw new Error('nothing was thrown')
}
