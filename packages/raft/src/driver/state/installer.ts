import type { SnapshotItem, SnapshotSource } from '../../types.ts'
import { hashOf, Unchunker } from '../../wire/chunks.ts'
import { HASH_BYTES } from '../../wire/snapshot-frames.ts'
import { ChunkedState, rootOf } from './chunked-state.ts'
import type { FetchProgress, Verdict } from './fetcher.ts'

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
export class SnapshotInstaller implements FetchProgress {
  readonly #root: string | undefined
  /** The concatenated hashes of all chunks, which are part 0 of a fetched snapshot. */
  #expected: Uint8Array | undefined
  readonly #receiver: StateReceiver
  readonly #maxItems: number
  readonly #unchunker = new Unchunker()
  readonly #hashes: Uint8Array[] = []
  readonly #received: Uint8Array[] | undefined
  #bytes = 0
  /** The items of the latest chunk that the receiver has not got yet. */
  #staged: { readonly section: number; readonly items: readonly SnapshotItem[] } = { section: 0, items: [] }

  /** `keepsChunks`: the installed state may encode to other bytes. See `ChunkedStateInit.received`. An annex has no `root`. */
  constructor(receiver: StateReceiver, maxItems: number, keepsChunks: boolean = false, root?: string) {
    this.#root = root
    this.#received = keepsChunks ? [] : undefined
    this.#receiver = receiver
    this.#maxItems = maxItems
  }

  get total(): number | undefined {
    return this.#expected && this.#expected.length / HASH_BYTES
  }

  verify(part: number, bytes: Uint8Array): Verdict {
    if (part > 0) return Buffer.compare(hashOf(bytes), this.#hashOf(part)) === 0 ? bytes : 'damaged'
    if (bytes.length % HASH_BYTES !== 0 || (this.#root !== undefined && rootOf(bytes) !== this.#root)) return 'damaged'
    return (this.#expected = bytes)
  }

  #hashOf(part: number): Uint8Array {
    return (this.#expected as Uint8Array).subarray((part - 1) * HASH_BYTES, part * HASH_BYTES)
  }

  get count(): number {
    return this.#hashes.length
  }

  get hasStaged(): boolean {
    return this.#staged.items.length > 0
  }

  /** Adds the next chunk at once. Throws `ERR_PROTOCOL` and `ERR_GROUP_FAILED`. */
  add(chunk: Uint8Array): void {
    this.stage(chunk, hashOf(chunk))
    while (this.hasStaged) this.step()
  }

  stage(chunk: Uint8Array, hash: Uint8Array = this.#hashOf(this.count + 1)): void {
    this.#staged = this.#unchunker.read(chunk)
    this.#received?.push(new Uint8Array(chunk)) // copied, since the machine may change the bytes of its items
    this.#hashes.push(hash)
    this.#bytes += chunk.byteLength
  }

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
