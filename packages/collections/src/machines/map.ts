import { many, one, optional, tuples } from '../logic/argument.ts'
import { decodeElement, elementOf, encodeElement, keyElementOf, receiveElement, sameElement } from '../logic/element.ts'
import type { Element } from '../logic/element.ts'
import { keyOfText, keyText } from '../logic/key.ts'
import { expectedOrNone, keyToExchange, keyToFind, keyToPut } from '../logic/lookup.ts'
import { Stamper } from '../logic/stamper.ts'
import { createTree, treeReceiver, treeSource } from '../logic/tree.ts'
import type { Tree } from '../logic/tree.ts'
import { createMachine, method } from './machine.ts'
import type { Method } from './machine.ts'
import { TreeMap } from './map-state.ts'
import { mergeableKeyed, treeDraft } from './merge-keyed.ts'
import type { Keyed } from './merge-keyed.ts'
import type { CollectionMachine, MachineOptions, MapState, MapTypes } from './types.ts'

/** Throws `ERR_INVALID_OPTION` for types that are none. */
export function mapMachine<K, V>(options: MachineOptions, types: MapTypes<K, V> = {}): CollectionMachine<MapState<K, V>> {
  const key = keyElementOf(types.key)
  const value = elementOf(types.value)
  const state = new TreeMap(createTree<V>(), key, value)
  const stamper = new Stamper()
  const keyed: Keyed<V> = {
    tree: () => state.tree,
    draft: () => treeDraft(state.tree, (tree) => (state.tree = tree)),
    encode: (item) => encodeElement(value, item),
    decode: (text, bytes, misfit) => {
      receiveElement(key, keyOfText(text), misfit)
      return decodeElement(value, bytes, misfit)
    },
    displaced: (text, kept, lost) => ({ key: key.valueOf(keyOfText(text)), kept: value.copy(kept as V), value: value.copy(lost) }),
  }
  return createMachine<MapState<K, V>>(options, {
    kind: 'map',
    state,
    methods: methodsOf(state, stamper, key, value),
    result: value,
    schemaResults: value.schema === undefined ? [] : ['insert', 'remove'],
    stamper,
    entries: mergeableKeyed(keyed),
    size: () => state.size,
    source: () => treeSource(state.tree, value.dataOf),
    receiver: (replaced, misfit, stamps) =>
      treeReceiver<V>(
        (tree, text, bytes, stamp) => tree.set(text, keyed.decode(text, bytes, misfit), stamp),
        (tree, dropped) => {
          state.tree = tree
          replaced(dropped)
        },
        stamps,
      ),
  })
}

function methodsOf<K, V>(state: TreeMap<K, V>, stamper: Stamper, key: Element<K>, value: Element<V>): Record<string, Method> {
  const text = (k: K): string => keyText(key.dataOf(k))
  const stored = (): Tree<V> => state.tree
  const [put, found] = [keyToPut(key, stored), keyToFind(key, stored)]
  const expectation = expectedOrNone(value, (at) => state.tree.get(at()))
  return {
    insert: method([one('key', put), one('value', value)], (k, v) => stamper.set(state.tree, text(k), v)),
    extend: method([tuples<[K, V]>('entries', put, value)], (entries) => {
      const texts = entries.map(([k]) => text(k))
      for (let i = 0; i < texts.length; i++) stamper.set(state.tree, texts[i] as string, (entries[i] as readonly [K, V])[1])
      return entries.length
    }),
    remove: method([one('key', found)], (k) => stamper.delete(state.tree, text(k))),
    removeMany: method([many('keys', found)], (keys) => {
      const { size } = state.tree
      for (const at of keys.map(text)) stamper.delete(state.tree, at)
      return size - state.tree.size
    }),
    compareExchange: method([keyToExchange(key, stored), expectation, optional('next', value)], (k, expected, next) => {
      const at = text(k)
      const current = state.tree.get(at)
      const isExpected = current === undefined || expected === undefined ? current === expected : sameElement(value, current, expected)
      if (!isExpected) return stamper.refuse()
      if (next !== undefined) stamper.set(state.tree, at, next, false)
      else if (current !== undefined) stamper.delete(state.tree, at)
      return true
    }),
    clear: method([], () => {
      const { size } = state.tree
      stamper.dropAll(state.tree.columns())
      state.tree = createTree()
      return size
    }),
  }
}
