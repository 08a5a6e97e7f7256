import type { KeyedStateMachine } from '@mosaik/raft'
import { decodeCanonical } from '@mosaik/core'
import { createKeyTree, loadingReceiver, treeLoader, treeSource } from '../../../packages/collections/src/logic/structures/key-tree.ts'
import type { Entry } from './entries.ts'

/**
 * Returns a hand-written state machine for a map of strings, with the same tree as a collection. It shows what a
 * replicated Map costs without the generic collections layer. A command is a list of entries, and the reply is the
 * previous value of the last entry's key.
 */
export function byHand(): KeyedStateMachine<readonly Entry[], null, null, string | undefined> {
  let tree = createKeyTree<string>()
  return {
    name: 'bench.by-hand',
    apply: (entries) => {
      let previous: string | undefined
      for (const [key, value] of entries) {
        previous = tree.get(key)
        tree.set(key, value)
      }
      return previous
    },
    query: () => null,
    source: () => treeSource(tree, (value) => value),
    receiver: () => {
      const loader = treeLoader(
        (_, bytes) => decodeCanonical(bytes) as string,
        (loaded) => (tree = loaded),
      )
      return loadingReceiver(loader, () => {})
    },
  }
}
