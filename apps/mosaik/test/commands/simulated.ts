/** The main test case of each command that can run in the simulated world. */
import { sleep } from '@mosaik/core'
import { defineFunction, defineMap, defineStream, fileLog, groupKey, type MapWriter, type Network, readKeyOf } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { openSql, type SqlClient } from '@mosaik/sqlite'
import { expect } from 'vitest'
import { readContexts } from '../../src/contexts.ts'
import { FAST, opened, type Sample, SAMPLES } from './collections.ts'
import { COORDINATION } from './coordination.ts'
import { createScene, type Scene } from './scene.ts'

export type Case = (scene: Scene, world: SimWorld) => Promise<void>

export const Ticks = defineStream<number>('ticks')
const Double = defineFunction<number, number>('double')
const Stock = defineMap<string, number>('stock', undefined, FAST)

/** Runs a case in a world of its own. */
export async function simulate(test: Case): Promise<void> {
  await using world = simWorld({ seed: 1, lan: true, bandwidth: 1_000_000 })
  const scene = createScene((name, discovery) => world.node(name, { discovery }))
  await world.run(() => test(scene, world), { within: '2m' })
}

interface Voter {
  readonly network: Network
  readonly stock: MapWriter<string, number>
}

/** Starts three voters of one collection, each with its log on a disk. */
export async function voters({ node }: Scene, world: SimWorld): Promise<readonly [Voter, Voter, Voter]> {
  const voter = async (label: string): Promise<Voter> => {
    const network = await node(label)
    const disk = world.disk(label).mount({ clock: network.discovery.endpoint.clock })
    const stock = network.collections.writer(Stock, { storage: fileLog('/log', { disk }) })
    await stock.when.online()
    return { network, stock }
  }
  const all = [await voter('ann'), await voter('bob'), await voter('eve')] as const
  while (all[0].stock.group.status().members.filter(({ standing }) => standing === 'voter').length < 3) await sleep(world.clock, 100)
  await all[0].stock.insert('bolts', 1)
  return all
}

/** Starts a database with the key `sesame`, and one row in its table `t`. */
export async function sqlMember({ node }: Scene, world: SimWorld): Promise<SqlClient> {
  const network = await node('ann')
  const storage = fileLog('/log', { disk: world.disk('ann').mount({ clock: network.discovery.endpoint.clock }) })
  const client = openSql(network, { key: groupKey('sesame'), storage, replicas: 1 })
  await client.executeMultiple('CREATE TABLE t (v UNIQUE); INSERT INTO t VALUES (1)')
  return client
}

function collectionCases(command: string, sample: Sample): Readonly<Record<string, Case>> {
  return {
    async [`${command} get`]({ node, mosaik }) {
      await opened(sample, await node('ann'), 'full')
      expect(await mosaik([command, 'it', 'get', ...sample.key])).toEqual(['v'])
    },
    async [`${command} set`]({ node, mosaik }) {
      const { content } = await opened(sample, await node('ann'), 'empty')
      await mosaik([command, 'it', 'set', ...sample.words])
      expect(content()).toEqual(sample.full)
    },
    async [`${command} delete`]({ node, mosaik }) {
      const { content } = await opened(sample, await node('ann'), 'full')
      const deleted = mosaik([command, 'it', 'delete', ...sample.key])
      if (command === 'once') await expect(deleted).rejects.toThrow('cannot be deleted')
      else expect(await deleted).toEqual([{ deleted: 1 }])
      expect(content()).toEqual(command === 'once' ? sample.full : sample.empty)
    },
    ...(command !== 'once' && {
      async [`${command} clear`]({ node, mosaik }: Scene) {
        const { content } = await opened(sample, await node('ann'), 'full')
        expect(await mosaik([command, 'it', 'clear'])).toEqual([{ deleted: 1 }])
        expect(content()).toEqual(sample.empty)
      },
    }),
    async [`${command} ls`]({ node, mosaik }) {
      await opened(sample, await node('ann'), 'full')
      expect(await mosaik([command, 'it', 'ls'])).toEqual([sample.entry])
    },
    async [`${command} watch`]({ node, background }, world) {
      const { fill } = await opened(sample, await node('ann'), 'empty')
      await using watch = background(`${command} it watch`)
      await sleep(world.clock, 2_000)
      await fill()
      expect(await watch.next()).toMatchObject({ value: 'v' })
    },
  }
}

