import { MosaikError, silentLogger, sleep, splitAddress } from '@mosaik/core'
import type { Endpoint, Logger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import type { SimWorld } from '@mosaik/core/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createDiscovery } from '../src/index.ts'
import type { Discovery, DiscoveryOptions } from '../src/index.ts'

const NAME = '/dns/shop/udp/4001/quic-v1'
const addressOf = (host: number): string => `/ip4/10.0.0.${host}/udp/4001/quic-v1`

/** A simulated world with one DNS name. */
class Cluster {
  readonly world: SimWorld = simWorld({ seed: 1 })
  readonly warnings: string[] = []
  readonly dialled: string[] = []
  /** The last byte of each address that the name resolves to, or the error with which the resolver rejects. */
  records: readonly number[] | Error = []
  /** Extra time that a dial of an address takes, ms. */
  readonly delays = new Map<string, number>()

  constructor() {
    onTestFinished(() => this.world.close())
  }

  async start(host: number, options: DiscoveryOptions = { bootstrap: NAME }, network = 'shop'): Promise<Discovery> {
    const logger: Logger = { ...silentLogger, warn: (...args) => void this.warnings.push(args.join(' ')), forComponent: () => logger }
    const endpoint = await this.world.endpoint(network, { address: addressOf(host), logger })
    const connect = endpoint.connect.bind(endpoint)
    const dns: Partial<Endpoint> = {
      resolve: async () => (this.records instanceof Error ? Promise.reject(this.records) : this.records.map(addressOf)),
      listensAt: (address) => address === addressOf(host),
      connect: async (to, wait) => {
        if (splitAddress(to).peerId === undefined) this.dialled.push(to)
        await sleep(endpoint.clock, this.delays.get(to) ?? 0, wait)
        return connect(to, wait)
      },
    }
    return createDiscovery(Object.assign(endpoint, dns), options)
  }

  /** Runs until the node has bootstrapped. Returns the time taken, ms. */
  async bootstrap(node: Discovery): Promise<number> {
    const start = this.world.now
    while (node.isBootstrapping === true) await this.world.run(10)
    return this.world.now - start
  }
}

const sizes = (...nodes: Discovery[]): number[] => nodes.map(({ catalog }) => catalog.value.size)
const noSuchName = new MosaikError('ERR_UNREACHABLE', 'ENOTFOUND shop')

describe('replicas behind one name', () => {
  it('meet within seconds of the name starting to resolve, without a warning', async () => {
    const cluster = new Cluster()
    cluster.records = noSuchName
    const nodes = [await cluster.start(1), await cluster.start(2), await cluster.start(3)]
    expect(await cluster.bootstrap(nodes[0]!)).toBeLessThanOrEqual(10)
    await cluster.world.run('45s')
    cluster.records = [1, 2, 3]
    await cluster.world.run('3.5s')
    expect([sizes(...nodes), cluster.warnings]).toEqual([[2, 2, 2], []])
  })

  it.each([addressOf, (host: number) => `10.0.0.${host}:4001`])('do not dial an address that the catalog explains (%#)', async (format) => {
    const cluster = new Cluster()
    cluster.records = [1, 2]
    const nodes = [await cluster.start(1), await cluster.start(2)]
    await cluster.start(3, { bootstrap: nodes[0]!.endpoint.addresses })
    await cluster.world.run('5s')
    for (const { endpoint } of nodes) Object.assign(endpoint, { resolve: async () => [format(3), format(4)] })
    cluster.dialled.length = 0
    await cluster.world.run('30s')
    expect(new Set(cluster.dialled)).toEqual(new Set([format(4)]))
  })

  it('meet when two groups have started apart, and then dial no more', async () => {
    const cluster = new Cluster()
    const pair = async (...hosts: number[]): Promise<Discovery[]> => {
      const first = await cluster.start(hosts[0]!)
      return [first, await cluster.start(hosts[1]!, { bootstrap: [NAME, ...first.endpoint.addresses] })]
    }
    const nodes = [...(await pair(1, 2)), ...(await pair(3, 4))]
    await cluster.world.run('140s')
    expect(sizes(...nodes)).toEqual([1, 1, 1, 1])
    cluster.records = [1, 2, 3, 4]
    await cluster.world.run('20s')
    expect(sizes(...nodes)).toEqual([3, 3, 3, 3])
    cluster.dialled.length = 0
    await cluster.world.run('1m')
    expect(cluster.dialled).toEqual([])
  })

  it('are found by dial(), too', async () => {
    const cluster = new Cluster()
    cluster.records = [1, 2]
    const nodes = [await cluster.start(1, {}), await cluster.start(2, {}), await cluster.start(3, {})]
    nodes[2]!.dial(NAME)
    await cluster.world.run('2s')
    expect(sizes(...nodes)).toEqual([2, 2, 2])
    await cluster.world.run('1m')
    const late = await cluster.start(4, {})
    cluster.records = [4]
    nodes[2]!.dial(NAME)
    await cluster.world.run(500)
    expect(late.catalog.value.has(nodes[2]!.endpoint.id)).toBe(true)
  })

  it('are dialled 16 at a time', async () => {
    const cluster = new Cluster()
    cluster.records = Array.from({ length: 100 }, (_, i) => i + 2)
    for (const host of cluster.records) cluster.delays.set(addressOf(host), 5000)
    await cluster.start(1)
    await cluster.world.run('4s')
    expect(cluster.dialled).toHaveLength(16)
  })
})

describe('bootstrapping', () => {
  it.each([NAME, addressOf(1)])('ends at once, without a dial or a warning, if %s is the node itself', async (bootstrap) => {
    const cluster = new Cluster()
    cluster.records = [1]
    expect(await cluster.bootstrap(await cluster.start(1, { bootstrap }))).toBeLessThanOrEqual(10)
    await cluster.world.run('2m')
    expect([cluster.dialled, cluster.warnings]).toEqual([[], []])
  })

  it.each([
    ['is the only other one', [1, 3], 4000],
    ['answers after another', [1, 2, 3], 1500],
  ])('lasts until a slow replica is in the catalog that %s', async (_, records, delay) => {
    const cluster = new Cluster()
    cluster.records = records
    cluster.delays.set(addressOf(1), delay)
    const [slow, , node] = [await cluster.start(1, {}), await cluster.start(2, {}), await cluster.start(3)]
    await cluster.bootstrap(node)
    expect(node.catalog.value.has(slow.endpoint.id)).toBe(true)
  })

  it('waits 2 s for a dead address among living ones, and does not warn', async () => {
    const cluster = new Cluster()
    cluster.records = [1, 8, 9]
    cluster.delays.set(addressOf(9), 5000)
    await cluster.start(1, {})
    await cluster.start(8, {}, 'another')
    cluster.delays.set(addressOf(1), 300)
    expect(await cluster.bootstrap(await cluster.start(2))).toBeLessThan(2500)
    await cluster.world.run('2m')
    expect(cluster.warnings).toEqual([])
  })

  it('outlasts a short failure of the resolver, but not a long one', async () => {
    const cluster = new Cluster()
    cluster.records = new MosaikError('ERR_TIMEOUT', 'EAI_AGAIN shop')
    const node = await cluster.start(1)
    expect(await cluster.bootstrap(node)).toSatisfy((ms: number) => ms >= 5000 && ms < 8500)
  })
})

describe('a name causes one warning', () => {
  it.each([
    ['it does not resolve', noSuchName],
    ['only the node itself answers', [1, 2]],
  ])('after a minute in which %s', async (_, records) => {
    const cluster = new Cluster()
    cluster.records = records
    await cluster.start(1)
    await cluster.world.run('59s')
    expect(cluster.warnings).toEqual([])
    await cluster.world.run('2m')
    expect(cluster.warnings).toEqual([expect.stringContaining(NAME)])
  })

  it('at once if it lists only other nodes and none answers', async () => {
    const cluster = new Cluster()
    cluster.records = [2, 3]
    await cluster.bootstrap(await cluster.start(1))
    expect(cluster.warnings).toEqual([expect.stringContaining('cannot be reached')])
  })
})

it.each([
  ['a name', [NAME]],
  ['an address, beside one that still works', [addressOf(1), addressOf(2)]],
])('finds the successor of a killed node at %s, long before its entry expires', async (_, bootstrap) => {
  const cluster = new Cluster()
  cluster.records = [1, 2]
  const [killed, , node] = [await cluster.start(1, {}), await cluster.start(2, {}), await cluster.start(3, { bootstrap })]
  await cluster.world.run('10s')
  cluster.world.crash(killed.endpoint)
  await cluster.world.run('10s')
  const successor = await cluster.start(1, {})
  await cluster.world.run('30s')
  expect(node.catalog.value.has(successor.endpoint.id)).toBe(true)
})
