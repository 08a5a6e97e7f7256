import { mapWatch } from '@mosaik/core'
import type * as Core from '@mosaik/core'
import type * as Raft from '@mosaik/raft'
import { defineMap, groupKey, peerIdOf } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'

/** Evaluates a module again, as the module of a second installed copy is. */
const secondCopy = <T>(path: string): Promise<T> => import(`${new URL(path, import.meta.url).pathname}?second-copy`) as Promise<T>

const CAUSE = /comes from another copy of mosaik; .*npm ls mosaik.*npm dedupe/

it('names the second copy as the cause for a secret key and a watch', async () => {
  const keys = await secondCopy<typeof Core>('../../../core/src/identity/secret-key.ts')
  const watches = await secondCopy<typeof Core>('../../../core/src/async/watch.ts')
  expect(() => peerIdOf(keys.generateSecretKey())).toThrow(CAUSE)
  expect(() => mapWatch(watches.createWatch(1), String)).toThrow(CAUSE)
  expect(() => peerIdOf('secret' as never)).toThrow('not a secret key; create one with secretKey(text)')
})

it('accepts the group keys and definitions of the same release, and names any other as the cause', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('my-app')
  const { groups, collections } = node
  const key = (await secondCopy<typeof Raft>('../../../raft/src/group-key.ts')).groupKey('secret')
  expect(groups.join({ key }).id).toBe(groups.join({ key: groupKey('secret') }).id)
  expect(() => groups.join({ key: Object.freeze({ ...key }) })).toThrow(CAUSE)
  expect(() => groups.join({ key: structuredClone(groupKey('secret')) })).toThrow('key must be made by groupKey(secret)')

  const own = defineMap('prices', {}, { maxEntries: 1 })
  const parts = Symbol.for('mosaik.collection')
  const from = (copy) => ({ ...own, [parts]: { ...own[parts], copy, machine: undefined, writer: undefined } })
  for (const store of [collections, node.database('shop')]) {
    for (const copy of [undefined, { release: '99.0.0' }]) expect(() => store.writer(from(copy))).toThrow(CAUSE)
    await world.run(store.writer(from({ ...own[parts].copy })).extend(Object.entries({ a: 1, b: 2 })))
    expect([...store.reader(own)]).toEqual([['b', 2]])
  }
})
