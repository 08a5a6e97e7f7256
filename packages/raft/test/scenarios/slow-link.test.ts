import { expect, it } from 'vitest'
import { GroupWorld } from '../group/world.ts'

const LINES = 200
const LINE_BYTES = 10_000

it.each([
  { timing: 'default', consensus: undefined, rate: 30_000 },
  { timing: 'fast', consensus: 'fast' as const, rate: 100_000 },
])('a follower behind $rate bytes/s catches up at nearly that, with $timing timing', { tags: ['slow'] }, async ({ consensus, rate }) => {
  await using world = new GroupWorld(`slow link ${rate}`)
  const nodes = await world.voters(3, consensus === undefined ? { consensus: {} } : { consensus })
  const leader = await world.run(world.settled(nodes))
  const { term } = leader.group
  const slow = nodes.find((node) => node !== leader)!
  for (const node of nodes) if (node !== slow) world.sim.shapePath(node.endpoint, slow.endpoint, { bandwidth: rate })
  const startedAt = world.sim.now
  for (let i = 0; i < LINES; i++) await world.run(leader.group.execute(`${i} `.padEnd(LINE_BYTES, 'x')))
  const leastMs = (LINES * LINE_BYTES * 1000) / rate
  // The majority does not wait for the slow member.
  expect(world.sim.now - startedAt).toBeLessThan(leastMs / 4)
  await world.run(world.until(() => slow.journal.lines.length === LINES, 'the slow one has caught up', 1.2 * leastMs + 2_000))
  expect(leader.group.isLeader && leader.group.term).toBe(term)
})

it.each([1, 3])(
  'a state arrives at nearly the rate of links on which a chunk takes longer than fetchTimeout, from %d members',
  { tags: ['slow'] },
  async (count) => {
    const [lines, rate] = [500, 40_000]
    const options = { consensus: {}, retention: { entries: 10 } }
    await using world = new GroupWorld(`narrow links ${count}`)
    const nodes = await world.voters(count, options)
    await world.run(nodes[0]!.group.executeMany(Array.from({ length: lines }, (_, i) => `${i} `.padEnd(LINE_BYTES, 'x'))))
    for (let i = 0; i < 30; i++) await world.run(nodes[0]!.group.execute('so that a snapshot is taken'))
    await world.run(world.pass(1_000)) // until the snapshot is confirmed, the leader would send the log instead
    const late = await world.node({ ...options, preference: 'observer' })
    for (const node of nodes) world.sim.shapePath(node.endpoint, late.endpoint, { bandwidth: rate })
    const leastMs = (lines * LINE_BYTES * 1000) / rate / Math.max(1, count - 1) // the leader serves the snapshot only if no other member does
    await world.run(world.until(() => late.journal.lines.length > lines, 'the state has arrived', 1.2 * leastMs))
  },
)
