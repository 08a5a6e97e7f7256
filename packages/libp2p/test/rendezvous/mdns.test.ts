import { EventEmitter } from 'node:events'
import { setImmediate as turn } from 'node:timers/promises'
import { createWatch, silentLogger, uniqueId } from '@mosaik/core'
import { systemClock as clock, systemPrng as prng } from '@mosaik/core/system'
import { simWorld } from '@mosaik/core/testing'
import { type Answer, encode } from 'dns-packet'
import { expect, test } from 'vitest'
import type { ServiceHost } from '../../src/host.ts'
import { encodeResponse, createMdnsPeers, openMulticast, encodeQuery, decodeMdnsMessage, serviceTagOf } from '../../src/rendezvous/mdns.ts'
import type { PeerSource } from '../../src/rendezvous/source.ts'

const ME = '12D3KooWRBy97UB99e3J6hiPesre1MZeuNQvfan4gBziswrRJsNK'
const OTHER = '12D3KooWGzS6PVoebx241s16UKEK6KnHhDHQrChE3rjMhnkLS4iT'
const SERVICE = serviceTagOf(uniqueId('lan'))
const at = (host: string, id: string): string => `/ip4/${host}/udp/4001/quic-v1/p2p/${id}`

interface Lan {
  readonly local: PeerSource
  readonly sent: Uint8Array[]
  hear(packet: Uint8Array): void
  setAddresses(addresses: string[]): void
}

async function join(...addresses: string[]): Promise<Lan> {
  const sent: Uint8Array[] = []
  let hear = (_packet: Uint8Array): void => {}
  const host = { id: ME, networkId: uniqueId('lan'), logger: silentLogger, clock, prng, addresses: createWatch(addresses) }
  const local = await createMdnsPeers(host as unknown as ServiceHost, async (onPacket) => {
    hear = onPacket
    return { send: (packet) => void sent.push(packet), close: async () => {} }
  })
  return { local, sent, hear: (packet) => hear(packet), setAddresses: (next) => host.addresses.set(next) }
}

test('the service tag names the network without showing it, and fits in a label', () => {
  expect(SERVICE).toMatch(/^_mosaik-[0-9a-f]{8}\._udp\.local$/)
  expect(SERVICE).toBe(serviceTagOf(uniqueId('lan')))
  expect(SERVICE).not.toBe(serviceTagOf(uniqueId('other lan')))
  expect(uniqueId('lan')).not.toContain(SERVICE.slice(8, 16))
})

test('reports the addresses of peers, also to later listeners, but neither this node nor an empty list', async () => {
  const { local, hear } = await join()
  const early: string[] = []
  const late: string[] = []
  const stop = local.onLocalPeer((addresses) => early.push(...addresses))
  hear(encodeResponse(SERVICE, 'a', [at('10.0.0.1', OTHER)]))
  hear(encodeResponse(SERVICE, 'b', [at('10.0.0.2', ME)]))
  hear(encodeResponse(SERVICE, 'c', []))
  expect(early).toEqual([at('10.0.0.1', OTHER)])
  local.onLocalPeer((addresses) => late.push(...addresses))
  expect(late).toEqual(early)
  stop()
  hear(encodeResponse(SERVICE, 'a', [at('10.0.0.3', OTHER)]))
  expect(early).toHaveLength(1)
  expect(late).toHaveLength(2)
  await local.close()
})

test('a node asks at once, and answers with the addresses that need no relay, private and public', async () => {
  const direct = [at('10.0.0.1', ME), at('11.0.0.1', ME)]
  const { local, sent, hear } = await join(...direct, `${at('11.0.0.9', OTHER)}/p2p-circuit/p2p/${ME}`)
  expect(sent.map((packet) => decodeMdnsMessage(SERVICE, packet))).toEqual([{ type: 'question' }])
  hear(encodeQuery(SERVICE))
  hear(encodeQuery(serviceTagOf(uniqueId('other lan'))))
  expect(sent.slice(1).map((packet) => decodeMdnsMessage(SERVICE, packet))).toEqual([{ type: 'peer', id: ME, addresses: direct }])
  await local.close()
})

