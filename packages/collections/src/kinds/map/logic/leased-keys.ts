import type { Steps } from '@mosaik/raft/internal'
import { createKeyTree, type KeyTree } from '../../../logic/structures/key-tree.ts'

/** Records which lease each leased key of a Map belongs to. All lease ids have the same length. */
export class LeasedKeys {
  /** The id of each key's lease. */
  byKey: KeyTree<string> = createKeyTree()
  /** The same keys, each stored under its lease's id followed by the key. */
  #byLease: KeyTree<string> = createKeyTree()

  leaseOf(text: string): string | undefined {
    return this.byKey.size === 0 ? undefined : this.byKey.get(text)
  }

  /** Yields the keys of a lease in order. This object must not be modified meanwhile. */
  *keysOf(lease: string): Generator<string, undefined> {
    for (const [at, text] of this.#byLease.entries(lease)) {
      if (!at.startsWith(lease)) return
      yield text
    }
  }

  /** Assigns a key to a lease, or to none. */
  set(text: string, lease: string | undefined): void {
    const before = this.leaseOf(text)
    if (before === lease) return
    if (before !== undefined) this.#byLease.delete(before + text)
    if (lease === undefined) return void this.byKey.delete(text)
    this.byKey.set(text, lease, 0)
    this.#byLease.set(lease + text, text, 0)
  }

  /** Keeps only the keys for which `keeps` holds. */
  *retain(keeps: (text: string) => boolean): Steps<void> {
    this.byKey = yield* this.byKey.filtered(keeps)
    this.#byLease = yield* this.#byLease.filtered((_, text) => keeps(text))
  }

  /** Removes all keys of a lease. */
  *end(lease: string): Steps<void> {
    this.byKey = yield* this.byKey.filtered((_, id) => id !== lease)
    this.#byLease = yield* this.#byLease.filtered((at) => !at.startsWith(lease))
  }

  /** Returns an independent copy in O(1). */
  clone(): LeasedKeys {
    const copy = new LeasedKeys()
    copy.byKey = this.byKey.clone()
    copy.#byLease = this.#byLease.clone()
    return copy
  }
}
