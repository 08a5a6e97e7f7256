import { inSteps, showAs } from '@mosaik/core/internal'
import type { Steps } from '@mosaik/raft/internal'
import { findKeyText, hasKey, keyOfText, keyText } from '../../logic/keys/key-text.ts'
import { Stamper } from '../../logic/stamps/stamper.ts'
import { createKeyTree, NO_BYTES, type KeyTree, treeLoader, treeSource } from '../../logic/structures/key-tree.ts'
import { many, one } from '../../logic/values/argument.ts'
import { type ElementType, type Element, keyElementOf, receiveElement } from '../../logic/values/element.ts'
import { keyToFind, keyToPut } from '../../logic/values/lookup.ts'
import { command, type Table, WRITE } from '../../machine/command.ts'
import { createMachine } from '../../machine/machine.ts'
import { type KeyedKind, mergeableKeyed, treeDraft } from '../../machine/merge/by-key.ts'
import type { KindMachine, MachineOptions } from '../../machine/types.ts'

export type SetCommands<T> = Record<'insert' | 'remove', [T]> & Record<'extend' | 'removeMany', [readonly T[]]> & { clear: [] }

/** Creates the state machine of a Set. Throws `ERR_INVALID_OPTION` for an invalid type. */
export function setMachine<T>(options: MachineOptions, type?: ElementType<T>): KindMachine<SetState<T>> {
  const element = keyElementOf(type, 'value')
  const state = new SetState<T>(createKeyTree(), element)
  const stamper = new Stamper()
  const keyed: KeyedKind<undefined> = {
    tree: () => state.tree,
    draft: () => treeDraft(state.tree, (tree) => (state.tree = tree)),
    encode: () => NO_BYTES,
    decode: (text, _, misfit) => void receiveElement(element, keyOfText(text), misfit),
    // A Set has no merge conflicts to report: each element is its own key, so two entries with the same key are always
    // equal.
    displaced: undefined,
  }
  return createMachine<SetState<T>>(options, {
    kind: 'set',
    state,
    methods: () => methodsOf(state, stamper, element),
    result: element,
    stamper,
    entries: () => mergeableKeyed(keyed),
    size: () => state.size,
    heapBytes: () => state.tree.heapBytes,
    source: () => treeSource(state.tree, undefined),
    loader: (misfit) =>
      treeLoader(
        (text, bytes) => keyed.decode(text, bytes, misfit),
        (tree) => (state.tree = tree),
      ),
  })
}

function methodsOf<T>(state: SetState<T>, stamper: Stamper, element: Element<T>): Table<SetCommands<T>> {
  const text = (value: T): string => keyText(element.dataOf(value))
  const put = keyToPut(element, () => state.tree)
  const found = keyToFind(element, () => state.tree)
  /** Runs a change, and returns the number of elements that it added or removed. */
  const changed = (change: () => void): number => {
    const { size } = state.tree
    change()
    return Math.abs(state.tree.size - size)
  }
  return {
    insert: command([one('value', put)], { role: WRITE, level: 0, grows: 'always', result: 'plain' }, (value) => {
      const at = text(value)
      return changed(() => stamper.set(state.tree, at, undefined)) === 1
    }),
    extend: command([many('values', put)], { role: WRITE, level: 0, grows: 'always', result: 'plain' }, (values) => {
      const texts = values.map(text)
      return changed(() => texts.forEach((at) => stamper.set(state.tree, at, undefined)))
    }),
    remove: command([one('value', found)], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (value) => {
      const at = text(value)
      return changed(() => stamper.delete(state.tree, at)) === 1
    }),
    removeMany: command([many('values', found)], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, (values) => {
      const texts = values.map(text)
      return changed(() => texts.forEach((at) => stamper.delete(state.tree, at)))
    }),
    clear: command([], { role: WRITE, level: 0, grows: 'never', result: 'plain' }, () => inSteps(clear(state, stamper))),
  }
}

function* clear(state: { tree: KeyTree<undefined> }, stamper: Stamper): Steps<number> {
  const { size } = state.tree
  yield* stamper.dropAll(state.tree.columns())
  state.tree = createKeyTree()
  return size
}

