import type { SnapshotItem, SnapshotSource } from '../../types.ts'
import { hashOf, Unchunker } from '../../wire/chunks.ts'
import { ChunkedState, rootOf } from './chunked-state.ts'

/**
 * Builds a complete replicated state (client sessions and state machine) from snapshot items, without touching the
 * current state.
 */
export interface StateReceiver {
  add(section: number, items: readonly SnapshotItem[]): void
  /**
   * Replaces the current state with the received one. Returns two read-only views of the new state: one of the client
   * sessions, and one of the state machine's data.
   */
  commit(): readonly SnapshotSource[]
}

/** Decodes the chunks of a snapshot into a new state, which replaces the current one on `commit`. */
export class SnapshotInstaller {
  readonly #receiver: StateReceiver
  readonly #maxItems: number
  readonly #unchunker = new Unchunker()
  readonly #hashes: Uint8Array[] = []

  constructor(receiver: StateReceiver, maxItems: number) {
    this.#receiver = receiver
    this.#maxItems = maxItems
  }

  /** Number of chunks added so far. */
  get count(): number {
    return this.#hashes.length
  }

  /**
   * Adds the next chunk. Pass `hash` if it is already known from verification. Throws `ERR_PROTOCOL` and
   * `ERR_GROUP_FAILED`.
   */
  add(chunk: Uint8Array, hash: Uint8Array = hashOf(chunk)): void {
    const { section, items } = this.#unchunker.read(chunk)
    if (items.length > 0) this.#receiver.add(section, items)
    this.#hashes.push(hash)
  }

  /** Root hash of the chunks added so far. */
  get root(): string {
    return rootOf(Buffer.concat(this.#hashes))
  }

  /** Makes the received state the current one. Call this after the last chunk. */
  commit(): ChunkedState {
    this.#unchunker.end()
    const sections = this.#receiver.commit()
    return new ChunkedState({ sections, maxItems: this.#maxItems, starts: this.#unchunker.starts, hashes: Buffer.concat(this.#hashes) })
  }
}
