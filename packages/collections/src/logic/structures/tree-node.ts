import type { PackedStamp } from '../stamps/stamp-table.ts'

/** Maximum number of keys in a node. A node that exceeds it is split. */
const WIDTH = 64
/** A node with fewer keys than this is merged with a neighbour that has room. */
const FEW = WIDTH / 4
/** Number of characters of each key that are packed into an integer (the key's *head*) for fast comparison. */
const HEAD_LENGTH = 4
/** Flipping this bit makes signed 32-bit integers sort like unsigned ones. */
export const SIGN = 0x8000_0000

/**
 * A node of a `SortedTree`.
 *
 * Comparing key strings is slow, because they are scattered in memory. To speed up searches, the node also stores an
 * integer for each key, called its *head*. The head packs the four characters that follow the prefix shared by all keys
 * in this subtree. For example, if all keys start with `user:`, the head of `user:alice` holds `alic`.
 *
 * In a branch, `keys[i]` is an upper bound of the keys in child `i`, and is below all keys in child `i + 1`.
 */
export class TreeNode<V> {
  /** Identifies the tree that may modify this node in place. Any other tree must copy the node before changing it. */
  readonly owner: object
  readonly keys: string[]
  /**
   * The values of a leaf, parallel to `keys`. The array stays empty in a tree that stores only keys (all values
   * undefined), as for a Set.
   */
  readonly values: V[]
  /** The children of a branch. Undefined in a leaf. */
  readonly children: TreeNode<V>[] | undefined
  heads: number[] = []
  /** Length of a prefix that all keys in this subtree share (not always the longest one). Fast comparisons skip it. */
  skip = 0
  /** For each entry of a leaf, the id of the write that stored it. Stays empty in a tree that does not track writes. */
  stamps: PackedStamp[] = []

  constructor(owner: object, keys: string[], values: V[], children?: TreeNode<V>[]) {
    this.owner = owner
    this.keys = keys
    this.values = values
    this.children = children
  }

  copy(owner: object): TreeNode<V> {
    const copy = new TreeNode(owner, this.keys.slice(), this.values.slice(), this.children?.slice())
    copy.heads = this.heads.slice()
    copy.skip = this.skip
    copy.stamps = this.stamps.slice()
    return copy
  }

