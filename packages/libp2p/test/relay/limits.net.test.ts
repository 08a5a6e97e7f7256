import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { identify } from '@libp2p/identify'
import { silentLogger } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, expect, test } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { componentsOf, type ServiceHost } from '../../src/host.ts'
import { createNode } from '../../src/node.ts'
import { resolveOptions } from '../../src/options.ts'
import { createRelayClient, type RelayClient } from '../../src/relay/client.ts'
import { HOP_PROTOCOL } from '../../src/relay/reservations.ts'
import { createRelayServer } from '../../src/relay/server.ts'
import { circuitTransport } from '../../src/relay/transport.ts'
import { rawHost } from '../support/raw-host.ts'

const cleanups: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

async function start(changes: Partial<ServiceHost> = {}): Promise<ServiceHost> {
  const host = await rawHost({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], parts: { transports: [circuitTransport] } })
  cleanups.push(host.stop)
  return { ...host, ...changes }
}

async function relayed(limits?: Parameters<typeof createRelayServer>[1]): Promise<{ relay: string; holder: ServiceHost }> {
  const server = await start()
  const relaying = await createRelayServer(server, limits)
  cleanups.push(relaying.close)
  const relay = server.addresses.value[0] as string
  const holder = await start()
  await takeSlot(holder, relay).held.until((held) => held.size === 1, { signal: AbortSignal.timeout(5_000 * TIME_FACTOR) })
  return { relay, holder }
}

function takeSlot(host: ServiceHost, relay: string): RelayClient {
  const client = createRelayClient(host, [relay])
  cleanups.push(client.close)
  return client
}

async function libp2pRelay(host: ServiceHost): Promise<{ close(): Promise<void> }> {
  const server = circuitRelayServer({ reservations: { applyDefaultLimit: false } })(componentsOf(host.libp2p))
  await server.start()
  return { close: () => server.stop() }
}

// Each listener fills a queue, and the relay reads only one queue for each stream.
test.for([
  ["Mosaik's relay queues the bytes of a dialling side once", createRelayServer, 1],
  ["libp2p's relay queues them twice; delete readSourcesOnce when this fails", libp2pRelay, 2],
])('%s', async ([, serve, queues]) => {
  const server = await start()
  cleanups.push((await serve(server)).close)
  const relay = server.addresses.value[0] as string
  const holder = await start()
  const signal = AbortSignal.timeout(10_000 * TIME_FACTOR)
  await takeSlot(holder, relay).held.until((held) => held.size === 1, { signal })
  const caller = await start()
  await caller.libp2p.dial(multiaddr(`${relay}/p2p-circuit/p2p/${holder.id}`), { signal })
  const hops = server.libp2p.getConnections(caller.libp2p.peerId).flatMap(({ streams }) => streams)
  expect(hops.filter(({ protocol }) => protocol === HOP_PROTOCOL).map((hop) => hop.listenerCount('message'))).toEqual([queues])
})

test('one node has more than 64 connections through one relay, whose limit holds for simultaneous dials', async () => {
  const { relay, holder } = await relayed({ slots: 1, connections: 70 })
  const node = await createNode(resolveOptions({ listen: [], logger: silentLogger }), { transports: [circuitTransport] })
  await node.libp2p.start()
  cleanups.push(async () => node.libp2p.stop())
  const signal = AbortSignal.timeout(20_000 * TIME_FACTOR)
  const dial = () => node.dial(`${relay}/p2p-circuit/p2p/${holder.id}`, signal)
  await Promise.allSettled(Array.from({ length: 80 }, dial))
  expect(node.libp2p.getConnections(holder.libp2p.peerId)).toHaveLength(70)
  await node.libp2p.getConnections(holder.libp2p.peerId)[0]!.close()
  await expect.poll(async () => (await dial()).status).toBe('open')
})

test('a relay refuses the slot and the connection beyond its limits, and gives them when there is room', async () => {
  const { relay, holder } = await relayed({ slots: 1, connections: 1 })
  const warnings: string[] = []
  const { debug, info, error } = silentLogger
  const logger = { debug, info, error, warn: (_: string, ...args: unknown[]) => void warnings.push(args.join(' ')) }
  const late = takeSlot(await start({ logger }), relay)
  await expect.poll(() => warnings.join('\n')).toContain('no free slot')
  expect(late.held.value.size).toBe(0)

  const dialer = await start()
  const dial = (): Promise<unknown> => dialer.libp2p.dial(multiaddr(`${relay}/p2p-circuit/p2p/${holder.id}`), { force: true })
  await dial()
  await expect(dial()).rejects.toThrow(/CONNECTION_FAILED/)

  await holder.libp2p.stop()
  await late.held.until((held) => held.size === 1, { signal: AbortSignal.timeout(10_000 * TIME_FACTOR) })
})

test("a relayed connection has Mosaik's multiplexer, and yamux if either end has only that, as in 0.11.0", async () => {
  const { relay, holder } = await relayed()
  const stock = await rawHost({ parts: { transports: [circuitRelayTransport()], services: { identify: identify() } } })
  cleanups.push(stock.stop)
  await takeSlot(stock, relay).held.until((held) => held.size === 1)
  const dialer = await start()
  const multiplexer = async (from: ServiceHost, to: ServiceHost): Promise<string | undefined> => {
    await to.libp2p.handle('/test/1.0', (stream) => stream.close(), { force: true })
    const connection = await from.libp2p.dial(multiaddr(`${relay}/p2p-circuit/p2p/${to.id}`))
    await connection.newStream('/test/1.0')
    return connection.multiplexer
  }
  expect(await multiplexer(dialer, holder)).toBe('/mosaik/mux/1.0')
  expect(await multiplexer(dialer, stock)).toBe('/yamux/1.0.0')
  expect(await multiplexer(stock, holder)).toBe('/yamux/1.0.0')
})

test('a slot is held at a relay whose clock is far behind', async () => {
  const relay = await start()
  // HopMessage { type: STATUS, reservation: { expire: 1 }, status: OK }, behind its length
  const answer = new Uint8Array([8, 0x08, 2, 0x1a, 2, 0x08, 1, 0x28, 100])
  await relay.libp2p.handle(HOP_PROTOCOL, (stream) => {
    stream.send(answer)
    void stream.close()
  })
  const client = takeSlot(await start(), relay.addresses.value[0] as string)
  await client.held.until((held) => held.size === 1, { signal: AbortSignal.timeout(5_000 * TIME_FACTOR) })
})
