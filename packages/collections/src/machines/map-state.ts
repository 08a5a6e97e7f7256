import { showAs } from '@mosaik/core'
import type { Element } from '../logic/element.ts'
import { findValue, hasKey, keyOfText } from '../logic/key.ts'
import type { Tree } from '../logic/tree.ts'
import type { MapState } from './types.ts'

/** A tree of values, read with keys. Iterators go over the state of their call, whatever is written meanwhile. */
export class TreeMap<K, V> implements MapState<K, V> {
  tree: Tree<V>
  readonly #key: Element<K>
  readonly #value: Element<V>

  constructor(tree: Tree<V>, key: Element<K>, value: Element<V>) {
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

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries()
  }

  forEach(callback: (value: V, key: K, map: ReadonlyMap<K, V>) => void, thisArg?: unknown): void {
    for (const [key, value] of this) callback.call(thisArg, value, key, this)
  }

  snapshot(): ReadonlyMap<K, V> {
    return new TreeMap(this.tree.clone(), this.#key, this.#value)
  }

  /** What `extend` takes. */
  toJSON(): [K, V][] {
    return [...this]
  }
}

showAs(TreeMap, (map) => new Map(map))

function* keysOf<K, V>(tree: Tree<V>, key: Element<K>): Generator<K, undefined> {
  for (const text of tree.keys()) yield key.valueOf(keyOfText(text))
}

function* valuesOf<V>(tree: Tree<V>, value: Element<V>): Generator<V, undefined> {
  for (const each of tree.values()) yield value.copy(each)
}

function* entriesOf<K, V>(tree: Tree<V>, key: Element<K>, value: Element<V>): Generator<[K, V], undefined> {
  for (const [text, each] of tree.entries()) yield [key.valueOf(keyOfText(text)), value.copy(each)]
}
