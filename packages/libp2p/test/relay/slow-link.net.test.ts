import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type ByteStream, type Endpoint, silentLogger } from '@mosaik/core'
import { expect, it, type TestContext } from 'vitest'
import { DEAD_MS, TICK_MS } from '../../src/connection/logic/liveness.ts'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'

const BULK = '/test/bulk/1.0'
const ECHO = '/test/echo/1.0'
const KIB = 1024
const ignore = (): void => undefined

type Transport = 'tls' | 'yamux'

interface SlowLink {
  readonly address: string
  /** Rate towards the side that has dialled. */
  bytesPerSecond: number
}

/** Starts a proxy to the TCP port `target`. For yamux it listens at a Unix socket, since a nearby TCP connection would move to TLS. */
async function slowLink(t: TestContext, target: number, transport: Transport): Promise<SlowLink> {
  const trickle = async (from: Socket, to: Socket): Promise<void> => {
    for await (const chunk of from as AsyncIterable<Buffer>) {
      for (let at = 0; at < chunk.length; at += 4 * KIB) {
        const part = chunk.subarray(at, at + 4 * KIB)
        await delay((1000 * part.length) / link.bytesPerSecond)
        if (!to.writable) return
        to.write(part)
      }
    }
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target, host: '127.0.0.1', noDelay: true })
    const end = (): void => [near, far].forEach((socket) => socket.destroy())
    near.on('error', end).pipe(far)
    trickle(far, near).then(end, end)
  })
  const path = join(tmpdir(), `mosaik-slow-${process.pid}-${target}.sock`)
  await once(server.listen(transport === 'tls' ? { port: 0, host: '127.0.0.1' } : { path }), 'listening')
  t.onTestFinished(() => void server.close())
  const address =
    transport === 'tls' ? `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}/tls` : `/unix/${encodeURIComponent(path)}`
  const link = { address, bytesPerSecond: Number.POSITIVE_INFINITY }
  return link
}

async function start(t: TestContext, options: EndpointOptions): Promise<Endpoint> {
  const endpoint = await createEndpoint('slow-link', { listen: [], logger: silentLogger, ...options })
  t.onTestFinished(() => endpoint.close())
  return endpoint
}

/** Starts a camera and a viewer that both have a slot at a relay. The viewer's link to the relay can be slowed down. */
async function setUp(t: TestContext, transport: Transport) {
  const relay = await start(t, { listen: ['/ip4/127.0.0.1/tcp/0'], relay: { serve: true } })
  const tls = relay.addresses.find((address) => address.includes('/tls/'))!
  const link = await slowLink(t, Number(tls.split('/')[4]), transport)
  const [camera, viewer] = await Promise.all([
    start(t, { relay: { servers: [tls] } }),
    start(t, { relay: { servers: [`${link.address}/p2p/${relay.id}`] } }),
  ])
  await Promise.all([camera, viewer].map((each) => each.online.until((is) => is)))
  camera.handle(BULK, fill)
  camera.handle(ECHO, (stream) => stream.readable.pipeTo(stream.writable).catch(ignore))
  return { relay, camera, viewer, link }
}

function fill(stream: ByteStream): void {
  const send = (): void => {
    while (stream.send(new Uint8Array(10_000)));
  }
  stream.attach({ onData: send, onDrain: send, onEnd: ignore, onClose: ignore })
}

/** Opens streams that the camera keeps full once `begin` is called. */
async function bulkStreams(viewer: Endpoint, camera: Endpoint, count: number) {
  const streams = await Promise.all(Array.from({ length: count }, () => viewer.open(camera.id, BULK)))
  const received = streams.map(() => 0)
  const errors: unknown[] = []
  for (const [i, stream] of streams.entries()) {
    const onData = (chunk: Uint8Array): void => {
      received[i]! += chunk.length
    }
    stream.attach({ onData, onDrain: ignore, onEnd: ignore, onClose: (error) => errors.push(error) })
  }
  const begin = (): void => streams.forEach((stream) => stream.send(Uint8Array.of(1)))
  return { received, errors, begin, total: () => received.reduce((sum, bytes) => sum + bytes) }
}

it.concurrent('eight full streams share 2 Mbit/s, and a reply waits behind no more data than on a direct connection', async (t) => {
  const { camera, viewer, link } = await setUp(t, 'tls')
  await viewer.connect(camera.addresses[0]!)
  const echo = await viewer.open(camera.id, ECHO)
  const bulk = await bulkStreams(viewer, camera, 8)
  link.bytesPerSecond = 250_000
  bulk.begin()
  await t.expect.poll(() => Math.min(...bulk.received)).toBeGreaterThan(64 * KIB)
  const before = bulk.total()
  echo.send(Uint8Array.of(1))
  await echo.readable.getReader().read()
  expect(bulk.total() - before).toBeLessThan(768 * KIB)
  expect(bulk.errors).toEqual([])
})

it.concurrent.for([
  ['viewer', 'tls'],
  ['camera', 'tls'],
  ['viewer', 'yamux'],
] as const)(
  'connections stay open while heartbeats wait behind data (the %s dials, the relay is reached by %s)',
  async ([dialer, transport], t) => {
    const { relay, camera, viewer, link } = await setUp(t, transport)
    await (dialer === 'viewer' ? viewer.connect(camera.addresses[0]!) : camera.connect(viewer.addresses[0]!))
    const bulk = await bulkStreams(viewer, camera, 4)
    const broken: string[] = []
    for (const endpoint of [relay, camera, viewer]) endpoint.onBroken!((peer) => broken.push(peer))
    // The 512 KiB in flight take 26 s.
    link.bytesPerSecond = 20_000
    bulk.begin()
    const enough = (link.bytesPerSecond * (DEAD_MS + 2 * TICK_MS)) / 1000
    await t.expect.poll(() => bulk.total() > enough || broken.length > 0, { timeout: 100_000 }).toBe(true)
    expect([broken, bulk.errors]).toEqual([[], []])
    link.bytesPerSecond = Number.POSITIVE_INFINITY
  },
)
