import { createTicket, silentLogger, sleep, uniqueId } from '@mosaik/core'
import { defineMap, fileLog, type MapWriter, type Network } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'
import type { Value } from '../typed.ts'
import { FAST } from './collections.ts'
import { createScene, type Scene } from './scene.ts'

const Stock = defineMap<string, number>('stock', undefined, FAST)
/** Time within which every node detects a crash, ms. */
const NOTICED_MS = 12_000

interface Replica {
  readonly network: Network
  readonly stock: MapWriter<string, number>
}

interface Shop extends Scene {
  readonly world: SimWorld
  /** The three replicas. ann is the leader. */
  readonly replicas: readonly [ann: Replica, bob: Replica, eve: Replica]
  /** Opens the collection, and resolves when the node votes. */
  open(network: Network, disk: string): Promise<Replica>
  doctor(): Promise<{ readonly complaints: readonly unknown[]; readonly events: readonly Value[]; readonly texts: readonly string[] }>
}

async function withShop(storage: 'memory' | 'disk', test: (shop: Shop) => Promise<void>): Promise<void> {
  await using world = simWorld({ seed: 1, lan: true })
  // A node that is given `silentLogger` itself would record no warnings.
  const scene = createScene((name, discovery) => world.node(name, { discovery, logger: { ...silentLogger } }))
  const open: Shop['open'] = async (network, name) => {
    const disk = world.disk(name).mount({ clock: network.discovery.endpoint.clock })
    const stock = network.collections.writer(Stock, storage === 'disk' ? { storage: fileLog('/log', { disk }) } : { quorum: 1 })
    await stock.when.online()
    await stock.group.members.until((all) => all.some(({ peerId, standing }) => peerId === network.local.id && standing === 'voter'))
    return { network, stock }
  }
  const doctor: Shop['doctor'] = async () => {
    const values: Value[] = []
    const hasFailed = await scene.mosaik('doctor', { onValue: (value) => void values.push(value) }).then(() => false, () => true) // prettier-ignore
    expect(hasFailed).toBe(values.some(({ verdict }) => verdict === 'problem'))
    const events = values.filter(({ check }) => check === 'timeline')
    const complaints = values.filter(({ verdict }) => verdict !== 'ok').map(({ text }) => text)
    return { complaints, events, texts: events.map(({ text }) => String(text)) }
  }
  const start = async (label: string): Promise<Replica> => {
    await sleep(world.clock, 1_000) // The timeline orders events to within a round trip.
    return open(await scene.node(label), label)
  }
  const run = async (): Promise<void> => {
    const replicas = [await start('ann'), await start('bob'), await start('eve')] as const
    await sleep(world.clock, 5_000)
    await test({ ...scene, world, replicas, open, doctor })
  }
  await world.run(run, { within: '20m' })
}

const START = ['ann joined', 'ann became leader of stock', 'bob joined', 'eve joined']

describe('the timeline', () => {
  it('has each event once and in order, whatever the clocks say, and no visits', () =>
    withShop('memory', async ({ world, replicas: [, bob, eve], node, mosaik, doctor }) => {
      expect(await doctor()).toMatchObject({ complaints: [], texts: START })
      world.stepClock(bob.network, 4_000)
      const before = world.clock.now()
      await mosaik('group stock transfer bob')
      const after = world.clock.now()
      world.crash(eve.network)
      await sleep(world.clock, NOTICED_MS)
      const dan = await node('dan')
      await sleep(world.clock, 1_000)
      await dan.close()
      world.stepClock(bob.network, -8_000)
      const { texts, events } = await doctor()
      expect(texts).toEqual([...START, 'bob became leader of stock', 'eve became unreachable (seen by ann, bob)', 'dan joined', 'dan left'])
      expect(events[4]).toMatchObject({ type: 'elected', nodes: [{ peerId: bob.network.local.id }], groups: [{ name: 'stock' }] })
      expect(events[4]?.['at']).toSatisfy((at: number) => before <= at && at <= after)
    }))

  it('has the fork and the merge of a partition', () =>
    withShop('memory', async ({ world, replicas: [ann, , eve], doctor }) => {
      const heal = world.partition([eve.network])
      await sleep(world.clock, NOTICED_MS)
      await eve.stock.insert('nuts', 1, { timeout: '1m' })
      for (const count of [1, 2]) await ann.stock.insert('bolts', count)
      heal()
      while (!ann.stock.has('nuts')) await sleep(world.clock, 500)
      await sleep(world.clock, 5_000)
      const { texts, complaints } = await doctor()
      expect(complaints).toEqual([])
      expect(texts.slice(START.length).toSorted()).toEqual([
        'ann, bob became reachable again (seen by eve)',
        'ann, bob became unreachable (seen by eve)',
        'eve became leader of stock',
        'eve became reachable again (seen by ann, bob)',
        'eve became unreachable (seen by ann, bob)',
        'stock forked: eve continued without a majority of the voters',
        'stock merged: eve moved to the lineage that continues',
      ])
    }))

  it('stays in a running top after its witnesses have left', () =>
    withShop('memory', async ({ replicas, background, node }) => {
      await using top = background('top')
      await top.next()
      await node('dan')
      for (const { network } of replicas) await network.close()
      let overview = await top.next()
      while ((overview['nodes'] as unknown[]).length > 1) overview = await top.next()
      expect((await top.next())['timeline']).toContainEqual(expect.objectContaining({ text: 'ann became leader of stock' }))
    }))
})

