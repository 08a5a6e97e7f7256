import { expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import { Journal } from './world.ts'

it('a reluctant voter does not take over by being the last to notice a silent host', { tags: ['slow'] }, async () => {
  await using cluster = await simGroup({ machine: () => new Journal(), members: 2, seed: 1, consensus: {}, latency: { min: 1, max: 1 } })
  const reluctant = await cluster.add({ preference: { reluctant: 4 } })
  const leader = await cluster.settled()
  const willing = cluster.members.find((member) => member !== leader && member !== reluctant)!
  await cluster.pass('5s')
  cluster.partition(leader, willing)
  await cluster.pass('1.2s')
  cluster.crash(leader)
  await cluster.pass('1s')
  expect(reluctant.group.leader).toBe(willing.id)
})
