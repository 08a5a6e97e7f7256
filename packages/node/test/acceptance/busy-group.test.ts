import { expect, it } from 'vitest'
import { key, Reports } from './busy-group.ts'
import { stage } from './support.ts'

async function service(scene, replicas = 3) {
  const members = (await scene.nodes(replicas, { logger: false })).map((node) => {
    const machine = new Reports(scene, node)
    return { node, machine, group: node.groups.join({ key, machine, replicas }) }
  })
  await Promise.all(members.map(({ node }) => node.ready()))
  const node = await scene.node({ logger: false })
  const client = node.groups.join({ key, machine: new Reports(scene, node), copy: false })
  await client.execute(0)
  const serving = () => members.filter((each) => each.node.groups.describe()[0]?.clients !== undefined)
  const [replica] = serving()
  const runs = () => members.reduce((sum, { machine }) => sum + machine.runs, 0)
  return { members, node, client, replica, others: members.filter((each) => each !== replica), serving, runs }
}

const times = (length, call) => Promise.all(Array.from({ length }, call))

it.each(['follower', 'leader'])(
  'a %s that is slow to apply is not ready until it has caught up, and its client leaves',
  { tags: ['slow'] },
  (role) =>
    stage(1, async (scene) => {
      const { client, replica, others, serving } = await service(scene)
      await replica.group.transferLeadership((role === 'leader' ? replica : others[0]).node.local.id)
      replica.machine.applyMs = 10
      await times(3_000, () => others[0].group.execute(1))
      await scene.pass(9_000)
      expect(replica.node.isReady).toBe(true)
      await scene.pass(4_500)
      expect(replica.node.whyNotReady()).toEqual([expect.stringContaining('applies them more slowly')])
      expect((await client.query(0, { timeout: '3s' })).result).toBe(3_000)
      await scene.pass(500)
      expect(serving()).not.toContain(replica)
      await replica.node.ready()
      expect(replica.machine.total).toBe(3_000)
    }),
)

it('members that are all slow to apply stay ready', { tags: ['slow'] }, () =>
  stage(2, async (scene) => {
    const { members, replica } = await service(scene)
    for (const [i, { machine }] of members.entries()) machine.applyMs = 10 + i
    const writes = times(3_000, () => replica.group.execute(1, { timeout: '2m' }))
    while (members.some(({ machine }) => machine.total < 3_000)) {
      expect(members.flatMap(({ node }) => node.whyNotReady())).toEqual([])
      await scene.pass(250)
    }
    await writes
  }),
)

it.each(['a client', 'many clients', 'the leader'])(
  'a burst of queries from %s delays no write, and causes no election',
  { tags: ['slow'] },
  (source) =>
    stage(3, async (scene) => {
      const { node, client, replica, others, runs } = await service(scene)
      const join = () => node.groups.join({ key, machine: new Reports(scene, node), copy: false })
      const callers = source === 'many clients' ? await times(50, join) : [source === 'a client' ? client : replica.group]
      await replica.group.transferLeadership(replica.node.local.id)
      await scene.pass(1_000)
      const { term } = replica.group
      const burst = times(400, (_, i) => callers[i % callers.length].query(10))
      await scene.pass(200)
      const began = scene.world.now
      await others[0].group.execute(1)
      expect(scene.world.now - began).toBeLessThan(400)
      await burst
      expect([runs(), others[0].group.term]).toEqual([400, term])
    }),
)

const BLOCKED = { code: 'ERR_OFFLINE', message: expect.stringContaining('may have blocked its member') }

it.each([1, 3])('a slow query runs once among %d members, and its link is closed afterwards', (replicas) =>
  stage(4, async (scene) => {
    const { members, client, runs } = await service(scene, replicas)
    await client.query(6_000)
    await client.execute(1)
    await scene.pass(1_000)
    expect([runs(), members.flatMap(({ node }) => node.groups.describe()[0].clients ?? []).length]).toEqual([1, 1])
  }),
)

it.each(['5s', '1h'])('an endless query with the timeout %s blocks one member, and other calls move on', (timeout) =>
  stage(5, async (scene) => {
    const { client, replica, others, runs } = await service(scene)
    await replica.group.transferLeadership(others[0].node.local.id)
    const began = scene.world.now
    const failed = expect(client.query(1e6, { timeout })).rejects.toMatchObject(BLOCKED)
    await scene.pass(200)
    await client.execute(1, { timeout: '2s' })
    expect((await client.query(0)).result).toBe(1)
    await failed
    expect([runs(), scene.world.now - began < 20_000]).toEqual([2, true])
  }),
)

it('queries that are made while the replica is overdue go to another replica', () =>
  stage(6, async (scene) => {
    const { client, replica, others, runs } = await service(scene)
    await replica.group.transferLeadership(others[0].node.local.id)
    scene.world.pause(replica.node)
    const early = expect(client.query(0, { timeout: '5s' })).rejects.toThrow('this or another call may have blocked its member')
    await scene.pass(800)
    await times(10, () => client.query(0, { timeout: '2s' }))
    await early
    expect(runs()).toBe(10)
    scene.world.resume(replica.node)
  }))

it('a query that was held for an overdue replica is sent as soon as that is heard again', () =>
  stage(6, async (scene) => {
    const { client, replica } = await service(scene, 1)
    for (const late of [800, 860, 920, 980]) {
      await client.query(0)
      scene.world.pause(replica.node)
      await scene.pass(late)
      const answer = client.query(0)
      await scene.pass(10)
      scene.world.resume(replica.node)
      const resumed = scene.world.now
      await answer
      expect(scene.world.now - resumed).toBeLessThan(100)
    }
  }))

it('a query moves at once from a vanished host', () =>
  stage(6, async (scene) => {
    const { client, replica, others } = await service(scene)
    await replica.group.transferLeadership(others[0].node.local.id)
    scene.world.crash(replica.node)
    await client.query(0, { timeout: 1_400 })
  }))

it('a query is sent once more after a lost connection, and an orderly move does not count', () =>
  stage(7, async (scene) => {
    const { members, node, client } = await service(scene, 5)
    const asked = []
    for (const member of members) member.machine.query = () => new Promise(() => asked.push(member))
    const failed = expect(client.query(0, { timeout: '1m' })).rejects.toMatchObject(BLOCKED)
    const lose = (member) => scene.world.breakConnection(node, member.node)
    for (const [i, end] of [lose, ({ group }) => group.close(), lose].entries()) {
      while (asked.length <= i) await scene.pass(100)
      await end(asked[i])
    }
    await failed
    expect(asked).toHaveLength(3)
  }))

it('a query moves from a replica that was silent and then has no leader', () =>
  stage(8, async (scene) => {
    const { client, replica, others, runs } = await service(scene)
    scene.world.partition(
      replica.node,
      others.map(({ node }) => node),
    )
    replica.machine.query(3_000)
    await client.query(0)
    expect(runs()).toBe(2)
  }))

it('a running query stays behind when its client moves to a nearer member', { tags: ['slow'] }, () =>
  stage(
    9,
    async (scene) => {
      const { node, client, replica } = await service(scene)
      const { promise, resolve } = Promise.withResolvers()
      replica.machine.query = () => promise
      const answer = client.query(0, { timeout: '1m' })
      const near = await scene.node({ logger: false })
      scene.world.shapePath(node, near, { latency: 1 })
      near.groups.join({ key, machine: new Reports(scene, near), replicas: 3 })
      await scene.pass(20_000)
      expect(near.groups.describe()[0].clients).toHaveLength(1)
      resolve('first')
      expect((await answer).result).toBe('first')
    },
    { latency: { min: 20, max: 20 } },
  ),
)
