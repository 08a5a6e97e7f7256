import { expect, it } from 'vitest'
import { groupKey } from '../../src/index.ts'
import type { Network } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const LAN = { min: 0.5, max: 0.5 }
const beside = (...nodes: Network[]) => ({ discovery: { bootstrap: nodes.flatMap(({ local }) => local.addresses) } })

function joinCounter({ groups }: Network) {
  let count = 0
  const machine = {
    name: 'counter',
    apply: () => ++count,
    query: () => count,
    snapshot: () => count,
    install: (n: number) => void (count = n),
  }
  return groups.join({ key: groupKey('k'), consensus: { minMembers: 3 }, machine })
}

it.each([
  { delay: 0, within: 230 }, // members wait 200 ms from their first peer for news of other members
  { delay: 310, within: 30 },
])('three members acknowledge a write within $within ms of the last start, when that comes after $delay ms', async ({ delay, within }) => {
  await using world = simWorld({ seed: 1, latency: LAN })
  const first = await world.node('shop')
  const group = joinCounter(first)
  const second = await world.node('shop', beside(first))
  joinCounter(second)
  await world.run(delay)
  joinCounter(await world.node('shop', beside(first, second)))
  await world.run(group.execute('first'))
  expect(world.now - delay).toBeLessThan(within)
})

it('three new members that meet each other first still join the lineage of three distant ones', async () => {
  await using world = simWorld({ seed: 1, latency: LAN })
  const old = await world.node('shop')
  const group = joinCounter(old)
  const distant = [old, await world.node('shop', beside(old)), await world.node('shop', beside(old))]
  for (const node of distant.slice(1)) joinCounter(node)
  await world.run(group.execute('first'))

  // Only the gateway knows of the old members. The other two have finished bootstrapping as soon as they have reached it.
  const gateway = await world.node('shop', beside(old))
  const second = await world.node('shop', beside(gateway))
  const fresh = [gateway, second, await world.node('shop', beside(gateway, second))]
  for (const node of fresh) for (const other of distant) world.shapePath(node, other, { latency: 5 })
  const groups = fresh.map(joinCounter)
  const lineages = await world.run(Promise.all(groups.map((each) => each.when.leaderElected().then(() => each.lineage))))
  expect(lineages).toEqual([group.lineage, group.lineage, group.lineage])
})
