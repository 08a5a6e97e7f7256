import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { identify } from '@libp2p/identify'
import type { Connection } from '@libp2p/interface'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { ping } from '@libp2p/ping'
import { byteStream } from '@libp2p/utils'
import {
  createMetrics,
  createWatch,
  type Endpoint,
  generateSecretKey,
  MosaikError,
  networkProof,
  type PeerId,
  type RendezvousSession,
  silentLogger,
  uniqueId,
} from '@mosaik/core'
import { systemClock, systemPrng } from '@mosaik/core/system'
import { multiaddr } from '@multiformats/multiaddr'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { encodeControl } from '../../src/connection/control-stream.ts'
import { deriveKeys, secretProof } from '../../src/connection/hello.ts'
import { ConnectionManager } from '../../src/connection/manager.ts'
import { gateConnection } from '../../src/connection/secret-gate.ts'
import { TransportSelector } from '../../src/connection/transport-selector.ts'
import { createAddressBook } from '../../src/dial/logic/address-book.ts'
import { componentsOf, type ServiceHost, type NodeParts } from '../../src/host.ts'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'
import { networkMetrics } from '../../src/metrics.ts'
import { observedAddressAt, quicOf } from '../../src/nat/observed-address.ts'
import { createNode, type Libp2pNode, startNode, stopNode } from '../../src/node.ts'
import { resolveOptions } from '../../src/options.ts'
import { kadSettingsOf } from '../../src/rendezvous/kad/config.ts'
import { joinKadDht } from '../../src/rendezvous/kad/dht.ts'
import { createIdentify } from '../../src/rendezvous/kad/identify.ts'
import { eventually } from '../support/raw-host.ts'

const NETWORK = 'secret-test'
const secret = 'the secret of this test'
const QUIC = '/ip4/127.0.0.1/udp/0/quic-v1'
const CONTROL = ['/mosaik/control/1.0', '/mosaik/control/1.1']
const KEY = uniqueId('where we meet')
const directory = mkdtempSync(join(tmpdir(), 'mosaik-secret-'))
afterAll(() => rmSync(directory, { recursive: true }))

const patience = { timeout: 10_000 * TIME_FACTOR, interval: 20 }
const isRelayed = (address: string): boolean => address.includes('/p2p-circuit/')

async function start(options: EndpointOptions): Promise<Endpoint> {
  const endpoint = await createEndpoint(NETWORK, { listen: [QUIC], logger: { ...silentLogger }, metrics: createMetrics(), ...options })
  onTestFinished(() => endpoint.close())
  return endpoint
}

/** Starts an endpoint with every service enabled. */
async function startServer(options: EndpointOptions): Promise<Endpoint> {
  const server = await start({ relay: { serve: true }, ...options })
  server.handle('/shop/orders/1.0', (stream) => stream.end())
  await server.rendezvous.join({ kind: 'private', bootstrap: [], serve: true })
  return server
}

/** Starts a libp2p node with the transports of an endpoint, which sends no hello. */
async function startPlain(parts: NodeParts = {}, options: EndpointOptions = {}): Promise<Libp2pNode> {
  const node = await createNode(resolveOptions({ listen: [QUIC], logger: false, ...options }), parts)
  await startNode(node)
  onTestFinished(() => stopNode(node))
  return node
}

const addressOf = ({ internals, libp2p }: Libp2pNode): string => `${internals.transportManager.getAddrs()[0]}/p2p/${libp2p.peerId}`
const dial = (node: Libp2pNode, endpoint: Endpoint): Promise<Connection> =>
  node.dial(endpoint.addresses[0]!, AbortSignal.timeout(patience.timeout))

/** Returns the protocols that the other end lists when it is asked with `ls` of multistream-select. */
async function listProtocols(connection: Connection): Promise<string[]> {
  const { muxer } = connection as unknown as { muxer: { createStream(): ReturnType<Connection['newStream']> } }
  const stream = byteStream(await muxer.createStream())
  await stream.write(Buffer.from('\x13/multistream/1.0.0\n\x03ls\n'))
  let text = ''
  while (!text.endsWith('\n\n')) text += Buffer.from((await stream.read())!.subarray()).toString('latin1')
  return text.match(/\/[a-z][\w./-]+(?=\n)/g)!.filter((protocol) => protocol !== '/multistream/1.0.0')
}

async function providers(session: RendezvousSession): Promise<string[]> {
  const found: string[] = []
  for await (const [address] of session.find(KEY, { signal: AbortSignal.timeout(patience.timeout) }))
    found.push(address!.split('/p2p/').at(-1)!)
  return found
}

