import { format } from 'node:util'
import { generateJwtKey, issueJwt, jwtValidator } from '@mosaik/core/jwt'
import { defineFunction, defineLocks, defineMap, definePubSub, defineStream, fileLog, groupKey, secretKey } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { stage } from './support.ts'

const [OLD, NEW] = [generateJwtKey('HS256'), generateJwtKey('HS256')]
const policy = (...keys) => jwtValidator({ id: 'members', keys })
const Prices = defineMap('prices')
const Ticks = defineStream('ticks')
const Echo = defineFunction('echo')

function addTicket({ local, discovery }, key, { validIn = 0, expiresIn = 3_600_000 } = {}) {
  const now = discovery.endpoint.clock.now()
  discovery.addTicket(issueJwt({ key, peer: local.id, issuedAt: now, notBefore: now + validIn, expiresIn }))
}

function recorder() {
  const lines = []
  const note = (...words) => void lines.push(format(...words))
  return { lines, logger: { debug() {}, info: note, warn: note, error: note } }
}

/** Each use connects two nodes, and returns a function that says whether they are connected. */
const USES = {
  group: (nodes, requireTicket) => {
    const groups = nodes.map((node) => node.groups.join({ key: groupKey('key'), requireTicket }))
    return () => groups.every(({ bonds }) => bonds.value.length > 0)
  },
  client: (nodes, requireTicket) => {
    const maps = nodes.map((node, i) => node.database('shop', { requireTicket, client: i === 1 }).writer(Prices))
    return () => maps[1].isOnline
  },
  stream: ([a, b], requireTicket) => {
    const producer = a.streams.produce(Ticks, { requireTicket })
    b.streams.consume(Ticks, { requireTicket })
    return () => producer.consumers.length > 0
  },
  function: ([a, b], requireTicket) => {
    let hasRun = false
    a.functions.serve(Echo, () => (hasRun = true), { requireTicket })
    void b.functions
      .caller(Echo, { requireTicket })
      .call(1, { timeout: '20m' })
      .catch(() => {})
    return () => hasRun
  },
}

describe.each(Object.keys(USES))('a %s', (use) => {
  const times = [
    { validIn: 45_000, within: 6_000 },
    { validIn: 400_000, within: 60_000 },
  ]
  it.each([[0], [1], [0, 1]].flatMap((early) => times.map((time) => ({ early, ...time }))))(
    'connects when the tickets of sides $early become valid after $validIn ms',
    { tags: ['slow'] },
    ({ early, validIn, within }) =>
      stage(use, async (scene) => {
        const { lines, logger } = recorder()
        const nodes = await scene.nodes(2, { logger })
        for (const [i, node] of nodes.entries()) addTicket(node, OLD, { validIn: early.includes(i) ? validIn : 0 })
        const isConnected = USES[use](nodes, policy(OLD))
        await scene.pass(validIn - 2_000)
        expect(isConnected()).toBe(false)
        await scene.pass(2_000 + within)
        expect(isConnected()).toBe(true)
        expect(lines.filter((line) => line.includes('is not admitted')).length).toBeLessThan(5)
      }),
  )
})

async function members(scene, count, key, accepted, options = {}) {
  const started = []
  for (let i = 0; i < count; i++) {
    const { lines, logger } = recorder()
    const node = await scene.node({ logger })
    addTicket(node, key)
    const requireTicket = policy(...accepted)
    started.push({ node, lines, requireTicket, group: node.groups.join({ key: groupKey('key'), requireTicket, replicas: 3, ...options }) })
  }
  return started
}

