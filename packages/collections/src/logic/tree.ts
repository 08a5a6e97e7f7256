import type { SnapshotItem, SnapshotReceiver, SnapshotSource } from '@mosaik/raft'
import { bytesOfKeyText, keyTextOfBytes } from './key.ts'
import { SortedTree } from './sorted-tree.ts'
import { NO_STAMP } from './stamp-table.ts'
import type { PackedStamp } from './stamp-table.ts'

/** Ordered by the texts of keys. */
export type Tree<V> = SortedTree<V>

export function createTree<V>(): Tree<V> {
  return new SortedTree<V>()
}

/** The items of a tree as it is now. */
export function treeSource<V>(tree: Tree<V>, encode: (value: V) => Uint8Array): SnapshotSource {
  const now = tree.clone()
  return { count: now.size, items: (from) => itemsOf(now, encode, from) }
}

function* itemsOf<V>(
  tree: Tree<V>,
  encode: (value: V) => Uint8Array,
  from: Uint8Array | undefined,
): Generator<SnapshotItem, void, undefined> {
  const first = from === undefined || from.length === 0 ? undefined : keyTextOfBytes(from)
  for (const [{ keys, values }, start] of tree.leaves(first)) {
    for (let i = start; i < keys.length; i++) yield [bytesOfKeyText(keys[i] as string), encode(values[i] as V)]
  }
}

/** Builds a tree aside. `put` adds one item to it, and throws for one that is none: it is left out, as such a write is refused. */
export function treeReceiver<V>(
  put: (tree: Tree<V>, text: string, bytes: Uint8Array, stamp: PackedStamp) => void,
  replace: (tree: Tree<V>, dropped: number) => void,
  stamps?: { next(item: SnapshotItem): PackedStamp },
): SnapshotReceiver {
  const aside = createTree<V>()
  let dropped = 0
  return {
    add: (items) => {
      for (const item of items) {
        const stamp = stamps?.next(item) ?? NO_STAMP
        try {
          put(aside, keyTextOfBytes(item[0]), item[1], stamp)
        } catch {
          dropped++
        }
      }
    },
    commit: () => replace(aside, dropped),
  }
}
