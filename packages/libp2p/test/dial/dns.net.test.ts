import dns from 'node:dns/promises'
import { syncBuiltinESMExports } from 'node:module'
import { generateSecretKey, peerIdOf, silentLogger } from '@mosaik/core'
import type { Endpoint } from '@mosaik/core'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { firstQuery, lookUp } from '../../src/dial/dns.ts'
import { createEndpoint } from '../../src/index.ts'

// `node.test` has two addresses. Nobody listens at the first one.
const found = ['127.0.0.2', '127.0.0.1'].map((address) => ({ address, family: 4 }))
Object.assign(dns, {
  lookup: async (name: string) => {
    const code = { missing: 'ENOTFOUND', failing: 'EAI_AGAIN' }[name]
    if (code !== undefined) throw Object.assign(new Error(`getaddrinfo ${code} ${name}`), { code })
    return name === 'dual' ? ['fd00::1', 'fe80::1'].map((address) => ({ address, family: 6 })) : found
  },
  Resolver: class {
    resolve4 = async (name: string) => {
      if (name === 'shop.default') throw Object.assign(new Error(`queryA ETIMEOUT ${name}`), { code: 'ETIMEOUT' })
      return found.map(({ address }) => address)
    }
    resolveTxt = async (name: string) => records[name] ?? Promise.reject(new Error(`queryTxt ENOTFOUND ${name}`))
  },
})
syncBuiltinESMExports()

const records: Record<string, string[][]> = {}
const open: Endpoint[] = []
afterEach(async () => {
  await Promise.all(open.splice(0).map((each) => each.close()))
})

async function start(...listen: string[]): Promise<Endpoint> {
  const endpoint = await createEndpoint('names', { listen, secret: false, logger: silentLogger })
  open.push(endpoint)
  return endpoint
}
const portOf = (node: Endpoint): string => node.addresses[0]?.split('/')[4] ?? ''

describe('a node is reached', () => {
  it('at any address of its name', async () => {
    const [node, dialer] = [await start('/ip4/127.0.0.1/udp/0/quic-v1'), await start()]
    expect(await dialer.connect(`/dns/node.test/udp/${portOf(node)}/quic-v1`)).toBe(node.id)
  })

  it.each([
    ['UDP without /quic-v1', (node: Endpoint) => `/ip4/127.0.0.1/udp/${portOf(node)}/p2p/${node.id}`],
    ['/dnsaddr', (node: Endpoint) => `/dnsaddr/node.test/p2p/${node.id}`],
    ['/dnsaddr without a peer id', () => '/dnsaddr/node.test'],
  ])('by %s', async (_, address) => {
    const [node, dialer] = [await start('/ip4/127.0.0.1/udp/0/quic-v1'), await start()]
    records['_dnsaddr.node.test'] = [[`dnsaddr=${node.addresses[0]}`]]
    expect(await dialer.connect(address(node))).toBe(node.id)
    await dialer.disconnect(node.id)
    expect(await dialer.connect(node.id)).toBe(node.id)
  })

  it('by a /dnsaddr that the peer announces, and by its other addresses where that fails', async () => {
    const [node, dialer] = [await start('/ip4/127.0.0.1/udp/0/quic-v1'), await start()]
    records['_dnsaddr.node.test'] = [[`dnsaddr=${node.addresses[0]}`]]
    dialer.learn(node.id, ['/dnsaddr/node.test'])
    expect(await dialer.connect(node.id)).toBe(node.id)
    const other = await start()
    other.learn(node.id, ['/dnsaddr/nobody.test', node.addresses[0] as string])
    expect(await other.connect(node.id)).toBe(node.id)
  })

  it.each(['udp/0/quic-v1', 'tcp/0/tls'])('by host:port if it listens at %s only', async (transport) => {
    const node = await start(`/ip4/127.0.0.1/${transport}`)
    for (const target of ['127.0.0.1:PORT', 'node.test:PORT', `node.test:PORT/p2p/${node.id}`])
      expect(await (await start()).connect(target.replace('PORT', portOf(node)))).toBe(node.id)
  })

  it("by a name whose first address is the dialer's own", async () => {
    const node = await start('/ip4/127.0.0.1/tcp/0/tls')
    const dialer = await start(`127.0.0.2:${portOf(node)}`)
    expect(await dialer.connect(`/dns4/node.test/tcp/${portOf(node)}/tls`)).toBe(node.id)
    await expect(dialer.connect(`127.0.0.2:${portOf(node)}`)).rejects.toThrow('is this node itself')
  })

  it('not by an incomplete address, and the error shows the expected format', async () => {
    const dialer = await start()
    const refused = { code: 'ERR_INVALID_OPTION', message: expect.stringMatching(/"node\.test".*like node\.test:4001,/) }
    await expect(dialer.connect('node.test')).rejects.toMatchObject(refused)
  })
})

