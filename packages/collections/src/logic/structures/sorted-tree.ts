import type { Steps } from '@mosaik/raft/internal'
import { NO_STAMP, type PackedStamp } from '../stamps/stamp-table.ts'
import { eachInSteps } from '../steps.ts'
import type { Columns } from './cursor.ts'
import { commonLength, TreeNode } from './tree-node.ts'

const ENTRY_BYTES = 72
/** Number of keys in the nodes that `filtered` builds. It leaves room for inserts. */
const BUILT_WIDTH = 48

/**
 * A B+ tree whose keys are strings with one byte per character. Cloning is O(1), because nodes are copied on write.
 *
 * Within one tree, either all values are undefined (as in a Set) or none is. Likewise, either all entries have a stamp
 * (the id of the write that stored them) or none has.
 */
export class SortedTree<V> {
  /**
   * The stamp (write id) of the entry that the last `set` or `delete` replaced or removed. `NO_STAMP` if there was no
   * such entry.
   */
  droppedStamp: PackedStamp = NO_STAMP
  #owner: object = {}
  #root: TreeNode<V> = new TreeNode(this.#owner, [], [])
  #size = 0
  #keyBytes = 0
  #previous: V | undefined

  get size(): number {
    return this.#size
  }

  /** Estimates the heap that the tree takes without its values. */
  get heapBytes(): number {
    return ENTRY_BYTES * this.#size + this.#keyBytes
  }

  clone(): SortedTree<V> {
    const clone = new SortedTree<V>()
    clone.#root = this.#root
    clone.#size = this.#size
    clone.#keyBytes = this.#keyBytes
    this.#owner = {} // both trees must now copy the shared nodes before writing
    return clone
  }

  has(key: string): boolean {
    const leaf = this.#leafOf(key)
    return leaf !== undefined && leaf.keys[leaf.find(key)] === key
  }

  get(key: string): V | undefined {
    const leaf = this.#leafOf(key)
    if (leaf === undefined) return undefined
    const at = leaf.find(key)
    return leaf.keys[at] === key ? leaf.values[at] : undefined
  }

  stampOf(key: string): PackedStamp {
    const leaf = this.#leafOf(key)
    return stampAt(leaf, leaf?.find(key), key)
  }

