import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import {
  type Endpoint,
  generateSecretKey,
  type Logger,
  type PeerId,
  peerIdOf,
  type SecretKey,
  seedOf,
  silentLogger,
  uniqueId,
} from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { latencyBound } from '../../../../tools/test/time.ts'
import { createEndpoint } from '../../src/index.ts'
import { openMainlineDht, type MainlineDht } from '../../src/rendezvous/mainline/dht.ts'
import { dhtKeyOf, seal, slotsOf, unseal } from '../../src/rendezvous/mainline/keys.ts'
import { createMainlinePeers } from '../../src/rendezvous/mainline/peers.ts'
import type { PeerSource } from '../../src/rendezvous/source.ts'
import { startMainline } from '../support/mainline.ts'
import { eventually, rawHost, type RawHost } from '../support/raw-host.ts'

const NETWORK = 'mainline'

interface TestNode {
  readonly id: PeerId
  readonly host: RawHost
  readonly source: PeerSource
  /** The peers that this node has discovered. */
  readonly shown: Set<PeerId>
  /** The addresses that this node has learned by looking up a peer. */
  readonly learned: Map<PeerId, readonly string[]>
  stop(): Promise<void>
}

interface StartOptions {
  readonly secretKey?: SecretKey
  readonly network?: string
  readonly logger?: Logger
}

/** Starts a node that dials discovered peers while it has no connection. */
async function start(mainlineNodes: readonly string[], options: StartOptions = {}): Promise<TestNode> {
  const { secretKey = generateSecretKey(), network = NETWORK, logger = silentLogger } = options
  const host = await rawHost({
    network,
    listen: ['/ip4/127.0.0.1/udp/0/quic-v1'],
    seed: seedOf(secretKey),
    options: { secretKey, mainlineNodes, announce: [] },
  })
  const learned = new Map<PeerId, readonly string[]>()
  const source = createMainlinePeers({ ...host, logger, learn: (peer, addresses) => void learned.set(peer, addresses) }, true)
  const shown = new Set<PeerId>()
  source.onLocalPeer(([address]) => {
    shown.add(address!.split('/').at(-1) as PeerId)
    if (host.connections.value.size === 0) host.connect(address!).catch(() => {})
  })
  const stop = async (): Promise<void> => {
    await source.close()
    await host.stop()
  }
  onTestFinished(stop)
  return { id: host.id, host, source, shown, learned, stop }
}

const isConnected = ({ host }: TestNode): boolean => host.connections.value.size > 0

it('nodes find each other by the name of their network, and nobody else', async () => {
  const { addresses, records } = await startMainline(20)
  const nodes = await Promise.all(Array.from({ length: 4 }, () => start(addresses)))
  const stranger = await start(addresses, { network: 'another network' })
  expect(stranger.source.isInFirstSearch).toBe(true)
  await eventually('everybody has met somebody', () => nodes.every(isConnected), 20_000)
  await eventually('the stranger has published', () => records.length > 0, 20_000)
  await eventually("the stranger's first search is over", () => !stranger.source.isInFirstSearch, 20_000)
  expect(stranger.shown.size).toBe(0)
  const ids = new Set(nodes.map(({ id }) => id))
  for (const { shown } of nodes) expect(ids.isSupersetOf(shown)).toBe(true)
  expect(new Set(records.map((record) => record.length)).size).toBe(1)
})

/** Opens a DHT client with which the test stores records for nodes to find. */
async function client(addresses: readonly string[]): Promise<MainlineDht> {
  const dht = await openMainlineDht(systemClock, addresses.slice(0, 1), new AbortController().signal)
  onTestFinished(() => dht.close())
  return dht
}

const network = uniqueId(NETWORK)

it('a node that has moved is found by its id', async () => {
  const { addresses } = await startMainline(20)
  const dht = await client(addresses)
  const secretKey = generateSecretKey()
  const publishes = async ({ id, host }: TestNode): Promise<void> => {
    const published = async (): Promise<unknown> => unseal(network, (await dht.get(dhtKeyOf(network, id)))?.bytes ?? new Uint8Array())
    await vi.waitFor(async () => expect(await published()).toMatchObject({ addresses: host.addresses.value }), { timeout: 15_000 })
  }
  const before = await start(addresses, { secretKey })
  await publishes(before)
  await before.stop()
  const after = await start(addresses, { secretKey })
  await publishes(after)
  const late = await start(addresses)
  await late.source.seek?.(after.id)
  expect([...late.learned]).toEqual([[after.id, after.host.addresses.value]])
})

