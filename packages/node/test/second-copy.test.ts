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
  const keys = await secondCopy<typeof Core>('../../core/src/identity/secret-key.ts')
  const watches = await secondCopy<typeof Core>('../../core/src/async/watch.ts')
  expect(() => peerIdOf(keys.generateSecretKey())).toThrow(CAUSE)
  expect(() => mapWatch(watches.createWatch(1), String)).toThrow(CAUSE)
  expect(() => peerIdOf('secret' as never)).toThrow('not a secret key; create one with secretKey(text)')
})

it('names the second copy as the cause for a group key and a collection definition', async () => {
  await using world = simWorld({ seed: 1 })
  const { groups, collections } = await world.node('my-app')
  const key = (await secondCopy<typeof Raft>('../../raft/src/group-key.ts')).groupKey('secret')
  expect(() => groups.join({ key })).toThrow(CAUSE)
  expect(() => groups.join({ key: structuredClone(groupKey('secret')) })).toThrow('key must be made by groupKey(secret)')

  const own = defineMap('prices')
  const parts = Symbol.for('mosaik.collection')
  const foreign = { ...own, [parts]: { ...(Reflect.get(own, parts) as object), joining: { key } } }
  expect(() => collections.writer(foreign)).toThrow(CAUSE)
})