test.each([
  ['QUIC', QUIC],
  ['TLS', '/ip4/127.0.0.1/tcp/0/tls'],
  ["libp2p's TCP", '/ip4/127.0.0.1/tcp/0'],
  ['a Unix socket', `/unix/${encodeURIComponent(join(directory, 'socket'))}`],
])('over %s, a node without a hello is served only the control protocol', async (_, address) => {
  const plain = await startPlain()
  const all = await listProtocols(await dial(plain, await startServer({})))
  expect(all).toEqual(expect.arrayContaining(['/ipfs/id/1.0.0', '/ipfs/ping/1.0.0', '/mosaik/kad/1.0.0', '/shop/orders/1.0']))
  const server = await startServer({ secret, listen: [address] })
  const own = server.addresses.find((each) => each.includes('/tls') === address.includes('/tls'))!
  const connection = await plain.dial(own, AbortSignal.timeout(patience.timeout))
  expect(await listProtocols(connection)).toEqual(CONTROL)
  for (const protocol of all.filter((each) => !CONTROL.includes(each)))
    await expect(connection.newStream(protocol), protocol).rejects.toMatchObject({ name: 'UnsupportedProtocolError' })
})

test('a dialled node that never proves the secret gets the hello and no other stream, and is served nothing', async () => {
  const plain = await startPlain()
  const opened: string[] = []
  const served = Promise.withResolvers<unknown>()
  for (const protocol of ['/ipfs/id/1.0.0', '/mosaik/kad/1.0.0']) await plain.libp2p.handle(protocol, () => void opened.push(protocol))
  await plain.libp2p.handle(CONTROL[0]!, async (control, connection) => {
    await byteStream(control).read()
    served.resolve(Promise.any([listProtocols(connection), connection.newStream('/ipfs/id/1.0.0')]).catch(() => 'nothing'))
    await new Promise((resolve) => setTimeout(resolve, 300)) // Wait long enough for a wrongly admitted stream to show up.
    control.send(encodeControl({ type: 'refuse', code: 101, detail: 'DifferentNetwork' }))
  })
  const member = await start({ secret })
  await member.rendezvous.join({ kind: 'private', bootstrap: [addressOf(plain)], serve: true })
  expect(await served.promise).toBe('nothing')
  expect(opened).toEqual([])
})

test('a stream that overtakes the ack is served after it', async () => {
  const [member, plain] = [await start({ secret }), await startPlain()]
  const [key] = await deriveKeys(resolveOptions({ secret }).secrets, uniqueId(NETWORK))
  const proof = secretProof(key!, 'ack', plain.libp2p.peerId.toString() as PeerId, member.id)
  const early = Promise.withResolvers<unknown>()
  member.handle('/shop/orders/1.0', (stream) => stream.end())
  await plain.libp2p.handle(CONTROL[0]!, async (control, connection) => {
    await byteStream(control).read()
    connection.newStream('/shop/orders/1.0').then(early.resolve, early.reject)
    await new Promise((resolve) => setTimeout(resolve, 200)) // Delay the ack.
    control.send(encodeControl({ type: 'ack', version: 1, proof, incarnation: '07'.repeat(16), crossing: 0 }))
  })
  const [, stream] = await Promise.all([member.connect(addressOf(plain)), early.promise])
  expect(stream).toMatchObject({ protocol: '/shop/orders/1.0' })
})

test('a connection that moves from QUIC to TLS needs the secret there', async () => {
  const server = await start({ secret, listen: [QUIC, '/ip4/127.0.0.1/tcp/0/tls'] })
  const quic = server.addresses.find((address) => address.includes('/quic-v1'))!
  const member = await start({ secret })
  expect(member.connection!(await member.connect(quic))?.address).toMatch(/\/tls$/)
  await expect((await start({})).connect(quic)).rejects.toThrow('requires a network secret')
})

test('a connection gets one hello', async () => {
  const [server, plain] = [await start({ secret }), await startPlain()]
  const connection = await dial(plain, server)
  const proof = networkProof(uniqueId(NETWORK), plain.libp2p.peerId.toString() as PeerId, server.id)
  const hello = encodeControl({ type: 'hello', version: 1, proof, incarnation: '07'.repeat(16), attempt: 1, upgrade: false })
  const control = await connection.newStream(CONTROL[0]!)
  control.send(Buffer.concat([hello, hello, hello]))
  await eventually('the end of the connection', () => connection.status !== 'open')
  expect(server.metrics.text()).toMatch(/connections_refused\{[^}]*reason="secret"[^}]*\} 1\n/)
})

test('both sides count every refusal and warn once', async () => {
  const [a, b] = [await start({ secret }), await start({ secret: `not ${secret}` })]
  for (let i = 0; i < 3; i++) await expect(a.connect(b.addresses[0]!)).rejects.toMatchObject({ code: 'ERR_DIFFERENT_NETWORK' })
  for (const endpoint of [a, b]) {
    expect(endpoint.metrics.text()).toMatch(/connections_refused\{[^}]*reason="secret"[^}]*\} 3\n/)
    expect(endpoint.warnings!()).toMatchObject([{ count: 1, text: expect.stringContaining('has a different network secret') }])
  }
})

