import { defineMap, defineStream, groupKey } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'

it.each([
  [{ headers: new Headers({ accept: 'text/plain' }) }, '.headers is a Headers'],
  [{ name: '😀'.slice(0, 1) }, '.name has half a surrogate pair'],
])('streams, groups and collections refuse a value that would arrive changed: %#', async (value, reason) => {
  await using world = simWorld({ seed: 1 })
  const { streams, groups, collections } = await world.node('my-app')
  const machine = { name: 'idle', apply: (_: unknown) => null, query: () => null, snapshot: () => null, install: () => {} }
  const results = await world.run(
    Promise.allSettled([
      streams.produce(defineStream('values')).send(value),
      groups.join({ key: groupKey('values'), machine }).execute(value),
      collections.writer(defineMap('values')).insert('key', value),
    ]),
  )
  const refused = { reason: { code: 'ERR_INVALID_DATUM', message: expect.stringContaining(reason) as string } }
  expect(results).toMatchObject([refused, refused, refused])
})
