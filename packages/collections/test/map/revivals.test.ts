import { describe, expect, it } from 'vitest'
import type { MapWriter } from '../../src/index.ts'
import { CollectionWorld } from '../group/world.ts'
import { fork, trio } from './maps.ts'

type Values = MapWriter<string, unknown>

describe.each([
  ['continuing', 0, 2],
  ['incoming', 2, 0],
] as const)('entries that the %s side of a merge has renewed', (_, renewing, removing) => {
  it.each(['text', 7])(
    'stay removed if the other side has removed them, and stay otherwise (value %j)',
    { tags: ['slow'] },
    async (value) => {
      await using world = new CollectionWorld('revivals')
      const three = await trio(world)
      const renewer = three.maps[renewing] as unknown as Values
      const remover = three.maps[removing] as unknown as Values
      const keys = ['removed', 'changed', 'persisted', 'range', 'transaction', 'expired', 'rewritten', 'untouched']
      await world.run(remover.removeMany(keys)) // a removal that both sides have seen means nothing
      for (const key of keys) await world.run(remover.insert(key, value, { ttl: key === 'expired' ? '1m' : '1h' }))
      await world.run(renewer.expire('removed', '1h'))
      const merge = await fork(world, three)
      await world.run(renewer.insert('rewritten', value))
      await world.run(renewer.compareExchange('created', undefined, value))
      for (const key of [...keys, ...keys, 'created']) await world.run(renewer.expire(key, key === 'persisted' ? 'never' : '1h'))
      await world.run(remover.insert('changed', 'other'))
      await world.run(remover.removeMany(['removed', 'changed', 'persisted', 'rewritten', 'created']))
      await world.run(remover.removeRange({ prefix: 'range' }))
      await world.run(remover.transaction((tx) => tx.remove('transaction')))
      await world.pass(61_000)
      await merge()
      for (const map of three.maps) expect([...map.keys()]).toEqual(['created', 'expired', 'rewritten', 'untouched'])
    },
  )

  it('stay removed after clear()', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('clear')
    const three = await trio(world)
    const keys = Array.from({ length: 2_000 }, (__, i) => `login ${i}`)
    await world.run(three.maps[0].extend(keys.map((key) => [key, 1])))
    const merge = await fork(world, three)
    await world.run(Promise.all(keys.map((key) => three.maps[renewing].expire(key, '1h'))))
    await world.run(three.maps[removing].clear())
    await merge()
    expect(three.maps.map(({ size }) => size)).toEqual([0, 0, 0])
  })
})
