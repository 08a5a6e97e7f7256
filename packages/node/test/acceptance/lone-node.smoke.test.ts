import { createNetwork, defineMap, networkOn } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'

it.each([
  [{}, true],
  [{ zeroConfig: 'off', relay: 'off' }, true],
  [{ zeroConfig: 'machine' }, false],
  [{ listen: ['127.0.0.1:0'] }, false],
])('tells whether a node with %j can meet nobody', async (options, isIsolated) => {
  await using network = await createNetwork('lone-node', { listen: [], logger: false, ...options })
  expect(network.discovery.isIsolated).toBe(isIsolated)
})

it.each(['nobody', 'bootstrap', 'dial'])('takes the first write at once only if it dials nobody: %s', async (kind) => {
  await using world = simWorld({ seed: 1 })
  const { addresses } = (await world.node('app')).local
  const endpoint = Object.assign(await world.endpoint('app'), { isUnreachable: true })
  const node = await networkOn(endpoint, { discovery: { bootstrap: kind === 'bootstrap' ? addresses : [] } })
  const maps = [node.collections, node.database('shop')].map((store) => store.writer(defineMap('cache')))
  const writes = Promise.all(maps.map((map) => map.insert('a', 1, { ttl: '1m' })))
  if (kind === 'dial') node.discovery.dial(...addresses)
  const began = world.now
  await world.run(writes)
  expect(world.now - began < 20).toBe(kind === 'nobody')
})
