import type { Element } from '../logic/element.ts'
import { findValue, keyOfText } from '../logic/key.ts'
import { lazyArray } from '../logic/lazy-array.ts'
import { priorityText } from '../logic/order.ts'
import type { PackedStamp } from '../logic/stamp-table.ts'
import { createTree } from '../logic/tree.ts'
import type { Tree } from '../logic/tree.ts'
import type { Entry, PriorityQueueState } from './types.ts'

/** What both trees hold of an entry. Never changed: views share it. */
export interface Slot<P, V> {
  readonly priority: P
  /** Of the key. */
  readonly text: string
  /** Of the priority, with that of the key behind it. */
  readonly order: string
  readonly value: V
}

/** Returns the `order` of a slot. `join` makes a flat string, which is faster to compare than the result of `+`. */
export function orderText(priority: unknown, text: string): string {
  return [priorityText(priority), text].join('')
}

/** The same slots twice: by their keys, and by their priorities with the keys behind. Only `byKey` has stamps. Of a view nobody changes either. */
export class TwoTrees<P, V> {
  readonly byKey: Tree<Slot<P, V>>
  readonly byOrder: Tree<Slot<P, V>>

  constructor(byKey: Tree<Slot<P, V>> = createTree(), byOrder: Tree<Slot<P, V>> = createTree()) {
    this.byKey = byKey
    this.byOrder = byOrder
  }

  clone(): TwoTrees<P, V> {
    return new TwoTrees(this.byKey.clone(), this.byOrder.clone())
  }

  /** Returns what was there. */
  put(priority: P, text: string, value: V, stamp: PackedStamp): Slot<P, V> | undefined {
    const previous = this.byKey.get(text)
    const order = previous?.priority === priority ? previous.order : orderText(priority, text)
    return this.set({ priority, text, order, value }, stamp)
  }

  /** Like `put`, for a slot that exists. */
  set(slot: Slot<P, V>, stamp: PackedStamp): Slot<P, V> | undefined {
    const { text, order } = slot
    const previous = this.byKey.set(text, slot, stamp)
    if (previous !== undefined && previous.order !== order) this.byOrder.delete(previous.order)
    this.byOrder.set(order, slot)
    return previous
  }

  take(text: string): Slot<P, V> | undefined {
    const slot = this.byKey.delete(text)
    if (slot !== undefined) this.byOrder.delete(slot.order)
    return slot
  }

  lowest(): Slot<P, V> | undefined {
    return this.byOrder.first()
  }

  highest(): Slot<P, V> | undefined {
    return this.byOrder.last()
  }
}

export class TreeQueue<P, K, V> implements PriorityQueueState<P, K, V> {
  trees: TwoTrees<P, V> = new TwoTrees()
  readonly capacity: number | undefined
  readonly #key: Element<K>
  readonly #value: Element<V>

  constructor(key: Element<K>, value: Element<V>, capacity: number | undefined) {
    this.#key = key
    this.#value = value
    this.capacity = capacity
  }

  get size(): number {
    return this.trees.byKey.size
  }

  has(key: K): boolean {
    return this.#find(key) !== undefined
  }

  get(key: K): V | undefined {
    const slot = this.#find(key)
    return slot && this.#value.copy(slot.value)
  }

  priorityOf(key: K): P | undefined {
    return this.#find(key)?.priority
  }

  min(): Entry<P, K, V> | undefined {
    const slot = this.trees.lowest()
    return slot && this.#read(slot)
  }

  max(): Entry<P, K, V> | undefined {
    const slot = this.trees.highest()
    return slot && this.#read(slot)
  }

  ascending(): Generator<Entry<P, K, V>, undefined> {
    return this.#entries(this.trees.byOrder.clone().values())
  }

  descending(): Generator<Entry<P, K, V>, undefined> {
    return this.#entries(this.trees.byOrder.clone().valuesDown())
  }

  [Symbol.iterator](): Generator<Entry<P, K, V>, undefined> {
    return this.ascending()
  }

  snapshot(): readonly Entry<P, K, V>[] {
    const slots = this.trees.byOrder.clone()
    return lazyArray((array) => {
      for (const entry of this.#entries(slots.values())) array.push(entry)
    })
  }

  /** With the value that the state itself has: not for readers. */
  entry(slot: Slot<P, V> | undefined): Entry<P, K, V> | undefined {
    return slot && [slot.priority, this.#key.valueOf(keyOfText(slot.text)), slot.value]
  }

  #read({ priority, text, value }: Slot<P, V>): Entry<P, K, V> {
    return [priority, this.#key.valueOf(keyOfText(text)), this.#value.copy(value)]
  }

  #find(key: K): Slot<P, V> | undefined {
    return findValue(this.#key, key, this.trees.byKey)
  }

  *#entries(slots: Iterable<Slot<P, V>>): Generator<Entry<P, K, V>, undefined> {
    for (const slot of slots) yield this.#read(slot)
  }
}
