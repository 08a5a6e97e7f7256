import { format } from 'node:util'
import { createMetrics, type Metrics, silentLogger, sleep } from '@mosaik/core'
import { defineFunction, definePubSub, defineStream, groupKey, type Network } from '@mosaik/node'
import { type SimNodeOptions, simWorld, type SimWorld } from '@mosaik/node/testing'
import { describe, expect, it, vi } from 'vitest'
import { metric } from './support.ts'

const Orders = defineStream<string>('orders')
const Double = defineFunction<number, number>('double')
const machine = () => ({ name: 'none', apply: () => 0, query: () => 0, snapshot: () => 0, install: () => {} })

interface Market {
  readonly world: SimWorld
  start(options?: SimNodeOptions): Promise<Network>
  pass(seconds: number): Promise<void>
  /** Returns a node's warnings about peers that it cannot connect to. */
  warningsOf(node: Network): string[]
  /** Returns the value of a node's gauge of such peers. */
  countOf(node: Network): number
}

/** Runs a test in a network whose bootstrap node every node reaches. */
async function inMarket(test: (market: Market) => Promise<void>): Promise<void> {
  await using world = simWorld({ seed: 1, traceLines: 0 })
  const observed = new Map<string, { lines: string[]; metrics: Metrics }>()
  const bootstrap: string[] = []
  const start: Market['start'] = async (options) => {
    const lines: string[] = []
    const metrics = createMetrics()
    const logger = { ...silentLogger, warn: (...args) => void lines.push(format(...args)), forComponent: undefined }
    const node = await world.node('market', { bootstrap: [...bootstrap], logger, metrics, ...options })
    observed.set(node.local.id, { lines, metrics })
    return node
  }
  await world.run(async () => {
    bootstrap.push(...(await start()).local.addresses)
    await test({
      world,
      start,
      pass: (seconds) => sleep(world.clock, seconds * 1_000),
      warningsOf: ({ local }) => observed.get(local.id)!.lines.filter((line) => line.includes('running peer')),
      countOf: ({ local }) => metric(observed.get(local.id)!.metrics, 'mosaik_discovery_peers_undialable') ?? 0,
    })
  })
}

/** Makes every dial from one node to another fail, as a NAT in front of `to` does. */
function forbidDials(from: Network, to: Network): void {
  const { endpoint } = from.discovery
  for (const method of ['connect', 'open'] as const) {
    const original = endpoint[method].bind(endpoint)
    vi.spyOn(endpoint, method).mockImplementation((target, ...rest) =>
      target.includes(to.local.id) && !endpoint.connections.value.has(to.local.id)
        ? Promise.reject(new Error('no route'))
        : original(target, ...rest),
    )
  }
}

const NEEDS: Record<string, (needy: Network, peer: Network) => unknown> = {
  producer: (needy, peer) => [peer.streams.produce(Orders), needy.streams.consume(Orders)],
  publisher: (needy, peer) => [needy, peer].map(({ streams }) => streams.pubSub(definePubSub('news'))),
  handler(needy, peer) {
    peer.functions.serve(Double, (n) => 2 * n)
    needy.functions
      .caller(Double)
      .call(1)
      .catch(() => {})
  },
}

describe('a node that cannot connect to a live peer', () => {
  it.each(Object.keys(NEEDS))('warns once of a %s, and counts it until they connect', { tags: ['slow'] }, (need) =>
    inMarket(async ({ world, start, pass, warningsOf, countOf }) => {
      const [needy, peer] = [await start(), await start()]
      const heal = world.partition(needy, peer)
      await pass(20)
      NEEDS[need]!(needy, peer)
      await pass(29)
      expect(warningsOf(needy)).toEqual([])
      await pass(21)
      expect(warningsOf(needy)).toHaveLength(1)
      for (const part of [peer.local.id, ...peer.local.addresses, 'open the port', 'dial this node', '`relay`'])
        expect(warningsOf(needy)[0]).toContain(part)
      await pass(400) // a consumer has given up by now
      expect([warningsOf(needy).length, countOf(needy)]).toEqual([1, 1])
      heal()
      await pass(40)
      expect(needy.discovery.endpoint.connections.value).toContain(peer.local.id)
      expect(countOf(needy)).toBe(0)
    }),
  )

  it('warns of a voter, although both reach the leader', { tags: ['slow'] }, () =>
    inMarket(async ({ world, start, pass, warningsOf }) => {
      const nodes = [await start(), await start(), await start()]
      const groups = nodes.map(({ groups }) => groups.join({ key: groupKey('x'), machine: machine(), replicas: 3 }))
      await Promise.all(nodes.map((node) => node.ready()))
      await pass(5)
      const [one, other] = nodes.filter((_, i) => !groups[i]!.isLeader)
      world.partition(one!, other!)
      await pass(70)
      expect(warningsOf(one!)).toEqual([expect.stringMatching(`${other!.local.id}.*voters`)])
      expect(warningsOf(nodes.find((_, i) => groups[i]!.isLeader)!)).toEqual([])
    }),
  )

  it('names ten peers, and counts all', { tags: ['slow'] }, () =>
    inMarket(async ({ world, start, pass, warningsOf, countOf }) => {
      const needy = await start()
      const peers: Network[] = []
      for (let i = 0; i < 14; i++) peers.push(await start())
      world.partition(needy, peers)
      await pass(20)
      for (const peer of peers) peer.streams.produce(Orders)
      needy.streams.consume(Orders)
      await pass(150)
      expect([warningsOf(needy).length, countOf(needy)]).toEqual([11, 14])
      expect(warningsOf(needy).at(-1)).toContain('more than 10')
    }),
  )
})