/**
 * The readable state of a Set, whose elements are the keys of a tree. An iterator sees the state at the time of its
 * creation, regardless of later writes.
 */
export class SetState<T> implements ReadonlySet<T> {
  tree: KeyTree<undefined>
  readonly #element: Element<T>

  constructor(tree: KeyTree<undefined>, element: Element<T>) {
    this.tree = tree
    this.#element = element
  }

  get size(): number {
    return this.tree.size
  }

  has(value: T): boolean {
    return hasKey(this.#element, value, this.tree)
  }

  keys(): SetIterator<T> {
    return this.values()
  }

  values(): SetIterator<T> {
    return elementsOf(this.tree.clone(), this.#element)
  }

  entries(): SetIterator<[T, T]> {
    return pairsOf(this.values())
  }

  [Symbol.iterator](): SetIterator<T> {
    return this.values()
  }

  forEach(callback: (value: T, same: T, set: ReadonlySet<T>) => void, thisArg?: unknown): void {
    for (const value of this) callback.call(thisArg, value, value, this)
  }

  /** Returns the current elements, which later writes do not affect. O(1). */
  snapshot(): ReadonlySet<T> {
    return new SetState(this.tree.clone(), this.#element)
  }

  /** Returns the elements in the form that `extend` accepts. */
  toJSON(): T[] {
    return [...this]
  }

  union<U>(other: ReadonlySetLike<U>): Set<T | U> {
    const all = new Set<T | U>(this)
    for (const [text, value] of this.#read(other)) if (!this.tree.has(text)) all.add(value)
    return all
  }

  intersection<U>(other: ReadonlySetLike<U>): Set<T & U> {
    return this.#where(this.#read(other), true) as Set<T & U>
  }

  difference<U>(other: ReadonlySetLike<U>): Set<T> {
    return this.#where(this.#read(other), false)
  }

  symmetricDifference<U>(other: ReadonlySetLike<U>): Set<T | U> {
    const texts = this.#read(other)
    const either: Set<T | U> = this.#where(texts, false)
    for (const [text, value] of texts) if (!this.tree.has(text)) either.add(value)
    return either
  }

  isSubsetOf(other: ReadonlySetLike<unknown>): boolean {
    const texts = this.#read(other)
    if (this.size > texts.size) return false
    for (const text of this.tree.keys()) if (!texts.has(text)) return false
    return true
  }

  isSupersetOf(other: ReadonlySetLike<unknown>): boolean {
    for (const text of this.#read(other).keys()) if (!this.tree.has(text)) return false
    return true
  }

  isDisjointFrom(other: ReadonlySetLike<unknown>): boolean {
    for (const text of this.#read(other).keys()) if (this.tree.has(text)) return false
    return true
  }

  /**
   * Returns the distinct elements of `other` in a map whose keys are their encoded forms. A value that is not valid as
   * an element of this set has no encoded form. It gets a unique placeholder as its key, which matches no element of
   * this set.
   */
  #read<U>(other: ReadonlySetLike<U>): Map<string, U> {
    const texts = new Map<string, U>()
    const strange = new Set<U>()
    const elements = other.keys()
    for (let next = elements.next(); next.done !== true; next = elements.next()) {
      const text = findKeyText(this.#element, next.value as unknown as T, this.tree)
      if (text === undefined) strange.add(next.value)
      else if (!texts.has(text)) texts.set(text, next.value)
    }
    for (const value of strange) texts.set(`?${texts.size}`, value)
    return texts
  }

  #where(texts: ReadonlyMap<string, unknown>, isThere: boolean): Set<T> {
    const found = new Set<T>()
    for (const text of this.tree.keys()) if (texts.has(text) === isThere) found.add(this.#element.valueOf(keyOfText(text)))
    return found
  }
}

showAs(SetState, (set) => new Set(set))

function* elementsOf<T>(tree: KeyTree<undefined>, element: Element<T>): Generator<T, undefined> {
  for (const text of tree.keys()) yield element.valueOf(keyOfText(text))
}

function* pairsOf<T>(values: Iterable<T>): Generator<[T, T], undefined> {
  for (const value of values) yield [value, value]
}
