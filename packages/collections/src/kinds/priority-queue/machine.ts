import { type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled, check, inSteps } from '@mosaik/core/internal'
import type { Steps } from '@mosaik/raft/internal'
import { findValue, keyOfText, keyText, keyTextOfBytes } from '../../logic/keys/key-text.ts'
import { afterPriority, priorityText } from '../../logic/keys/order.ts'
import type { PackedStamp } from '../../logic/stamps/stamp-table.ts'
import { Stamper } from '../../logic/stamps/stamper.ts'
import { eachInSteps, isFilterFaster, ofOneStep } from '../../logic/steps.ts'
import { createKeyTree, type KeyTree, treeSource } from '../../logic/structures/key-tree.ts'
import { lazyArray } from '../../logic/structures/lazy-array.ts'
import { type Argument, asArray, many, one, optionalOne, tuples } from '../../logic/values/argument.ts'
import {
  convertsReads,
  type Element,
  elementOf,
  type ElementType,
  keyElementOf,
  priorityElementOf,
  receiveElement,
  type ReportMisfit,
  sameElement,
} from '../../logic/values/element.ts'
import { heapSizeOf } from '../../logic/values/heap-size.ts'
import { comparand, expectedValue, keyToFind, keyToPut } from '../../logic/values/lookup.ts'
import { command, type Table, WRITE } from '../../machine/command.ts'
import { createMachine } from '../../machine/machine.ts'
import { type KeyedKind, mergeableKeyed } from '../../machine/merge/by-key.ts'
import type { KindMachine, MachineOptions } from '../../machine/types.ts'
import type { PriorityEntry, PriorityRange } from './types.ts'

const SLOT_BYTES = 56

interface Elements<P, K, V> {
  readonly priority: Element<P>
  readonly key: Element<K>
  readonly value: Element<V>
}

export interface PriorityCommands<P, K, V> extends Record<'popMin' | 'popMax' | 'clear', []> {
  insert: [P, K, V]
  extend: [readonly (readonly [P, K, V])[]]
  updatePriority: [K, P]
  updateValue: [K, V]
  compareExchangeValue: [key: K, expected: V, next: V | undefined]
  remove: [K]
  removeMany: [readonly K[]]
  removeRange: [range: object]
}

/**
 * Creates the state machine of a PriorityQueue. `capacity`, unlimited by default, is part of the group's id. Throws
 * `ERR_INVALID_OPTION` for an invalid capacity or type.
 */
export function priorityQueueMachine<P, K, V>(
  options: MachineOptions & { readonly capacity?: number | undefined },
  types: { readonly priority?: ElementType<P>; readonly key?: ElementType<K>; readonly value?: ElementType<V> } = {},
): KindMachine<PriorityQueueState<P, K, V>> {
  const capacity = check.integer('capacity', options.capacity, { min: 1, default: undefined })
  const elements = { priority: priorityElementOf(types.priority), key: keyElementOf(types.key), value: elementOf(types.value) }
  const state = new PriorityQueueState<P, K, V>(elements.key, elements.value, capacity)
  const stamper = new Stamper()
  const writer = new QueueWriter(state, stamper)
  return createMachine(options, {
    kind: 'priority-queue',
    variant: capacity?.toString(),
    state,
    methods: () => methodsOf(writer, elements),
    result: entryElement(elements),
    convertsResults: () => convertsReads(elements.value) || convertsReads(elements.key),
    stamper,
    entries: () => mergeableKeyed(keyedOf(state, elements)),
    size: () => state.size,
    heapBytes: () => state.trees.heapBytes,
    source: () => treeSource(state.trees.byKey, (slot) => slotData(slot, elements)),
    loader: (misfit) => {
      const trees = new QueueIndexes<P, V>()
      return {
        add: (key, bytes, stamp) => void trees.set(decodeSlot(keyTextOfBytes(key), bytes, elements, misfit), stamp),
        commit: () => void (state.trees = trees),
      }
    },
  })
}

/**
 * Adapts a queue to the key-by-key merge algorithm that a Map uses. An entry's priority is treated as part of its
 * value.
 */
