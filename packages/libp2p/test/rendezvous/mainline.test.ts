import { generateSecretKey, type PeerId, peerIdFromPublicKey, peerIdOf, secretKey, seededPrng, uniqueId } from '@mosaik/core'
import { expect, it } from 'vitest'
import { resolveOptions } from '../../src/options.ts'
import { seal, slotsOf, unseal } from '../../src/rendezvous/mainline/keys.ts'
import { isKrpcResponse } from '../../src/rendezvous/mainline/logic/krpc-response.ts'
import {
  type MainlineRecord,
  decodeRecord,
  RECORD_RENEWAL_MS,
  chooseSlot,
  encodeRecord,
} from '../../src/rendezvous/mainline/logic/record.ts'

const ALICE = peerIdOf(secretKey('alice'))
const BOB = peerIdOf(secretKey('bob'))
const NOW = 1_800_000_000_000
const network = uniqueId('my-app')

const record = (peer: PeerId = ALICE, at = NOW, address = '/ip4/192.0.2.1/udp/4001/quic-v1'): MainlineRecord => ({
  peer,
  at,
  addresses: [`${address}/p2p/${peer}`],
})

it('a record comes back as it was, with as many addresses as there is room for', () => {
  expect(decodeRecord(encodeRecord(record()))).toEqual(record())
  const relayed = Array.from({ length: 40 }, (_, n) => `/ip4/192.0.2.${n}/udp/4001/quic-v1/p2p/${BOB}/p2p-circuit/p2p/${ALICE}`)
  const text = encodeRecord({ ...record(), addresses: relayed })
  expect(text).toHaveLength(encodeRecord(record()).length)
  expect(decodeRecord(text)?.addresses).toEqual(relayed.slice(0, 8))
})

it.each(['', 'nonsense', `${NOW}\n${ALICE}`, `${NOW}\nme\n/ip4/192.0.2.1/udp/1`, `soon\n${ALICE}\n/ip4/192.0.2.1/udp/1`])(
  '%j is not a record',
  (text) => {
    expect(decodeRecord(text)).toBeUndefined()
  },
)

it('drops what is not an address of the peer', () => {
  const lines = [String(NOW), ALICE, 'nonsense', `/ip4/192.0.2.1/udp/1/p2p/${BOB}`, '/ip4/192.0.2.2/udp/2/quic-v1']
  expect(decodeRecord(lines.join('\n'))?.addresses).toEqual([`/ip4/192.0.2.2/udp/2/quic-v1/p2p/${ALICE}`])
})

it('is read with the name of the network only, looks different each time, and fits', () => {
  const [first, second] = [seal(network, record()), seal(network, record())]
  expect(unseal(network, first)).toEqual(record())
  expect(unseal(uniqueId('another'), first)).toBeUndefined()
  for (const garbage of [Buffer.alloc(0), Buffer.alloc(900), first.subarray(1)]) expect(unseal(network, garbage)).toBeUndefined()
  expect(Buffer.compare(first, second)).not.toBe(0)
  expect(first.length).toBeLessThan(1_000)
  expect(Buffer.from(slotsOf(network)[0]!.publicKey).toString('hex')).toBe(
    '45ec3bc4f0e7a418523fbaa403f2ea307d99db24267c36d6bcee65de4af4d703',
  )
  const keys = [network, uniqueId('another')].flatMap((id) => slotsOf(id).map(({ publicKey }) => Buffer.from(publicKey).toString('hex')))
  expect(new Set(keys).size).toBe(keys.length)
})

it('takes an empty or old slot, keeps its own, and takes another only when it is isolated', () => {
  const peers = Array.from({ length: 4 }, () => ({ record: record(peerIdOf(generateSecretKey())) }))
  const [old, ahead, empty] = [
    { record: record(BOB, NOW - RECORD_RENEWAL_MS - 1) },
    { record: record(BOB, NOW + RECORD_RENEWAL_MS + 1) },
    { record: undefined },
  ]
  expect(chooseSlot(record(), [...peers, empty], false, 0.99)).toEqual([empty])
  expect(chooseSlot(record(), [old, ...peers, ahead], false, 0)).toEqual([old])
  expect(chooseSlot(record(), [old, ...peers, ahead], false, 0.99)).toEqual([ahead])
  expect(chooseSlot(record(), peers, false, 0.5)).toEqual([])
  expect(chooseSlot(record(), peers, true, 0.5)).toEqual([peers[2]])
  expect(chooseSlot(record(), [], true, 0.5)).toEqual([])
  expect(chooseSlot(record(), [empty, { record: record() }], true, 0)).toEqual([])
  for (const mine of [record(ALICE, NOW - RECORD_RENEWAL_MS - 1), record(ALICE, NOW, '/ip4/192.0.2.9/udp/1')])
    expect(chooseSlot(record(), [empty, { record: mine }], false, 0)).toEqual([{ record: mine }])
})

it('among 200 nodes that come and go within two hours, the slots always name one that is there', { tags: ['slow'] }, () => {
  const prng = seededPrng(7)
  const [minute, life] = [60_000, 60 * 60_000]
  const born = (now: number): { readonly peer: PeerId; readonly end: number } => ({
    peer: peerIdFromPublicKey(prng.bytes(32)),
    end: now + 2 * life * prng.float(),
  })
  const nodes = Array.from({ length: 200 }, () => born(NOW))
  const slots = Array.from({ length: 8 }, (): { record: MainlineRecord | undefined } => ({ record: undefined }))
  const alive: number[] = []
  let writes = 0
  for (let now = NOW; now < NOW + 24 * life; now += minute) {
    for (const [index, node] of nodes.entries()) {
      if (node.end < now) nodes[index] = born(now)
      if (prng.float() > 0.1) continue // a round every ten minutes
      const own = record(nodes[index]!.peer, now)
      for (const slot of chooseSlot(own, slots, false, prng.float())) writes += Number((slot.record = own) === own)
    }
    alive.push(slots.filter(({ record }) => nodes.some(({ peer }) => peer === record?.peer)).length)
  }
  expect(Math.min(...alive)).toBeGreaterThan(0)
  expect(writes).toBeLessThan(8 * 24 * 4)
})

const id = `2:id20:${'x'.repeat(20)}`
it.each([
  [`d1:rd${id}5:token3:abc1:v2:hie1:t2:ab1:y1:re`, true],
  [`d1:rd${id}3:seqi7ee1:t2:ab1:y1:re`, true],
  ['d1:eli203e3:bade1:t2:ab1:y1:ee', true],
  ['l-3:', false],
  ['', false],
  ['l'.repeat(99), false],
  [`d1:ad${id}e1:q4:ping1:t2:ab1:y1:qe`, false],
  ['d1:rd2:idi5ee1:t2:ab1:y1:re', false],
  ['d1:rd2:id3:abce1:t2:ab1:y1:re', false],
  [`d1:rd${id}4:salti5ee1:t2:ab1:y1:re`, false],
  [`d1:rd${id}9:__proto__d4:salti5eee1:t2:ab1:y1:re`, false],
  [`d1:rd${id}1:v99:cut`, false],
])('%j is an answer: %s', (packet, expected) => {
  expect(isKrpcResponse(packet)).toBe(expected)
})

it('refuses nodes that cannot be asked, with the form to write', () => {
  for (const node of ['192.0.2.1', 'example.org:0', '[::1]:6881', 'example.org:65536'])
    expect(() => resolveOptions({ mainlineNodes: [node] })).toThrow(/mainlineNodes\[0\] is .*; it must be host:port/)
  expect(resolveOptions({}).mainline).toBe(false)
})
