import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Endpoint, silentLogger } from '@mosaik/core'
import { expect, it, type TestContext } from 'vitest'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'
import { hasIp6 } from '../../src/system.ts'

const ECHO = '/test/echo/1.0'
const PORTS = ['udp/0/quic-v1', 'tcp/0/tls', 'tcp/0']
const HOSTS = ['/ip4/127.0.0.1', ...(hasIp6() ? ['/ip6/::1'] : [])]
const LISTEN = [
  ...HOSTS.flatMap((host) => PORTS.map((port) => `${host}/${port}`)),
  '/dns4/localhost/udp/0/quic-v1',
  '/dns4/localhost/tcp/0/tls',
  '/dns4/localhost/tcp/0',
  `/unix/${encodeURIComponent(join(tmpdir(), `mosaik-relay-${process.pid}.sock`))}`,
  '/memory/relay',
]

async function start(t: TestContext, options: EndpointOptions): Promise<Endpoint> {
  const endpoint = await createEndpoint('relay-addresses', { listen: [], secret: false, logger: silentLogger, ...options })
  t.onTestFinished(() => endpoint.close())
  endpoint.handle(ECHO, (stream) => stream.readable.pipeTo(stream.writable).catch(() => undefined))
  return endpoint
}

/** Reserves a slot at `server`, and sends a text there from a node that knows only the relayed address. */
async function echoThrough(t: TestContext, server: string, options: EndpointOptions = {}): Promise<string> {
  const [holder, dialer] = await Promise.all([start(t, { relay: { servers: [server] }, ...options }), start(t, options)])
  await holder.online.until((is) => is)
  const address = `${server}/p2p-circuit/p2p/${holder.id}`
  expect(holder.addresses).toContain(address)
  const stream = await dialer.open(address, ECHO)
  await ReadableStream.from([new TextEncoder().encode('hello')]).pipeTo(stream.writable)
  return new Response(stream.readable).text()
}

it.for(LISTEN)('a relay that listens at %s relays', async (listen, t) => {
  const relay = await start(t, { listen: [listen], relay: { serve: true } })
  expect(await echoThrough(t, relay.addresses[0]!)).toBe('hello')
})

it.for(['dns', 'dns4'].flatMap((dns) => PORTS.map((port) => [dns, port])))(
  'a relay that is known as /%s/…/%s relays',
  async ([dns, port], t) => {
    const relay = await start(t, { listen: [`/ip4/127.0.0.1/${port}`], relay: { serve: true } })
    expect(await echoThrough(t, relay.addresses[0]!.replace('/ip4/127.0.0.1', `/${dns}/localhost`))).toBe('hello')
  },
)

it("nodes with libp2p's TLS encryption use a relay", async (t) => {
  const relay = await start(t, { listen: ['/ip4/127.0.0.1/tcp/0/tls'], relay: { serve: true } })
  expect(await echoThrough(t, relay.addresses[0]!, { encryption: 'tls' })).toBe('hello')
})

it("a node announces all of its relay's addresses, and those of TLS last", async (t) => {
  const relay = await start(t, { listen: ['/ip4/127.0.0.1/tcp/0/tls', '/ip4/127.0.0.1/udp/0/quic-v1'], relay: { serve: true } })
  const [quic, tls] = ['/quic-v1/', '/tls/'].map((kind) => relay.addresses.find((address) => address.includes(kind))!)
  const holder = await start(t, { relay: { servers: [quic!] } })
  await holder.online.until((is) => is)
  expect(holder.addresses).toEqual([quic, tls].map((address) => `${address}/p2p-circuit/p2p/${holder.id}`))
})
