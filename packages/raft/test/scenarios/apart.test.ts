import { expect, it } from 'vitest'
import { GroupWorld } from '../group/world.ts'
import type { Node } from '../group/world.ts'

/** Returns the peers in a node's latest `apart` event. */
const apartFrom = ({ told }: Node): readonly string[] => told.flatMap((event) => (event.type === 'apart' ? [event.peers] : [])).at(-1) ?? []

it('two lineages that cannot connect emit apart, and merge when a route opens', { tags: ['slow'] }, async () => {
  await using world = new GroupWorld('apart')
  // A node outside the group relays the catalog entries of both sides.
  const messenger = await world.node()
  await world.run(messenger.group.close())
  const one = await world.node()
  const open = world.sim.partition([one.endpoint])
  const other = await world.node()
  world.sim.partition([one.endpoint], [other.endpoint])
  open()
  await world.until(() => [one, other].every(({ group }) => group.leader !== undefined), 'both have started the group')
  await world.run(Promise.all([one.group.execute('one'), other.group.execute('other')]))
  expect(one.group.lineage).not.toBe(other.group.lineage)
  const isTold = (): boolean => apartFrom(one).includes(other.id) && apartFrom(other).includes(one.id)
  await world.until(isTold, 'both say that they are apart', 300_000)
  world.sim.heal()
  await world.until(() => one.group.lineage === other.group.lineage, 'one history')
  await world.until(() => apartFrom(one).length + apartFrom(other).length === 0, 'nobody is apart any more')
})

it('a stopped node is not reported as apart', { tags: ['slow'] }, async () => {
  await using world = new GroupWorld('gone')
  const nodes = await world.voters(3)
  world.crash(nodes[2]!)
  await world.run(world.pass(400_000))
  expect(world.nodes.flatMap(({ told }) => told.filter(({ type }) => type === 'apart'))).toEqual([])
})

it('a node that has left the group but stays in the network is not reported as apart', { tags: ['slow'] }, async () => {
  await using world = new GroupWorld('left')
  const nodes = await world.voters(3)
  await world.run(nodes[2]!.group.close())
  await world.run(world.pass(400_000))
  expect(world.nodes.flatMap(({ told }) => told.filter(({ type }) => type === 'apart'))).toEqual([])
})
