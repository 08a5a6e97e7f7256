import { format } from 'node:util'
import {
  createMetrics,
  createTicket,
  type Metrics,
  MosaikError,
  type PeerId,
  silentLogger,
  sleep,
  uniqueId,
  type WatchSource,
} from '@mosaik/core'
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
  warningsOf(node: Network, text?: string): string[]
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
  const play = async (): Promise<void> => {
    bootstrap.push(...(await start()).local.addresses)
    await test({
      world,
      start,
      pass: (seconds) => sleep(world.clock, seconds * 1_000),
      warningsOf: ({ local }, text = 'running peer') => observed.get(local.id)!.lines.filter((line) => line.includes(text)),
      countOf: ({ local }) => metric(observed.get(local.id)!.metrics, 'mosaik_discovery_peers_undialable') ?? 0,
    })
  }
  await world.run(play, { within: '20m' })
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

/** Makes dials from one node to others hang until they are aborted or time out. Returns the start and end of each. */
function dropDials({ world }: Market, from: Network, to: readonly Network[]): { start: number; end: number }[] {
  const { endpoint } = from.discovery
  const connect = endpoint.connect.bind(endpoint)
  const dials: { start: number; end: number }[] = []
  vi.spyOn(endpoint, 'connect').mockImplementation(async (target, options) => {
    if (!to.some(({ local }) => local.id === target) || endpoint.connections.value.has(target as PeerId)) return connect(target, options)
    const dial = { start: world.now, end: world.now + 5_000 }
    dials.push(dial)
    options?.signal?.addEventListener('abort', () => (dial.end = Math.min(dial.end, world.now)))
    await sleep(world.clock, 5_000, options)
    throw new Error('no answer')
  })
  return dials
}

describe('a new producer that cannot be dialled', { tags: ['slow'] }, () => {
  /** Returns a node and consumers without a connection to it. It can dial only the last one. */
  async function amongFirewalls(market: Market, count: number, addressesEach = 1) {
    const nodes: Network[] = []
    for (let i = 0; i < count + 20; i++) nodes.push(await market.start())
    await market.pass(60)
    const node = nodes.pop()!
    const { endpoint, catalog } = node.discovery
    const apart = [...catalog.value]
      .flatMap(({ peerId }) => nodes.filter(({ local }) => local.id === peerId && !endpoint.connections.value.has(peerId)))
      .slice(0, count)
    for (const other of apart) {
      const { addressesWatch } = other.discovery.endpoint
      const more = Array.from({ length: addressesEach - 1 }, (_, i) => `/ip4/10.99.0.${i + 1}/udp/1/quic-v1/p2p/${other.local.id}`)
      ;(addressesWatch as WatchSource<readonly string[]>).set([...addressesWatch.value, ...more])
      forbidDials(other, node)
    }
    const consumers = apart.map(({ streams }) => streams.consume(Orders))
    await market.pass(2)
    return { node, consumers, dials: dropDials(market, node, apart.slice(0, -1)) }
  }

  it('reaches a consumer behind 19 that it cannot dial, and names those when it closes', () =>
    inMarket(async (market) => {
      const { node, consumers } = await amongFirewalls(market, 20)
      const began = market.world.now
      const producer = node.streams.produce(Orders)
      await producer.send('tea')
      expect(market.world.now - began).toBeCloseTo(1_000)
      await producer.close()
      expect(consumers.at(-1)!.tryReceive()).toEqual({ ok: true, datum: 'tea' })
      expect(market.warningsOf(node, 'without 19 of its consumers')).toHaveLength(1)

      const next = node.streams.produce(Orders)
      await next.send('coffee')
      await next.close()
      expect(market.warningsOf(node, 'has sent its items without')).toHaveLength(1)
    }))

  it('blames no firewall if it closes before its dials have had their time', () =>
    inMarket(async (market) => {
      const { node } = await amongFirewalls(market, 4)
      const producer = node.streams.produce(Orders, { onlineWhen: { minimumOf: 1 } })
      await producer.send('tea')
      await producer.close()
      expect(market.warningsOf(node, 'has sent its items without')).toEqual([])
    }))

  it('does not blame a firewall for a consumer that has died', () =>
    inMarket(async (market) => {
      const [node, dying, staying] = [await market.start(), await market.start(), await market.start()]
      for (const { streams } of [dying, staying]) streams.consume(Orders)
      const first = node.streams.produce(Orders)
      await first.when.subscribed({ minimumOf: 2 })
      await first.close()
      market.world.crash(dying)
      await node.discovery.endpoint.connections.until((peers) => !peers.has(dying.local.id))
      const second = node.streams.produce(Orders)
      await second.send('tea')
      await second.close()
      expect(market.warningsOf(node, 'has sent its items without')).toEqual([])
    }))

  it('dials 16 addresses at a time, and reports the consumers that it had no time for', () =>
    inMarket(async (market) => {
      const { node, dials } = await amongFirewalls(market, 20, 4)
      const began = market.world.now
      node.streams.consume(Orders, { includeLocal: true })
      await node.streams.produce(Orders).send('tea')
      await market.pass(6)
      const running = dials.map(({ start }) => dials.filter((dial) => dial.start <= start && start < dial.end).length)
      expect(Math.max(...running)).toBe(4)
      expect(dials.filter(({ start }) => start > began + 1_000)).toEqual([])
      expect(market.warningsOf(node, 'has sent its items without')).toHaveLength(1)
    }))
})

