import type { Datum } from '@mosaik/core'
import type { SnapshotItem, SnapshotReceiver, SnapshotSource } from '@mosaik/raft'
import { integer, many, one } from '../logic/argument.ts'
import { decodeElement, elementOf, encodeElement } from '../logic/element.ts'
import type { Element, ReportMisfit } from '../logic/element.ts'
import { Sequence, SequenceBuilder } from '../logic/sequence.ts'
import { Stamper } from '../logic/stamper.ts'
import { firstIndex, indexKey } from '../wire/index-key.ts'
import type { StampReader } from '../wire/views.ts'
import { createMachine, method } from './machine.ts'
import type { Method } from './machine.ts'
import { mergeableVec } from './merge-vec.ts'
import type { CollectionMachine, MachineOptions, VecState } from './types.ts'
import { SequenceVec } from './vec-state.ts'

/** Throws `ERR_INVALID_OPTION` for a type that is none. */
export function vecMachine<T>(options: MachineOptions, type?: Datum<T>): CollectionMachine<VecState<T>> {
  const element = elementOf(type)
  const state = new SequenceVec(element)
  const stamper = new Stamper()
  return createMachine<VecState<T>>(options, {
    kind: 'vec',
    state,
    methods: { ...endMethods(state, stamper, element), ...indexMethods(state, stamper, element) },
    result: element,
    schemaResults: element.schema === undefined ? [] : ['popBack', 'popFront', 'remove', 'set'],
    stamper,
    entries: mergeableVec(state, element),
    size: () => state.length,
    source: () => sourceOf(state.sequence, element),
    receiver: (replaced, misfit, stamps) => receiverOf(state, element, replaced, misfit, stamps),
  })
}

function endMethods<T>(state: SequenceVec<T>, stamper: Stamper, element: Element<T>): Record<string, Method> {
  const insert = (index: number, value: T): number => {
    state.sequence = state.sequence.insert(index, value, stamper.stamp(false))
    return state.length
  }
  return {
    pushBack: method([one('value', element)], (value) => insert(state.length, value)),
    pushFront: method([one('value', element)], (value) => insert(0, value)),
    extend: method([many('values', element)], (values) => {
      const stamps: number[] = []
      for (let offset = 0; offset < values.length; offset++) stamps.push(stamper.stamp(false, offset))
      state.sequence = state.sequence.append(values, stamps)
      return state.length
    }),
    popBack: method([], () => take(state, stamper, state.length - 1)),
    popFront: method([], () => take(state, stamper, 0)),
    truncate: method([integer('length')], (length) => {
      const surplus = length < 0 ? 0 : Math.max(0, state.length - length)
      if (surplus === 0) return 0
      stamper.dropAll(state.sequence.columns(length))
      state.sequence = state.sequence.take(length)
      return surplus
    }),
    clear: method([], () => {
      const { length } = state
      stamper.dropAll(state.sequence.columns())
      state.sequence = new Sequence()
      return length
    }),
  }
}

function indexMethods<T>(state: SequenceVec<T>, stamper: Stamper, element: Element<T>): Record<string, Method> {
  return {
    insert: method([integer('index'), one('value', element)], (index, value) => {
      if (index !== state.length && !state.has(index)) return stamper.refuse()
      state.sequence = state.sequence.insert(index, value, stamper.stamp(false))
      return true
    }),
    remove: method([integer('index')], (index) => take(state, stamper, index)),
    set: method([integer('index'), one('value', element)], (index, value) => {
      const previous = state.held(index)
      if (previous === undefined) return void stamper.refuse()
      stamper.drop(state.sequence.stampAt(index))
      state.sequence = state.sequence.with(index, value, stamper.stamp(false))
      return previous
    }),
    swap: method([integer('i'), integer('j')], (i, j) => {
      const [a, b] = [state.held(i), state.held(j)]
      if (a === undefined || b === undefined) return stamper.refuse()
      const { sequence } = state
      const swap = stamper.stamp(false)
      state.sequence = sequence.with(i, b, sequence.stampAt(j), swap).with(j, a, sequence.stampAt(i), swap)
      return true
    }),
  }
}

function take<T>(state: SequenceVec<T>, stamper: Stamper, index: number): T | undefined {
  const value = state.held(index)
  if (value === undefined) return undefined
  stamper.drop(state.sequence.stampAt(index))
  state.sequence = state.sequence.remove(index)
  return value
}

function sourceOf<T>(sequence: Sequence<T>, element: Element<T>): SnapshotSource {
  return { count: sequence.length, items: (from) => itemsOf(sequence, element, firstIndex(from)) }
}

function* itemsOf<T>(sequence: Sequence<T>, element: Element<T>, first: number): Generator<SnapshotItem, void, undefined> {
  let index = first
  for (const value of sequence.from(first)) yield [indexKey(index++), encodeElement(element, value)]
}

function receiverOf<T>(
  state: SequenceVec<T>,
  element: Element<T>,
  replaced: (dropped: number) => void,
  misfit: ReportMisfit,
  stamps: StampReader,
): SnapshotReceiver {
  const aside = new SequenceBuilder<T>()
  let dropped = 0
  return {
    add: (items) => {
      for (const item of items) {
        const stamp = stamps.next(item)
        try {
          aside.push(decodeElement(element, item[1], misfit), stamp, stamps.swap)
        } catch {
          dropped++ // as such a write is refused
        }
      }
    },
    commit: () => {
      state.sequence = aside.finish()
      replaced(dropped)
    },
  }
}
