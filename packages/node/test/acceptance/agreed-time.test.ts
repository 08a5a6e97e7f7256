import { format } from 'node:util'
import { sleep } from '@mosaik/core'
import { fileLog, groupKey } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { stage } from './support.ts'

function diary(usesTime) {
  let lines = []
  return {
    name: 'diary',
    usesTime,
    apply: (isKept, { now, seed }) => (isKept && lines.push({ now, seed }), { now, seed }),
    query: () => [...lines],
    snapshot: () => [...lines],
    install: (saved) => (lines = [...saved]),
  }
}

const join = (node, usesTime = true, more = {}) => node.groups.join({ key: groupKey('diary'), machine: diary(usesTime), ...more })
const hasTime = async (group) => (await group.execute(false)).reply.now !== undefined
const QUIET = { logger: false }

it('all members get the same times and seeds, also one that starts from a snapshot, and each command has its own seed', () =>
  stage(1, async (scene) => {
    const nodes = await scene.nodes(3, QUIET)
    const groups = nodes.slice(1).map((node) => join(node, true, { retention: { entries: 2 } }))
    const { clock } = nodes[0].discovery.endpoint
    for (let i = 0; i < 20; i++) {
      if (i === 10) groups.push(join(nodes[0], true, { retention: { entries: 2 } }))
      const before = Math.floor(clock.now())
      const { replies } = await groups[0].executeMany([true, true])
      expect(replies[0].now).toSatisfy((now) => now >= before && now <= clock.now())
      await scene.pass(500)
    }
    const [first, ...others] = await Promise.all(groups.map(async (group) => (await group.query(null)).result))
    expect(others).toEqual([first, first])
    expect(new Set(first.map(({ seed }) => seed)).size).toBe(40)
  }))

it('a machine can copy its context, or reply with it, and keeps the seed', () =>
  stage(1, async (scene) => {
    const [node] = await scene.nodes(1, QUIET)
    const machine = { ...diary(true), apply: (_, context) => [context, { ...context }, structuredClone(context)] }
    const { reply } = await node.groups.join({ key: groupKey('diary'), machine }).execute(null)
    expect(reply[0].seed).toMatch(/^[\da-f]{64}$/)
    expect(reply).toStrictEqual([reply[0], reply[0], reply[0]])
  }))

it('a leader whose machine does not ask writes the time too, and a group in which none asks keeps its level', () =>
  stage(2, async (scene) => {
    const nodes = await scene.nodes(2, QUIET)
    const leader = join(nodes[0], false)
    await leader.upgrade()
    await leader.execute(false)
    expect(leader.level).toBe(0)
    const asking = join(nodes[1])
    expect(await hasTime(asking)).toBe(false)
    await asking.upgrade()
    const { reply } = await asking.execute(false)
    await scene.pass(1_000)
    expect((await asking.execute(false)).reply.now).toBeGreaterThanOrEqual(reply.now + 1_000)
    expect([leader.isLeader, await hasTime(leader)]).toEqual([true, false])
  }))

it.each([
  ['upgrade()', (group) => group.upgrade()],
  ['an hour', (_, clock) => sleep(clock, 3_610_000)],
])(
  'a member that needs release 0.9 holds the group back, and after it has left, %s raises the level',
  { tags: ['slow'] },
  async (_, raise) => {
    await using world = simWorld({ seed: 3 })
    const play = async () => {
      const first = await world.node('diary', { ...QUIET, groups: { compatibleWith: '0.9' } })
      const second = await world.node('diary', { ...QUIET, bootstrap: first.local.addresses })
      const [old, group] = [first, second].map((node) => join(node, true, { consensus: { minMembers: 2 } }))
      await group.when.online()
      await group.upgrade()
      await old.upgrade()
      expect(await hasTime(group)).toBe(false)
      await first.close()
      await sleep(world.clock, 60_000)
      expect(await hasTime(group)).toBe(false)
      await raise(group, world.clock)
      expect(await hasTime(group)).toBe(true)
    }
    await world.run(play, { within: '2h' })
  },
)

function warnings() {
  const lines = []
  const warn = (...words) => void lines.push(format(...words))
  return { ofTime: () => lines.filter((line) => line.includes('context.now')), logger: { debug() {}, info() {}, warn, error: warn } }
}

it('each member warns once of commands without a time, and names what holds the group back', () =>
  stage(4, async (scene) => {
    const [held, other] = [warnings(), warnings()]
    const first = await scene.node({ logger: held.logger, groups: { compatibleWith: '0.9' } })
    const second = await scene.node({ logger: other.logger })
    const [old] = [first, second].map((node) => join(node, true, { consensus: { minMembers: 2 } }))
    await Promise.all([first.ready(), second.ready()])
    expect([held.ofTime(), other.ofTime()]).toEqual([[], []])
    for (let i = 0; i < 3; i++) await old.execute(false)
    await scene.pass(1_000)
    expect(held.ofTime()).toEqual([expect.stringMatching(/this node has compatibleWith.*upgrade\(\)/)])
    expect(other.ofTime()).toEqual([expect.stringMatching(new RegExp(`the member ${first.local.id} .*upgrade\\(\\)`))])
  }))

it('the very first command of a lone member warns', () =>
  stage(5, async (scene) => {
    const { ofTime, logger } = warnings()
    await join(await scene.node({ logger, groups: { compatibleWith: '0.9' } })).execute(false)
    expect(ofTime()).toHaveLength(1)
  }))

it.each([1, 3])('a release that adds usesTime to %d members warns at a new command, and not in a replay', (replicas) =>
  stage(6, async (scene) => {
    const { ofTime, logger } = warnings()
    let nodes = []
    for (let i = 0; i < replicas; i++) {
      const storage = (id) => fileLog(`/data/${id}`, { disk: scene.world.disk(`disk ${i}`).mount() })
      nodes.push(await scene.node({ logger, replicas, groups: { storage } }))
    }
    const restart = async () => {
      await Promise.all(nodes.map((node) => node.close()))
      nodes = await Promise.all(nodes.map((node) => scene.world.restart(node)))
      return nodes.map((node) => join(node))[0]
    }
    await nodes.map((node) => join(node, false))[0].execute(true)

    const group = await restart()
    await Promise.all(nodes.map((node) => node.ready()))
    expect(ofTime()).toEqual([])
    await group.execute(true)
    await scene.pass(1_000)
    expect(ofTime()).toEqual(Array(replicas).fill(expect.stringMatching(/waits for an hour.*call upgrade\(\)/)))

    await group.upgrade()
    expect(await hasTime(await restart())).toBe(true)
    expect(ofTime()).toHaveLength(replicas)
  }),
)

it('the first command after a restart warns, although it was called before the member had caught up', () =>
  stage(7, async (scene) => {
    const { ofTime, logger } = warnings()
    const storage = (id) => fileLog(`/data/${id}`, { disk: scene.world.disk('disk').mount() })
    const node = await scene.node({ logger, groups: { storage } })
    await join(node, false).execute(true)
    await node.close()
    expect(await hasTime(join(await scene.world.restart(node)))).toBe(false)
    expect(ofTime()).toHaveLength(1)
  }))
