import { createTicket } from '@mosaik/core'
import type { Endpoint } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import type { SimWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import { release } from '../../raft/test/releases/released.ts'
import { createDiscovery } from '../src/index.ts'
import type { Discovery } from '../src/index.ts'

// Nodes of the first release know neither labels nor losses, and are in one network with those that do.
const released = release('0.1.0')

interface Node {
  readonly endpoint: Endpoint
  readonly discovery: Discovery
  readonly isOld: boolean
}

async function mixed(world: SimWorld, size: number): Promise<Node[]> {
  const nodes: Node[] = []
  while (nodes.length < size) {
    const isOld = nodes.length % 2 === 0
    const endpoint = await world.endpoint('net')
    const create = isOld ? (released.createDiscovery as typeof createDiscovery) : createDiscovery
    const discovery = await create(endpoint, { bootstrap: nodes[0]?.endpoint.addresses ?? [], tags: `tag ${nodes.length}` })
    if (!isOld) discovery.advertise({ stream: createTicket('s', `${nodes.length}`).id, name: `stream ${nodes.length}` })
    nodes.push({ endpoint, discovery, isOld })
  }
  await world.run(Promise.all(nodes.map(({ discovery }) => discovery.catalog.until((catalog) => catalog.size === size - 1))), {
    within: '60s',
  })
  return nodes
}

test('released nodes take entries with a label, and current ones take entries without', async () => {
  await using world = simWorld({ seed: 'released' })
  const nodes = await mixed(world, 8)
  await world.run('60s')
  for (const { discovery, isOld } of nodes) {
    for (const other of nodes) {
      if (other.discovery === discovery) continue
      const { me } = other.discovery
      const entry = discovery.catalog.value.get(me.peerId)
      expect([entry?.tags, entry?.streams]).toEqual([me.tags, me.streams])
      expect(entry?.about?.names.size).toBe(isOld || other.isOld ? undefined : 1)
      expect(entry?.tickets.length).toBe(isOld && !other.isOld ? 1 : 0)
    }
  }
})

test.each([1, 2, 3, 4, 5])(
  'a crash is shown by all current nodes, one of a released node by those that were connected to it (seed %d)',
  async (seed) => {
    await using world = simWorld({ seed: `mixed ${seed}` })
    const nodes = await mixed(world, 10)
    const [victim] = nodes.splice(1 + (seed % 9), 1) as [Node]
    await world.run('10s')
    const neighbours = victim.endpoint.connections.value
    world.crash(victim.endpoint)
    await world.run('10s')
    for (const { discovery, endpoint, isOld } of nodes) {
      const shown = [...discovery.catalog.value].filter(({ unreachableSince }) => unreachableSince !== undefined)
      const isToldOf = !isOld && (!victim.isOld || neighbours.has(endpoint.id))
      expect(shown.map(({ peerId }) => peerId)).toEqual(isToldOf ? [victim.endpoint.id] : [])
    }
  },
)

test('in a large network entries are renewed long before they expire, those of current nodes at few moments', async () => {
  await using world = simWorld({ seed: 'renewals' })
  const nodes = await mixed(world, 30)
  for (let minute = 0; minute < 6; minute++) {
    await world.run('1m')
    for (const { discovery, endpoint } of nodes) {
      const { value } = discovery.catalog
      expect(value.size).toBe(29)
      for (const { updatedAt } of value) expect(endpoint.clock.now() - updatedAt).toBeLessThan(200_000)
    }
  }
  const moments = new Set(nodes.filter(({ isOld }) => !isOld).map(({ discovery }) => discovery.me.updatedAt))
  expect(moments.size).toBeLessThanOrEqual(4)
})
