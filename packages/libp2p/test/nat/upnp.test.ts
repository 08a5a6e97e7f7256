import { seededPrng, silentLogger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { type Gateway, type GatewayClient, replaceSearch, searchGateways } from '../../src/nat/upnp.ts'
import { damaged, MemorySocket } from '../support/fuzz.ts'

const TYPE = 'urn:schemas-upnp-org:device:InternetGatewayDevice:2'
const response = (location: string): string => `HTTP/1.1 200 OK\r\nst: ${TYPE}\r\nLocation: ${location}\r\n\r\n`
const { signal } = new AbortController()

it('finds a gateway among malformed packets, and ignores locations on other hosts', async () => {
  await using world = simWorld({ seed: 1 })
  const prng = seededPrng(1)
  const socket = new MemorySocket()
  const good = response('http://192.0.2.1:5000/root.xml')
  socket.onSend = (request, port, host) => {
    expect([String(request).includes(`ST: ${TYPE}\r\n`), port, host]).toEqual([true, 1900, '239.255.255.250'])
    const bad = ['', 'GET * HTTP/1.1', 'HTTP/1.1 200 OK', ...['7', 'http://[', 'ftp://192.0.2.1/', 'http://192.0.2.9/'].map(response)]
    for (let round = 0; round < 500; round++) socket.emit('message', damaged(prng, Buffer.from(good)), { address: '198.51.100.77' })
    for (const packet of [...bad, good]) socket.emit('message', Buffer.from(packet), { address: '192.0.2.1' })
    socket.emit('error', new Error('network is unreachable'))
  }
  const system = {
    createSocket: (type: string) => {
      if (type === 'udp6') throw new Error('no free file descriptor')
      return socket
    },
    interfaceAddresses: () => [
      { address: '2001:db8::2', family: 'IPv6' },
      { address: '192.0.2.2', family: 'IPv4' },
    ],
  }
  const found = await world.run(searchGateways({ clock: world.clock, logger: silentLogger, signal, system: system as never }))
  expect(found.map(String)).toEqual(['http://192.0.2.1:5000/root.xml'])
  expect(socket.isClosed).toBe(true)
})

it('reports a gateway once, follows it to a new location, and rejects its malformed results', async () => {
  let [ip, port]: [unknown, number] = ['203.0.113.1', 4001]
  let moves = 0
  const getGateway = async ({ pathname }: URL): Promise<Gateway> => {
    if (pathname === '/broken') throw new Error('not XML')
    const gateway = { service: { expires: 0 } }
    return { id: 'router', family: 'IPv4', gateway, setGateway: () => moves++, externalIp: async () => ip, mapPort: async () => port }
  }
  const client = { getGateway } as unknown as GatewayClient
  replaceSearch(client, async () => ['/broken', '/old', '/new'].map((path) => new URL(path, 'http://192.0.2.1')), silentLogger)
  const found: Gateway[] = []
  for await (const each of client.findGateways({ signal })) found.push(each)
  const [gateway, ...others] = found
  expect([others, moves, gateway!.gateway.service.expires]).toEqual([[], 1, Number.POSITIVE_INFINITY])
  expect([await gateway!.externalIp(), await gateway!.mapPort()]).toEqual(['203.0.113.1', 4001])
  for (ip of ['', 'router', {}, undefined, 'fe80::1%0']) await expect(gateway!.externalIp()).rejects.toThrow('not an IP address')
  for (port of [0, 65_536, Number.NaN]) await expect(gateway!.mapPort()).rejects.toThrow('not between 1 and 65535')
})
