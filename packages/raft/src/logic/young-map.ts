/**
 * Minimum number of insertions before `YoungMap` replaces its underlying Map with a copy. Each entry that the Map holds
 * raises this threshold by `INSERTIONS_PER_ENTRY`.
 */
const MIN_INSERTIONS = 1_024
const INSERTIONS_PER_ENTRY = 4

/**
 * A Map for short-lived entries, which reduces garbage-collection work by periodically copying itself to a new Map.
 * Callers must not insert while they iterate.
 *
 * A long-lived Map keeps its hash table in V8's old generation, and each replacement table is allocated there too. The
 * discarded tables then keep their entries alive until a full collection.
 */
export class YoungMap<K, V> {
  #map: Map<K, V>
  #insertions = 0

  constructor(entries?: Iterable<readonly [K, V]>) {
    this.#map = new Map(entries)
  }

  get size(): number {
    return this.#map.size
  }

  has(key: K): boolean {
    return this.#map.has(key)
  }

  get(key: K): V | undefined {
    return this.#map.get(key)
  }

  set(key: K, value: V): void {
    if (++this.#insertions > MIN_INSERTIONS + INSERTIONS_PER_ENTRY * this.#map.size) {
      this.#map = new Map(this.#map)
      this.#insertions = 0
    }
    this.#map.set(key, value)
  }

  delete(key: K): void {
    this.#map.delete(key)
  }

  clear(): void {
    this.#map.clear()
  }

  keys(): MapIterator<K> {
    return this.#map.keys()
  }

  values(): MapIterator<V> {
    return this.#map.values()
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#map.entries()
  }
}
