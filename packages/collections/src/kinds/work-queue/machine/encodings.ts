import type { CanonicalValue } from '@mosaik/core'
import { canonicalPooled, Encoded } from '@mosaik/core/internal'
import type { QueueEntry } from '../logic/job.ts'
import { entryData, type JobElements } from './job-records.ts'

/** Number of entries of one queue whose encodings are kept. A larger queue takes snapshots so rarely that they cost little. */
const MAX_ENTRIES = 16_384
/** Maximum size of a kept encoding, in bytes. A larger job consists mostly of data that is stored encoded anyway. */
const MAX_BYTES = 512

/**
 * Keeps the encodings of a queue's entries from one snapshot to the next. A change replaces an entry's object, so an encoding is
 * never outdated. It is kept as Latin-1 text, which takes less memory than a buffer, and shares none.
 */
export class EntryEncodings {
  readonly #elements: JobElements
  #kept: WeakMap<QueueEntry, string> | undefined

  constructor(elements: JobElements) {
    this.#elements = elements
  }

  /** Returns the converter for a snapshot of `size` entries. Each of its results is valid until the next call. */
  forSnapshot(size: number): (entry: QueueEntry) => CanonicalValue {
    const elements = this.#elements
    const kept = (this.#kept = size === 0 || size > MAX_ENTRIES ? undefined : (this.#kept ?? new WeakMap()))
    if (kept === undefined) return (entry) => entryData(entry, elements)
    const reused = new Encoded(Buffer.allocUnsafe(MAX_BYTES), 0, 0)
    return (entry) => {
      const text = kept.get(entry)
      if (text !== undefined) return ((reused.end = reused.bytes.write(text, 'latin1')), reused) as never
      const { buffer, byteOffset, length } = canonicalPooled(entryData(entry, elements))
      const bytes = Buffer.from(buffer, byteOffset, length)
      if (length <= MAX_BYTES) kept.set(entry, bytes.toString('latin1'))
      return new Encoded(bytes, 0, length) as never
    }
  }
}