describe('nodes that cannot join a running group', () => {
  it.each([
    ['they refuse it', OLD, [OLD, NEW], [NEW]],
    ['it refuses them', OLD, [OLD], [OLD, NEW]],
    ['both refuse', OLD, [OLD], [NEW]],
  ])('do not start it again if %s', { tags: ['slow'] }, (name, key, ofOld, ofNew) =>
    stage(name, async (scene) => {
      const old = await members(scene, 3, key, ofOld)
      await Promise.all(old.map(({ node }) => node.ready()))
      const { lineage } = old[0].group
      const fresh = await members(scene, 3, NEW, ofNew)
      await scene.pass(90_000)
      expect(fresh.map(({ group }) => group.lineage)).toEqual([undefined, undefined, undefined])
      const warning = fresh[0].lines.find((line) => line.includes('does not start the group'))
      for (const { node } of old) expect(warning).toContain(node.local.id)
      for (const { requireTicket } of [...old, ...fresh]) requireTicket.update({ keys: [OLD, NEW] })
      await Promise.all(fresh.map(({ node }) => node.ready()))
      expect(fresh.map(({ group }) => group.lineage)).toEqual([lineage, lineage, lineage])
    }),
  )

  it('delay a first start only while they are as many as the quorum', { tags: ['slow'] }, () =>
    stage('strangers', async (scene) => {
      const strangers = await members(scene, 2, NEW, [NEW], { replicas: 2 })
      await Promise.all(strangers.map(({ node }) => node.ready()))
      const own = await members(scene, 3, OLD, [OLD, NEW])
      await scene.pass(30_000)
      expect(own.some(({ node }) => node.isReady)).toBe(false)
      await strangers[1].node.close()
      await scene.pass(10_000)
      expect(own.every(({ node }) => node.isReady)).toBe(true)
    }),
  )

  it('do not make its leader hand over to a member that still admits them', { tags: ['slow'] }, () =>
    stage('withdrawn', async (scene) => {
      const voters = await members(scene, 3, NEW, [OLD, NEW])
      const [withdrawn] = await members(scene, 1, OLD, [OLD, NEW], { preference: 'observer' })
      await Promise.all([...voters, withdrawn].map(({ node }) => node.ready()))
      const leader = voters.find(({ group }) => group.isLeader)
      leader.requireTicket.update({ keys: [NEW] })
      await scene.pass(400_000)
      expect([leader.group.isLeader, withdrawn.group.leader]).toEqual([true, undefined])
    }),
  )
})

describe('a first start beside a refused node', () => {
  const guarded = () => defineMap('prices', undefined, { requireTicket: policy(OLD) })
  const TICKETS = {
    missing: () => {},
    expired: (node) => addTicket(node, OLD, { expiresIn: 1_000 }),
    wrong: (node) => addTicket(node, NEW),
  }

  it.each(
    Object.keys(TICKETS).flatMap((ticket) => [
      [ticket, 'reader', 0],
      [ticket, 'writer', 0],
      [ticket, 'writer', 60_000],
    ]),
  )('takes no longer if the ticket is %s, for a %s that is %i ms early', { tags: ['slow'] }, (ticket, role, lead) =>
    stage(ticket, async (scene) => {
      const [stranger, ...own] = await scene.nodes(3, { logger: false })
      TICKETS[ticket](stranger)
      for (const node of own) addTicket(node, OLD)
      await scene.pass(10_000)
      const outside = stranger.collections[role](guarded())
      if (lead > 0) await Promise.all([outside.set('own', 1), scene.pass(lead)])
      const timeOf = async (definition) => {
        const began = scene.world.now
        await Promise.all(own.map((node) => node.collections.writer(definition).set('tea', 3)))
        return scene.world.now - began
      }
      const control = defineMap('control', undefined, { requireTicket: policy(OLD) })
      expect(await timeOf(guarded())).toBeLessThan((await timeOf(control)) + 100)
      await scene.pass(10_000)
      expect(outside.has('tea')).toBe(false)
    }),
  )

  it.each([
    { ticket: 'never', restarts: false, starts: true },
    { ticket: 'never', restarts: true, starts: false }, // its store cannot tell
    { ticket: 'before', restarts: true, starts: false },
    { ticket: 'before', restarts: false, starts: false },
    { ticket: 'after', restarts: false, starts: false },
    { ticket: 'after', restarts: true, starts: false },
  ])('waits only for a founder that has had a ticket: %j', { tags: ['slow'] }, ({ ticket, restarts, starts }) =>
    stage(ticket, async (scene) => {
      const fresh = await scene.node({ logger: false })
      addTicket(fresh, OLD)
      const storage = (id) => fileLog(`/data/${id}`, { disk: scene.world.disk('founder').mount() })
      const start = () => scene.node({ logger: false, secretKey: secretKey('identity of the founder'), groups: { storage } })
      const founder = await start()
      if (ticket === 'before') addTicket(founder, OLD, { expiresIn: 20_000 })
      await founder.collections.writer(guarded()).set('tea', 3)
      if (ticket === 'after') addTicket(founder, OLD, { expiresIn: 20_000 })
      if (restarts) {
        await founder.close()
        const restarted = await start()
        expect(await restarted.collections.writer(guarded()).fetch('tea')).toBe(3)
      }
      await scene.pass(30_000)
      const map = fresh.collections.writer(guarded())
      await scene.pass(30_000)
      expect(map.isOnline).toBe(starts)
    }),
  )

  it.each([false, true])('waits for a founder that has restarted without a command only once it has one: %s', (writes) =>
    stage('restarted', async (scene) => {
      const { lines, logger } = recorder()
      const fresh = await scene.node({ logger })
      addTicket(fresh, OLD)
      const storage = (id) => fileLog(`/data/${id}`, { disk: scene.world.disk('founder').mount() })
      const founder = await scene.node({ logger: false, secretKey: secretKey('identity of the founder'), groups: { storage } })
      await founder.collections.writer(guarded()).when.online()
      addTicket(founder, OLD)
      await scene.pass(1_000)
      scene.world.crash(founder)
      scene.world.disk('founder').killAll()
      const restarted = await scene.world.restart(founder)
      const old = restarted.collections.writer(guarded())
      if (writes) await old.set('tea', 3)
      await scene.pass(30_000)
      const map = fresh.collections.writer(guarded())
      await scene.pass(30_000)
      expect(map.isOnline).toBe(!writes)
      expect(lines.some((line) => line.includes('does not start the group') && line.includes(restarted.local.id))).toBe(writes)
    }),
  )
})

