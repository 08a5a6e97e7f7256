import { expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

it.for([0, 1])('a call that is late because its own process was blocked does not blame the others, on node %d', async (place) => {
  await using world = simWorld({ seed: 1 })
  const first = await world.run(world.node('shop', { replicas: 3 }))
  const join = () => world.run(world.node('shop', { replicas: 3, bootstrap: first.local.addresses }))
  const nodes = [first, await join(), await join()]
  const maps = nodes.map((node) => node.database('shop').writer(defineMap('stock')))
  await world.run(Promise.all(maps.map((map) => map.insert('tea', 1))))
  const at = (nodes.findIndex(({ local }) => local.id === maps[0].group.leader) + place) % 3
  const failure = maps[at].insert('tea', 2, { timeout: 1_000 }).catch(({ message }) => message)
  world.pause(nodes[at])
  await world.run(1_200)
  world.resume(nodes[at])
  expect(await world.run(failure)).toContain('this process has just blocked its event loop for')
})

it.for([
  [{ replicas: 3 }, 'replicas (MOSAIK_REPLICAS) is 3'],
  [{ quorum: 2 }, 'quorum (MOSAIK_QUORUM) is 2'],
  [{ replicas: 3, bootstrap: 'shop-pers:4001' }, 'the bootstrap address shop-pers:4001 is spelt correctly'],
])('a node with %j that is alone names that setting after 10 s, once', async ([options, setting]) => {
  await using world = simWorld({ seed: 1 })
  const node = await world.run(world.node('shop', { ...options, logger: { debug() {}, info() {}, warn() {}, error() {} } }))
  for (const name of ['a', 'b']) node.database(name).writer(defineMap('stock'))
  await world.run('11s')
  const warnings = node.discovery.endpoint.warnings().filter(({ text }) => text.startsWith('no other node'))
  expect(warnings).toMatchObject([{ count: 1, reason: 'no-peer', text: expect.stringContaining(setting) }])
})

it('the warning of a client without a replica has the reason no-leader', async () => {
  await using world = simWorld({ seed: 1 })
  const client = await world.run(world.node('shop', { client: true, logger: { debug() {}, info() {}, warn() {}, error() {} } }))
  client.database('shop')
  await world.run('11s')
  const warnings = client.discovery.endpoint.warnings().filter(({ text }) => text.includes('this client waits'))
  expect(warnings).toMatchObject([{ reason: 'no-leader' }])
})