describe('doctor complains of a killed replica until it is replaced', () => {
  it.each([
    ['memory', 'under another name'],
    ['disk', 'under the same name'],
    ['disk', 'with the same identity'],
  ] as const)('with logs in %s, %s', (storage, how) =>
    withShop(storage, async ({ world, replicas: [, , eve], node, open, doctor }) => {
      world.crash(eve.network)
      world.disk('eve').cutPower()
      await sleep(world.clock, NOTICED_MS)
      expect((await doctor()).complaints).toContainEqual(expect.stringContaining('unreachable: eve'))
      if (how === 'with the same identity') await open(await world.restart(eve.network), 'eve')
      else await open(await node(how === 'under the same name' ? 'eve' : 'dan'), 'empty')
      await sleep(world.clock, NOTICED_MS)
      const { complaints, texts } = await doctor()
      expect(complaints).toEqual([])
      expect(texts.slice(START.length)).toEqual([
        expect.stringMatching(/^eve.* became unreachable \(seen by ann, bob\)$/),
        expect.stringMatching(/^(?:eve|dan).* joined$/),
      ])
    }),
  )
})

it('a logged wait for peers or a leader is a complaint only while it lasts', () =>
  withShop('disk', async ({ world, replicas: [ann, bob], node, open, doctor }) => {
    for (const { network } of [ann, bob]) world.crash(network)
    for (const name of ['ann', 'bob']) world.disk(name).cutPower()
    const dan = await node('dan') // ann and bob are among dan's bootstrap addresses.
    await sleep(world.clock, 2 * NOTICED_MS)
    expect(dan.discovery.endpoint.warnings?.()).toMatchObject([{ text: expect.stringContaining('bootstrap address') }])
    expect((await doctor()).complaints).toContainEqual(expect.stringContaining('stock waits'))
    await Promise.all([open(await world.restart(ann.network), 'ann'), open(await world.restart(bob.network), 'bob')])
    await sleep(world.clock, NOTICED_MS)
    expect((await doctor()).complaints).toEqual([])
  }))

it('right after recover, dead members are gone and not apart', () =>
  withShop('disk', async ({ world, replicas: [ann, bob], mosaik, doctor }) => {
    for (const { network } of [ann, bob]) world.crash(network)
    const [group] = await mosaik('group stock recover')
    expect(group?.['members']).toMatchObject([{ name: 'eve' }, { standing: 'gone' }, { standing: 'gone' }])
    expect(String(group?.['advice'])).not.toContain('firewall')
    expect((await doctor()).texts).toContain('stock forked: eve continued without a majority of the voters')
  }))

it('names expired tickets as the cause of a stopped database, and does not ask to start nodes that run', async () => {
  await using world = simWorld({ seed: 1, lan: true })
  const { node, mosaik } = createScene((name, discovery) => world.node(name, { discovery, replicas: 3, logger: { ...silentLogger } }))
  const run = async () => {
    const until = world.clock.now() + 20_000
    const requireTicket = { class: uniqueId('pass'), signature: uniqueId('pass'), validate: () => until }
    for (const label of ['ann', 'bob', 'eve']) {
      const network = await node(label)
      network.discovery.addTicket(createTicket('pass', 'ok'))
      network.database('vault', { requireTicket })
    }
    await sleep(world.clock, 70_000)
    const values = []
    await expect(mosaik('doctor', { onValue: (value) => void values.push(value) })).rejects.toMatchObject({ code: 'ERR_UNHEALTHY' })
    expect(values).toContainEqual(expect.objectContaining({ check: 'log', text: expect.stringContaining('needs a valid ticket') }))
    const [{ advice }] = await mosaik('group vault')
    expect(advice.join(' ')).toContain('the ticket expired')
    expect(advice.join(' ')).not.toMatch(/Start .* again|group \S+ recover/)
  }
  await world.run(run, { within: '5m' })
})
