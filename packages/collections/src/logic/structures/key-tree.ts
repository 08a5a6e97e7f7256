import type { CanonicalValue } from '@mosaik/core'
import { canonicalInto, canonicalPooled } from '@mosaik/core/internal'
import type { SnapshotItem, SnapshotReceiver, SnapshotSource } from '@mosaik/raft'
import { bytesOfKeyText, keyTextOfBytes, writeKeyText } from '../keys/key-text.ts'
import { NO_STAMP, type PackedStamp } from '../stamps/stamp-table.ts'
import type { Columns } from './cursor.ts'
import { SortedTree } from './sorted-tree.ts'

/** The value used in a Set's snapshot items. It is empty, because a Set stores only keys. */
export const NO_BYTES: Uint8Array = new Uint8Array()
/** Size of the header of a packed snapshot item, which holds the lengths of its key and value. */
export const LENGTHS_BYTES = 8

export type PackResult = ReturnType<NonNullable<SnapshotSource['packItems']>>

/** A sorted tree whose keys are collection keys, encoded as strings by `keyText`. */
export type KeyTree<V> = SortedTree<V>

/** What snapshots and merges need of the tree that holds a collection's entries. `SortedTree` describes the members. */
export interface StampedTree<V> extends Pick<SortedTree<V>, 'size' | 'droppedStamp' | 'has' | 'get' | 'stampOf' | 'delete' | 'columns'> {
  clone(): StampedTree<V>
  set(key: string, value: V, stamp: PackedStamp): V | undefined
  leaves(from?: string): Iterable<readonly [leaf: Pick<Columns<V>, 'keys' | 'values'>, first: number]>
}

export function createKeyTree<V>(): KeyTree<V> {
  return new SortedTree<V>()
}

/**
 * Converts a stored value to the plain data that is written to a snapshot. Undefined for a Set, which stores only keys.
 */
type DataOf<V> = ((value: V) => CanonicalValue) | undefined

/** Returns a snapshot of the tree's current entries. */
export function treeSource<V>(tree: StampedTree<V>, dataOf: DataOf<V>): SnapshotSource {
  const now = tree.clone()
  return {
    count: now.size,
    items: (from) => itemsOf(now, dataOf, from),
    packItems: (from, target, maxItems) => packItems(now, dataOf, from, target, maxItems),
  }
}

function* itemsOf<V>(tree: StampedTree<V>, dataOf: DataOf<V>, from: Uint8Array | undefined): Generator<SnapshotItem, void, undefined> {
  for (const [{ keys = [], values }, start] of tree.leaves(firstText(from))) {
    for (let i = start; i < keys.length; i++) {
      yield [bytesOfKeyText(keys[i] as string), dataOf === undefined ? NO_BYTES : canonicalPooled(dataOf(values[i] as V))]
    }
  }
}

function packItems<V>(tree: StampedTree<V>, dataOf: DataOf<V>, from: Uint8Array, target: Uint8Array, maxItems: number): PackResult {
  const view = new DataView(target.buffer, target.byteOffset, target.length)
  let length = 0
  let count = 0
  for (const [{ keys = [], values }, start] of tree.leaves(firstText(from))) {
    for (let i = start; i < keys.length; i++) {
      const text = keys[i] as string
      const keyAt = length + LENGTHS_BYTES
      const valueAt = writeKeyText(text, target, keyAt)
      const end = dataOf === undefined ? valueAt : canonicalInto(dataOf(values[i] as V), target, valueAt)
      if (end > target.length || count++ === maxItems) return { length, next: bytesOfKeyText(text) }
      view.setUint32(length, valueAt - keyAt)
      view.setUint32(length + 4, end - valueAt)
      length = end
    }
  }
  return { length, next: undefined }
}

function firstText(from: Uint8Array | undefined): string | undefined {
  return from === undefined || from.length === 0 ? undefined : keyTextOfBytes(from)
}

/** Builds a state from the items of a snapshot, beside the current state. */
export interface ItemLoader {
  /** Throws if the item is malformed. It is then skipped, just as a write with that content would have been refused. */
  add(key: Uint8Array, value: Uint8Array, stamp: PackedStamp): void
  /** Makes the new state current. Returns the number of items that it lacks, if that is not the number of malformed ones. */
  commit(): number | undefined
}

/** Returns a loader that fills a new tree with the results of `decode`. */
export function treeLoader<V>(decode: (text: string, bytes: Uint8Array) => V, commit: (tree: KeyTree<V>) => void): ItemLoader {
  const tree = createKeyTree<V>()
  return {
    add: (key, bytes, stamp) => {
      const text = keyTextOfBytes(key)
      tree.set(text, decode(text, bytes), stamp)
    },
    commit: () => {
      commit(tree)
    },
  }
}

/** Returns a receiver that feeds `loader`. After the commit, it calls `done` with the number of items that were left out. */
export function loadingReceiver(
  loader: ItemLoader,
  done: (dropped: number) => void,
  stamps?: { next(item: SnapshotItem): PackedStamp },
): SnapshotReceiver {
  let dropped = 0
  return {
    add: (items) => {
      for (const item of items) {
        const stamp = stamps?.next(item) ?? NO_STAMP
        try {
          loader.add(item[0], item[1], stamp)
        } catch {
          dropped++
        }
      }
    },
    commit: () => done(loader.commit() ?? dropped),
  }
}