test('a node queries at once when its addresses change, until it closes', async () => {
  const { local, sent, setAddresses } = await join(at('127.0.0.1', ME))
  setAddresses([at('127.0.0.1', ME), at('10.0.0.2', ME)])
  await turn()
  await local.close()
  setAddresses([])
  await turn()
  expect(sent.map((packet) => decodeMdnsMessage(SERVICE, packet))).toEqual([{ type: 'question' }, { type: 'question' }])
})

test('the first search lasts a second', async () => {
  await using world = simWorld({ seed: 1 })
  const host = { id: ME, networkId: uniqueId('lan'), logger: silentLogger, clock: world.clock, prng, addresses: createWatch([]) }
  const local = await createMdnsPeers(host, async () => ({ send() {}, close: async () => {} }))
  await world.run('999ms')
  expect(local.isInFirstSearch).toBe(true)
  await world.run('1ms')
  expect(local.isInFirstSearch).toBe(false)
})

test('neither a listener that throws nor an unavailable socket causes a failure', async () => {
  const { local, hear } = await join()
  const heard: string[] = []
  local.onLocalPeer(() => {
    throw new Error('a bug of the caller')
  })
  local.onLocalPeer((addresses) => heard.push(...addresses))
  hear(encodeResponse(SERVICE, 'a', [at('10.0.0.1', OTHER)]))
  expect(heard).toHaveLength(1)
  await local.close()
  const host = { networkId: uniqueId('lan'), logger: silentLogger, prng } as unknown as ServiceHost
  await (await createMdnsPeers(host, () => Promise.reject(new Error('no multicast here')))).close()
})

test('packets have the format of libp2p, and other packets are ignored', () => {
  const name = `x.${SERVICE}`
  const records: Answer[] = [{ name, type: 'TXT', data: [`dnsaddr=${at('10.0.0.1', OTHER)}`, 'else'] }]
  const answers: Answer[] = [{ name: SERVICE, type: 'PTR', data: name }]
  const said = { type: 'peer', id: OTHER, addresses: [at('10.0.0.1', OTHER)] }
  expect(decodeMdnsMessage(SERVICE, encode({ type: 'response', answers: [...answers, ...records] }))).toEqual(said)
  expect(decodeMdnsMessage(SERVICE, encode({ type: 'response', answers, additionals: records }))).toEqual(said)
  expect(decodeMdnsMessage(SERVICE, encode({ type: 'response', answers: records }))).toBeUndefined()
  expect(decodeMdnsMessage(SERVICE, new Uint8Array([1, 2, 3]))).toBeUndefined()
  const long = `/dns4/${'a'.repeat(250)}/udp/1/quic-v1/p2p/${OTHER}`
  expect(decodeMdnsMessage(SERVICE, encodeResponse(SERVICE, 'a', [long, at('10.0.0.1', OTHER)]))).toEqual(said)
})

test('every packet leaves by each interface, whatever the default route', async () => {
  const sent: string[] = []
  let from = ''
  const socket = Object.assign(new EventEmitter(), {
    bind: () => setImmediate(() => socket.emit('listening')),
    setMulticastTTL() {},
    addMembership() {
      throw new Error('a member already')
    },
    setMulticastInterface(address: string) {
      if (address === '10.0.0.2') throw new Error('this interface is down')
      from = address
    },
    send: (packet: Uint8Array, port: number, group: string, done: (error: null) => void) => {
      sent.push(`${packet} from ${from} to ${group}:${port}`)
      setImmediate(done, null)
    },
    close: (done: () => void) => done(),
  })
  const interfaceAddresses = (): object[] => [
    { name: 'lo', family: 'IPv4', address: '127.0.0.1' },
    { name: 'down', family: 'IPv4', address: '10.0.0.2' },
    { name: 'lan', family: 'IPv6', address: 'fe80::1' },
    { name: 'lan', family: 'IPv4', address: '10.0.0.3' },
    { name: 'lan', family: 'IPv4', address: '10.0.0.4' },
    { name: 'six', family: 'IPv6', address: 'fe80::2' },
  ]
  const multicast = await openMulticast(() => {}, silentLogger, { createSocket: () => socket, interfaceAddresses } as never)
  for (const packet of [1, 2]) multicast.send(new Uint8Array([packet]))
  await expect.poll(() => sent).toHaveLength(4)
  expect(sent).toEqual([1, 2].flatMap((packet) => ['127.0.0.1', '10.0.0.3'].map((own) => `${packet} from ${own} to 224.0.0.251:5353`)))
  await multicast.close()
})
