import type { PackedStamp } from '../stamps/stamp-table.ts'

/** Keys or children of a node at most. */
const WIDTH = 64
/** A node with fewer is joined with a neighbour that has room. */
const FEW = WIDTH / 4
/** Characters in a head. */
const HEAD_LENGTH = 4
/** Makes the order of signed integers that of unsigned ones. */
const SIGN = 0x8000_0000

/**
 * A node of a `SortedTree`. Texts lie all over the memory, so that comparing them takes most of the time of a search. Therefore each key has a *head*
 * beside it: four of its characters as a number, behind those that all keys below the node have in common.
 *
 * Of a branch, `keys` are upper bounds: of what is in the child at the same place, and behind what is in the one before.
 */
export class TreeNode<V> {
  /** Who may change it; for everyone else it stays as it is. */
  readonly owner: object
  readonly keys: string[]
  /** Of a leaf. Stays empty when all are undefined. */
  readonly values: V[]
  /** Undefined in a leaf. */
  readonly children: TreeNode<V>[] | undefined
  heads: number[] = []
  /** Characters that all keys below have in common: it may be more of them. */
  skip = 0
  /** Stamps of a leaf's entries. Stays empty in a tree without stamps. */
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

  /** The first place whose key is not below this one; only right for keys below the node, and for those that it has been widened for. */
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

  /** As `find`, for any key. */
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

  /** Before a key is put below the node, which has so many characters in common with it. */
  widen(key: string, common: number): void {
    if (common >= this.skip) return
    const length = commonLength(this.keys[0] as string, key, common, this.skip)
    if (length < this.skip) this.#skipTo(length)
  }

  /** Whether a leaf has room for a key between the keys at `at - 1` and `at`. Inserting it there changes no other node. */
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
    if (value !== undefined) this.values.splice(at, 0, value)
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

  /** Makes the last key an upper bound of this one. */
  raise(key: string): void {
    const last = this.keys.length - 1
    this.keys[last] = key
    this.heads[last] = headOf(key, this.skip)
  }

  /** After the child at this place has split. */
  insertBehind(at: number, right: TreeNode<V>): void {
    const children = this.children as TreeNode<V>[]
    this.#insertKey(at, (children[at] as TreeNode<V>).keys.at(-1) as string)
    children.splice(at + 1, 0, right)
  }

  /** Its upper part where it has become too large. Where it grows at an end, what was there stays whole: so what is only appended to fills its nodes. */
  split(grownAt: number): TreeNode<V> | undefined {
    const { keys, values, children, heads } = this
    const { length } = keys
    if (length <= WIDTH) return undefined
    const middle = grownAt >= length - 2 ? length - 1 : length >> 1
    const right = new TreeNode(this.owner, keys.splice(middle), values.splice(middle), children?.splice(middle))
    right.heads = heads.splice(middle)
    right.skip = this.skip
    right.stamps = this.stamps.slice(middle)
    this.stamps = this.stamps.slice(0, middle) // a copy has no spare capacity
    this.#narrow()
    right.#narrow()
    return right
  }

  /** Joins the child at this place, which may be changed, with a neighbour, when it has few keys and that has room. */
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
    this.keys.splice(at, 0, key)
    const { heads } = this
    for (let i = heads.push(0) - 1; i > at; i--) heads[i] = heads[i - 1] as number // faster than `splice`
    heads[at] = headOf(key, this.skip)
  }

  /** Makes the heads anew. */
  measure(): void {
    this.#skipTo(this.#common())
  }

  /** After a split: looking at all keys again is worth it once half of each head is the same. */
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

/** Orders as the characters do, of which each is a byte; behind the end there are zeros. */
function headOf(key: string, from: number): number {
  const left = key.length - from
  const first = left > 0 ? key.charCodeAt(from) << 24 : 0
  const second = left > 1 ? key.charCodeAt(from + 1) << 16 : 0
  const third = left > 2 ? key.charCodeAt(from + 2) << 8 : 0
  const fourth = left > 3 ? key.charCodeAt(from + 3) : 0
  return (first | second | third | fourth) ^ SIGN
}

/** Of two keys, from a length on that they are known to have in common. */
function commonLength(a: string, b: string, from: number = 0, most: number = Number.POSITIVE_INFINITY): number {
  const end = Math.min(a.length, b.length, most)
  let length = from
  while (length < end && a.charCodeAt(length) === b.charCodeAt(length)) length++
  return length
}
