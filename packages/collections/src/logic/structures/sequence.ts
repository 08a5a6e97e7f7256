import { NO_STAMP, type PackedStamp } from '../stamps/stamp-table.ts'

/**
 * An immutable leaf of a `Sequence`. It holds consecutive elements and, in a parallel array, the ids of the writes that
 * stored them (their stamps).
 */
class Leaf<T> {
  readonly length: number
  readonly values: readonly T[]
  readonly stamps: readonly PackedStamp[]
  /** For each element, the id of the last `swap` write that moved it. Undefined if no element was swapped. */
  readonly swaps: readonly PackedStamp[] | undefined

  constructor(values: readonly T[], stamps: readonly PackedStamp[], swaps?: readonly PackedStamp[]) {
    this.length = values.length
    this.values = values
    this.stamps = stamps
    this.swaps = swaps?.some((swap) => swap !== NO_STAMP) === true ? swaps : undefined
  }

  with(index: number, value: T, stamp: PackedStamp, swap: PackedStamp): Leaf<T> {
    const swaps = swap === NO_STAMP ? this.swaps : this.#allSwaps()
    return new Leaf(this.values.with(index, value), withStamp(this.stamps, index, stamp), swaps && withStamp(swaps, index, swap))
  }

  insert(index: number, value: T, stamp: PackedStamp): Leaf<T> {
    const { values, stamps, swaps } = this
    return new Leaf(values.toSpliced(index, 0, value), stamps.toSpliced(index, 0, stamp), swaps?.toSpliced(index, 0, NO_STAMP))
  }

  remove(index: number): Leaf<T> {
    return new Leaf(this.values.toSpliced(index, 1), this.stamps.toSpliced(index, 1), this.swaps?.toSpliced(index, 1))
  }

  slice(from: number, to?: number): Leaf<T> {
    return new Leaf(this.values.slice(from, to), this.stamps.slice(from, to), this.swaps?.slice(from, to))
  }

  concat(other: Leaf<T>): Leaf<T> {
    const swaps = (this.swaps ?? other.swaps) && this.#allSwaps().concat(other.#allSwaps())
    return new Leaf(this.values.concat(other.values), this.stamps.concat(other.stamps), swaps)
  }

  #allSwaps(): readonly PackedStamp[] {
    return this.swaps ?? this.stamps.map(() => NO_STAMP)
  }
}

/**
 * Returns a copy of `column` with the number at `index` replaced. `Array.prototype.with` is avoided because it would
 * box the numbers, that is, store each one as a separate heap object.
 */
function withStamp(column: readonly PackedStamp[], index: number, stamp: PackedStamp): PackedStamp[] {
  const copy = column.slice()
  copy[index] = stamp
  return copy
}

/** Maximum number of elements in a leaf, or children in a branch. A node that exceeds it is split. */
const WIDTH = 32
/** A node with fewer elements or children than this is merged with a neighbour that has room. */
const FEW = WIDTH / 4
/** Number of elements that a `SequenceBuilder` appends at a time. */
const BATCH = WIDTH * WIDTH

type Node<T> = Leaf<T> | Branch<T>

class Branch<T> {
  readonly length: number
  readonly children: readonly Node<T>[]
  /** For each child, the number of elements in it and all children before it. */
  readonly ends: readonly number[]
  /** If the children are leaves, a shortcut to their `values` arrays. It saves one cache miss per lookup. */
  readonly values: readonly (readonly T[])[] | undefined

  constructor(children: readonly Node<T>[]) {
    let end = 0
    this.ends = children.map((child) => (end += child.length))
    this.length = end
    this.children = children
    this.values = children[0] instanceof Leaf ? children.map((leaf) => (leaf as Leaf<T>).values) : undefined
  }

  /**
   * Returns the position of the child that contains element `index`, or of the last child if `index` is past the end.
   *
   * The search starts with a guess that assumes children of equal length, and then steps to the correct child. Children
   * have similar lengths, so this is faster than a binary search.
   */
  childAt(index: number): number {
    const { ends } = this
    if (index >= this.length) return ends.length - 1
    let child = ((index * ends.length) / this.length) | 0
    while (index >= (ends[child] as number)) child++
    while (child > 0 && index < (ends[child - 1] as number)) child--
    return child
  }

  startOf(child: number): number {
    return child === 0 ? 0 : (this.ends[child - 1] as number)
  }
}

