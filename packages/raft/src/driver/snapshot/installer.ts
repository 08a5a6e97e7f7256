import type { SnapshotItem, SnapshotSource } from '../../types.ts'
import { hashOf, Unchunker } from '../../wire/chunks.ts'
import { ChunkedState, rootOf } from './chunked-state.ts'

/** Number of items that one `step` passes to the receiver. */
export const ITEMS_PER_STEP = 256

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
  readonly #received: Uint8Array[] | undefined
  #bytes = 0
  /** The items of the latest chunk that the receiver has not got yet. */
  #staged: { readonly section: number; readonly items: readonly SnapshotItem[] } = { section: 0, items: [] }

  /** `keepsChunks`: the installed state may encode to other bytes. See `ChunkedStateInit.received`. */
  constructor(receiver: StateReceiver, maxItems: number, keepsChunks: boolean = false) {
    this.#received = keepsChunks ? [] : undefined
    this.#receiver = receiver
    this.#maxItems = maxItems
  }

  /** Number of chunks added or staged so far. */
  get count(): number {
    return this.#hashes.length
  }

  /** Whether the latest chunk needs another `step`. */
  get hasStaged(): boolean {
    return this.#staged.items.length > 0
  }

  /** Adds the next chunk at once. Throws `ERR_PROTOCOL` and `ERR_GROUP_FAILED`. */
  add(chunk: Uint8Array): void {
    this.stage(chunk, hashOf(chunk))
    while (this.hasStaged) this.step()
  }

  /** Reads the next chunk, whose items `step` then adds. The previous chunk must be finished. Throws `ERR_PROTOCOL`. */
  stage(chunk: Uint8Array, hash: Uint8Array): void {
    this.#staged = this.#unchunker.read(chunk)
    this.#received?.push(new Uint8Array(chunk)) // copied, since the machine may change the bytes of its items
    this.#hashes.push(hash)
    this.#bytes += chunk.byteLength
  }

  /** Adds some of the staged items. Throws `ERR_PROTOCOL` and `ERR_GROUP_FAILED`. */
  step(): void {
    const { section, items } = this.#staged
    this.#staged = { section, items: items.slice(ITEMS_PER_STEP) }
    this.#receiver.add(section, items.slice(0, ITEMS_PER_STEP))
  }

  /** Root hash of the chunks added so far. */
  get root(): string {
    return rootOf(Buffer.concat(this.#hashes))
  }

  /** Makes the received state the current one. Call this after the last chunk. */
  commit(): ChunkedState {
    this.#unchunker.end()
    const sections = this.#receiver.commit()
    const { starts } = this.#unchunker
    const [hashes, received] = [Buffer.concat(this.#hashes), this.#received?.splice(0)]
    return new ChunkedState({ sections, maxItems: this.#maxItems, starts, hashes, bytes: this.#bytes, received })
  }
}
