import { canonicalPooled, check, decodeCanonical } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import { list, many, one, optional, tuples } from '../logic/argument.ts'
import type { Argument } from '../logic/argument.ts'
import { elementOf, keyElementOf, priorityElementOf, receiveElement, sameElement } from '../logic/element.ts'
import type { Element, ReportMisfit } from '../logic/element.ts'
import { keyOfText, keyText } from '../logic/key.ts'
import { comparand, expectedValue, keyToFind, keyToPut } from '../logic/lookup.ts'
import { afterPriority, priorityText } from '../logic/order.ts'
import { Stamper } from '../logic/stamper.ts'
import { treeReceiver, treeSource } from '../logic/tree.ts'
import { createMachine, method } from './machine.ts'
import type { Method } from './machine.ts'
import { mergeableKeyed } from './merge-keyed.ts'
import type { Keyed } from './merge-keyed.ts'
import { orderText, TreeQueue, TwoTrees } from './queue-state.ts'
import type { Slot } from './queue-state.ts'
import type { CollectionMachine, Entry, MachineOptions, PriorityQueueState, PriorityQueueTypes, PriorityRange } from './types.ts'

interface Elements<P, K, V> {
  readonly priority: Element<P>
  readonly key: Element<K>
  readonly value: Element<V>
}

/** `capacity` (default: any number) is part of the group's id. Throws `ERR_INVALID_OPTION` for it, and for types that are none. */
export function priorityQueueMachine<P, K, V>(
  options: MachineOptions & { readonly capacity?: number | undefined },
  types: PriorityQueueTypes<P, K, V> = {},
): CollectionMachine<PriorityQueueState<P, K, V>> {
  const capacity = check.integer('capacity', options.capacity, { min: 1, default: undefined })
  const elements = { priority: priorityElementOf(types.priority), key: keyElementOf(types.key), value: elementOf(types.value) }
  const state = new TreeQueue<P, K, V>(elements.key, elements.value, capacity)
  const stamper = new Stamper()
  const writer = new QueueWriter(state, stamper)
  return createMachine<PriorityQueueState<P, K, V>>(options, {
    kind: 'priority-queue',
    variant: capacity?.toString(),
    state,
    methods: { ...addMethods(writer, elements), ...updateMethods(writer, elements), ...removeMethods(writer, elements) },
    result: entryElement(elements),
    schemaResults: elements.value.schema === undefined ? [] : ['insert', 'remove', 'popMin', 'popMax'],
    stamper,
    entries: mergeableKeyed(keyedOf(state, elements)),
    size: () => state.size,
    source: () => treeSource(state.trees.byKey, (slot) => slotData(slot, elements)),
    receiver: (replaced, misfit, stamps) => {
      const aside = new TwoTrees<P, V>()
      return treeReceiver<Slot<P, V>>(
        (_, text, bytes, stamp) => aside.set(decodeSlot(text, bytes, elements, misfit), stamp),
        (_, dropped) => {
          state.trees = aside
          replaced(dropped)
        },
        stamps,
      )
    },
  })
}

/** An entry's priority counts as a part of its value. */
function keyedOf<P, K, V>(state: TreeQueue<P, K, V>, elements: Elements<P, K, V>): Keyed<Slot<P, V>> {
  const { capacity = Number.POSITIVE_INFINITY } = state
  const keyOf = (text: string): K => elements.key.valueOf(keyOfText(text))
  const copy = ({ priority, text, value }: Slot<P, V>): Entry<P, K, V> => [priority, keyOf(text), elements.value.copy(value)]
  return {
    tree: () => state.trees.byKey,
    draft: () => {
      const trees = state.trees.clone()
      return {
        tree: trees.byKey,
        set: (_, slot, stamp) => void trees.set(slot, stamp),
        delete: (text) => void trees.take(text),
        surplus: () => (trees.byKey.size > capacity ? trees.lowest()?.text : undefined),
        commit: () => void (state.trees = trees),
      }
    },
    encode: (slot) => canonicalPooled(slotData(slot, elements)),
    decode: (text, bytes, misfit) => decodeSlot(text, bytes, elements, misfit),
    displaced: (text, kept, slot) => ({ key: keyOf(text), kept: kept && copy(kept), value: copy(slot) }),
  }
}

/** Changes a queue on behalf of a command. */
class QueueWriter<P, K, V> {
  readonly state: TreeQueue<P, K, V>
  readonly stamper: Stamper

  constructor(state: TreeQueue<P, K, V>, stamper: Stamper) {
    this.state = state
    this.stamper = stamper
  }

  put(priority: P, text: string, value: V, isPlain: boolean = true): void {
    const { trees } = this.state
    trees.put(priority, text, value, this.stamper.stamp(isPlain))
    this.stamper.drop(trees.byKey.droppedStamp)
  }

  take(text: string): Slot<P, V> | undefined {
    const { trees } = this.state
    const slot = trees.take(text)
    this.stamper.drop(trees.byKey.droppedStamp)
    return slot
  }
}

