import type { Endpoint } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import { createDiscovery } from '../src/index.ts'
import type { Node } from './helpers.ts'
import { closeAll, converged, simNetwork, simNode } from './helpers.ts'

test('ten nodes given only a name and one DHT address find each other', async () => {
  await using world = simWorld({ seed: 'table' })
  const server = await simNode(world, { dht: { bootstrap: [], serve: true } }, {}, 'elsewhere')
  const nodes: Node[] = []
  for (let i = 0; i < 10; i++) nodes.push(await simNode(world, { dht: { bootstrap: [server.address], serve: false, interval: '10s' } }))
  await converged(world, nodes, 60_000)
  expect(server.discovery.catalog.value.size).toBe(0)
  await closeAll(world, [...nodes, server])
})

test('nodes on one local network find each other with nothing but the name', async () => {
  await using world = simWorld({ seed: 'lan', lan: true })
  const nodes = [await simNode(world), await simNode(world), await simNode(world)]
  const foreign = await simNode(world, {}, {}, 'other')
  await converged(world, nodes, 30_000)
  expect(foreign.discovery.catalog.value.size).toBe(0)
  await closeAll(world, [...nodes, foreign])
})

test('the id of a peer is enough to dial it when its addresses are known', async () => {
  await using world = simWorld({ seed: 'id' })
  const [a, b] = [await simNode(world), await simNode(world)]
  a.endpoint.learn(b.id, [b.address])
  a.discovery.dial(b.id)
  await converged(world, [a, b], 10_000)
  const c = await simNode(world, { bootstrap: a.id })
  expect(c.log).toEqual([expect.stringMatching(`${a.id} cannot be reached.* no address`)])
  await closeAll(world, [a, b, c])
})

test('a peer found by rendezvous is dialled unless the catalog has it at that address', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'shown' })
  const others = await simNetwork(world, 14)
  await converged(world, others)
  const endpoint = await world.endpoint('net')
  let show = (_: readonly string[]): void => {}
  const rendezvous = { ...endpoint.rendezvous, onLocalPeer: (found: typeof show) => ((show = found), () => {}) }
  const shown = new Proxy(endpoint, {
    get: (target, key) => (key === 'rendezvous' ? rendezvous : bound(target, key as keyof Endpoint)),
  })
  const discovery = await createDiscovery(shown)
  show([others[0]!.address])
  await world.run(discovery.catalog.until(({ size }) => size === others.length))
  await world.run('40s')
  const far = others.find(({ id }) => !endpoint.connections.value.has(id))!
  show([far.address])
  await world.run('1s')
  expect(endpoint.connections.value.has(far.id)).toBe(false)
  const stranger = await simNode(world)
  show([stranger.address])
  await world.run(discovery.catalog.until((catalog) => catalog.has(stranger.id)))
  await world.run(discovery.close())
  await closeAll(world, [...others, stranger])
})

function bound(endpoint: Endpoint, key: keyof Endpoint): unknown {
  const value: unknown = endpoint[key]
  return typeof value === 'function' ? value.bind(endpoint) : value
}
