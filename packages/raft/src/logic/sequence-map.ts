/** A `SequenceMap` copies its arrays to remove deleted entries only if it has at least this many of them. */
const MIN_DELETED = 32

/**
 * A map whose keys are sequence numbers, and which is sorted by them. It is much faster than a Map if keys are mostly
 * added and deleted in ascending order, as those of pending calls and of their cached results are.
 */
export class SequenceMap<V extends object> {
  #keys: number[] = []
  /** The value for each of `#keys`, or undefined if that entry has been deleted. */
  #values: (V | undefined)[] = []
  /** Position of the first entry that has not been deleted. */
  #start = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  /** The lowest key, or undefined if the map is empty. */
  get firstKey(): number | undefined {
    return this.#size === 0 ? undefined : this.#keys[this.#start]
  }

  get(key: number): V | undefined {
    const at = this.#positionOf(key)
    return this.#isAt(at, key) ? this.#values[at] : undefined
  }

  set(key: number, value: V): void {
    const at = this.#positionOf(key)
    if (this.#isAt(at, key)) {
      if (this.#values[at] === undefined) this.#size++
      this.#values[at] = value
      return
    }
    this.#size++
    if (at === this.#keys.length) {
      this.#keys.push(key)
      this.#values.push(value)
    } else {
      this.#keys.splice(at, 0, key)
      this.#values.splice(at, 0, value)
    }
  }

  delete(key: number): void {
    const at = this.#positionOf(key)
    if (!this.#isAt(at, key) || this.#values[at] === undefined) return
    this.#values[at] = undefined
    this.#size--
    while (this.#start < this.#keys.length && this.#values[this.#start] === undefined) this.#start++
    if (this.#keys.length - this.#size >= Math.max(MIN_DELETED, this.#size)) this.#compact()
  }

  /** Deletes all entries whose key is below `limit`. */
  deleteBelow(limit: number): void {
    for (let key = this.firstKey; key !== undefined && key < limit; key = this.firstKey) this.delete(key)
  }

  clear(): void {
    this.#keys = []
    this.#values = []
    this.#start = 0
    this.#size = 0
  }

  /** Returns a copy of the values, in the order of their keys. */
  values(): V[] {
    return this.#values.filter((value) => value !== undefined)
  }

  /** Returns a copy of the keys, in ascending order. */
  keys(): number[] {
    return this.#keys.filter((_, at) => this.#values[at] !== undefined)
  }

  #compact(): void {
    const hasGaps = this.#keys.length - this.#start > this.#size
    this.#keys = hasGaps ? this.keys() : this.#keys.slice(this.#start)
    this.#values = hasGaps ? this.values() : this.#values.slice(this.#start)
    this.#start = 0
  }

  #isAt(at: number, key: number): boolean {
    return at < this.#keys.length && this.#keys[at] === key
  }

  /** Returns the position at which `key` is, or at which it would have to be inserted. */
  #positionOf(key: number): number {
    const keys = this.#keys
    let low = this.#start
    let high = keys.length
    if (low === high || (keys[high - 1] as number) < key) return high
    // Keys are usually consecutive, so the distance from the first key gives the position.
    const guess = low + key - (keys[low] as number)
    if (guess >= low && guess < high && keys[guess] === key) return guess
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((keys[middle] as number) < key) low = middle + 1
      else high = middle
    }
    return low
  }
}