test('a relay serves nodes with the secret, and a relayed connection needs its own proof', async () => {
  const [old, next] = [`old ${secret}`, `next ${secret}`]
  const relay = { servers: (await startServer({ secret: [next, old] })).addresses }
  const [hidden, stranger] = [await start({ secret: next, listen: [], relay }), await start({ listen: [], relay })]
  const [address] = await hidden.addressesWatch.until((all) => all.some(isRelayed))
  expect(await (await start({ secret: next, listen: [] })).connect(address!)).toBe(hidden.id)
  await expect((await start({ secret: old, listen: [] })).connect(address!)).rejects.toThrow('has a different network secret')
  await expect(stranger.connect(address!)).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
  await eventually('a failed reservation', () =>
    stranger.warnings!().some(({ text }) => text.startsWith('cannot get a reservation at the relay')),
  )
  expect(stranger.addresses).toEqual([])
})

test('a private DHT stores and returns records only for nodes with the secret', async () => {
  const table = { kind: 'private', bootstrap: (await startServer({ secret })).addresses, serve: false } as const
  const [member, halfOpen, stranger] = [await start({ secret }), await start({ secret: [secret, false] }), await start({})]
  const [ofMember, ofHalfOpen] = [await member.rendezvous.join(table), await halfOpen.rendezvous.join(table)]
  const refused = expect((await stranger.rendezvous.join(table)).provide(KEY, { signal: AbortSignal.timeout(2000) })).rejects.toThrow()
  await ofMember.provide(KEY)
  await refused
  await vi.waitFor(async () => expect(await providers(ofHalfOpen)).toEqual([member.id]), patience)
})

/**
 * Joins the public DHT behind the secret gate, as an endpoint does. The parts are assembled here because a real
 * endpoint would use bootstrap nodes on the internet.
 */
async function joinPublicDht(server: Libp2pNode): Promise<{ readonly id: PeerId; readonly session: RendezvousSession }> {
  const options = resolveOptions({ secret, listen: [QUIC], logger: false })
  const node = await createNode(options, {})
  const { id, secrets, logger } = options
  const parts = { id, logger, clock: systemClock, prng: systemPrng, networkId: uniqueId(NETWORK) }
  const metrics = networkMetrics(options.metrics, {})
  const selector = new TransportSelector({ ...parts, node, book: createAddressBook() })
  const keys = await deriveKeys(secrets, parts.networkId)
  const connections = new ConnectionManager({ ...parts, secrets, keys, metrics, selector, onShutdown() {}, onStream() {} })
  componentsOf(node.libp2p).events.addEventListener('connection:open', ({ detail }) => {
    gateConnection(detail, { connections, metrics, isOpen: false })
    connections.opened(detail)
  })
  await startNode(node)
  const closing = new AbortController()
  const host = {
    ...parts,
    options,
    libp2p: node.libp2p,
    signal: closing.signal,
    connections: connections.verified,
    addresses: createWatch([addressOf(node)]),
    tolerate: (rule: (peer: PeerId) => boolean) => (connections.tolerated.add(rule), () => {}),
    retainRecords: () => () => {},
    recordProtocols: async () => {},
  } as unknown as ServiceHost
  const identifyService = createIdentify(host)
  const local = { bootstrap: [multiaddr(addressOf(server))], isClosed: true }
  const session = await joinKadDht(host, identifyService, { ...kadSettingsOf({ kind: 'public' }), ...local })
  onTestFinished(async () => {
    closing.abort()
    await Promise.all([session.close(), identifyService.close(), connections.close(new MosaikError('ERR_CLOSED', 'the test has ended'))])
    await stopNode(node)
  })
  return { id, session }
}

test('a node with a secret still uses the public DHT, and serves its servers nothing', async () => {
  const dht = kadDHT({ clientMode: false, peerInfoMapper: passthroughMapper })
  const server = await startPlain({ services: { identify: identify(), ping: ping(), dht } })
  const [a, b] = [await joinPublicDht(server), await joinPublicDht(server)]
  await a.session.provide(KEY)
  await vi.waitFor(async () => expect(await providers(b.session)).toEqual([a.id]), patience)
  await expect(server.libp2p.getConnections()[0]!.newStream('/ipfs/id/1.0.0')).rejects.toMatchObject({ name: 'UnsupportedProtocolError' })
})

test('a verified peer learns its observed address on a second connection, and a stranger does not', async () => {
  const secretKey = generateSecretKey()
  const [server, member, sameKey] = [await start({ secret }), await start({ secret, secretKey }), await startPlain({}, { secretKey })]
  const place = { family: 4, host: '127.0.0.1', port: Number(server.addresses[0]!.split('/')[4]) } as const
  const ask = (): Promise<string> => observedAddressAt(quicOf(sameKey.libp2p)!, place, server.id, AbortSignal.timeout(patience.timeout))
  await expect(ask()).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
  await member.connect(server.addresses[0]!)
  expect(await ask()).toMatch(/^\/ip4\/127\.0\.0\.1\/udp\//)
})