describe('a refused consumer that cannot dial its producer', { tags: ['slow'] }, () => {
  /** The producer dials only when it is asked, like one of 0.12.0, and releases the connection every minute. */
  async function refused(market: Market, admits: (ticket: string) => boolean) {
    const [needy, peer] = await strangers(market)
    forbidDials(needy, peer)
    const { endpoint } = peer.discovery
    const connect = endpoint.connect.bind(endpoint)
    vi.spyOn(endpoint, 'connect').mockImplementation((to, options) =>
      to === needy.local.id && needy.discovery.me.askedToDial === undefined ? Promise.reject(new Error('not asked')) : connect(to, options),
    )
    const release = (): void => {
      endpoint.release(needy.local.id)
      market.world.clock.after(60_000, release)
    }
    release()
    const validate = (data: Uint8Array): 'never' => {
      if (admits(new TextDecoder().decode(data))) return 'never'
      throw new MosaikError('ERR_INVALID_TICKET', 'not admitted')
    }
    needy.discovery.addTicket(createTicket('pass', 'old'))
    const producer = peer.streams.produce(Orders, { requireTicket: { class: uniqueId('pass'), signature: uniqueId('pass'), validate } })
    needy.streams.consume(Orders)
    await market.pass(150)
    expect(needy.discovery.endpoint.connections.value).not.toContain(peer.local.id)
    return { needy, producer }
  }

  it('asks at once when its entry changes', () =>
    inMarket(async (market) => {
      const { needy, producer } = await refused(market, (ticket) => ticket === 'new')
      needy.discovery.replaceTicket(createTicket('pass', 'new'))
      await market.pass(25)
      expect(producer.consumers).toHaveLength(1)
    }))

  it('otherwise asks every five minutes, without a warning', () =>
    inMarket(async (market) => {
      let isOpen = false
      const { needy, producer } = await refused(market, () => isOpen)
      let [asks, wasAsking] = [0, false]
      for (let second = 0; second < 400; second++) {
        const isAsking = needy.discovery.me.askedToDial !== undefined
        if (isAsking && !wasAsking) asks++
        wasAsking = isAsking
        await market.pass(1)
      }
      expect(asks).toBe(1)
      isOpen = true
      await market.pass(300)
      expect([producer.consumers.length, market.warningsOf(needy)]).toEqual([1, []])
    }))
})