describe.each([{}, { where: { kind: 'even' } }])('a consumer with %j', (options) => {
  it.each([0, 1])('counts the items that it has missed while the ticket of side %i had lapsed', (side) =>
    stage('lapse', async (scene) => {
      const nodes = await scene.nodes(3, { logger: false })
      for (const [i, node] of nodes.entries()) addTicket(node, OLD, i === side ? { expiresIn: 5_000 } : {})
      scene.world.clock.after(8_000, () => addTicket(nodes[side], OLD))
      const producer = nodes[0].streams.produce(Ticks, { requireTicket: policy(OLD), lagging: 'wait' })
      const consumer = nodes[1].streams.consume(Ticks, { requireTicket: policy(OLD), ...options })
      void Array.fromAsync(consumer)
      nodes[2].streams.consume(Ticks)
      await producer.when.subscribed({ minimumOf: 2 })
      for (let i = 0; i < 120; i++, await scene.pass(100)) await producer.send({ kind: i % 2 === 0 ? 'even' : 'odd' })
      const { datums, dropped } = consumer.stats
      expect(dropped).toBeGreaterThan(10)
      expect(datums + dropped).toBe('where' in options ? 60 : 120)
    }),
  )
})

it('pubSub refuses every option that would keep peers out', () =>
  stage('pubsub', async (scene) => {
    const { streams } = await scene.node()
    const requireTicket = policy(OLD)
    const refusal = expect.objectContaining({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining('use a stream or a Topic') })
    for (const rules of [
      { requireTicket },
      { require: () => true },
      { secret: 'x' },
      { requireTickets: 1 },
      { producer: { requireTicket } },
    ]) {
      expect(() => definePubSub('a', undefined, rules)).toThrow(refusal)
      expect(() => streams.pubSub(definePubSub('b'), rules)).toThrow(refusal)
      expect(() => streams.pubSub(definePubSub('b')).subscribe('>', () => {}, rules)).toThrow(refusal)
    }
    expect(() => streams.pubSub({ name: 'c', stream: defineStream('c', undefined, { requireTicket }) })).toThrow(refusal)
    expect(() => streams.pubSub(definePubSub('open'), { requireTicket: undefined })).not.toThrow()
  }))

it('defineLocks refuses a guard in the place where defineMap takes it', () => {
  for (const guard of [{ secret: 'x' }, { requireTicket: policy(OLD) }]) {
    expect(() => defineLocks('l', {}, guard)).toThrow('would keep nobody out; locks have no types')
    expect(() => defineLocks('l', guard)).not.toThrow()
  }
})

it('an unknown option that would keep peers out is refused, also with one typo', () =>
  stage('guards', async (scene) => {
    const node = await scene.node()
    const refusal = expect.objectContaining({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining('would keep nobody out') })
    const Cards = defineStream('cards')
    for (const name of ['secret', 'secrets', 'secert', 'required', 'requireticket', 'require_ticket', 'requrieTicket'])
      expect(() => node.streams.produce(Cards, { [name]: 'x' }), name).toThrow(refusal)
    expect(node.streams.producer(Cards)).toBeUndefined()
    node.database('shop')
    expect(() => node.database('shop', { secrt: 'x' })).toThrow(refusal)
    expect(() => node.streams.produce(Cards, { section: 'x', secret: undefined })).not.toThrow()
  }))
