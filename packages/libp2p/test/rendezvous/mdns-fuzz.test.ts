import { createWatch, peerIdOf, secretKey, seededPrng, uniqueId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import type { ServiceHost } from '../../src/host.ts'
import { encodeResponse, createMdnsPeers, openMulticast, encodeQuery, serviceTagOf } from '../../src/rendezvous/mdns.ts'
import { alarms, damaged, MemorySocket, pick } from '../support/fuzz.ts'

const [ME, OTHER] = [peerIdOf(secretKey('me')), peerIdOf(secretKey('other'))]
const networkId = uniqueId('lan')
const SERVICE = serviceTagOf(networkId)
const at = (id: string): string => `/ip4/192.0.2.1/udp/4001/quic-v1/p2p/${id}`

const u16 = (value: number): Buffer => Buffer.of(value >> 8, value)
const counted = (text: string): Buffer => Buffer.concat([Buffer.of(text.length), Buffer.from(text, 'latin1')])
const NAME = Buffer.concat([...SERVICE.split('.'), ''].map(counted))
const record = (name: Buffer, type: number, data: Buffer, length = data.length): Buffer =>
  Buffer.concat([name, u16(type), u16(1), Buffer.alloc(4), u16(length), data])
const [PTR, TXT] = [12, 16]
/** Every record type that the decoder parses. */
const TYPES = [1, 2, 5, 6, 10, PTR, 13, 15, TXT, 17, 28, 33, 35, 39, 41, 43, 44, 46, 47, 48, 50, 52, 257, 65_535]
/** Names to encode, including a pointer loop, a pointer past the end, and a name that is too long. */
const NAMES = [NAME, Buffer.of(0), Buffer.of(0xc0, 12), Buffer.of(0xff, 0xff), Buffer.alloc(300, 1)]
const TEXTS = [
  '',
  OTHER,
  `/p2p/${OTHER}`,
  '/p2p/',
  at(OTHER),
  at(ME),
  at('x'),
  `/ip4/\u001b[2J\n/p2p/${OTHER}`,
  `/dns/\xff\xfe/p2p/${OTHER}`,
]
const DATA = [Buffer.alloc(0), ...NAMES, ...TEXTS.map((text) => counted(`dnsaddr=${text}`))]

it('survives malformed mDNS packets, reports only printable addresses, and still serves a peer', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 1 })
  const prng = seededPrng(1)
  const logged: string[] = []
  const socket = new MemorySocket()
  const system = { createSocket: () => socket, interfaceAddresses: () => [{ name: 'lan', family: 'IPv4', address: '192.0.2.1' }] }
  const host = { id: ME, networkId, logger: alarms(logged), clock: world.clock, prng, addresses: createWatch([at(ME)]) }
  const local = await createMdnsPeers(host as unknown as ServiceHost, (onPacket, logger) =>
    openMulticast(onPacket, logger, system as never),
  )
  const found: string[] = []
  local.onLocalPeer((addresses) => found.push(...addresses))

  const mostly = <T>(valid: T, others: readonly T[]): T => (prng.float() < 0.8 ? valid : pick(prng, others))
  for (let round = 0; round < 3000; round++) {
    const records = Array.from({ length: prng.uint32() % 4 }, () =>
      record(mostly(NAME, NAMES), mostly(TXT, TYPES), pick(prng, DATA), mostly(undefined, [0, 1, 65_535])),
    )
    const header = [0, mostly(0x8400, [0, 0xffff]), mostly(0, [1, 200]), mostly(records.length + 1, [0, 1, 200]), 0, 0].map(u16)
    const packet = Buffer.concat([...header, record(NAME, PTR, NAME), ...records])
    socket.emit('message', pick(prng, [packet, packet, damaged(prng, packet), damaged(prng, encodeQuery(SERVICE))]))
  }
  expect(found.length).toBeGreaterThan(10)
  expect(found.filter((address) => !/^\/[!-~]+$/.test(address))).toEqual([])

  await world.run('1s')
  const sent: Buffer[] = []
  socket.onSend = (packet) => sent.push(packet)
  found.length = 0
  socket.emit('message', encodeResponse(SERVICE, 'other', [at(OTHER)]))
  socket.emit('message', encodeQuery(SERVICE))
  await world.run('1s')
  expect(found).toEqual([at(OTHER)])
  expect(sent.map((packet) => packet.includes(at(ME)))).toEqual([true])
  expect(logged).toEqual([])
  await local.close()
})
