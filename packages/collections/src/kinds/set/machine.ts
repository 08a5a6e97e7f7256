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
    const isInOther = this.#lookupIn(other)
    if (isInOther !== undefined) return this.#valuesOf(this.tree.keys().filter(isInOther)) as Set<T & U>
    const shared = this.#textsOf(other).filter((text): text is string => this.#holds(text))
    return this.#valuesOf([...new Set(shared)].toSorted()) as Set<T & U>
  }

  difference<U>(other: ReadonlySetLike<U>): Set<T> {
    const isInOther = this.#lookupIn(other) ?? this.#scan(other)
    return this.#valuesOf(this.tree.keys().filter((text) => !isInOther(text)))
  }

  symmetricDifference<U>(other: ReadonlySetLike<U>): Set<T | U> {
    const texts = this.#read(other)
    const either: Set<T | U> = this.#valuesOf(this.tree.keys().filter((text) => !texts.has(text)))
    for (const [text, value] of texts) if (!this.tree.has(text)) either.add(value)
    return either
  }

  isSubsetOf(other: ReadonlySetLike<unknown>): boolean {
    if (this.size > other.size) return false
    return this.tree.keys().every(this.#lookupIn(other) ?? this.#scan(other))
  }

  isSupersetOf(other: ReadonlySetLike<unknown>): boolean {
    return this.#textsOf(other).every((text) => this.#holds(text))
  }

  isDisjointFrom(other: ReadonlySetLike<unknown>): boolean {
    const isInOther = this.#lookupIn(other)
    return !(isInOther === undefined ? this.#textsOf(other).some((text) => this.#holds(text)) : this.tree.keys().some(isInOther))
  }

  /**
   * Returns a test of whether `other` has an element of this set, if `other` is the larger one and need not be read for that. It must be
   * read if either side may convert its elements, or if it may compare objects by identity.
   */
  #lookupIn(other: ReadonlySetLike<unknown>): ((text: string) => boolean) | undefined {
    const { schema, hasCodec } = this.#element.typing
    if (!(this.size < other.size) || hasCodec) return undefined
    if (other instanceof SetState) {
      const theirs = other.#element.typing
      const isSameSchema = schema === undefined ? theirs.schema === undefined : theirs.schema?.equals(schema) === true
      return isSameSchema && !theirs.hasCodec ? (text) => other.tree.has(text) : undefined
    }
    if (!(other instanceof Set || other instanceof Map)) return undefined
    if (schema !== undefined || this.tree.keys().some((text) => isObject(keyOfText(text)))) return undefined
    return (text) => other.has(keyOfText(text))
  }

  /** Like `lookupIn`, by reading all of `other`. */
  #scan(other: ReadonlySetLike<unknown>): (text: string) => boolean {
    const texts = new Set(this.#textsOf(other))
    return (text) => texts.has(text)
  }

  /** Yields the encoded form of each element of `other`, or undefined if it has none. */
  #textsOf(other: ReadonlySetLike<unknown>): IteratorObject<string | undefined> {
    return Iterator.from(other.keys()).map((value) => findKeyText(this.#element, value as T, this.tree))
  }

  #holds(text: string | undefined): boolean {
    return text !== undefined && this.tree.has(text)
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

  #valuesOf(texts: Iterable<string>): Set<T> {
    const found = new Set<T>()
    for (const text of texts) found.add(this.#element.valueOf(keyOfText(text)))
    return found
  }
}

showAs(SetState, (set) => new Set(set))

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null

function* elementsOf<T>(tree: KeyTree<undefined>, element: Element<T>): Generator<T, undefined> {
  for (const text of tree.keys()) yield element.valueOf(keyOfText(text))
}

function* pairsOf<T>(values: Iterable<T>): Generator<[T, T], undefined> {
  for (const value of values) yield [value, value]
}
