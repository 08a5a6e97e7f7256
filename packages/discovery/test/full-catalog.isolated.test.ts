import { simWorld } from '@mosaik/core/testing'
import { expect, test, vi } from 'vitest'
import { simNode } from './helpers.ts'

vi.mock('../src/wire/limits.ts', async (original) => ({ ...(await original()), MAX_CATALOG_PEERS: 2 }))

test('a node warns once that its catalog is full', async () => {
  await using world = simWorld({ seed: 1 })
  const nodes = [await simNode(world)]
  const warnings = () => nodes[0].log.filter((line) => line.includes('the catalog is full'))
  for (const expected of [0, 0, 1, 1]) {
    nodes.push(await simNode(world, { bootstrap: nodes[0].address }))
    await world.run('20s')
    expect(warnings()).toHaveLength(expected)
  }
  await world.run(Promise.all(nodes.map(({ discovery }) => discovery.close())))
})
