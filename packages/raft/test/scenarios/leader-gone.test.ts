import { describe, expect, it } from 'vitest'
import { GroupWorld } from '../group/world.ts'
import type { Node } from '../group/world.ts'

/** Maximum time from the exit of the leader's process to the completion of the next write. */
const MAX_MS = 100

/** Kills a node and resets its connections, as the kernel does when a process exits. */
function kill(world: GroupWorld, victim: Node): void {
  for (const node of world.nodes) if (node !== victim) world.sim.breakConnection(victim.endpoint, node.endpoint)
  world.crash(victim)
}

describe.each([3, 5])('of %i members the leader is killed, and its connections end with it', (size) => {
  it.each(Array.from({ length: 10 }, (_, i) => i))(
    `the next write takes less than ${MAX_MS} ms: seed %i`,
    { tags: ['slow'] },
    async (seed) => {
      await using world = new GroupWorld(`gone ${size} ${seed}`)
      const leader = await world.run(world.settled(await world.voters(size)))
      await world.run(leader.group.execute('before'))
      if (seed % 2 === 1) await world.run(world.pass(5_000)) // until the group is quiescent
      const [follower] = world.nodes.filter((node) => node !== leader)
      const { clock } = follower!.endpoint
      kill(world, leader)
      const since = clock.monotonic()
      await world.run(follower!.group.execute('after'))
      expect(clock.monotonic() - since).toBeLessThan(MAX_MS)
    },
  )
})

it('a leader that is alive is not replaced when a follower loses its connection to it again and again', { tags: ['slow'] }, async () => {
  await using world = new GroupWorld('alive')
  const leader = await world.run(world.settled(await world.voters(3)))
  const { term } = leader.group
  const [follower] = world.nodes.filter((node) => node !== leader)
  for (let i = 0; i < 20; i++) {
    world.sim.breakConnection(leader.endpoint, follower!.endpoint)
    await world.run(world.pass(300))
    await world.run(leader.group.execute(`${i}`))
  }
  await world.run(world.until(() => follower!.group.leader === leader.id, 'the follower to hear the leader again'))
  expect([leader.group.isLeader, leader.group.term]).toEqual([true, term])
})