function keyedOf<P, K, V>(state: PriorityQueueState<P, K, V>, elements: Elements<P, K, V>): KeyedKind<QueueSlot<P, V>> {
  const { capacity = Number.POSITIVE_INFINITY } = state
  const keyOf = (text: string): K => elements.key.valueOf(keyOfText(text))
  const copy = ({ priority, text, value }: QueueSlot<P, V>): PriorityEntry<P, K, V> => [priority, keyOf(text), elements.value.copy(value)]
  return {
    tree: () => state.trees.byKey,
    draft: () => {
      const trees = state.trees.clone()
      return {
        tree: trees.byKey,
        set: (_, slot, stamp) => void trees.set(slot, stamp),
        delete: (text) => void trees.take(text),
        excess: () => (trees.byKey.size > capacity ? trees.lowest()?.text : undefined),
        commit: () => void (state.trees = trees),
      }
    },
    encode: (slot) => canonicalPooled(slotData(slot, elements)),
    decode: (text, bytes, misfit) => decodeSlot(text, bytes, elements, misfit),
    displaced: (text, kept, slot) => ({ key: keyOf(text), kept: kept && copy(kept), value: copy(slot) }),
  }
}

/** Modifies a queue for a command, and records which write stored or removed each entry, for later merges. */
class QueueWriter<P, K, V> {
  readonly state: PriorityQueueState<P, K, V>
  readonly stamper: Stamper

  constructor(state: PriorityQueueState<P, K, V>, stamper: Stamper) {
    this.state = state
    this.stamper = stamper
  }

  put(priority: P, text: string, value: V, isPlain: boolean = true): void {
    const { trees } = this.state
    trees.put(priority, text, value, this.stamper.stamp(isPlain))
    this.stamper.drop(trees.byKey.droppedStamp)
  }

  take(text: string): QueueSlot<P, V> | undefined {
    const { trees } = this.state
    const slot = trees.take(text)
    this.stamper.drop(trees.byKey.droppedStamp)
    return slot
  }

  /** Removes the entries whose `order` is from `low` up to but without `high`, and returns their number. */
  *takeBetween(low: string, high: string | undefined): Steps<number> {
    const { state, stamper } = this
    const old = state.trees
    const few = ofOneStep(old.slotsBetween(low, high))
    if (few !== undefined) return few.map(({ text }) => this.take(text)).length
    let count = 0
    yield* eachInSteps(old.slotsBetween(low, high), ({ text }) => {
      stamper.drop(old.byKey.stampOf(text))
      count++
    })
    state.trees = yield* old.without(low, high, count)
    return count
  }

  *clear(): Steps<number> {
    const { byKey } = this.state.trees
    yield* this.stamper.dropAll(byKey.columns())
    this.state.trees = new QueueIndexes()
    return byKey.size
  }
}

/** Whether a write would add an entry, or make one larger. `priority` is undefined if the entry keeps its own. */
function enlarges<P, V>(old: QueueSlot<P, V> | undefined, priority: P | undefined, value: V): boolean {
  return old === undefined || heapSizeOf(priority ?? old.priority) + heapSizeOf(value) > heapSizeOf(old.priority) + heapSizeOf(old.value)
}

function methodsOf<P, K, V>(writer: QueueWriter<P, K, V>, elements: Elements<P, K, V>): Table<PriorityCommands<P, K, V>> {
  return { ...addMethods(writer, elements), ...updateMethods(writer, elements), ...removeMethods(writer, elements) }
}

function addMethods<P, K, V>(writer: QueueWriter<P, K, V>, { priority, key, value }: Elements<P, K, V>) {
  const { state } = writer
  const { capacity = Number.POSITIVE_INFINITY } = state
  const text = (k: K): string => keyText(key.dataOf(k))
  const put = keyToPut(key, () => state.trees.byKey)
  const add = (p: P, at: string, v: V): QueueSlot<P, V> | undefined => {
    writer.put(p, at, v)
    const lowest = state.size > capacity ? state.trees.lowest() : undefined
    return lowest && writer.take(lowest.text)
  }
  const grows = (p: P, k: K, v: V): boolean => enlarges(state.trees.byKey.get(text(k)), p, v)
  const entry = [one('priority', priority), one('key', put), one('value', value)] as const
  const list = tuples<[P, K, V]>('entries', priority, put, value)
  return {
    insert: command(entry, { role: WRITE, level: 0, grows, result: 'stored' }, (p, k, v) => state.entry(add(p, text(k), v))),
    extend: command([list], { role: WRITE, level: 0, grows: (all) => all.some((each) => grows(...each)), result: 'plain' }, (entries) => {
      const texts = entries.map(([, k]) => text(k))
      entries.forEach(([p, , v], i) => add(p, texts[i] as string, v))
      return entries.length
    }),
  }
}

