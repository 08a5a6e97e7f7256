import { silentLogger } from '@mosaik/core'
import { fileLog } from '@mosaik/raft'
import { expect, it } from 'vitest'
import { type Collection, type Collections, defineMap, type OpenOptions } from '../../src/index.ts'
import { CollectionWorld, type Node } from './world.ts'

// All clocks agree in these stories. Each ends with a catch-up that finds timers which no tick has started.

const Tokens = defineMap<string, number>('tokens')
const PERIOD_MS = 60_000
const DOWNTIME_MS = 20_000

/** Starts members on disks. The leader comes first. */
async function start<H extends Collection<unknown>>(
  world: CollectionWorld,
  count: number,
  open: (all: Collections, options: OpenOptions) => H,
) {
  const member = (node: Node): { node: Node; handle: H } => {
    const disk = world.sim.disk(node.id).mount({ clock: node.endpoint.clock })
    return { node, handle: open(node.collections, { storage: fileLog('/data', { disk }) }) }
  }
  const members = (await world.some(count, { logger: silentLogger })).map(member)
  await world.together(...members.map(({ handle }) => handle))
  await world.pass(count > 1 ? 15_000 : 0) // newcomers become voters
  members.sort((a, b) => Number(b.handle.group.isLeader) - Number(a.handle.group.isLeader))
  const kill = (node: Node): void => {
    if (world.nodes.includes(node)) world.crash(node)
    world.sim.disk(node.id).killAll()
  }
  /** Kills all members, and restarts `returning` after the downtime. */
  const outage = async (returning = members): Promise<H> => {
    for (const { node } of members) kill(node)
    for (const { node } of members) world.sim.disk(node.id).shape({ writeLatency: 0 })
    await world.pass(DOWNTIME_MS)
    const handles: H[] = []
    for (const { node } of returning) handles.push(member(await world.restart(node)).handle)
    await world.together(...handles)
    return handles[0] as H
  }
  return { members, kill, outage }
}

/** Starts members of a Map in which a timer runs, so that the leader ticks. Each token's value is the time of its call. */
async function tokens(world: CollectionWorld, count: number) {
  const service = await start(world, count, (all, options) => all.writer(Tokens, options))
  // A member's first write also opens its client session, which takes a commit.
  for (const { handle } of service.members) await world.run(handle.insert('running', 0, { ttl: '1h' }))
  await world.pass(100)
  type Writer = (typeof service.members)[number]['handle']
  const insert = (map: Writer, key: string): void => void map.insert(key, world.sim.now, { ttl: PERIOD_MS }).catch(() => {})
  /** Expects that no token expires early, and that the downtime has counted for each. Returns their keys. */
  const expectOnTime = async (map: Writer): Promise<string[]> => {
    const found = [...map].filter(([key]) => key !== 'running').sort((a, b) => a[1] - b[1])
    const lateness = new Map<string, number>()
    while (map.size > 1) {
      await world.run(map.when.updated())
      for (const [key, calledAt] of found) if (!map.has(key) && !lateness.has(key)) lateness.set(key, world.sim.now - calledAt - PERIOD_MS)
    }
    expect(Math.min(...lateness.values())).toBeGreaterThanOrEqual(0)
    expect(Math.max(...lateness.values())).toBeLessThan(DOWNTIME_MS / 2)
    return found.map(([key]) => key)
  }
  return { ...service, insert, expectOnTime }
}

it('a write that an interim leader has appended, but could not commit, does not expire early', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('interim leader')
  const { members, kill, outage, insert, expectOnTime } = await tokens(world, 3)
  const [first, ...others] = members
  world.sim.pause(first!.node.endpoint)
  while (!others.some(({ handle }) => handle.group.isLeader)) await world.pass(0.5)
  const interim = others.find(({ handle }) => handle.group.isLeader)!
  // Without this voter, the new leader never comes online, and so sends no ordinary tick.
  kill(others.find((other) => other !== interim)!.node)
  await world.pass(800)
  insert(interim.handle, 'token')
  await world.pass(100)
  expect(await expectOnTime(await outage(others))).toEqual(['token'])
})

it('writes do not expire early if the disk is so slow that the ticks fall behind', async () => {
  await using world = new CollectionWorld('slow disk')
  const { members, outage, insert, expectOnTime } = await tokens(world, 1)
  const { node, handle } = members[0]!
  // The first write to the disk takes the next tick, and the second one the calls of 2 s. The third one is cut short.
  world.sim.disk(node.id).shape({ writeLatency: 2_000 })
  await world.pass(700)
  for (let i = 0; i < 50; i++) {
    insert(handle, `token ${i}`)
    await world.pass(100)
  }
  expect(await expectOnTime(await outage())).toContain('token 18')
})
