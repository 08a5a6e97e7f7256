import { format } from 'node:util'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { defineStream } from '../src/index.ts'
import { collect, range, scenario } from './support/world.ts'

const Anything = defineStream<unknown>('items')
const Numbers = defineStream('items', z.number())

test.for(['disconnect', 'drop', 'wait'] as const)('under %s an invalid item is skipped, counted, and costs no other item', (lagging) =>
  scenario(async ({ world, a }) => {
    const warnings: string[] = []
    const logger = { debug() {}, info() {}, error() {}, warn: (...args: unknown[]) => void warnings.push(format(...args)) }
    const b = await world.node({ logger })
    const producer = a.streams.produce(Anything, { lagging })
    const local = a.streams.consume(Numbers, { includeLocal: true, bufferSize: 4 })
    const [strict, sharing] = [b.streams.consume(Numbers, { bufferSize: 4 }), b.streams.consume(Anything, { bufferSize: 4 })]
    await Promise.all([local, strict, sharing].map(({ when }) => when.subscribed()))
    const channels = producer.consumers
    const received = [local, strict, sharing].map((consumer) => collect<unknown>(consumer).got)

    // Each run of invalid items is longer than the buffer, so their credit must be returned.
    const items = range(0, 5).flatMap((n) => [...range(0, 10).map(String), n])
    for (const item of items) await producer.send(item)
    await world.pass('1s')

    expect(received).toEqual([range(0, 5), range(0, 5), items])
    expect(channels.map(({ state }) => state)).toEqual(['connected', 'connected'])
    for (const { stats } of [local, strict]) expect(stats).toMatchObject({ datums: 5, dropped: 50, invalid: 50 })
    expect(sharing.stats).toMatchObject({ dropped: 0, invalid: 0 })
    expect(b.endpoint.metrics.text()).toMatch(/^mosaik_streams_consumer_items_invalid\S* 50$/m)
    expect(warnings).toEqual([expect.stringMatching(/consumer of items .*skipped: 1 .*expected number/)])

    await world.pass('1m')
    await producer.send('late')
    await world.pass('1s')
    expect(warnings.slice(1)).toEqual([expect.stringContaining('skipped: 51 ')])
  }),
)

test('bytes that cannot be decoded are skipped as well', () =>
  scenario(async ({ a, b }) => {
    const consumer = b.streams.consume(Anything)
    const producer = a.streams.produce(defineStream('items', { encode: (bytes: Uint8Array) => bytes, decode: (bytes) => bytes }))
    await producer.send(Uint8Array.of(0xff, 0xff))
    await producer.send(Uint8Array.of(7))
    expect([await consumer.receive(), consumer.stats.invalid]).toEqual([7, 1])
  }))

test('a consumer gets the output of its schema, with Buffers where it asks for them', () =>
  scenario(async ({ a, b }) => {
    const Files = defineStream('files', z.object({ content: z.instanceof(Buffer), mode: z.number().default(0o644) }))
    const consumer = b.streams.consume(Files)
    await a.streams.produce(Files).send({ content: Buffer.from('hi') })
    expect(await consumer.receive()).toStrictEqual({ content: Buffer.from('hi'), mode: 0o644 })
  }))