function updateMethods<P, K, V>(writer: QueueWriter<P, K, V>, { priority, key, value }: Elements<P, K, V>) {
  const { state, stamper } = writer
  const find = (k: K): QueueSlot<P, V> | undefined => state.trees.byKey.get(keyText(key.dataOf(k)))
  const found = one(
    'key',
    keyToFind(key, () => state.trees.byKey),
  )
  const expectation = expectedValue(value, (at) => state.trees.byKey.get(at())?.value)
  const exchange = [found, expectation, optionalOne('next', value)] as const
  const grows = (k: K, v: V | undefined): boolean => v !== undefined && enlarges(find(k), undefined, v)
  const compareExchange = (k: K, expected: V, next: V | undefined): boolean => {
    const slot = find(k)
    if (slot === undefined || !sameElement(value, slot.value, expected)) return stamper.refuse()
    if (next === undefined) writer.take(slot.text)
    else writer.put(slot.priority, slot.text, next, false)
    return true
  }
  return {
    updatePriority: command([found, one('priority', priority)], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (k, p) => {
      const slot = find(k)
      if (slot === undefined) return stamper.refuse()
      writer.put(p, slot.text, slot.value)
      return true
    }),
    updateValue: command([found, one('value', value)], { role: WRITE, level: 0, grows, result: 'plain' }, (k, v) => {
      const slot = find(k)
      if (slot === undefined) return stamper.refuse()
      writer.put(slot.priority, slot.text, v)
      return true
    }),
    compareExchangeValue: command(
      exchange,
      { role: WRITE, level: 0, grows: (k, _, next) => grows(k, next), result: 'plain' },
      compareExchange,
    ),
  }
}

function removeMethods<P, K, V>(writer: QueueWriter<P, K, V>, { priority, key }: Elements<P, K, V>) {
  const { state } = writer
  const text = (k: K): string => keyText(key.dataOf(k))
  const found = keyToFind(key, () => state.trees.byKey)
  const pop = (slot: QueueSlot<P, V> | undefined): PriorityEntry<P, K, V> | undefined => state.entry(slot && writer.take(slot.text))
  return {
    remove: command([one('key', found)], { role: WRITE, level: 0, grows: 'never', result: 'stored' }, (k) =>
      state.entry(writer.take(text(k))),
    ),
    removeMany: command([many('keys', found)], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (keys) => {
      let removed = 0
      for (const at of keys.map(text)) if (writer.take(at) !== undefined) removed++
      return removed
    }),
    removeRange: command([range(comparand(priority))], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (bounds) => {
      const { from, to, fromExclusive = false, toInclusive = false } = bounds
      const low = from === undefined ? '' : fromExclusive ? afterPriority(from) : priorityText(from)
      const high = to === undefined ? undefined : toInclusive ? afterPriority(to) : priorityText(to)
      return inSteps(writer.takeBetween(low, high))
    }),
    popMin: command([], { role: WRITE, level: 0, grows: 'never', result: 'stored' }, () => pop(state.trees.lowest())),
    popMax: command([], { role: WRITE, level: 0, grows: 'never', result: 'stored' }, () => pop(state.trees.highest())),
    clear: command([], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, () => inSteps(writer.clear())),
  }
}

type Bounds<P> = { readonly [Name in keyof PriorityRange<P>]: PriorityRange<P>[Name] | undefined }

/**
 * The argument of `removeRange`. It is sent as `[from, to, fromExclusive, toInclusive]`, where each bound is a list of
 * zero or one value.
 */
function range<P>(priority: Element<P>): Argument<Bounds<P>> {
  const bound = optionalOne('bound', priority)
  return {
    name: 'range',
    accept: (value) => {
      const { from, to, fromExclusive, toInclusive } = (value ?? {}) as Bounds<P>
      return [bound.accept(from), bound.accept(to), fromExclusive === true, toInclusive === true]
    },
    receive: (data) => {
      const [from, to, fromExclusive, toInclusive] = asArray(data, 'range', 4, 4)
      return {
        from: bound.receive(from as CanonicalValue),
        to: bound.receive(to as CanonicalValue),
        fromExclusive: fromExclusive === true,
        toInclusive: toInclusive === true,
      }
    },
    inspect:
      bound.inspect &&
      (({ from, to }, report) => {
        bound.inspect?.(from, report)
        bound.inspect?.(to, report)
      }),
    copy: (value) => ({ ...value }), // a shallow copy is enough, because the range's bounds are scalars
  }
}