describe('a node does not warn', () => {
  it.each(['crash', 'pause'] as const)('after the %s of a producer', (fault) =>
    inMarket(async ({ world, start, pass, warningsOf }) => {
      const [needy, peer] = [await start(), await start()]
      NEEDS['producer']!(needy, peer)
      await pass(5)
      world[fault](peer)
      await pass(100)
      if (fault === 'crash') (await world.restart(peer)).streams.produce(Orders)
      else world.resume(peer)
      await pass(60)
      expect(warningsOf(needy)).toEqual([])
    }),
  )

  it.each(['producer', 'consumer'])('if the %s refuses the other', (side) =>
    inMarket(async ({ world, start, pass, warningsOf }) => {
      const [needy, peer] = [await start(), await start()]
      peer.streams.produce(Orders, { require: () => side !== 'producer' })
      needy.streams.consume(Orders, { require: () => side !== 'consumer' })
      await pass(5)
      world.partition(needy, peer)
      await pass(100)
      expect(warningsOf(needy)).toEqual([])
    }),
  )

  it('of one of two handlers, or after the consumer has closed', { tags: ['slow'] }, () =>
    inMarket(async ({ world, start, pass, warningsOf }) => {
      const [needy, far, near] = [await start(), await start(), await start()]
      world.partition(needy, far)
      await pass(20)
      far.streams.produce(Orders)
      const consumer = needy.streams.consume(Orders)
      for (const { functions } of [far, near]) functions.serve(Double, (n) => 2 * n)
      const double = needy.functions.caller(Double)
      for (let second = 0; second < 100; second++) {
        expect(await double.call(1)).toBe(2)
        if (second === 15) await consumer.close()
        await pass(1)
      }
      expect(warningsOf(needy)).toEqual([])
    }),
  )
})

/** Starts a network that is too large for all nodes to be neighbours. Returns two nodes without a connection. */
async function strangers({ start, pass }: Market, options?: SimNodeOptions): Promise<[Network, Network]> {
  const nodes: Network[] = []
  for (let i = 0; i < 24; i++) nodes.push(await start(options))
  await pass(60)
  const [first, ...others] = nodes as [Network, ...Network[]]
  return [first, others.find(({ local }) => !first.discovery.endpoint.connections.value.has(local.id))!]
}

it('a producer dials the consumer that cannot dial it, although they are not neighbours', { tags: ['slow'] }, () =>
  inMarket(async (market) => {
    const { pass, warningsOf } = market
    const [needy, peer] = await strangers(market)
    forbidDials(needy, peer)
    const producer = peer.streams.produce(Orders)
    const consumer = needy.streams.consume(Orders)
    await pass(25)
    expect(producer.trySend('tea')).toEqual({ ok: true })
    expect(await consumer.receive()).toBe('tea')
    await pass(60)
    expect([warningsOf(needy), needy.discovery.me.askedToDial, producer.consumers.length]).toEqual([[], undefined, 1])
  }),
)

it('a node warns of a peer only when that has renewed its entry', { tags: ['slow'] }, () =>
  inMarket(async (market) => {
    const { world, pass, warningsOf } = market
    const [needy, peer] = await strangers(market, { discovery: { announceInterval: '40s', announceJitter: 0, purgeAfter: '10m' } })
    world.partition(needy, peer)
    NEEDS['producer']!(needy, peer)
    await pass(1)
    const { updatedAt } = peer.discovery.me
    await pass(60)
    expect([peer.discovery.me.updatedAt, warningsOf(needy)]).toEqual([updatedAt, []])
    await pass(300)
    expect(warningsOf(needy)).toHaveLength(1)
  }),
)
