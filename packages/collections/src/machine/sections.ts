import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import type { SnapshotItem, SnapshotReceiver, SnapshotSource } from '@mosaik/raft'
import { unknownFeature } from '../logic/invalid.ts'
import { type KeyTree, LENGTHS_BYTES, type PackResult, loadingReceiver, treeLoader, treeSource } from '../logic/structures/key-tree.ts'

/**
 * A part of a machine's state that snapshots hold after the collection's entries, such as its timers. Its items have no stamps
 * (write ids), and are not sent to another lineage in a merge.
 */
export interface Section {
  /** Returns an immutable view in O(1). A section without items adds no bytes to a snapshot. */
  source(): SnapshotSource
  /** Returns a receiver that replaces the section on `commit`. It calls `dropped` with the number of malformed items. */
  receiver(dropped: (count: number) => void): SnapshotReceiver
}

/** Rebuilds a tree, and the indexes that are derived from it, without touching the current state. */
export interface TreeBuilder<V> {
  /** Returns the value of one item, and adds it to the new indexes. Throws if `data` is malformed. */
  add(key: string, data: CanonicalValue): V
  /** Makes the finished tree and the new indexes current. */
  commit(tree: KeyTree<V>): void
}

/** First byte of the keys of the first section. The keys of a collection's entries must begin with a lower byte. */
export const FIRST_SECTION = 0x80
const NO_KEY = new Uint8Array()
const NO_ITEMS: SnapshotSource = { count: 0, items: () => [] }

/** Creates a section that holds a tree, whose keys must be results of `keyText`. */
export function treeSection<V>(tree: () => KeyTree<V>, dataOf: (value: V) => CanonicalValue, build: () => TreeBuilder<V>): Section {
  return {
    source: () => (tree().size === 0 ? NO_ITEMS : treeSource(tree(), dataOf)),
    receiver: (dropped) => {
      const { add, commit } = build()
      const loader = treeLoader((key, bytes) => add(key, decodeCanonical(bytes)), commit)
      return loadingReceiver(loader, dropped)
    },
  }
}

/** Creates a section that holds one small value. Undefined stands for the initial state, which is not stored. */
export function valueSection(get: () => CanonicalValue | undefined, set: (data: CanonicalValue | undefined) => void): Section {
  return {
    source: () => {
      const data = get()
      if (data === undefined) return NO_ITEMS
      const item: SnapshotItem = [NO_KEY, canonical(data)]
      return { count: 1, items: (from = NO_KEY) => (from.length === 0 ? [item] : []) }
    },
    receiver: () => {
      let data: CanonicalValue | undefined
      return { add: ([item]) => void (data = decodeCanonical((item as SnapshotItem)[1])), commit: () => set(data) }
    },
  }
}

/** Appends the sections' items to those of the entries. Each of their keys gets the number of its section as a prefix. */
export function sourceWithSections(entries: SnapshotSource, sections: readonly Section[]): SnapshotSource {
  const sources = sections.map((section) => section.source())
  const count = sources.reduce((sum, source) => sum + source.count, 0)
  if (count === 0) return entries
  function* items(from?: Uint8Array): Generator<SnapshotItem, void, undefined> {
    const first = (from?.[0] ?? 0) - FIRST_SECTION
    if (first < 0) yield* entries.items(from)
    for (let i = Math.max(0, first); i < sources.length; i++) {
      const prefix = Uint8Array.of(FIRST_SECTION + i)
      for (const [key, value] of (sources[i] as SnapshotSource).items(i === first ? from?.subarray(1) : undefined))
        yield [Buffer.concat([prefix, key]), value]
    }
  }
  const packEntries = entries.packItems?.bind(entries)
  if (packEntries === undefined) return { count: entries.count + count, items }
  return {
    count: entries.count + count,
    items,
    packItems: (from, target, maxItems) => {
      if ((from[0] ?? 0) >= FIRST_SECTION) return packInto(items(from), target, 0, maxItems)
      const packed = packEntries(from, target, maxItems)
      return packed.next === undefined ? packInto(items(Uint8Array.of(FIRST_SECTION)), target, packed.length, maxItems) : packed
    },
  }
}

/** Writes items in the form of `SnapshotSource.packItems`, behind those in the first `filled` bytes of `target`. */
export function packInto(items: Iterable<SnapshotItem>, target: Uint8Array, filled: number, maxItems: number): PackResult {
  const view = new DataView(target.buffer, target.byteOffset, target.length)
  let [length, count] = [0, 0]
  for (; length < filled; count++) length += LENGTHS_BYTES + view.getUint32(length) + view.getUint32(length + 4)
  for (const [key, value] of items) {
    const end = length + LENGTHS_BYTES + key.length + value.length
    if (end > target.length || count++ === maxItems) return { length, next: key }
    view.setUint32(length, key.length)
    view.setUint32(length + 4, value.length)
    target.set(key, length + LENGTHS_BYTES)
    target.set(value, end - value.length)
    length = end
  }
  return { length, next: undefined }
}

/** The inverse of `sourceWithSections`. It commits the sections in their order, and then the entries. With `isStrict`, an unknown section throws. */
export function receiverWithSections(
  entries: SnapshotReceiver,
  sections: readonly Section[],
  dropped: (count: number) => void,
  isStrict: boolean = false,
): SnapshotReceiver {
  if (sections.length === 0 && !isStrict) return entries
  const receivers = sections.map((section) => section.receiver(dropped))
  return {
    add: (items) => {
      if ((items.at(-1)?.[0][0] ?? 0) < FIRST_SECTION) return entries.add(items)
      for (const [key, value] of items) {
        const receiver = receivers[(key[0] ?? 0) - FIRST_SECTION]
        if (isStrict && (key[0] ?? 0) >= FIRST_SECTION + sections.length) throw unknownFeature(`section ${key[0]} of a snapshot`)
        if (receiver === undefined) entries.add([[key, value]])
        else receiver.add([[key.subarray(1), value]])
      }
    },
    commit: () => {
      for (const receiver of receivers) receiver.commit()
      entries.commit()
    },
  }
}
