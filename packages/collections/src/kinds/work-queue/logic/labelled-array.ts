/** Number of slots in a node, which is the number of bits in a mask. */
const WIDTH = 32
const NO_LABEL = -1

interface ArrayNode {
  /** Identifies the array that may modify this node in place. Any other array must copy the node first. */
  readonly owner: object
  /** Values in a leaf, and nodes in a branch. */
  readonly slots: unknown[]
  /** For each label, one bit per slot: whether the slot holds a value with that label, directly or further down. */
  readonly masks: number[]
}

/**
 * A sparse array in which each value has one of a few labels, numbered from 0. It finds the values with a given label
 * without visiting the others. It is a trie over the positions, so a write moves no other values and compares no keys,
 * which makes it several times faster than a `SortedTree`. Cloning is O(1), because nodes are copied on write.
 */
export class LabelledArray<V> {
  #owner: object = {}
  #root: ArrayNode
  /** Number of positions that one slot of the root covers. */
  #span = 1
  #counts: number[]

  constructor(labels: number = 1) {
    this.#counts = Array.from({ length: labels }, () => 0)
    this.#root = this.#editable(undefined)
  }

  clone(): LabelledArray<V> {
    const clone = new LabelledArray<V>()
    clone.#root = this.#root
    clone.#span = this.#span
    clone.#counts = this.#counts.slice()
    this.#owner = {} // both arrays must now copy the shared nodes before writing
    return clone
  }

  count(label: number = 0): number {
    return this.#counts[label] as number
  }

  get(position: number): V | undefined {
    let slot: unknown = position < this.#span * WIDTH ? this.#root : undefined
    for (let span = this.#span; span >= 1 && slot !== undefined; span /= WIDTH) slot = (slot as ArrayNode).slots[slotOf(position, span)]
    return slot as V | undefined
  }

  /** `position` must be a safe integer of at least 0. */
  set(position: number, value: V, label: number = 0): void {
    while (position >= this.#span * WIDTH) this.#grow()
    this.#put((this.#root = this.#editable(this.#root)), this.#span, position, value, label)
    ;(this.#counts[label] as number)++
  }

  delete(position: number): void {
    if (position < this.#span * WIDTH) this.#put((this.#root = this.#editable(this.#root)), this.#span, position, undefined, NO_LABEL)
  }

  /** Returns the value with this label that has the lowest position. */
  first(label: number = 0): V | undefined {
    if (this.#counts[label] === 0) return undefined
    let slot: unknown = this.#root
    for (let span = this.#span; span >= 1; span /= WIDTH) {
      const { slots, masks } = slot as ArrayNode
      slot = slots[lowestBit(masks[label] as number)]
    }
    return slot as V
  }

  /** Yields the values with this label, by default all, from the position `from` on. The array must not be modified meanwhile. */
  values(label?: number, from: number = 0): Generator<V, undefined> {
    return valuesOf(this.#root, this.#span, label, from)
  }

  #grow(): void {
    const root = this.#editable(undefined)
    this.#root.masks.forEach((mask, label) => (root.masks[label] = mask === 0 ? 0 : 1))
    if (!isEmpty(root)) root.slots[0] = this.#root
    this.#root = root
    this.#span *= WIDTH
  }

  /** Stores a value below `node`, which must not be shared. Returns the label of the value that it has replaced. */
  #put(node: ArrayNode, span: number, position: number, value: V | undefined, label: number): number {
    const { slots, masks } = node
    const at = slotOf(position, span)
    const bit = 1 << at
    let previous = NO_LABEL
    if (span === 1) {
      for (let i = 0; i < masks.length; i++) if (((masks[i] as number) & bit) !== 0) previous = i
      slots[at] = value
      if (previous !== NO_LABEL) {
        ;(masks[previous] as number) &= ~bit
        ;(this.#counts[previous] as number)--
      }
    } else {
      const child = this.#editable(slots[at] as ArrayNode | undefined)
      previous = this.#put(child, span / WIDTH, position, value, label)
      slots[at] = label === NO_LABEL && isEmpty(child) ? undefined : child
      if (previous !== NO_LABEL && child.masks[previous] === 0) (masks[previous] as number) &= ~bit
    }
    if (label !== NO_LABEL) (masks[label] as number) |= bit
    return previous
  }

  #editable(node: ArrayNode | undefined): ArrayNode {
    const owner = this.#owner
    if (node === undefined) return { owner, slots: new Array<unknown>(WIDTH), masks: this.#counts.map(() => 0) }
    return node.owner === owner ? node : { owner, slots: node.slots.slice(), masks: node.masks.slice() }
  }
}

function* valuesOf<V>({ slots, masks }: ArrayNode, span: number, label: number | undefined, from: number): Generator<V, undefined> {
  for (let left = label === undefined ? masks.reduce((a, b) => a | b) : (masks[label] as number); left !== 0; left &= left - 1) {
    const at = lowestBit(left)
    if ((at + 1) * span <= from) continue
    if (span === 1) yield slots[at] as V
    else yield* valuesOf<V>(slots[at] as ArrayNode, span / WIDTH, label, from - at * span)
  }
}

function slotOf(position: number, span: number): number {
  return (position / span) & (WIDTH - 1)
}

function lowestBit(mask: number): number {
  return 31 - Math.clz32(mask & -mask)
}

function isEmpty({ masks }: ArrayNode): boolean {
  return masks.every((mask) => mask === 0)
}
