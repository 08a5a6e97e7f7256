import { showAs } from '@mosaik/core/internal'

/** The base of the read-only maps that collections hand to programs. A subclass looks like a `Map` in logs. */
export abstract class MapView<K, V> implements ReadonlyMap<K, V> {
  abstract get size(): number
  abstract get(key: K): V | undefined
  abstract has(key: K): boolean
  abstract keys(): MapIterator<K>
  abstract values(): MapIterator<V>
  abstract entries(): MapIterator<[K, V]>

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries()
  }

  forEach(callback: (value: V, key: K, map: ReadonlyMap<K, V>) => void, thisArg?: unknown): void {
    for (const [key, value] of this) callback.call(thisArg, value, key, this)
  }

  /** Returns the entries in the form that `extend` and the constructor of `Map` accept. */
  toJSON(): [K, V][] {
    return [...this]
  }
}

showAs(MapView, (map) => new Map(map))