function addMethods<P, K, V>(writer: QueueWriter<P, K, V>, { priority, key, value }: Elements<P, K, V>): Record<string, Method> {
  const { state } = writer
  const { capacity = Number.POSITIVE_INFINITY } = state
  const text = (k: K): string => keyText(key.dataOf(k))
  const put = keyToPut(key, () => state.trees.byKey)
  const add = (p: P, at: string, v: V): Slot<P, V> | undefined => {
    writer.put(p, at, v)
    const lowest = state.size > capacity ? state.trees.lowest() : undefined
    return lowest && writer.take(lowest.text)
  }
  return {
    insert: method([one('priority', priority), one('key', put), one('value', value)], (p, k, v) => state.entry(add(p, text(k), v))),
    extend: method([tuples<[P, K, V]>('entries', priority, put, value)], (entries) => {
      const texts = entries.map(([, k]) => text(k))
      entries.forEach(([p, , v], i) => add(p, texts[i] as string, v))
      return entries.length
    }),
  }
}

function updateMethods<P, K, V>(writer: QueueWriter<P, K, V>, { priority, key, value }: Elements<P, K, V>): Record<string, Method> {
  const { state, stamper } = writer
  const find = (k: K): Slot<P, V> | undefined => state.trees.byKey.get(keyText(key.dataOf(k)))
  const found = keyToFind(key, () => state.trees.byKey)
  const expectation = expectedValue(value, (at) => state.trees.byKey.get(at())?.value)
  return {
    updatePriority: method([one('key', found), one('priority', priority)], (k, p) => {
      const slot = find(k)
      if (slot === undefined) return stamper.refuse()
      writer.put(p, slot.text, slot.value)
      return true
    }),
    updateValue: method([one('key', found), one('value', value)], (k, v) => {
      const slot = find(k)
      if (slot === undefined) return stamper.refuse()
      writer.put(slot.priority, slot.text, v)
      return true
    }),
    compareExchangeValue: method([one('key', found), expectation, optional('next', value)], (k, expected, next) => {
      const slot = find(k)
      if (slot === undefined || !sameElement(value, slot.value, expected)) return stamper.refuse()
      if (next === undefined) writer.take(slot.text)
      else writer.put(slot.priority, slot.text, next, false)
      return true
    }),
  }
}

function removeMethods<P, K, V>(writer: QueueWriter<P, K, V>, { priority, key }: Elements<P, K, V>): Record<string, Method> {
  const { state, stamper } = writer
  const text = (k: K): string => keyText(key.dataOf(k))
  const found = keyToFind(key, () => state.trees.byKey)
  const pop = (slot: Slot<P, V> | undefined): Entry<P, K, V> | undefined => state.entry(slot && writer.take(slot.text))
  return {
    remove: method([one('key', found)], (k) => state.entry(writer.take(text(k)))),
    removeMany: method([many('keys', found)], (keys) => {
      let removed = 0
      for (const at of keys.map(text)) if (writer.take(at) !== undefined) removed++
      return removed
    }),
    removeRange: method([range(comparand(priority))], ({ from, to, fromExclusive = false, toInclusive = false }) => {
      const low = from === undefined ? '' : fromExclusive ? afterPriority(from) : priorityText(from)
      const high = to === undefined ? undefined : toInclusive ? afterPriority(to) : priorityText(to)
      const slots: Slot<P, V>[] = []
      for (const [order, slot] of state.trees.byOrder.entries(low)) {
        if (high !== undefined && order >= high) break
        slots.push(slot)
      }
      for (const slot of slots) writer.take(slot.text)
      return slots.length
    }),
    popMin: method([], () => pop(state.trees.lowest())),
    popMax: method([], () => pop(state.trees.highest())),
    clear: method([], () => {
      const { size } = state
      stamper.dropAll(state.trees.byKey.columns())
      state.trees = new TwoTrees()
      return size
    }),
  }
}

/** Travels as both bounds, each a list of none or one, and whether they are as they are by default. */
function range<P>(priority: Element<P>): Argument<PriorityRange<P>> {
  const bound = optional('bound', priority)
  return {
    name: 'range',
    accept: (value) => {
      const { from, to, fromExclusive, toInclusive } = (value ?? {}) as PriorityRange<P>
      return [bound.accept(from), bound.accept(to), fromExclusive === true, toInclusive === true]
    },
    receive: (data) => {
      const [from, to, fromExclusive, toInclusive] = list(data, 'range', 4, 4)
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
    copy: (value) => ({ ...value }), // bounds are scalars
  }
}

function slotData<P, K, V>(slot: Slot<P, V>, { priority, value }: Elements<P, K, V>): CanonicalValue {
  return [priority.dataOf(slot.priority), value.dataOf(slot.value)]
}

function decodeSlot<P, K, V>(text: string, bytes: Uint8Array, elements: Elements<P, K, V>, misfit: ReportMisfit): Slot<P, V> {
  const [priority, value] = list(decodeCanonical(bytes), 'entry', 2, 2)
  receiveElement(elements.key, keyOfText(text), misfit)
  const received = receiveElement(elements.priority, priority as CanonicalValue, misfit)
  const order = orderText(received, text)
  return { priority: received, text, order, value: receiveElement(elements.value, value as CanonicalValue, misfit) }
}

/** Of entries as results. */
function entryElement<P, K, V>({ priority, key, value }: Elements<P, K, V>): Pick<Element<Entry<P, K, V>>, 'dataOf' | 'valueOf' | 'copy'> {
  return {
    dataOf: ([p, k, v]) => [priority.dataOf(p), key.dataOf(k), value.dataOf(v)],
    valueOf: (data) => {
      const [p, k, v] = list(data, 'entry', 3, 3) as [CanonicalValue, CanonicalValue, CanonicalValue]
      return [priority.valueOf(p), key.valueOf(k), value.valueOf(v)]
    },
    copy: ([p, k, v]) => [p, key.copy(k), value.copy(v)],
  }
}
