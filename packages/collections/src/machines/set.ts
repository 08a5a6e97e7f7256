import type { Datum } from '@mosaik/core'
import { many, one } from '../logic/argument.ts'
import { keyElementOf, receiveElement } from '../logic/element.ts'
import type { Element } from '../logic/element.ts'
import { keyOfText, keyText } from '../logic/key.ts'
import { keyToFind, keyToPut } from '../logic/lookup.ts'
import { Stamper } from '../logic/stamper.ts'
import { createTree, NO_BYTES, treeReceiver, treeSource } from '../logic/tree.ts'
import { createMachine, method } from './machine.ts'
import type { Method } from './machine.ts'
import { mergeableKeyed, treeDraft } from './merge-keyed.ts'
import type { Keyed } from './merge-keyed.ts'
import { TreeSet } from './set-state.ts'
import type { CollectionMachine, MachineOptions, SetState } from './types.ts'

/** Throws `ERR_INVALID_OPTION` for a type that is none. */
export function setMachine<T>(options: MachineOptions, type?: Datum<T>): CollectionMachine<SetState<T>> {
  const element = keyElementOf(type, 'value')
  const state = new TreeSet<T>(createTree(), element)
  const stamper = new Stamper()
  const keyed: Keyed<undefined> = {
    tree: () => state.tree,
    draft: () => treeDraft(state.tree, (tree) => (state.tree = tree)),
    encode: () => NO_BYTES,
    decode: (text, _, misfit) => void receiveElement(element, keyOfText(text), misfit),
    displaced: undefined, // equal keys are equal elements
  }
  return createMachine<SetState<T>>(options, {
    kind: 'set',
    state,
    methods: methodsOf(state, stamper, element),
    result: element,
    schemaResults: [],
    stamper,
    entries: mergeableKeyed(keyed),
    size: () => state.size,
    source: () => treeSource(state.tree, undefined),
    receiver: (replaced, misfit, stamps) =>
      treeReceiver<undefined>(
        (tree, text, bytes, stamp) => tree.set(text, keyed.decode(text, bytes, misfit), stamp),
        (tree, dropped) => {
          state.tree = tree
          replaced(dropped)
        },
        stamps,
      ),
  })
}

function methodsOf<T>(state: TreeSet<T>, stamper: Stamper, element: Element<T>): Record<string, Method> {
  const text = (value: T): string => keyText(element.dataOf(value))
  const put = keyToPut(element, () => state.tree)
  const found = keyToFind(element, () => state.tree)
  /** How many elements have come or gone. */
  const changed = (change: () => void): number => {
    const { size } = state.tree
    change()
    return Math.abs(state.tree.size - size)
  }
  return {
    insert: method([one('value', put)], (value) => {
      const at = text(value)
      return changed(() => stamper.set(state.tree, at, undefined)) === 1
    }),
    extend: method([many('values', put)], (values) => {
      const texts = values.map(text)
      return changed(() => texts.forEach((at) => stamper.set(state.tree, at, undefined)))
    }),
    remove: method([one('value', found)], (value) => {
      const at = text(value)
      return changed(() => stamper.delete(state.tree, at)) === 1
    }),
    removeMany: method([many('values', found)], (values) => {
      const texts = values.map(text)
      return changed(() => texts.forEach((at) => stamper.delete(state.tree, at)))
    }),
    clear: method([], () => {
      const { size } = state.tree
      stamper.dropAll(state.tree.columns())
      state.tree = createTree()
      return size
    }),
  }
}
