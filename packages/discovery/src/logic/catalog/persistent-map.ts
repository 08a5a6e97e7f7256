/**
 * Fan-out of the map's two-level tree: the number of inner nodes, and of buckets in each. A change copies one inner
 * node and one bucket.
 */
const WIDTH = 16

type Bucket<K, V> = ReadonlyMap<K, V>
type Group<K, V> = readonly (Bucket<K, V> | undefined)[]

const NO_GROUP: Group<never, never> = new Array<undefined>(WIDTH).fill(undefined)

/**
 * An immutable map keyed by peer id. Its entries are spread over buckets. A change creates a new map that copies only
 * the changed buckets, and shares the rest with the old map. The cost of a change therefore depends on what changes,
 * and not on the size of the map.
 *
 * Iteration goes bucket by bucket, not in the order of insertion.
 */
export class PersistentMap<K extends string, V> {
  readonly size: number
  readonly #groups: readonly Group<K, V>[]

  private constructor(groups: readonly Group<K, V>[], size: number) {
    this.#groups = groups
    this.size = size
  }

  static empty<K extends string, V>(): PersistentMap<K, V> {
    return new PersistentMap<K, V>(new Array<Group<K, V>>(WIDTH).fill(NO_GROUP), 0)
  }

  get(key: K): V | undefined {
    const place = placeOf(key)
    return this.#groups[groupOf(place)]?.[bucketOf(place)]?.get(key)
  }

  /** Returns a new map with these changes. An undefined value removes the key. */
  with(changes: Iterable<readonly [K, V | undefined]>): PersistentMap<K, V> {
    const groups = [...this.#groups]
    const copied = new Map<number, Map<K, V>>()
    let size = this.size
    for (const [key, value] of changes) {
      const place = placeOf(key)
      let bucket = copied.get(place)
      if (bucket === undefined) {
        const group = [...(groups[groupOf(place)] as Group<K, V>)]
        bucket = new Map(group[bucketOf(place)])
        copied.set(place, bucket)
        group[bucketOf(place)] = bucket
        groups[groupOf(place)] = group
      }
      size -= bucket.size
      if (value === undefined) bucket.delete(key)
      else bucket.set(key, value)
      size += bucket.size
    }
    return new PersistentMap(groups, size)
  }

  /** Calls `tell` for each key whose value differs from that in `before`, an earlier version of this map. */
  since(before: PersistentMap<K, V>, tell: (key: K, value: V | undefined, former: V | undefined) => void): void {
    for (let g = 0; g < WIDTH; g++) {
      const group = this.#groups[g] as Group<K, V>
      const former = before.#groups[g] as Group<K, V>
      if (group === former) continue
      for (let b = 0; b < WIDTH; b++) if (group[b] !== former[b]) compare(group[b], former[b], tell)
    }
  }

  *values(): Generator<V, void, undefined> {
    for (const group of this.#groups) for (const bucket of group) if (bucket !== undefined) yield* bucket.values()
  }
}

function compare<K, V>(
  here: Bucket<K, V> | undefined,
  there: Bucket<K, V> | undefined,
  tell: (key: K, value: V | undefined, former: V | undefined) => void,
): void {
  for (const [key, value] of here ?? []) {
    const former = there?.get(key)
    if (former !== value) tell(key, value, former)
  }
  for (const [key, former] of there ?? []) if (here?.has(key) !== true) tell(key, undefined, former)
}

/**
 * Hashes a key to its bucket. Peer ids are random-looking base58, so their last characters are distributed well enough.
 */
function placeOf(key: string): number {
  const { length } = key
  return (key.charCodeAt(length - 1) * 59 + key.charCodeAt(length - 2) * 7 + key.charCodeAt(length - 3)) & (WIDTH * WIDTH - 1)
}

const groupOf = (place: number): number => place >> 4
const bucketOf = (place: number): number => place & (WIDTH - 1)
