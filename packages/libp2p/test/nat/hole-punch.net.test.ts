import { generateSecretKey, peerIdOf, silentLogger } from '@mosaik/core'
import type { Connection } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { afterEach, expect, test } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { createPunchPlan } from '../../src/nat/logic/punch-plan.ts'
import { createNode, type Libp2pNode } from '../../src/node.ts'
import { resolveOptions } from '../../src/options.ts'
import { circuitTransport } from '../../src/relay/transport.ts'
import { createRelayClient } from '../../src/relay/client.ts'
import { HolePuncher } from '../../src/nat/hole-punch.ts'
import { framed } from '../../src/nat/frames.ts'
import { quicOf } from '../../src/nat/observed-address.ts'
import { createRelayServer } from '../../src/relay/server.ts'
import { createDirectUpgrades, UPGRADE_PROTOCOL } from '../../src/nat/direct-upgrade.ts'
import { countingMetrics, eventually, rawHost, type RawHost } from '../support/raw-host.ts'

const cleanups: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

async function node(): Promise<Libp2pNode> {
  const made = await createNode(resolveOptions({ listen: [], logger: silentLogger }), {})
  await made.libp2p.start()
  cleanups.push(async () => made.libp2p.stop())
  return made
}

async function freePort(): Promise<number> {
  const socket = createSocket('udp4').bind(0)
  await once(socket, 'listening')
  const { port } = socket.address()
  socket.close()
  await once(socket, 'close')
  return port
}

test('a punched port admits only its peer, and closes with that connection', async () => {
  const [host, peer, stranger] = await Promise.all([node(), node(), node()])
  const port = await freePort()
  const closed = Promise.withResolvers<void>()
  const door = quicOf(host.libp2p)!.listenFor(peer.libp2p.peerId.toString(), { family: 4, port }, closed.resolve)
  const address = `/ip4/127.0.0.1/udp/${port}/quic-v1`
  const signal = AbortSignal.timeout(10_000 * TIME_FACTOR)
  const refused = await stranger.dial(address, signal).catch(() => undefined)
  if (refused?.status === 'open') await once(refused as unknown as EventTarget, 'close', { signal })
  expect(door.isTaken).toBe(false)
  expect(host.libp2p.getConnections()).toEqual([])
  const connection = await peer.dial(address, signal)
  await eventually('the connection on the other side', () => host.libp2p.getConnections(peer.libp2p.peerId).length === 1)
  expect(door.isTaken).toBe(true)
  expect(host.libp2p.getMultiaddrs().map(String).join()).not.toContain(String(port))
  await connection.close()
  await closed.promise
})

test('no datagram goes to an address that is not one host on the internet', async () => {
  const host = await rawHost()
  cleanups.push(host.stop)
  const turns: string[] = []
  const holePuncher = new HolePuncher(host, silentLogger, {
    ...createPunchPlan(),
    nextHopLimit: (peer) => void turns.push(peer) as undefined,
  })
  const relay = `/ip4/203.0.113.1/udp/4001/quic-v1/p2p/${peerIdOf(generateSecretKey())}`
  const relayed = { remoteAddr: multiaddr(`${relay}/p2p-circuit/p2p/${host.id}`), remotePeer: host.libp2p.peerId } as Connection
  const punch = (from: string | undefined): Promise<unknown> => holePuncher.punch(host.id, relayed, from, AbortSignal.timeout(1_000))
  const hosts = ['10.0.0.1', '127.0.0.1', '169.254.169.254', '192.168.1.1', '224.0.0.251', '255.255.255.255', '0.0.0.0']
  for (const from of [undefined, '', '/dns/example.org/udp/1', ...hosts.map((each) => `/ip4/${each}/udp/9`)]) await punch(from)
  expect(turns).toEqual([])
  await punch('/ip4/203.0.113.9/udp/9')
  expect(turns).toEqual([host.id])
})

/** Starts two dialable nodes, and returns them with the second one's address through a relay. */
async function acrossRelay(): Promise<{ a: RawHost; b: RawHost; address: string; metrics: ReturnType<typeof countingMetrics> }> {
  const metrics = countingMetrics()
  const start = async (): Promise<RawHost> => {
    const host = await rawHost({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], parts: { transports: [circuitTransport] }, metrics })
    cleanups.push(host.stop)
    return host
  }
  const [relay, a, b] = await Promise.all([start(), start(), start()])
  cleanups.push((await createRelayServer(relay)).close)
  const client = createRelayClient(b, [relay.addresses.value[0]!])
  cleanups.push(client.close)
  await client.held.until((held) => held.size === 1, { signal: AbortSignal.timeout(5_000 * TIME_FACTOR) })
  return { a, b, address: `${relay.addresses.value[0]}/p2p-circuit/p2p/${b.id}`, metrics }
}

async function upgrades(host: RawHost): Promise<void> {
  const made = await createDirectUpgrades(host)
  cleanups.push(() => made.close())
}

test('a node dials a peer whose own dials have failed', async () => {
  const { a, b, address } = await acrossRelay()
  await upgrades(b)
  const relayed = await a.libp2p.dial(multiaddr(address))
  const signal = AbortSignal.timeout(10_000 * TIME_FACTOR)
  const frames = framed(await relayed.newStream(UPGRADE_PROTOCOL, { signal, runOnLimitedConnection: true }))
  await frames.write({ addresses: [...a.addresses.value] }, signal)
  expect(await frames.read(signal)).toMatchObject({ addresses: b.addresses.value.filter((each) => !each.includes('p2p-circuit')) })
  await frames.write({}, signal)
  expect(await frames.read(signal)).toBe(true)
})

test('hostile frames end the exchange and nothing else', async () => {
  const { a, b, address } = await acrossRelay()
  await upgrades(b)
  const relayed = await a.libp2p.dial(multiaddr(address))
  const signal = AbortSignal.timeout(10_000 * TIME_FACTOR)
  for (const bytes of [
    [0xff, 0xff, 0xff, 0xff],
    [0, 0, 0, 1, 0xff],
    [0, 0, 0, 1, 0xf6],
    [0, 0, 0, 1, 0xa0],
  ]) {
    const stream = await relayed.newStream(UPGRADE_PROTOCOL, { signal, runOnLimitedConnection: true })
    stream.send(Uint8Array.from(bytes))
    await eventually(`a reset after ${bytes.join()}`, () => stream.status !== 'open')
  }
  expect(relayed.status).toBe('open')
})