function slotData<P, K, V>(slot: QueueSlot<P, V>, { priority, value }: Elements<P, K, V>): CanonicalValue {
  return [priority.dataOf(slot.priority), value.dataOf(slot.value)]
}

function decodeSlot<P, K, V>(text: string, bytes: Uint8Array, elements: Elements<P, K, V>, misfit: ReportMisfit): QueueSlot<P, V> {
  const [priority, value] = asArray(decodeCanonical(bytes), 'entry', 2, 2)
  receiveElement(elements.key, keyOfText(text), misfit)
  const received = receiveElement(elements.priority, priority as CanonicalValue, misfit)
  const order = orderText(received, text)
  return { priority: received, text, order, value: receiveElement(elements.value, value as CanonicalValue, misfit) }
}

type EntryElement<T> = Pick<Element<T>, 'typing' | 'dataOf' | 'valueOf' | 'copy'>

/** Returns the converter for write results that are whole `[priority, key, value]` entries. */
function entryElement<P, K, V>({ priority, key, value }: Elements<P, K, V>): EntryElement<PriorityEntry<P, K, V>> {
  return {
    typing: value.typing,
    dataOf: ([p, k, v]) => [priority.dataOf(p), key.dataOf(k), value.dataOf(v)],
    valueOf: (data) => {
      const [p, k, v] = asArray(data, 'entry', 3, 3) as [CanonicalValue, CanonicalValue, CanonicalValue]
      return [priority.valueOf(p), key.valueOf(k), value.valueOf(v)]
    },
    copy: ([p, k, v]) => [p, key.copy(k), value.copy(v)],
  }
}

/**
 * One entry of a queue. The same object is stored in both of the queue's trees: the one sorted by key, and the one
 * sorted by priority. It is immutable, because snapshots share it.
 */
interface QueueSlot<P, V> {
  readonly priority: P
  /** The entry's key, encoded as a string by `keyText`. */
  readonly text: string
  /** The sort key in the `byOrder` tree: the encoded priority, followed by the encoded key. */
  readonly order: string
  readonly value: V
}

/**
 * Builds an entry's sort key from its priority and encoded key. `join` makes a flat string, which is faster to compare
 * than the result of `+`.
 */
function orderText(priority: unknown, text: string): string {
  return [priorityText(priority), text].join('')
}

/**
 * Two trees that hold the same queue entries: one ordered by key, and one by priority and then key. Only `byKey`
 * records which write stored each entry.
 */
class QueueIndexes<P, V> {
  readonly byKey: KeyTree<QueueSlot<P, V>>
  readonly byOrder: KeyTree<QueueSlot<P, V>>
  #valueBytes = 0

  constructor(byKey: KeyTree<QueueSlot<P, V>> = createKeyTree(), byOrder: KeyTree<QueueSlot<P, V>> = createKeyTree()) {
    this.byKey = byKey
    this.byOrder = byOrder
  }

  clone(): QueueIndexes<P, V> {
    const clone = new QueueIndexes(this.byKey.clone(), this.byOrder.clone())
    clone.#valueBytes = this.#valueBytes
    return clone
  }

  get heapBytes(): number {
    return this.byKey.heapBytes + this.byOrder.heapBytes + SLOT_BYTES * this.byKey.size + this.#valueBytes
  }

  /** Stores an entry, and returns the previous entry with the same key, if any. */
  put(priority: P, text: string, value: V, stamp: PackedStamp): QueueSlot<P, V> | undefined {
    const previous = this.byKey.get(text)
    const order = previous?.priority === priority ? previous.order : orderText(priority, text)
    // Reuse the previous entry's key string. The tree keeps that string anyway, so sharing it saves memory.
    return this.set({ priority, text: previous?.text ?? text, order, value }, stamp)
  }