/**
 * An immutable array, stored as a tree. Each change returns a new sequence that shares all but a few nodes with the old
 * one. Access, insertion and removal at any index take logarithmic time. Indices must be in range.
 */
export class Sequence<T> implements Iterable<T> {
  readonly #root: Node<T>

  constructor(root: Node<T> = new Leaf([], [])) {
    this.#root = root
  }

  get length(): number {
    return this.#root.length
  }

  get(index: number): T | undefined {
    let node = this.#root
    let at = index
    while (node instanceof Branch) {
      const child = node.childAt(at)
      at -= node.startOf(child)
      if (node.values !== undefined) return node.values[child]?.[at]
      node = node.children[child] as Node<T>
    }
    return node.values[at]
  }

  stampAt(index: number): PackedStamp {
    let node = this.#root
    let at = index
    while (node instanceof Branch) {
      const child = node.childAt(at)
      at -= node.startOf(child)
      node = node.children[child] as Node<T>
    }
    return node.stamps[at] as PackedStamp
  }

  with(index: number, value: T, stamp: PackedStamp = NO_STAMP, swap: PackedStamp = NO_STAMP): Sequence<T> {
    return new Sequence(replaced(this.#root, index, (leaf, at) => leaf.with(at, value, stamp, swap)))
  }

  /** Inserts before the element at `index`, or appends if `index` is the length. */
  insert(index: number, value: T, stamp: PackedStamp = NO_STAMP): Sequence<T> {
    const nodes = inserted(this.#root, index, value, stamp)
    return new Sequence(nodes.length === 1 ? (nodes[0] as Node<T>) : new Branch(nodes))
  }

  /** Appends many values, building whole nodes at a time. */
  append(values: readonly T[], stamps: readonly PackedStamp[] = values.map(() => NO_STAMP), swaps?: readonly PackedStamp[]): Sequence<T> {
    if (values.length === 0) return this
    let nodes = appended(this.#root, new Leaf(values, stamps, swaps))
    while (nodes.length > 1) nodes = inGroups(nodes).map((children) => new Branch(children))
    return new Sequence(nodes[0])
  }

  remove(index: number): Sequence<T> {
    return new Sequence(withoutLevels(removed(this.#root, index)))
  }

  /** Returns the first `count` elements. */
  take(count: number): Sequence<T> {
    return count === 0 ? new Sequence() : new Sequence(withoutLevels(taken(this.#root, count)))
  }

  [Symbol.iterator](): Generator<T, undefined> {
    return this.from(0)
  }

  *from(index: number): Generator<T, undefined> {
    for (const leaf of this.leaves(index)) for (const element of leaf) yield element
  }

  /** Yields the elements one leaf at a time, which is several times faster than one by one. */
  *leaves(from = 0): Generator<readonly T[], undefined> {
    for (const { values } of this.columns(from)) yield values
  }

  /** Like `leaves`, but yields whole `Leaf` objects, which also hold the id of each element's write. */
  *columns(from = 0): Generator<Leaf<T>, undefined> {
    if (from < this.length) yield* leavesOf(this.#root, from)
  }
}

/** Builds a sequence from its elements, in order. */
export class SequenceBuilder<T> {
  #sequence = new Sequence<T>()
  #values: T[] = []
  #stamps: PackedStamp[] = []
  #swaps: PackedStamp[] = []

  get length(): number {
    return this.#sequence.length + this.#values.length
  }

  push(value: T, stamp: PackedStamp, swap: PackedStamp): void {
    this.#stamps.push(stamp)
    this.#swaps.push(swap)
    if (this.#values.push(value) === BATCH) this.finish()
  }

  /** Returns the sequence of all elements pushed so far. */
  finish(): Sequence<T> {
    this.#sequence = this.#sequence.append(this.#values, this.#stamps, this.#swaps)
    this.#values = []
    this.#stamps = []
    this.#swaps = []
    return this.#sequence
  }
}

function* leavesOf<T>(node: Node<T>, from: number): Generator<Leaf<T>, undefined> {
  if (!(node instanceof Branch)) {
    yield from === 0 ? node : node.slice(from)
    return
  }
  const first = node.childAt(from)
  for (let i = first; i < node.children.length; i++) {
    yield* leavesOf(node.children[i] as Node<T>, i === first ? from - node.startOf(i) : 0)
  }
}

function replaced<T>(node: Node<T>, index: number, change: (leaf: Leaf<T>, at: number) => Leaf<T>): Node<T> {
  if (!(node instanceof Branch)) return change(node, index)
  const child = node.childAt(index)
  return new Branch(node.children.with(child, replaced(node.children[child] as Node<T>, index - node.startOf(child), change)))
}

/** Inserts an element into the subtree of `node`. Returns the replacement node, or two nodes if it had to be split. */
function inserted<T>(node: Node<T>, index: number, value: T, stamp: PackedStamp): Node<T>[] {
  if (!(node instanceof Branch)) return split(node.insert(index, value, stamp), index)
  const child = node.childAt(index)
  const nodes = inserted(node.children[child] as Node<T>, index - node.startOf(child), value, stamp)
  const children = node.children.toSpliced(child, 1, ...nodes)
  return children.length <= WIDTH ? [new Branch(children)] : split(children, child === 0 ? 0 : child + 1).map((half) => new Branch(half))
}

/** Appends elements to the subtree of `node`. Returns the nodes that replace it; all but the last are full. */
function appended<T>(node: Node<T>, more: Leaf<T>): Node<T>[] {
  if (!(node instanceof Branch)) return inGroups(node.concat(more))
  const last = node.children.length - 1
  const children = node.children.slice(0, last).concat(appended(node.children[last] as Node<T>, more))
  return inGroups(children).map((group) => new Branch(group))
}

/** The elements of a leaf, or the children of a branch. */
interface Slots<Self> {
  readonly length: number
  slice(from: number, to?: number): Self
}

function inGroups<S extends Slots<S>>(slots: S): S[] {
  return Array.from({ length: Math.ceil(slots.length / WIDTH) }, (_, n) => slots.slice(n * WIDTH, (n + 1) * WIDTH))
}

/**
 * Splits a tree node's elements or children (`slots`) into two lists if there are too many. `grownAt` is the position
 * of the item that was just added.
 *
 * The split is normally in the middle. If the new item is the first or the last, it is split off alone instead.
 * Repeated appends then leave full nodes behind, rather than half-empty ones.
 */
function split<S extends Slots<S>>(slots: S, grownAt: number): S[] {
  if (slots.length <= WIDTH) return [slots]
  const middle = grownAt === 0 ? 1 : grownAt === slots.length - 1 ? slots.length - 1 : slots.length >> 1
  return [slots.slice(0, middle), slots.slice(middle)]
}

function removed<T>(node: Node<T>, index: number): Node<T> {
  if (!(node instanceof Branch)) return node.remove(index)
  const child = node.childAt(index)
  return new Branch(joined(node.children, child, removed(node.children[child] as Node<T>, index - node.startOf(child))))
}

/**
 * Replaces the child at `at` after a removal. An empty child is dropped, and a small one is merged with a neighbour
 * that has room.
 */
function joined<T>(children: readonly Node<T>[], at: number, child: Node<T>): readonly Node<T>[] {
  const count = slotsOf(child)
  if (count === 0) return children.toSpliced(at, 1)
  if (count < FEW) {
    for (const left of [at - 1, at]) {
      const [a, b] = left === at ? [child, children[at + 1]] : [children[left], child]
      if (a !== undefined && b !== undefined && slotsOf(a) + slotsOf(b) <= WIDTH) return children.toSpliced(left, 2, join(a, b))
    }
  }
  return children.with(at, child)
}

function slotsOf<T>(node: Node<T>): number {
  return node instanceof Branch ? node.children.length : node.length
}

/** Merges two nodes of the same level. */
function join<T>(a: Node<T>, b: Node<T>): Node<T> {
  if (a instanceof Branch) return new Branch([...a.children, ...(b as Branch<T>).children])
  return a.concat(b as Leaf<T>)
}

function taken<T>(node: Node<T>, count: number): Node<T> {
  if (!(node instanceof Branch)) return node.slice(0, count)
  const child = node.childAt(count - 1)
  return new Branch([...node.children.slice(0, child), taken(node.children[child] as Node<T>, count - node.startOf(child))])
}

/** Removes the top levels of the tree while the root has only one child. */
function withoutLevels<T>(root: Node<T>): Node<T> {
  let node = root
  while (node instanceof Branch && node.children.length <= 1) node = node.children[0] ?? new Leaf([], [])
  return node
}