  /**
   * Returns the index of the first key that is greater than or equal to `key`. For speed, the search skips the common
   * prefix of the node's keys. `key` must therefore start with that prefix; call `widen` first to ensure this.
   */
  find(key: string): number {
    const { heads, keys } = this
    const head = headOf(key, this.skip)
    let low = 0
    let high = heads.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = heads[middle] as number
      if (other < head || (other === head && (keys[middle] as string) < key)) low = middle + 1
      else high = middle
    }
    return low
  }

  /**
   * Returns the index of the first key that is not less than `key`. Unlike `find`, it compares whole keys, so `key` need
   * not start with the prefix that this node's keys share.
   */
  lowerBound(key: string): number {
    const { keys } = this
    let low = 0
    let high = keys.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((keys[middle] as string) < key) low = middle + 1
      else high = middle
    }
    return low
  }

  /**
   * Updates `skip` before `key` is inserted into this node. `skip` is the length of the prefix that all of the node's
   * keys share, so it must shrink if `key` shares less. For example, inserting `use` among `user1` and `user2` reduces
   * it from 4 to 3.
   *
   * The caller already knows that the first `common` characters of `key` match that prefix.
   */
  widen(key: string, common: number): void {
    if (common >= this.skip) return
    const length = commonLength(this.keys[0] as string, key, common, this.skip)
    if (length < this.skip) this.#skipTo(length)
  }

  /**
   * Whether this leaf has room for `key`, and `key` sorts between the keys at `at - 1` and `at`. If so, it can be
   * inserted without changing any other node.
   */
  fitsBetween(at: number, key: string): boolean {
    const { keys } = this
    return at > 0 && at < keys.length && keys.length < WIDTH && (keys[at - 1] as string) < key && key < (keys[at] as string)
  }

  replace(at: number, value: V, stamp: PackedStamp | undefined): V | undefined {
    const previous = this.values[at]
    if (value !== undefined) this.values[at] = value
    if (stamp !== undefined) this.stamps[at] = stamp
    return previous
  }

  insert(at: number, key: string, value: V, stamp: PackedStamp | undefined): void {
    this.#insertKey(at, key)
    if (value !== undefined) insertAt(this.values, at, value)
    if (stamp === undefined) return
    const { stamps } = this
    for (let i = stamps.push(stamp) - 1; i > at; i--) stamps[i] = stamps[i - 1] as PackedStamp // faster than `splice`
    stamps[at] = stamp
  }

  remove(at: number): void {
    this.keys.splice(at, 1)
    this.heads.splice(at, 1)
    if (this.children === undefined) this.values.splice(at, 1)
    else this.children.splice(at, 1)
    if (this.stamps.length > 0) this.stamps.splice(at, 1)
  }

  /** Raises the upper bound of this branch's last child to `key`. */
  raise(key: string): void {
    const last = this.keys.length - 1
    this.keys[last] = key
    this.heads[last] = headOf(key, this.skip)
  }

  /** Inserts `right`, the upper half of the child at `at`, after that child has been split. */
  insertBehind(at: number, right: TreeNode<V>): void {
    const children = this.children as TreeNode<V>[]
    this.#insertKey(at, separatorOf(children[at] as TreeNode<V>, right))
    children.splice(at + 1, 0, right)
  }

  /**
   * Splits this node if it has too many keys, and returns the new right sibling; otherwise returns undefined. `grownAt`
   * is the position of the key that was just inserted.
   *
   * A node is normally split near the middle. But if the new key is at the end of the node, only the last key moves to
   * the sibling. That way, inserting keys in ascending order leaves full nodes behind, instead of half-empty ones.
   */
  split(grownAt: number): TreeNode<V> | undefined {
    const { keys, values, children, heads } = this
    const { length } = keys
    if (length <= WIDTH) return undefined
    const middle = grownAt >= length - 2 ? length - 1 : this.#splitPoint()
    const right = new TreeNode(this.owner, keys.splice(middle), values.splice(middle), children?.splice(middle))
    right.heads = heads.splice(middle)
    right.skip = this.skip
    right.stamps = this.stamps.slice(middle)
    // Use `slice` instead of `splice`, because the copy does not keep the old array's spare capacity.
    this.stamps = this.stamps.slice(0, middle)
    this.#narrow()
    right.#narrow()
    return right
  }

  /**
   * Returns the position at which to split this node, chosen so that the keys within each half share a long prefix.
   *
   * A long shared prefix speeds up searches. A search compares only the few characters that follow that prefix, cached
   * in `heads`. The longer the prefix is, the more often those characters are enough to tell the keys apart.
   *
   * Among the positions near the middle, the method picks the one whose two neighbouring keys share the shortest
   * prefix. For example, it splits `aa1 aa2 bb1 bb2` between `aa2` and `bb1`. In a priority queue, such a position lies
   * between two priorities.
   */
  #splitPoint(): number {
    const { heads } = this
    const middle = heads.length >> 1
    let [best, shortest] = [middle, HEAD_LENGTH]
    for (let step = 0; step < WIDTH / 2; step++) {
      const at = middle + (step % 2 === 0 ? step : -step - 1) / 2
      const common = Math.clz32((heads[at - 1] as number) ^ (heads[at] as number)) >> 3
      if (common < shortest) [best, shortest] = [at, common]
    }
    return best
  }

  /**
   * Merges the child at `at` with a neighbour, if the child has few keys and the neighbour has room. The child must
   * already be safe to modify in place. `editable` returns a modifiable version of the neighbour, copying it if another
   * tree shares it.
   */
  join(at: number, editable: (node: TreeNode<V>) => TreeNode<V>): void {
    const children = this.children as TreeNode<V>[]
    const { length } = (children[at] as TreeNode<V>).keys
    if (length === 0) return this.remove(at)
    if (length >= FEW) return
    for (const left of [at - 1, at]) {
      const [a, b] = [children[left], children[left + 1]]
      if (a === undefined || b === undefined || a.keys.length + b.keys.length > WIDTH) continue
      const joined = editable(a)
      joined.#append(b)
      this.remove(left)
      children[left] = joined
      return
    }
  }

  #append({ keys, values, children, stamps }: TreeNode<V>): void {
    this.keys.push(...keys)
    this.values.push(...values)
    this.stamps = this.stamps.concat(stamps)
    this.children?.push(...(children as TreeNode<V>[]))
    this.measure()
  }

  #insertKey(at: number, key: string): void {
    insertAt(this.keys, at, key)
    const { heads } = this
    for (let i = heads.push(0) - 1; i > at; i--) heads[i] = heads[i - 1] as number // faster than `splice`
    heads[at] = headOf(key, this.skip)
  }

  /**
   * Recomputes `skip`, the length of the prefix that all keys of this node share. Also recomputes `heads`, which speeds
   * up comparisons: it holds each key's next four characters after that prefix, packed into an integer.
   */
  measure(): void {
    this.#skipTo(this.#common())
  }

  /**
   * Speeds up searches after this node has been split, by lengthening the key prefix that they skip.
   *
   * A search skips the prefix that all of the node's keys share. It compares only the next few characters of each key,
   * which `heads` caches as an integer. After a split the node has fewer keys, so they may share a longer prefix. Using
   * it means recomputing `heads`, so that is done only if the prefix grows by at least two characters.
   */
  #narrow(): void {
    const common = this.#common()
    if (common >= this.skip + HEAD_LENGTH / 2) this.#skipTo(common)
  }

  #common(): number {
    const first = this.#firstKey
    return first === undefined ? 0 : commonLength(first, this.keys.at(-1) as string)
  }

  get #firstKey(): string | undefined {
    return this.children === undefined ? this.keys[0] : (this.children[0] as TreeNode<V>).#firstKey
  }

  #skipTo(length: number): void {
    this.skip = length
    this.heads = this.keys.map((key) => headOf(key, length))
  }
}

