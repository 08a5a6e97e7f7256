import { canonical, type CanonicalValue, MosaikError, type PeerId } from '@mosaik/core'
import type { CollectionCommand } from '../machine/types.ts'

/** Maximum size of the values that one `fetch` call returns, in bytes. */
const MAX_FETCH_BYTES = 16 * 1024 * 1024
const MAX_SAMPLE_BYTES = 1_024
const CBOR_TEXT = 3

/**
 * How a kind works without a copy. The client's state then holds an *excerpt*: the keys that the client follows, what its own
 * leases hold, and a summary of the collection's settings. The kind's drivers run on it as they do on the whole state.
 */
export interface KindRemote<State> {
  /** Responds to a question of a `fetch` method, on a node that has the whole state. `now` is the replicated time, ms. */
  answer?(state: State, question: CanonicalValue, now: number): CanonicalValue
  /** Starts to report the changes of one client's excerpt. */
  track?(state: State, client: ExcerptClient): ExcerptTracker
  /** Returns the client's end of `track`. `isUsed` says whether the client still needs a key. */
  excerpt?(state: State, me: PeerId, isUsed: (key: string) => boolean): ExcerptWriter
  /** Returns the commands that a replica sends when the link of a client has broken. */
  lost?(state: State, peer: PeerId): readonly CollectionCommand[]
}

export interface ExcerptClient {
  readonly peerId: PeerId
  readonly followed: ReadonlySet<string>
  send(change: CanonicalValue): void
}

export interface ExcerptTracker {
  /** Sends the current entries with these keys. With `isFirst`, it also sends what the client's leases hold. */
  sendEntries(keys: Iterable<string>, isFirst: boolean): void
  /** Sends the summary, if it has changed or `isForced`. */
  sendSummary(isForced: boolean): void
  close(): void
}

export interface ExcerptWriter {
  apply(change: CanonicalValue): void
  /** Removes the entry of a key that is no longer used, unless a lease of the client holds it. */
  forget(key: string): void
}

/** Encodes a value for a sample. A large one is replaced by empty text if it is text, and otherwise by null, which keeps its `typeof`. */
export function standIn(data: CanonicalValue): Uint8Array {
  const bytes = canonical(data)
  return bytes.length <= MAX_SAMPLE_BYTES ? bytes : canonical((bytes[0] as number) >> 5 === CBOR_TEXT ? '' : null)
}

/** Returns a function that adds up the bytes of an answer, and throws `ERR_TOO_LARGE` beyond their limit. */
export function fetchBudget(): (bytes: Uint8Array) => Uint8Array {
  let total = 0
  return (bytes) => {
    if ((total += bytes.length) <= MAX_FETCH_BYTES) return bytes
    throw new MosaikError(
      'ERR_TOO_LARGE',
      `the fetched values have more than ${MAX_FETCH_BYTES} bytes; fetch fewer keys, or lower the limit`,
    )
  }
}