it('nodes find each other although all slots name peers that have just left', async () => {
  const { addresses } = await startMainline(20)
  const dht = await client(addresses)
  const at = Date.now()
  const gone = (): Uint8Array => {
    const peer = peerIdOf(generateSecretKey())
    return seal(network, { peer, at, addresses: [`/ip4/127.0.0.1/udp/1/quic-v1/p2p/${peer}`] })
  }
  await Promise.all(slotsOf(network).map((slot) => dht.put(slot, { bytes: gone(), seq: at })))
  const nodes = await Promise.all([start(addresses), start(addresses)])
  await eventually('the two have met', () => nodes.every(isConnected), 20_000)
})

/** Starts a DHT node that responds to every query with malformed packets. */
async function startHostile(): Promise<string> {
  const socket = createSocket('udp4')
  onTestFinished(() => void socket.close())
  socket.on('message', (question, { port, address }) => {
    const end = question.subarray(-14) // the query's transaction id and message type
    const answer = Buffer.concat([end.subarray(0, -2), Buffer.from('re')])
    for (const said of ['l-3:', 'd1:rd2:idi5ee', `d1:rd2:id20:${'x'.repeat(20)}4:salti5e1:v1:xe`])
      socket.send(Buffer.concat([Buffer.from(said), answer]), port, address)
  })
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  return `127.0.0.1:${socket.address().port}`
}

it('nodes find each other despite garbage in all slots and malformed responses', async () => {
  const { addresses } = await startMainline(20)
  const dht = await client(addresses)
  const seq = Date.now() + 86_400_000
  await Promise.all(slotsOf(network).map((slot, index) => dht.put(slot, { bytes: Buffer.alloc(100 * index + 1, index), seq })))
  const hostile = await startHostile()
  const nodes = await Promise.all(addresses.slice(0, 2).map((address) => start([hostile, address])))
  await eventually('the two have met', () => nodes.every(isConnected), 20_000)
})

it('warns once where nobody answers, and closes at once', async () => {
  const lines: string[] = []
  const log = (level: string) => (format: unknown) => void lines.push(`${level}: ${format}`)
  const logger = { ...silentLogger, debug: log('debug'), warn: log('warn') }
  const node = await start(['127.0.0.1:1'], { logger: { ...logger, forComponent: () => logger } })
  await eventually('it has failed twice', () => lines.length > 1, 20_000)
  expect(lines).toEqual(
    ['warn', 'debug'].map((level) => expect.stringContaining(`${level}: cannot look for peers over the internet, retrying: `)),
  )
  const sought = node.source.seek?.(peerIdOf(generateSecretKey()))
  const began = performance.now()
  await node.source.close()
  await sought
  latencyBound(performance.now() - began, 200)
})

/** Returns a port that is currently free. */
async function freePort(): Promise<number> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const { port } = socket.address()
  await new Promise<void>((resolve) => socket.close(resolve))
  return port
}

it('an endpoint publishes what it announces, and its id is an address', async () => {
  vi.stubEnv('MOSAIK_ZERO_CONFIG', 'internet')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { addresses: mainlineNodes } = await startMainline(20)
  const open = async (dhtKey: string): Promise<Endpoint> => {
    vi.stubEnv('MOSAIK_MACHINE_DIR', `${process.env['MOSAIK_MACHINE_DIR']}/${dhtKey}`)
    const address = `/ip4/127.0.0.1/udp/${await freePort()}/quic-v1`
    const options = {
      secret: false as const,
      zeroConfig: true,
      mdns: false,
      listen: [address],
      announce: [address],
      logger: silentLogger,
      mainlineNodes,
    }
    const endpoint = await createEndpoint(NETWORK, options)
    onTestFinished(() => endpoint.close())
    return endpoint
  }
  const [alice, bob] = [await open('a'), await open('b')]
  const shown = new Promise<readonly string[]>((resolve) => void alice.rendezvous.onLocalPeer(resolve))
  expect(await shown).toEqual(bob.addresses)
  const carol = await open('c')
  expect(await carol.connect(bob.id)).toBe(bob.id)
})