  /** Sets a key's value, and returns the previous one. */
  set(key: string, value: V, stamp?: PackedStamp): V | undefined {
    const leaf = this.#leafOf(key)
    const at = leaf?.find(key)
    const isPresent = leaf !== undefined && at !== undefined && leaf.keys[at] === key
    this.droppedStamp = isPresent ? (leaf.stamps[at] ?? NO_STAMP) : NO_STAMP
    if (isPresent && leaf.owner === this.#owner) return leaf.replace(at, value, stamp)
    if (at !== undefined && leaf?.owner === this.#owner && leaf.fitsBetween(at, key)) {
      leaf.insert(at, key, value, stamp)
      this.#size++
      this.#keyBytes += key.length
      return undefined
    }
    this.#previous = undefined
    const root = (this.#root = this.#editable(this.#root))
    const right = this.#put(root, key, value, stamp)
    if (right !== undefined) {
      this.#root = new TreeNode(this.#owner, [root.keys.at(-1) as string, right.keys.at(-1) as string], [], [root, right])
      this.#root.measure()
    }
    const previous = this.#previous
    this.#previous = undefined
    return previous
  }

  /** Removes a key, and returns its value. */
  delete(key: string): V | undefined {
    const leaf = this.#leafOf(key)
    const at = leaf?.find(key)
    this.droppedStamp = stampAt(leaf, at, key)
    if (leaf === undefined || at === undefined || leaf.keys[at] !== key) return undefined
    const previous = leaf.values[at]
    let root = this.#editable(this.#root)
    this.#take(root, key)
    while (root.children?.length === 1) root = root.children[0] as TreeNode<V>
    // If the tree is now empty, give it a new root. The old root cannot be reused: it caches the length of the prefix
    // that its former keys shared, and that length is now wrong.
    this.#root = root.keys.length === 0 ? new TreeNode(this.#owner, [], []) : root
    this.#size--
    this.#keyBytes -= key.length
    return previous
  }

  /** Returns a new tree with the entries for which `keeps` holds. This tree must not be modified meanwhile. */
  *filtered(keeps: (key: string, value: V) => boolean): Steps<SortedTree<V>> {
    const tree = new SortedTree<V>()
    let leaf = tree.#root
    let nodes = [leaf]
    const copy = ({ keys, values, stamps }: TreeNode<V>): void => {
      for (let i = 0; i < keys.length; i++) {
        const key = keys[i] as string
        if (!keeps(key, values[i] as V)) continue
        if (leaf.keys.length === BUILT_WIDTH) {
          leaf.measure()
          nodes.push((leaf = new TreeNode(tree.#owner, [], [])))
        }
        leaf.keys.push(key)
        if (values.length > 0) leaf.values.push(values[i] as V)
        if (stamps.length > 0) leaf.stamps.push(stamps[i] as PackedStamp)
        tree.#size++
        tree.#keyBytes += key.length
      }
    }
    yield* eachInSteps(leavesOf(this.#root), copy, ({ keys }) => keys.length)
    leaf.measure()
    while (nodes.length > 1) nodes = yield* parentsOf(nodes, tree.#owner)
    tree.#root = nodes[0] as TreeNode<V>
    return tree
  }

  /** Returns the value of the first key that is not below `key`. */
  ceiling(key: string): V | undefined {
    return ceilingOf(this.#root, key, 0)
  }

  /** Like `ceiling`, but compares no prefixes. The result is usually the same, and the caller must check it. */
  guessCeiling(key: string): V | undefined {
    let node: TreeNode<V> | undefined = this.#root
    while (node?.children !== undefined) node = node.children[node.find(key)]
    return node?.values[node.find(key)]
  }

  first(): V | undefined {
    let node = this.#root
    while (node.children !== undefined) node = node.children[0] as TreeNode<V>
    return node.values[0]
  }

  last(): V | undefined {
    let node = this.#root
    while (node.children !== undefined) node = node.children.at(-1) as TreeNode<V>
    return node.values.at(-1)
  }

  /**
   * Yields the entries in order, starting at the first key that is not below `from`. The tree must not be modified
   * meanwhile.
   */
  *entries(from?: string): Generator<[key: string, value: V], undefined> {
    for (const [{ keys, values }, first] of this.leaves(from)) {
      for (let i = first; i < keys.length; i++) yield [keys[i] as string, values[i] as V]
    }
  }

  /** Yields the entries whose keys are below `before`, in descending order. The tree must not be modified meanwhile. */
  *entriesDown(before: string): Generator<[key: string, value: V], undefined> {
    for (const leaf of leavesDown(this.#root, before)) {
      for (let i = leaf.lowerBound(before) - 1; i >= 0; i--) yield [leaf.keys[i] as string, leaf.values[i] as V]
    }
  }

  /** Returns the number of keys from `from` that are below `before`. It visits each leaf that has such keys, but not the keys themselves. */
  countBelow(before: string, from: string = ''): number {
    let count = 0
    for (const leaf of leavesOf(this.#root, from)) {
      const end = leaf.lowerBound(before)
      count += end - leaf.lowerBound(from)
      if (end < leaf.keys.length) break
    }
    return count
  }

  /** Like `entries`, but yields whole leaves, each with the index of its first entry in range. */
  *leaves(from?: string): Generator<readonly [leaf: Pick<TreeNode<V>, 'keys' | 'values'>, first: number], undefined> {
    let first = from
    for (const leaf of leavesOf(this.#root, from)) {
      yield [leaf, first === undefined ? 0 : leaf.lowerBound(first)]
      first = undefined
    }
  }

  /** Yields the leaves in order. */
  columns(): Generator<Columns<V>, undefined> {
    return leavesOf(this.#root)
  }

  *keys(): Generator<string, undefined> {
    for (const { keys } of leavesOf(this.#root)) yield* keys
  }

  *values(): Generator<V, undefined> {
    for (const { values } of leavesOf(this.#root)) yield* values
  }

  *valuesDown(): Generator<V, undefined> {
    for (const { values } of leavesDown(this.#root)) for (let i = values.length - 1; i >= 0; i--) yield values[i] as V
  }

  /** Returns the only leaf that can contain the key, if any. */
  #leafOf(key: string): TreeNode<V> | undefined {
    let node: TreeNode<V> | undefined = this.#root
    while (node?.children !== undefined) node = node.children[node.find(key)]
    return node
  }

  /**
   * Stores an entry in the subtree of `node`. Returns the new right sibling if `node` was split.
   *
   * `node` is modified in place, so it must not be shared with another tree. `common` is the number of leading
   * characters that `key` is known to share with all keys in the subtree.
   */
  #put(node: TreeNode<V>, key: string, value: V, stamp: PackedStamp | undefined, common: number = 0): TreeNode<V> | undefined {
    node.widen(key, common)
    let at = node.find(key)
    if (node.children === undefined) {
      if (node.keys[at] === key) {
        this.#previous = node.replace(at, value, stamp)
        return undefined
      }
      node.insert(at, key, value, stamp)
      this.#size++
      this.#keyBytes += key.length
      return node.split(at)
    }
    if (at === node.keys.length) {
      at--
      node.raise(key)
    }
    const child = (node.children[at] = this.#editable(node.children[at] as TreeNode<V>))
    const right = this.#put(child, key, value, stamp, node.skip)
    if (right === undefined) return undefined
    node.insertBehind(at, right)
    return node.split(at + 1)
  }

  /** Removes a key from the subtree of `node`, which must not be shared with another tree. The key must be present. */
  #take(node: TreeNode<V>, key: string): void {
    const at = node.find(key)
    if (node.children === undefined) return node.remove(at)
    const child = (node.children[at] = this.#editable(node.children[at] as TreeNode<V>))
    this.#take(child, key)
    node.join(at, this.#editable)
  }

  readonly #editable = (node: TreeNode<V>): TreeNode<V> => (node.owner === this.#owner ? node : node.copy(this.#owner))
}

function* parentsOf<V>(nodes: readonly TreeNode<V>[], owner: object): Steps<TreeNode<V>[]> {
  const parents: TreeNode<V>[] = []
  for (let at = 0; at < nodes.length; at += BUILT_WIDTH) {
    const children = nodes.slice(at, at + BUILT_WIDTH)
    const parent = new TreeNode<V>(
      owner,
      children.map(({ keys }) => keys.at(-1) as string),
      [],
      children,
    )
    parent.measure()
    if (parents.push(parent) % BUILT_WIDTH === 0) yield
  }
  return parents
}

function stampAt<V>(leaf: TreeNode<V> | undefined, at: number | undefined, key: string): PackedStamp {
  return at !== undefined && leaf?.keys[at] === key ? (leaf.stamps[at] ?? NO_STAMP) : NO_STAMP
}

/** `key` is known to share its first `common` characters with all keys of the node. */
function ceilingOf<V>(node: TreeNode<V>, key: string, common: number): V | undefined {
  const { keys, children, skip } = node
  const hasPrefix = common >= skip || commonLength(keys[0] as string, key, common, skip) === skip
  let at = hasPrefix ? node.find(key) : node.lowerBound(key)
  if (children === undefined) return node.values[at]
  let found: V | undefined
  for (; found === undefined && at < children.length; at++) found = ceilingOf(children[at] as TreeNode<V>, key, hasPrefix ? skip : 0)
  return found
}

function* leavesOf<V>(node: TreeNode<V>, from?: string): Generator<TreeNode<V>, undefined> {
  if (node.children === undefined) {
    yield node
    return
  }
  const first = from === undefined ? 0 : node.lowerBound(from)
  for (let i = first; i < node.children.length; i++) yield* leavesOf(node.children[i] as TreeNode<V>, i === first ? from : undefined)
}

function* leavesDown<V>(node: TreeNode<V>, before?: string): Generator<TreeNode<V>, undefined> {
  if (node.children === undefined) {
    yield node
    return
  }
  const last = Math.min(node.children.length - 1, before === undefined ? Number.POSITIVE_INFINITY : node.lowerBound(before))
  for (let i = last; i >= 0; i--) yield* leavesDown(node.children[i] as TreeNode<V>, i === last ? before : undefined)
}
