import type { KeyInterval } from './key-range.ts'

interface TreeNode<T> extends KeyInterval {
  readonly item: T
  /** Orders the intervals that start at the same key. */
  readonly serial: number
  /** A node's priority is at least that of its children, which keeps the tree balanced. */
  readonly priority: number
  /** The highest `to` in this subtree. */
  end: string
  left: Subtree<T>
  right: Subtree<T>
}
type Subtree<T> = TreeNode<T> | undefined

/** Items with an interval of keys each. It is a treap, so that each change, and each item that a search finds, takes O(log n). */
export class IntervalTree<T> {
  readonly #nodes = new Map<T, TreeNode<T>>()
  #root: Subtree<T>
  #serial = 0

  get size(): number {
    return this.#nodes.size
  }

  items(): Iterable<T> {
    return this.#nodes.keys()
  }

  /** The item must be new. */
  add(item: T, { from, to }: KeyInterval): void {
    const serial = ++this.#serial
    const node = { item, from, to, serial, priority: scrambled(serial), end: to, left: undefined, right: undefined }
    const [before, after] = split(this.#root, node)
    this.#root = joined(joined(before, node), after)
    this.#nodes.set(item, node)
  }

  delete(item: T): void {
    const node = this.#nodes.get(item)
    if (node === undefined) return
    this.#root = without(this.#root as TreeNode<T>, node)
    this.#nodes.delete(item)
  }

  /** Visits the items whose interval has a key from `first` to `last`, both included. `visit` must not change the tree. */
  forEachBetween(first: string, last: string, visit: (item: T) => void): void {
    search(this.#root, first, last, visit)
  }
}

function search<T>(node: Subtree<T>, first: string, last: string, visit: (item: T) => void): void {
  if (node === undefined || node.end <= first) return
  search(node.left, first, last, visit)
  if (node.from > last) return
  if (node.to > first) visit(node.item)
  search(node.right, first, last, visit)
}

/** MurmurHash3's finalizer. It stands in for a random number, so that a simulated run stays the same. */
function scrambled(serial: number): number {
  const once = Math.imul(serial ^ (serial >>> 16), 0x85ebca6b)
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35)
  return twice ^ (twice >>> 16)
}

const isBefore = <T>(a: TreeNode<T>, b: TreeNode<T>): boolean => (a.from === b.from ? a.serial < b.serial : a.from < b.from)

function withChildren<T>(node: TreeNode<T>, left: Subtree<T>, right: Subtree<T>): TreeNode<T> {
  node.left = left
  node.right = right
  node.end = node.to
  if (left !== undefined && left.end > node.end) node.end = left.end
  if (right !== undefined && right.end > node.end) node.end = right.end
  return node
}

function split<T>(node: Subtree<T>, at: TreeNode<T>): [before: Subtree<T>, after: Subtree<T>] {
  if (node === undefined) return [undefined, undefined]
  if (isBefore(node, at)) {
    const [before, after] = split(node.right, at)
    return [withChildren(node, node.left, before), after]
  }
  const [before, after] = split(node.left, at)
  return [before, withChildren(node, after, node.right)]
}

function joined<T>(before: Subtree<T>, after: Subtree<T>): Subtree<T> {
  if (before === undefined || after === undefined) return before ?? after
  if (before.priority >= after.priority) return withChildren(before, before.left, joined(before.right, after))
  return withChildren(after, joined(before, after.left), after.right)
}

function without<T>(node: TreeNode<T>, removed: TreeNode<T>): Subtree<T> {
  if (node === removed) return joined(node.left, node.right)
  if (isBefore(removed, node)) return withChildren(node, without(node.left as TreeNode<T>, removed), node.right)
  return withChildren(node, node.left, without(node.right as TreeNode<T>, removed))
}
