import { MAX_MESSAGE_BYTES, MosaikError } from '@mosaik/core'
import { ABANDONED_BYTES } from '@mosaik/core/internal'

/**
 * Sums the values of one write, which are encoded one by one. It refuses a write that is far too large before all of them are
 * in memory. The group checks the exact limit.
 */
export class WriteSize {
  #bytes = 0

  /** `bytes` is negative for a value that is taken back. Throws `ERR_TOO_LARGE`, and then counts nothing. */
  add(bytes: number): void {
    if (this.#bytes + bytes > ABANDONED_BYTES)
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the values of the write have more than ${MAX_MESSAGE_BYTES} encoded bytes; split the data over several calls`,
      )
    this.#bytes += bytes
  }
}
