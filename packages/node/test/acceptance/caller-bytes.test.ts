import { canonical, cbor, createLink, decodeCanonical, validateTickets } from '@mosaik/core'
import { streamPair } from '@mosaik/core/testing'
import { createTicket, defineMap, defineStream, generateSecretKey, groupKey, peerIdOf, uniqueId } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'

const raw = { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes }
const text = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString()

/** Passes the text as a Buffer, which is overwritten as soon as the call returns. */
function lend<T>(content: string, call: (bytes: Buffer) => T): T {
  const bytes = Buffer.from(content)
  const result = call(bytes)
  expect(bytes.toString()).toBe(content)
  bytes.fill('!')
  return result
}

async function twoNodes(world: SimWorld): Promise<readonly [Network, Network]> {
  const a = await world.node('my-app')
  return [a, await world.node('my-app', { discovery: { bootstrap: a.local.addresses } })]
}

describe.each([
  ['the default codec', undefined],
  ['a codec that passes bytes through', raw],
])('with %s', (_, codec) => {
  it('a stream sends the bytes as they were at the call', async () => {
    await using world = simWorld({ seed: 1 })
    const [a, b] = await twoNodes(world)
    const Blobs = defineStream<Uint8Array>('blobs', codec)
    const producer = a.streams.produce(Blobs)
    const waiting = lend('before a consumer exists', (bytes) => producer.send(bytes))
    const consumer = b.streams.consume(Blobs)
    await world.run(waiting)
    const long = 'long '.repeat(300_000)
    await world.run(lend(long, (bytes) => producer.send(bytes)))
    expect(text(await world.run(consumer.receive()))).toBe('before a consumer exists')
    expect(text(await world.run(consumer.receive())) === long).toBe(true)
  })

  it('a collection shares no bytes with writers and readers', async () => {
    await using world = simWorld({ seed: 1 })
    const node = await world.node('my-app')
    const map = node.collections.writer(defineMap<Uint8Array, Uint8Array>('blobs', codec && { key: codec, value: codec }))
    await world.run(lend('key', (key) => lend('value', (value) => map.insert(key, value))))
    await world.run(lend('other', (bytes) => map.extend([[bytes, bytes]])))
    for (const entry of [...map, ...map.snapshot()]) for (const bytes of entry) bytes.fill(0)
    map.get(Buffer.from('key'))?.fill(0)
    expect([...map].map((entry) => entry.map(text))).toEqual([
      ['key', 'value'],
      ['other', 'other'],
    ])
  })

  it('a group applies the bytes as they were at the call', async () => {
    await using world = simWorld({ seed: 1 })
    const node = await world.node('my-app')
    const machine = { name: 'echo', apply: text, query: () => null, snapshot: () => null, install: () => {} }
    const key = lend('secret', groupKey)
    const group = node.groups.join({ key, machine: { ...machine, ...(codec && { codecs: { command: codec } }) } })
    expect((await world.run(lend('command', (bytes) => group.execute(bytes)))).reply).toBe('command')
  })
})

it('two consumers of one node decode separate bytes', async () => {
  await using world = simWorld({ seed: 1 })
  const [a, b] = await twoNodes(world)
  const Reversed = defineStream<Uint8Array>('reversed', { ...raw, decode: (bytes) => bytes.reverse() })
  const producer = a.streams.produce(Reversed)
  const consumers = [b.streams.consume(Reversed), b.streams.consume(Reversed)]
  await world.run(producer.send(Buffer.from('abc')))
  expect((await world.run(Promise.all(consumers.map((consumer) => consumer.receive())))).map(text)).toEqual(['cba', 'cba'])
})

it('a link sends a message that has to wait as it was at the call', async () => {
  await using world = simWorld({ seed: 1 })
  const { clock } = world
  const { dialer, acceptor } = streamPair({ clock })
  const [near, far] = [dialer, acceptor].map((stream) => createLink(stream, { clock, maxMessageBytes: 2 ** 21 }))
  const long = 'long '.repeat(300_000)
  lend(long, (bytes) => near!.send(bytes))
  expect(text(await world.run(far!.receive())) === long).toBe(true)
})

it('tickets share no bytes with callers, readers and validators', async () => {
  await using world = simWorld({ seed: 1 })
  const { discovery } = await world.node('my-app')
  const ticket = lend('pass', (bytes) => createTicket('club', bytes))
  const peerId = peerIdOf(generateSecretKey())
  lend('pass', (data) => discovery.addTicket({ ...ticket, data }))
  lend('pass', (data) => discovery.insert({ peerId, addresses: [], tickets: [{ ...ticket, data }] }))
  const tickets = [ticket, ...discovery.me.tickets, ...(discovery.catalog.value.get(peerId)?.tickets ?? [])]
  const validator = { class: ticket.class, signature: uniqueId('wipes'), validate: (data: Uint8Array) => (data.fill(0), 'never' as const) }
  validateTickets(validator, tickets, { ...discovery.me, now: 0 })
  for (const { data } of tickets) data.fill(0)
  expect(tickets.map(({ data }) => text(data))).toEqual(['pass', 'pass', 'pass'])
})

it.each([
  ['plain', { bytes: Uint8Array.of(1, 2) }],
  ['general', { bytes: Uint8Array.of(1, 2), signed: Int8Array.of(3), floats: Float64Array.of(1.5), large: 2n ** 40n }],
])('a decoded %s value shares nothing with its Buffer', (_, value) => {
  const buffers = [Buffer.from(cbor().encode(value)), Buffer.from(canonical(value))] as const
  const decoded = [cbor().decode(buffers[0]), decodeCanonical(buffers[1])]
  for (const buffer of buffers) buffer.fill(0)
  expect(decoded).toStrictEqual([value, value])
})
