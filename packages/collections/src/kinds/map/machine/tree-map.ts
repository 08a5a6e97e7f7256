import type { KeyInterval } from '../logic/key-range.ts'
import { findValue, hasKey, keyOfText } from '../../../logic/keys/key-text.ts'
import type { RecordTree } from '../logic/record-tree.ts'
import { MapView } from '../../../logic/structures/map-view.ts'
import type { Element } from '../../../logic/values/element.ts'
import type { Stored, StoredElement } from '../../../logic/values/stored.ts'

/** What the reads of a Map need of a `RecordTree`. */
export interface ReadableTree<V> extends Pick<RecordTree<V>, 'size' | 'has' | 'get'> {
  clone(): ReadableTree<V>
  keys(): Iterable<string>
  values(): Iterable<V>
  /** The caller needs no key from `to` on, so the tree may end there. */
  entries(from?: string, to?: string): Iterable<[key: string, value: V]>
  /** The caller needs no key below `from`, so the tree may end there. */
  entriesDown(before: string, from?: string): Iterable<[key: string, value: V]>
}

/**
 * The readable state of a Map, in the order of the keys' encoded bytes. An iterator sees the state at the time of its creation, regardless of
 * later writes.
 */
export class TreeMap<K, V, Tree extends ReadableTree<Stored<V>> = ReadableTree<Stored<V>>> extends MapView<K, V> {
  tree: Tree
  readonly #key: Element<K>
  readonly #value: StoredElement<V>

  constructor(tree: Tree, key: Element<K>, value: StoredElement<V>) {
    super()
    this.tree = tree
    this.#key = key
    this.#value = value
  }

  get size(): number {
    return this.tree.size
  }

  get(key: K): V | undefined {
    const value = findValue(this.#key, key, this.tree)
    return value === undefined ? undefined : this.#value.copy(value)
  }

  has(key: K): boolean {
    return hasKey(this.#key, key, this.tree)
  }

  keys(): MapIterator<K> {
    return keysOf(this.tree.clone(), this.#key)
  }

  values(): MapIterator<V> {
    return valuesOf(this.tree.clone(), this.#value)
  }

  entries(): MapIterator<[K, V]> {
    return entriesOf(this.tree.clone(), this.#key, this.#value)
  }

  /** Returns the current entries, which later writes do not affect. O(1). */
  snapshot(): ReadonlyMap<K, V> {
    return new TreeMap(this.tree.clone(), this.#key, this.#value)
  }
}

function* keysOf<K, V>(tree: ReadableTree<Stored<V>>, key: Element<K>): Generator<K, undefined> {
  for (const text of tree.keys()) yield key.valueOf(keyOfText(text))
}

function* valuesOf<V>(tree: ReadableTree<Stored<V>>, value: StoredElement<V>): Generator<V, undefined> {
  for (const each of tree.values()) yield value.copy(each)
}

function* entriesOf<K, V>(tree: ReadableTree<Stored<V>>, key: Element<K>, value: StoredElement<V>): Generator<[K, V], undefined> {
  for (const [text, each] of tree.entries()) yield [key.valueOf(keyOfText(text)), value.copy(each)]
}

/** Yields the stored entries of an interval. The tree must not be modified meanwhile. */
export function* within<V>(
  tree: ReadableTree<V>,
  { from, to }: KeyInterval,
  isReverse: boolean = false,
): Generator<[string, V], undefined> {
  for (const entry of isReverse ? tree.entriesDown(to, from) : tree.entries(from, to)) {
    if (entry[0] < from || entry[0] >= to) return
    yield entry
  }
}