/**
 * Returns a separator between two sibling nodes: a string that sorts at or after every key in `left`, and before every
 * key in `right`.
 *
 * The last key of `left` would do. But for leaves, a higher separator helps the keys in `right` keep a shared prefix,
 * which comparisons can skip. For example, suppose that `left` ends with `a17`, `right` starts with `b01`, and `a18` is
 * inserted later:
 * - With the separator `a17`, the new key would go to `right`, whose keys would then no longer share the prefix `b`.
 * - With the separator `a\xff`, which this function returns, the new key goes to `left`.
 */
function separatorOf<V>(left: TreeNode<V>, right: TreeNode<V>): string {
  const last = left.keys.at(-1) as string
  if (left.children !== undefined) return last
  const length = commonLength(last, right.keys[0] as string) + 1
  return last.charCodeAt(length) < 0xff ? [last.slice(0, length), '\xff'].join('') : last
}

/** Packs the four characters at `from` into an integer that sorts like them. Missing characters count as zero. */
export function headOf(key: string, from: number): number {
  const left = key.length - from
  const first = left > 0 ? key.charCodeAt(from) << 24 : 0
  const second = left > 1 ? key.charCodeAt(from + 1) << 16 : 0
  const third = left > 2 ? key.charCodeAt(from + 2) << 8 : 0
  const fourth = left > 3 ? key.charCodeAt(from + 3) : 0
  return (first | second | third | fourth) ^ SIGN
}

/** Returns the length of two keys' common prefix, capped at `most`. The first `from` characters are known to match. */
export function commonLength(a: string, b: string, from: number = 0, most: number = Number.POSITIVE_INFINITY): number {
  const end = Math.min(a.length, b.length, most)
  let length = from
  while (length < end && a.charCodeAt(length) === b.charCodeAt(length)) length++
  return length
}

/** Inserts an item into an array. Faster than `splice`, which also allocates an array for its result. */
function insertAt<T>(list: T[], at: number, item: T): void {
  for (let i = list.push(item) - 1; i > at; i--) list[i] = list[i - 1] as T
  list[at] = item
}