export const SIMULATED: Readonly<Record<string, Case>> = {
  ...Object.fromEntries(Object.entries(SAMPLES).flatMap(([command, sample]) => Object.entries(collectionCases(command, sample)))),
  ...COORDINATION,

  async sql(scene, world) {
    await sqlMember(scene, world)
    expect(await scene.mosaik(['sql', 'SELECT * FROM t', '--group-secret', 'sesame'])).toEqual([{ v: 1 }])
  },

  async 'read-key'({ mosaik }) {
    expect(await mosaik('read-key --group-secret sesame')).toEqual([{ readKey: readKeyOf(groupKey('sesame')) }])
    expect(await mosaik('read-key shop --collection-secret sesame')).toEqual([{ readKey: readKeyOf('shop', 'sesame') }])
    await expect(mosaik('read-key shop --group-secret sesame')).rejects.toThrow('leave out the name')
    await expect(mosaik('read-key --collection-secret sesame')).rejects.toThrow('pass its name')
  },

  async 'map ttl'({ node, mosaik }, world) {
    await (await node('ann')).collections.writer(Stock).insert('123e4567', 1)
    await mosaik('map stock set nuts 2 --ttl 1m')
    await sleep(world.clock, 20_000)
    expect(await mosaik('map stock ttl nuts')).toEqual([{ ttl: expect.closeTo(40_000, -4) }])
    expect(await mosaik('map stock ttl 123e4567')).toEqual([{ ttl: null }])
    await expect(mosaik('map stock ttl nut')).rejects.toThrow('did you mean "nuts"')
  },
  async 'map expire'({ node, mosaik }) {
    const stock = (await node('ann')).collections.writer(Stock)
    await stock.insert('bolts', 1)
    await mosaik('map stock expire bolts 1m')
    expect(stock.ttlOf('bolts')).toBeCloseTo(60_000, -4)
    await mosaik('map stock expire bolts never')
    expect([stock.get('bolts'), stock.ttlOf('bolts')]).toEqual([1, undefined])
    await expect(mosaik('map stock expire bolts 60')).rejects.toThrow('with its unit')
    await expect(mosaik('map stock expire nuts 1m')).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' })
  },

  async 'ls nodes'({ node, mosaik }) {
    const [ann, bob] = [await node('ann'), await node('bob')]
    expect(await mosaik('ls')).toMatchObject([
      { name: 'ann', peerId: ann.local.id, status: 'up' },
      { name: 'bob', peerId: bob.local.id, status: 'up' },
    ])
  },
  async 'ls streams'({ node, mosaik }) {
    const [ann, bob] = [await node('ann'), await node('bob')]
    bob.streams.consume(Ticks)
    await ann.streams.produce(Ticks).send(1)
    const ends = { producers: [{ name: 'ann' }], consumers: [{ name: 'bob' }] }
    expect(await mosaik('ls streams')).toMatchObject([{ name: 'ticks', ...ends, total: { items: 1 } }])
  },
  async 'ls functions'({ node, mosaik }, world) {
    const [ann, bob] = [await node('ann'), await node('bob')]
    ann.functions.serve(Double, (n) => 2 * n)
    const double = bob.functions.caller(Double)
    await double.call(1)
    let isListed = false
    const listing = mosaik('ls functions').finally(() => (isListed = true))
    while (!isListed) await Promise.all([double.call(1), sleep(world.clock, 50)])
    const ends = { handlers: [{ name: 'ann' }], callers: [{ name: 'bob' }], edges: [{ from: bob.local.id, to: ann.local.id }] }
    const figures = { rate: { calls: expect.closeTo(20, -1), failed: 0 }, latency: { p50: expect.any(Number) } }
    expect(await listing).toMatchObject([{ name: 'double', ...ends, ...figures }])
  },
  async 'ls groups'(scene, world) {
    const [{ stock }] = await voters(scene, world)
    expect(await scene.mosaik('ls groups')).toMatchObject([{ name: 'stock', leader: stock.group.leader, mayLose: 1 }])
  },
  async 'ls collections'({ node, mosaik }) {
    await (await node('ann')).collections.writer(Stock).insert('bolts', 1)
    expect(await mosaik('ls collections')).toMatchObject([{ name: 'stock', kind: 'map', size: 1 }])
  },
  async 'ls databases'({ node, mosaik }) {
    await (await node('ann')).database('shop').writer(defineMap('orders')).insert('bolts', 1)
    expect(await mosaik('ls databases')).toMatchObject([{ name: 'shop', size: 1, replicas: [{ name: 'ann' }] }])
  },

  async 'group show'(scene, world) {
    const [, , eve] = await voters(scene, world)
    world.vanish(eve.network)
    await sleep(world.clock, 10_000)
    const advice = expect.arrayContaining([expect.stringContaining('Start eve again')])
    expect(await scene.mosaik('group stock')).toMatchObject([{ health: 'at-risk', mayLose: 0, voters: { up: 2 }, advice }])
  },
  async 'group transfer'(scene, world) {
    const [ann, , eve] = await voters(scene, world)
    expect(ann.stock.group.leader).not.toBe(eve.network.local.id)
    expect(await scene.mosaik('group stock transfer eve')).toMatchObject([{ leader: eve.network.local.id }])
    expect(eve.stock.group.isLeader).toBe(true)
  },
  async 'group recover'(scene, world) {
    const [ann, bob, eve] = await voters(scene, world)
    for (const { network } of [ann, bob]) world.vanish(network)
    await expect(eve.stock.insert('nuts', 2, { timeout: '30s' })).rejects.toThrow('no recovery')
    expect(await scene.mosaik('group stock recover')).toMatchObject([{ leader: eve.network.local.id }])
    await eve.stock.insert('nuts', 3)
    expect(Object.fromEntries(eve.stock)).toEqual({ bolts: 1, nuts: 3 })
  },
  async 'group upgrade'({ node, mosaik }, world) {
    const join = async (label: string, rulesVersion: number) => {
      const machine = { name: 'ledger', rulesVersion, apply() {}, query() {}, snapshot: () => 0, install() {} }
      const group = (await node(label)).groups.join({ key: groupKey('sesame'), machine })
      await group.when.online()
      return group
    }
    const [ann, bob] = [await join('ann', 0), await join('bob', 1), await join('eve', 1)]
    await sleep(world.clock, 5_000)
    const members = [0, 1, 1].map((rulesVersion) => ({ rulesVersion }))
    expect(await mosaik('group ledger')).toMatchObject([{ rulesVersion: 0, members }])
    await expect(mosaik('group ledger upgrade')).rejects.toThrow('--group-secret')
    await expect(mosaik('group ledger upgrade --group-secret sesame')).rejects.toThrow('waits for the member ann')
    await ann.close()
    await sleep(world.clock, 20_000)
    expect(bob.rulesVersion, 'a command that has failed leaves no upgrade pending').toBe(0)
    expect(await mosaik('group ledger upgrade --group-secret sesame')).toMatchObject([{ rulesVersion: 1 }])
    expect(bob.status().rulesVersion).toBe(1)
  },

  async pub({ node, mosaik }) {
    const ticks = (await node('ann')).streams.consume(Ticks)
    expect(await mosaik('pub ticks 1 2')).toMatchObject([{ sent: 2, consumers: 1 }])
    expect([await ticks.receive(), await ticks.receive()]).toEqual([1, 2])
  },
  async sub({ node, mosaik }) {
    const ticks = (await node('ann')).streams.produce(Ticks)
    const [received] = await Promise.all([mosaik('sub ticks --count 2 --take'), ticks.send(1).then(() => ticks.send(2))])
    expect(received).toEqual([1, 2])
  },
  async call({ node, mosaik }) {
    const ann = await node('ann')
    ann.functions.serve(Double, (n) => 2 * n)
    expect(await mosaik('call double 21')).toEqual([42])
  },

  async doctor(scene, world) {
    const [ann, bob] = await voters(scene, world)
    await scene.mosaik('doctor')
    for (const { network } of [ann, bob]) world.vanish(network)
    await sleep(world.clock, 10_000)
    const findings: unknown[] = []
    await expect(scene.mosaik('doctor', { onValue: (each) => void findings.push(each) })).rejects.toMatchObject({ code: 'ERR_UNHEALTHY' })
    expect(findings).toContainEqual(expect.objectContaining({ verdict: 'problem', text: expect.stringContaining('stock') }))
  },
  async top({ node, background }) {
    await node('ann')
    await using top = background('top')
    expect(await top.next()).toMatchObject({ nodes: [{ name: 'ann' }] })
    await node('bob')
    let overview = await top.next()
    while ((overview['nodes'] as unknown[]).length < 2) overview = await top.next()
    expect(overview).toMatchObject({ nodes: [{ name: 'ann' }, { name: 'bob' }] })
  },

  async 'bench stream'({ node, mosaik, background }, world) {
    const ann = await node('ann')
    await using _beacon = background('beacon')
    await ann.discovery.catalog.until(({ size }) => size === 1)
    await sleep(world.clock, 1_000)
    const [speed] = await mosaik('bench stream --seconds 1')
    expect(speed).toMatchObject({ consumers: 1, rtts: [expect.any(Number)] })
    expect(speed?.['items']).toBeGreaterThan(0)
  },
  async 'bench write'({ node, mosaik }) {
    const stock = (await node('ann')).collections.writer(Stock)
    const { version } = await stock.insert('bolts', 1)
    const [speed] = await mosaik('bench write stock --seconds 1')
    expect(speed?.['perSecond']).toBeGreaterThan(0)
    expect(stock.version.index).toBeGreaterThan(version.index + 2)
    expect([...stock]).toEqual([['bolts', 1]])
  },
  async dht({ mosaik }, world) {
    const other = await world.node('another network')
    const values = await mosaik(['dht', 'another network'])
    expect(values).toContainEqual({ place: 'network', key: other.id })
    expect(values).toContainEqual({ addresses: other.local.addresses, state: 'answers' })
  },
  async beacon({ node, background }, world) {
    const ann = await node('ann')
    await using _beacon = background('beacon')
    const [beacon] = await ann.discovery.catalog.until(({ size }) => size === 1)
    expect(beacon?.hasTag('beacon')).toBe(true)
    const bob = await world.node('shop', { discovery: { bootstrap: beacon?.addresses ?? [] } })
    await bob.discovery.catalog.until((catalog) => catalog.has(ann.local.id))
  },
  async serve({ node, background }, world) {
    const ann = await node('ann')
    await using _serve = background('serve shop audit')
    const stock = ann.database('shop', { client: true }).writer(defineMap('stock'))
    await stock.insert('bolts', 7, { ttl: '1s' })
    await ann.database('audit', { client: true }).ready()
    await sleep(world.clock, 3_000)
    expect(await ann.database('shop').fetchList()).toMatchObject([{ name: 'stock', entries: 0 }])
  },

  async 'context save'({ mosaik }) {
    await mosaik('context save prod --secret sesame')
    expect(readContexts()).toMatchObject({ current: 'prod', contexts: { prod: { MOSAIK_NETWORK_ID: 'shop', MOSAIK_SECRET: 'sesame' } } })
  },
  async 'context use'({ mosaik }) {
    for (const command of ['context save prod', 'context save test', 'context use prod']) await mosaik(command)
    expect(readContexts().current).toBe('prod')
  },
  async 'context delete'({ mosaik }) {
    for (const command of ['context save prod', 'context save test', 'context delete test']) await mosaik(command)
    expect(readContexts()).toEqual({ current: undefined, contexts: { prod: expect.anything() } })
  },
  async 'context ls'({ mosaik }) {
    await mosaik('context save prod --secret sesame')
    const variables = { MOSAIK_NETWORK_ID: 'shop', MOSAIK_ZERO_CONFIG: 'machine' }
    expect(await mosaik('context ls')).toEqual([{ name: 'prod', isCurrent: true, variables, hasSecret: true }])
  },
}
