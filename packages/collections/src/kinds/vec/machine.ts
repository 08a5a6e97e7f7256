import { inSteps } from '@mosaik/core/internal'
import type { SnapshotItem, SnapshotSource } from '@mosaik/raft'
import type { Steps } from '@mosaik/raft/internal'
import { Stamper } from '../../logic/stamps/stamper.ts'
import { eachInSteps } from '../../logic/steps.ts'
import { lazyArray } from '../../logic/structures/lazy-array.ts'
import { Sequence, SequenceBuilder } from '../../logic/structures/sequence.ts'
import { integerArgument, many, one } from '../../logic/values/argument.ts'
import { type ElementType, decodeElement, type Element, elementOf, encodeElement, sameAs } from '../../logic/values/element.ts'
import { heapSizeOf } from '../../logic/values/heap-size.ts'
import { firstIndex, indexKey } from '../../logic/keys/index-key.ts'
import { command, type Table, WRITE } from '../../machine/command.ts'
import { createMachine } from '../../machine/machine.ts'
import { mergeableVec } from './merge.ts'
import type { KindMachine, MachineOptions } from '../../machine/types.ts'

const ELEMENT_BYTES = 16

export type VecCommands<T> = Record<'pushBack' | 'pushFront', [T]> &
  Record<'insert' | 'set', [index: number, value: T]> &
  Record<'remove' | 'truncate', [number]> &
  Record<'popBack' | 'popFront' | 'clear', []> & { extend: [readonly T[]]; swap: [number, number] }

/** Creates the state machine of a Vec. Throws `ERR_INVALID_OPTION` for an invalid type. */
export function vecMachine<T>(options: MachineOptions, type?: ElementType<T>): KindMachine<VecState<T>> {
  const element = elementOf(type)
  const state = new VecState(element)
  const stamper = new Stamper()
  return createMachine(options, {
    kind: 'vec',
    state,
    methods: (): Table<VecCommands<T>> => ({ ...endMethods(state, stamper, element), ...indexMethods(state, stamper, element) }),
    result: element,
    stamper,
    entries: () => mergeableVec(state, element),
    size: () => state.length,
    heapBytes: () => ELEMENT_BYTES * state.length + state.valueBytes,
    source: () => sourceOf(state.sequence, element),
    loader: (misfit, stamps) => {
      const builder = new SequenceBuilder<T>()
      let valueBytes = 0
      return {
        add: (_, bytes, stamp) => {
          const value = decodeElement(element, bytes, misfit)
          builder.push(value, stamp, stamps.swap)
          valueBytes += heapSizeOf(value)
        },
        commit: () => void Object.assign(state, { sequence: builder.finish(), valueBytes }),
      }
    },
  })
}

function endMethods<T>(state: VecState<T>, stamper: Stamper, element: Element<T>) {
  const insert = (index: number, value: T): number => {
    state.sequence = state.sequence.insert(index, value, stamper.stamp(false))
    state.valueBytes += heapSizeOf(value)
    return state.length
  }
  return {
    pushBack: command([one('value', element)], { role: WRITE, level: 0, grows: 'always', result: 'plain' }, (value) =>
      insert(state.length, value),
    ),
    pushFront: command([one('value', element)], { role: WRITE, level: 0, grows: 'always', result: 'plain' }, (value) => insert(0, value)),
    extend: command([many('values', element)], { role: WRITE, level: 0, grows: 'always', result: 'plain' }, (values) => {
      const stamps: number[] = []
      for (let offset = 0; offset < values.length; offset++) stamps.push(stamper.stamp(false, offset))
      state.sequence = state.sequence.append(values, stamps)
      for (const value of values) state.valueBytes += heapSizeOf(value)
      return state.length
    }),
    popBack: command([], { role: WRITE, level: 0, grows: 'never', result: 'stored' }, () => take(state, stamper, state.length - 1)),
    popFront: command([], { role: WRITE, level: 0, grows: 'never', result: 'stored' }, () => take(state, stamper, 0)),
    truncate: command([integerArgument('length')], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (length) =>
      length < 0 || length >= state.length ? 0 : inSteps(truncate(state, stamper, length)),
    ),
    clear: command([], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, () => inSteps(truncate(state, stamper, 0))),
  }
}

/** Removes the elements from the index `length` on, and returns their number. */
function* truncate<T>(state: VecState<T>, stamper: Stamper, length: number): Steps<number> {
  const { sequence } = state
  let valueBytes = length === 0 ? 0 : state.valueBytes
  yield* stamper.dropAll(sequence.columns(length))
  if (length > 0) yield* eachInSteps(sequence.from(length), (value) => (valueBytes -= heapSizeOf(value)))
  state.sequence = sequence.take(length)
  state.valueBytes = valueBytes
  return sequence.length - length
}

