import { sleep } from '@mosaik/core'
import { expect, it } from 'vitest'
import * as current from '../../src/index.ts'
import { type Deployment, inDeployment, type Pod } from '../deployment.ts'
import { released } from '../released.ts'

/** Puts all pods into one data centre, and returns the leader and the followers. */
async function nearby({ world, pods, replicas }: Deployment): Promise<[Pod, Pod, Pod]> {
  for (const a of pods) for (const b of pods) world.shapePath(a.endpoint, b.endpoint, { latency: 1 })
  await sleep(world.clock, 6_000)
  return replicas as [Pod, Pod, Pod]
}

async function keepBusy(shop: Deployment): Promise<void> {
  for (let n = 0; n < 15; n++) await Promise.all([shop.order(), sleep(shop.world.clock, 40)])
}

/** Returns the time until every client has written, ms. */
async function pauseOfWrites({ world, web, workers, library }: Deployment): Promise<number> {
  const began = world.now
  await Promise.all([...web, ...workers].map(({ db, name }) => db.writer(library.defineMap<string, string>('orders')).set(name, '')))
  return world.now - began
}

it.each([
  ['busy', 0, 750],
  ['idle', 0, 1_100],
  ['idle', 1, 1_100],
  ['idle', 2, 1_100],
])('%s clients write again soon after the host of replica %d has vanished', { tags: ['slow'] }, (load, index, withinMs) =>
  inDeployment(async (shop) => {
    const replicas = await nearby(shop)
    if (load === 'busy') await keepBusy(shop)
    shop.kill(replicas[index] as Pod)
    expect(await pauseOfWrites(shop)).toBeLessThan(withinMs)
  }),
)

it('a leader stays while it is blocked or one follower cannot hear it, and goes when none can', { tags: ['slow'] }, () =>
  inDeployment(async (shop) => {
    const { world } = shop
    const [leader, follower] = await nearby(shop)
    const { term } = leader.db.group
    await keepBusy(shop)
    world.pause(leader.endpoint)
    await sleep(world.clock, 1_500)
    expect(follower.db.group.leader).toBe(leader.endpoint.id)
    world.resume(leader.endpoint)
    await sleep(world.clock, 5_000)

    const heal = world.partition(leader.endpoint, follower.endpoint, { oneWay: true })
    await sleep(world.clock, 1_200)
    expect(follower.db.group.leader).toBeUndefined()
    heal()
    await sleep(world.clock, 2_000)
    expect([follower.db.group.leader, follower.db.group.term]).toEqual([leader.endpoint.id, term])

    world.partition(leader.endpoint, undefined, { oneWay: true })
    expect(await pauseOfWrites(shop)).toBeLessThan(1_100)
  }),
)

it('the followers of an idle leader wait for a block of 1.5 s, wherever it falls between two heartbeats', { tags: ['slow'] }, () =>
  inDeployment(async (shop) => {
    const { world } = shop
    const [leader, ...followers] = (await nearby(shop)).sort((a, b) => (a.endpoint.id < b.endpoint.id ? -1 : 1))
    for (const pod of [...shop.web, ...shop.workers]) await shop.stop(pod)
    await leader.db.group.transferLeadership(leader.endpoint.id)
    for (let n = 0; n < 8; n++) {
      await sleep(world.clock, 5_000 + 60 * n)
      world.pause(leader.endpoint)
      await sleep(world.clock, 1_500)
      for (const { db } of followers) expect(db.group.leader).toBe(leader.endpoint.id)
      world.resume(leader.endpoint)
    }
  }),
)

it.each([450, 600, 800])('an idle leader stays when the latency of all links jumps to %d ms', { tags: ['slow'] }, (latency) =>
  inDeployment(async (shop) => {
    const { world } = shop
    const replicas = await nearby(shop)
    for (const pod of [...shop.web, ...shop.workers]) await shop.stop(pod)
    const views = () => replicas.map(({ db }) => [db.group.leader, db.group.term])
    const before = views()
    for (let n = 0; n < 4; n++) {
      await nearby(shop)
      await sleep(world.clock, 60_000 + 130 * n)
      for (const a of replicas) for (const b of replicas) world.shapePath(a.endpoint, b.endpoint, { latency })
      await sleep(world.clock, 8_000)
      expect(views()).toEqual(before)
    }
  }),
)

it.each([
  [1, 1_100],
  [2, 1_100],
])(
  'with %d upgraded followers, a vanished leader of the previous release is replaced within %d ms',
  { tags: ['slow'] },
  (upgraded, withinMs) =>
    inDeployment(
      async (shop) => {
        shop.library = current
        await shop.roll(shop.replicas.slice(1, 1 + upgraded))
        const [leader, , { db }] = await nearby(shop)
        const began = shop.world.now
        shop.kill(leader)
        await db.writer(current.defineMap<string, string>('orders')).set('a', '')
        expect(shop.world.now - began).toBeLessThan(withinMs)
      },
      { library: released },
    ),
)
