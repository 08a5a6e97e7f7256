/**
 * The underlying Map is replaced by a copy after this many insertions, plus `INSERTIONS_PER_ENTRY` for each entry that
 * it holds.
 */
const MIN_INSERTIONS = 1_024
const INSERTIONS_PER_ENTRY = 4

/**
 * A Map for short-lived entries that reduces garbage-collection work. Once a Map's hash table is in V8's old
 * generation, every table that replaces it is allocated there too, and the discarded tables keep their entries alive
 * until a full collection. This class therefore copies its entries to a new Map periodically. Callers must not insert
 * while they iterate.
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