describe('resolve', () => {
  it.each([
    ['shop:4001', ['127.0.0.2:4001', '127.0.0.1:4001']],
    ['dual:4001', ['[fd00::1]:4001']],
    ['/dns6/dual/udp/1/quic-v1', ['/ip6/fd00::1/udp/1/quic-v1']],
    ['/dnsaddr/shop.test', ['/ip4/127.0.0.2/tcp/1/tls', '/ip4/127.0.0.1/tcp/1/tls']],
  ])('returns every address of %s', async (name, addresses) => {
    records['_dnsaddr.shop.test'] = [['dnsaddr=/dns4/shop/tcp/1/tls'], ['dnsaddr=/dns4/missing/tcp/1/tls']]
    expect(await (await start()).resolve?.(name)).toEqual(addresses)
  })

  it('finds a service with its namespace where outside names get no response', async () => {
    vi.stubEnv('LOCALDOMAIN', 'svc.cluster.local').stubEnv('RES_OPTIONS', 'ndots:5')
    onTestFinished(() => void vi.unstubAllEnvs())
    expect(await (await start()).resolve?.('shop.default:1')).toEqual(['127.0.0.2:1', '127.0.0.1:1'])
  })

  it.each([
    ['a.b', 'search old\nsearch\tone two\n#search off\noptions ndots:2 edns0', 'a.b.one'],
    ['a.b.c', 'search one\noptions ndots:2', 'a.b.c'],
    ['a.b.', 'search one\noptions ndots:5', 'a.b.'],
    ['a.b', 'search .\noptions ndots:5', 'a.b'],
    ['a.b', 'search one', 'a.b'],
    ['a.b', '', 'a.b'],
  ])('checks the DNS server for %s under %j with %s', (name, resolvConf, query) => {
    expect(firstQuery(name, resolvConf, {})).toBe(query)
  })

  it('tells a missing name from a failing resolver', async () => {
    const node = await start()
    await expect(node.resolve?.('missing:1')).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
    await expect(node.resolve?.('failing:1')).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
  })
})

it('a dial that reaches a node with the same key names that cause', async () => {
  const secretKey = generateSecretKey()
  await using twin = await createEndpoint('names', { secretKey, listen: '/ip4/127.0.0.1/tcp/0/tls', logger: false })
  await using node = await createEndpoint('names', { secretKey, listen: [], logger: false })
  await expect(node.connect(`/ip4/127.0.0.1/tcp/${portOf(twin)}/tls`)).rejects.toThrow('another node uses the same secret key')
})

describe('/dnsaddr', () => {
  const [a, b] = [peerIdOf(generateSecretKey()), peerIdOf(generateSecretKey())]
  const { signal } = new AbortController()

  it('leads over further names to the addresses of the peer that is asked for', async () => {
    records['_dnsaddr.all.test'] = [[`dnsaddr=/dnsaddr/a.test/p2p/${a}`], [`dnsaddr=/ip4/10.0.0.2/tcp/1/p2p/${b}`], ['v=spf1 -all']]
    records['_dnsaddr.a.test'] = [['dnsaddr=/ip4/10.0.0.1/', `tcp/1/p2p/${a}`]]
    expect(await lookUp('/dnsaddr/all.test', signal)).toEqual([`/ip4/10.0.0.1/tcp/1/p2p/${a}`, `/ip4/10.0.0.2/tcp/1/p2p/${b}`])
    expect(await lookUp(`/dnsaddr/all.test/p2p/${a}`, signal)).toEqual([`/ip4/10.0.0.1/tcp/1/p2p/${a}`])
  })

  it('ends where names lead in a circle or nowhere, and says why', async () => {
    records['_dnsaddr.circle.test'] = [['dnsaddr=/dnsaddr/circle.test']]
    await expect(lookUp('/dnsaddr/circle.test', signal)).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
    await expect(lookUp('/dnsaddr/nobody.test', signal)).rejects.toThrow('/dnsaddr/nobody.test resolves to no address: queryTxt ENOTFOUND')
  })
})
