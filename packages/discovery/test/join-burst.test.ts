import { simWorld, type SimWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import type { DiscoveryOptions } from '../src/index.ts'
import { converged, metric, type Node, simNetwork, simNode } from './helpers.ts'

/** Returns entries of unreachable nodes, so that only a node that is fed one knows it. */
async function strangers(world: SimWorld, count: number): Promise<Uint8Array[]> {
  const entries: Uint8Array[] = []
  while (entries.length < count) {
    const { discovery, endpoint } = await simNode(world)
    entries.push(discovery.exportMe())
    world.crash(endpoint)
  }
  return entries
}

async function pair(world: SimWorld, options: DiscoveryOptions): Promise<[Node, Node]> {
  const nodes = await simNetwork(world, 2, options)
  await converged(world, nodes)
  await world.run('60s')
  return nodes as [Node, Node]
}

/** Counts the syncs that the node starts while it discovers these entries, ten per second. */
async function comparisonsWhile(world: SimWorld, { discovery, metrics }: Node, entries: readonly Uint8Array[]): Promise<number> {
  const before = metric(metrics, 'mosaik.discovery.catalog.syncs')
  for (const entry of entries) {
    expect(discovery.feed(entry)).toBe(true)
    await world.run('100ms')
  }
  return metric(metrics, 'mosaik.discovery.catalog.syncs') - before
}

test('no catalogs are compared while many peers arrive, unless that never ends', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'rush' })
  const [node] = await pair(world, { announceInterval: '1s' })
  const entries = await strangers(world, 190)
  expect(await comparisonsWhile(world, node, entries.slice(0, 35))).toBeGreaterThan(0)
  expect(await comparisonsWhile(world, node, entries.slice(35, 145))).toBe(0)
  expect(await comparisonsWhile(world, node, entries.slice(145))).toBeGreaterThan(0)
})

test('announcements lost in a join burst arrive within a second after it', async () => {
  await using world = simWorld({ seed: 'after' })
  const [node, neighbour] = await pair(world, { announceInterval: '2m' })
  for (const entry of await strangers(world, 40)) node.discovery.feed(entry)
  await world.run('1s')
  expect(neighbour.discovery.catalog.value.size).toBe(41)
})

test('nodes of a growing network dial few neighbours, and the others when it has stopped growing', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'growing' })
  const options = { announceInterval: '2m' } as const
  const nodes = await simNetwork(world, 33, options)
  await converged(world, nodes)
  const late: Node[] = []
  while (late.length < 15) {
    late.push(await simNode(world, { ...options, bootstrap: (nodes[0] as Node).address }))
    await world.run('700ms')
  }
  // Each node dials the bootstrap node, and its ring successor if that is another node.
  const dials = late.map(({ metrics }) => metric(metrics, 'mosaik.discovery.dials'))
  expect([Math.max(...dials), dials.filter((count) => count === 2).length > 10]).toEqual([2, true])
  await world.run('3s')
  expect(Math.min(...late.map(({ endpoint }) => endpoint.connections.value.size))).toBeGreaterThanOrEqual(4)
})