function indexMethods<T>(state: VecState<T>, stamper: Stamper, element: Element<T>) {
  const at = integerArgument('index')
  const isLarger = (index: number, value: T): boolean => heapSizeOf(value) > heapSizeOf(state.held(index))
  return {
    insert: command([at, one('value', element)], { role: WRITE, level: 0, grows: 'always', result: 'plain' }, (index, value) => {
      if (index !== state.length && !state.has(index)) return stamper.refuse()
      state.sequence = state.sequence.insert(index, value, stamper.stamp(false))
      state.valueBytes += heapSizeOf(value)
      return true
    }),
    remove: command([at], { role: WRITE, level: 0, grows: 'never', result: 'stored' }, (index) => take(state, stamper, index)),
    set: command([at, one('value', element)], { role: WRITE, level: 0, grows: isLarger, result: 'stored' }, (index, value) => {
      const previous = state.held(index)
      if (previous === undefined) return void stamper.refuse()
      stamper.drop(state.sequence.stampAt(index))
      state.sequence = state.sequence.with(index, value, stamper.stamp(false))
      state.valueBytes += heapSizeOf(value) - heapSizeOf(previous)
      return previous
    }),
    swap: command([integerArgument('i'), integerArgument('j')], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (i, j) => {
      const [a, b] = [state.held(i), state.held(j)]
      if (a === undefined || b === undefined) return stamper.refuse()
      const { sequence } = state
      const swap = stamper.stamp(false)
      state.sequence = sequence.with(i, b, sequence.stampAt(j), swap).with(j, a, sequence.stampAt(i), swap)
      return true
    }),
  }
}

function take<T>(state: VecState<T>, stamper: Stamper, index: number): T | undefined {
  const value = state.held(index)
  if (value === undefined) return undefined
  stamper.drop(state.sequence.stampAt(index))
  state.sequence = state.sequence.remove(index)
  state.valueBytes -= heapSizeOf(value)
  return value
}

function sourceOf<T>(sequence: Sequence<T>, element: Element<T>): SnapshotSource {
  return { count: sequence.length, items: (from) => itemsOf(sequence, element, firstIndex(from)) }
}

function* itemsOf<T>(sequence: Sequence<T>, element: Element<T>, first: number): Generator<SnapshotItem, void, undefined> {
  let index = first
  for (const value of sequence.from(first)) yield [indexKey(index++), encodeElement(element, value)]
}

/**
 * The readable state of a Vec, stored in a `Sequence`. An iterator sees the state at the time of its creation,
 * regardless of later writes.
 */
export class VecState<T> {
  sequence: Sequence<T> = new Sequence()
  /** The sum of `heapSizeOf` over the elements. */
  valueBytes = 0
  readonly #element: Element<T>

  constructor(element: Element<T>) {
    this.#element = element
  }

  get length(): number {
    return this.sequence.length
  }

  get isEmpty(): boolean {
    return this.length === 0
  }

  has(index: number): boolean {
    return Number.isInteger(index) && index >= 0 && index < this.length
  }

  /**
   * Returns the stored element itself, not a copy. Do not hand it to the application, which could then modify the
   * replicated state.
   */
  held(index: number): T | undefined {
    return this.has(index) ? this.sequence.get(index) : undefined
  }

  get(index: number): T | undefined {
    const value = this.held(index)
    return value === undefined ? undefined : this.#element.copy(value)
  }

  at(index: number): T | undefined {
    const whole = Math.trunc(index) || 0
    return this.get(whole < 0 ? this.length + whole : whole)
  }

  front(): T | undefined {
    return this.get(0)
  }

  back(): T | undefined {
    return this.get(this.length - 1)
  }

  includes(value: T): boolean {
    return this.indexOf(value) !== -1
  }

  indexOf(value: T): number {
    const { schema } = this.#element.typing
    const isSame = schema === undefined ? sameAs(this.#element, value, this.#element.dataOfGiven) : schema.matcher(value)
    let start = 0
    for (const leaf of this.sequence.leaves()) {
      const found = leaf.findIndex(isSame)
      if (found !== -1) return start + found
      start += leaf.length
    }
    return -1
  }

  slice(from?: number, to?: number): T[] {
    const first = this.#place(from, 0)
    const end = this.#place(to, this.length)
    const found: T[] = []
    if (first >= end) return found
    for (const element of this.sequence.from(first)) {
      found.push(this.#element.copy(element))
      if (found.length === end - first) break
    }
    return found
  }

  [Symbol.iterator](): Generator<T, undefined> {
    return copiesOf(this.sequence, this.#element)
  }

  snapshot(): readonly T[] {
    const { sequence } = this
    return lazyArray((array) => {
      for (const leaf of sequence.leaves()) for (const value of leaf) array.push(this.#element.copy(value))
    })
  }

  /** Resolves an index as `Array.prototype.slice` does. */
  #place(index: number | undefined, otherwise: number): number {
    if (index === undefined) return otherwise
    const whole = Math.trunc(index) || 0
    return whole < 0 ? Math.max(0, this.length + whole) : Math.min(whole, this.length)
  }
}

function* copiesOf<T>(sequence: Sequence<T>, element: Element<T>): Generator<T, undefined> {
  for (const value of sequence) yield element.copy(value)
}