describe('a caller that cannot dial one of two handlers', { tags: ['slow'] }, () => {
  it.each(['callAll', 'peer'])('warns of it after a call with %s, if it cannot dial either', (kind) =>
    inMarket(async ({ world, start, pass, warningsOf }) => {
      const [needy, far, near] = [await start(), await start(), await start()]
      world.partition(needy, far)
      for (const { functions } of [far, near]) functions.serve(Double, (n) => 2 * n)
      await pass(20)
      const double = needy.functions.caller(Double)
      await (kind === 'peer' ? double.call(1, { peer: far.local.id }).catch(() => {}) : double.callAll(1))
      await pass(60)
      expect(warningsOf(needy)).toEqual([expect.stringContaining(far.local.id)])
    }),
  )

  it.each(['callAll', 'peer'])('keeps the idle link for later calls with %s', (kind) =>
    inMarket(async (market) => {
      const [needy, far] = await strangers(market)
      forbidDials(needy, far)
      needy.functions.serve(Double, (n) => 2 * n)
      const double = needy.functions.caller(Double)
      const call = () => (kind === 'peer' ? double.call(1, { peer: far.local.id }) : double.callAll(1).then(({ size }) => size))
      if (kind === 'callAll') await call()
      far.functions.serve(Double, (n) => 2 * n)
      if (kind === 'peer') await call().catch(() => {})
      await market.pass(120)
      far.discovery.endpoint.release(needy.local.id)
      await market.pass(1)
      const began = market.world.now
      expect(await call()).toBe(2)
      expect(market.world.now - began).toBeLessThan(500)
    }),
  )

  it.each(['its calls wait', 'it waits for both', 'it is offline'])('asks it to dial while %s', (reason) =>
    inMarket(async (market) => {
      const [needy, far] = await strangers(market)
      forbidDials(needy, far)
      far.functions.serve(Double, (n) => 2 * n)
      needy.functions.serve(Double, (n) => sleep(market.world.clock, 500).then(() => n), { concurrency: 1 })
      await market.pass(2)
      const double = needy.functions.caller(Double, { timeout: '2m', ...(reason === 'it is offline' && { onlineWhen: { minimumOf: 2 } }) })
      const calls = Promise.all(Array.from({ length: reason === 'its calls wait' ? 80 : 4 }, () => double.call(1)))
      await market.pass(1)
      expect(double.handlers.value).toHaveLength(1)
      const wait = reason === 'it waits for both' && double.when.available({ minimumOf: 2 })
      await market.pass(25)
      expect(double.handlers.value).toHaveLength(2)
      await Promise.all([calls, wait as Promise<void>])
    }),
  )
})

describe('a caller that has been idle since a callAll', { tags: ['slow'] }, () => {
  /** The handlers start last, so they dial the caller, which then keeps its links to them. */
  async function idleCaller({ start, pass }: Market) {
    const node = await start()
    const handlers = [await start({ bootstrap: node.local.addresses }), await start({ bootstrap: node.local.addresses })] as const
    for (const { functions } of handlers) functions.serve(Double, (n) => 2 * n)
    const double = node.functions.caller(Double)
    await double.when.available({ minimumOf: 2 })
    await double.callAll(1)
    await pass(120)
    expect(handlers.map(({ local }) => node.discovery.endpoint.connection?.(local.id)?.direction)).toEqual(['inbound', 'inbound'])
    return { node, handlers, double }
  }

  it('gives no call to a handler that has just frozen', () =>
    inMarket(async (market) => {
      const { handlers, double } = await idleCaller(market)
      market.world.pause(handlers[0])
      expect(await Promise.all(Array.from({ length: 20 }, () => double.call(1)))).toEqual(Array(20).fill(2))
      market.world.resume(handlers[0])
    }))

  it('calls all handlers as soon as a partition has healed', () =>
    inMarket(async (market) => {
      const { node, handlers, double } = await idleCaller(market)
      const heal = market.world.partition([node], handlers)
      await market.pass(20)
      heal()
      await market.pass(0.1)
      expect([...(await double.callAll(1)).values()]).toEqual(Array(2).fill({ status: 'fulfilled', value: 2 }))
    }))
})

it('a replica dials the client that cannot dial it', { tags: ['slow'] }, () =>
  inMarket(async (market) => {
    await strangers(market)
    const replica = await market.start()
    const options = { key: groupKey('x'), machine: machine(), replicas: 1 }
    await replica.groups.join(options).execute(null)
    await market.pass(60)
    const client = await market.start({ client: true, discovery: { announceAfter: '1h' } })
    forbidDials(client, replica)
    const group = client.groups.join({ ...options, copy: false })
    await expect(group.execute(null, { timeout: '25s' })).resolves.toBeDefined()
  }),
)