  /** Stores an entry that is already built as a `QueueSlot`. Returns the previous entry with the same key, if any. */
  set(slot: QueueSlot<P, V>, stamp: PackedStamp): QueueSlot<P, V> | undefined {
    const { text, order } = slot
    const previous = this.byKey.set(text, slot, stamp)
    this.#valueBytes += heapSizeOf(slot.value) - heapSizeOf(previous?.value)
    if (previous !== undefined && previous.order !== order) this.byOrder.delete(previous.order)
    this.byOrder.set(order, slot)
    return previous
  }

  take(text: string): QueueSlot<P, V> | undefined {
    const slot = this.byKey.delete(text)
    this.#valueBytes -= heapSizeOf(slot?.value)
    if (slot !== undefined) this.byOrder.delete(slot.order)
    return slot
  }

  /** Yields the entries whose `order` is from `low` up to but without `high`. The trees must not be modified meanwhile. */
  *slotsBetween(low: string, high: string | undefined): Generator<QueueSlot<P, V>, undefined> {
    for (const [order, slot] of this.byOrder.entries(low)) {
      if (high !== undefined && order >= high) return
      yield slot
    }
  }

  /** Returns a copy without the `count` entries of `slotsBetween`. */
  *without(low: string, high: string | undefined, count: number): Steps<QueueIndexes<P, V>> {
    if (!isFilterFaster(count, this.byKey.size)) {
      const clone = this.clone()
      yield* eachInSteps(this.slotsBetween(low, high), ({ text }) => clone.take(text))
      return clone
    }
    const keeps = (_: string, { order }: QueueSlot<P, V>): boolean => order < low || (high !== undefined && order >= high)
    const rest = new QueueIndexes(yield* this.byKey.filtered(keeps), yield* this.byOrder.filtered(keeps))
    yield* eachInSteps(rest.byOrder.values(), ({ value }) => (rest.#valueBytes += heapSizeOf(value)))
    return rest
  }

  lowest(): QueueSlot<P, V> | undefined {
    return this.byOrder.first()
  }

  highest(): QueueSlot<P, V> | undefined {
    return this.byOrder.last()
  }
}

/** The readable state of a PriorityQueue. Entries with equal priority are ordered by key. */
export class PriorityQueueState<P, K, V> {
  trees: QueueIndexes<P, V> = new QueueIndexes()
  readonly capacity: number | undefined
  readonly #key: Element<K>
  readonly value: Element<V>

  constructor(key: Element<K>, value: Element<V>, capacity: number | undefined) {
    this.#key = key
    this.value = value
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
    return slot && this.value.copy(slot.value)
  }

  priorityOf(key: K): P | undefined {
    return this.#find(key)?.priority
  }

  min(): PriorityEntry<P, K, V> | undefined {
    const slot = this.trees.lowest()
    return slot && this.#read(slot)
  }

  max(): PriorityEntry<P, K, V> | undefined {
    const slot = this.trees.highest()
    return slot && this.#read(slot)
  }

  ascending(): Generator<PriorityEntry<P, K, V>, undefined> {
    return this.#entries(this.trees.byOrder.clone().values())
  }

  descending(): Generator<PriorityEntry<P, K, V>, undefined> {
    return this.#entries(this.trees.byOrder.clone().valuesDown())
  }

  [Symbol.iterator](): Generator<PriorityEntry<P, K, V>, undefined> {
    return this.ascending()
  }

  snapshot(): readonly PriorityEntry<P, K, V>[] {
    const slots = this.trees.byOrder.clone()
    return lazyArray((array) => {
      for (const entry of this.#entries(slots.values())) array.push(entry)
    })
  }

  /**
   * Converts a stored entry to a `[priority, key, value]` tuple. The value is not copied. Do not hand the tuple to the
   * application, which could then modify the replicated state.
   */
  entry(slot: QueueSlot<P, V> | undefined): PriorityEntry<P, K, V> | undefined {
    return slot && [slot.priority, this.#key.receive(keyOfText(slot.text)), slot.value]
  }

  #read({ priority, text, value }: QueueSlot<P, V>): PriorityEntry<P, K, V> {
    return [priority, this.#key.valueOf(keyOfText(text)), this.value.copy(value)]
  }

  #find(key: K): QueueSlot<P, V> | undefined {
    return findValue(this.#key, key, this.trees.byKey)
  }

  *#entries(slots: Iterable<QueueSlot<P, V>>): Generator<PriorityEntry<P, K, V>, undefined> {
    for (const slot of slots) yield this.#read(slot)
  }
}
