import type { Codec, Logger } from '@mosaik/core'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { defineStream } from '../src/index.ts'
import { MAX_WAITING } from '../src/driver/producer/fanout.ts'
import { collect, range, scenario, take } from './support/world.ts'

// Lost items are reported on the consumer's node, and waiting sends are bounded.

const Numbers = defineStream<number>('numbers')
const Bytes: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes }

function listener(): { readonly logger: Logger; readonly warnings: string[] } {
  const warnings: string[] = []
  const logger: Logger = { debug() {}, info() {}, error() {}, warn: (...args) => void warnings.push(args.join(' ')) }
  return { logger, warnings }
}

test('sends that nobody awaits are refused beyond a limit, and the others arrive', { tags: ['slow'] }, () =>
  scenario(async ({ a, b }) => {
    const producer = a.streams.produce(Numbers)
    const refused: unknown[] = []
    const sends = range(0, MAX_WAITING + 2).map((n) => producer.send(n).catch((error: unknown) => refused.push(error)))
    await Promise.all(sends.slice(-2))
    expect(refused).toMatchObject([
      { code: 'ERR_OFFLINE', datum: MAX_WAITING },
      { code: 'ERR_OFFLINE', datum: MAX_WAITING + 1 },
    ])
    expect(String(refused[0])).toContain('65536 sends are already waiting: the producer of numbers has too few consumers')
    const consumer = b.streams.consume(Numbers)
    expect(await take(consumer, MAX_WAITING)).toEqual(range(0, MAX_WAITING))
    await producer.send(1)
    expect(await consumer.receive()).toBe(1)
  }),
)

test('so are those that hold too many bytes; one alone may always wait', { tags: ['slow'] }, () =>
  scenario(async ({ a }) => {
    const producer = a.streams.produce(defineStream('bytes', Bytes))
    const datum = new Uint8Array(16 * 1024 * 1024)
    const abort = new AbortController()
    const sends = range(0, 16).map(() => producer.send(datum, { signal: abort.signal }).catch(() => 'aborted'))
    await expect(producer.send(datum)).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
    abort.abort()
    expect(new Set(await Promise.all(sends))).toEqual(new Set(['aborted']))
    const again = producer.send(datum)
    await producer.close()
    await expect(again).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  }),
)

test('disconnect: a consumer that was cut off is told how many items it has missed', () =>
  scenario(async ({ world, a, b }) => {
    const { logger, warnings } = listener()
    const slowNode = await world.node({ logger })
    const producer = a.streams.produce(Numbers, { bufferSize: 4, onlineWhen: { minimumOf: 1 } })
    const fast = collect(b.streams.consume(Numbers))
    const slow = slowNode.streams.consume(Numbers, { bufferSize: 4 })
    await producer.when.subscribed({ minimumOf: 2 })
    for (const n of range(0, 100)) {
      await producer.send(n)
      await world.pass('1ms')
    }
    const got = await take(slow, 4)
    await producer.when.subscribed({ minimumOf: 2 })
    await world.pass('1s')
    await producer.send(100)
    got.push(await slow.receive())
    expect(fast.got).toEqual(range(0, 101))
    expect(got.at(-1)).toBe(100)
    expect(slow.stats.dropped).toBe(101 - got.length)
    expect(warnings).toEqual(['has missed 4 items', 'was cut off by', 'has missed 96 items'].map((text) => expect.stringContaining(text)))
    expect(slow.producers[0]?.stats.dropped).toBe(0) // this channel has missed nothing
    const newcomer = slowNode.streams.consume(Numbers)
    await newcomer.when.subscribed()
    await world.pass('1s')
    expect(newcomer.stats.dropped).toBe(0)
  }))

test('drop: the consumer warns, and less and less often', () =>
  scenario(async ({ world, a, b }) => {
    const { logger, warnings } = listener()
    const slowNode = await world.node({ logger })
    const producer = a.streams.produce(Numbers, { bufferSize: 1, lagging: 'drop', onlineWhen: { minimumOf: 2 } })
    const fast = collect(b.streams.consume(Numbers))
    const slow = collect(slowNode.streams.consume(Numbers, { bufferSize: 1 }))
    for (const n of range(0, 500)) await producer.send(n)
    await world.pass('1s')
    expect(fast.got.length + slow.got.length).toBeLessThan(1000)
    expect(warnings.length).toBeGreaterThan(0)
    expect(warnings.length).toBeLessThanOrEqual(3)
  }))

test('a consumer whose definition differs says so', () =>
  scenario(async ({ world }) => {
    const [one, two] = [listener(), listener()]
    const sender = await world.node({ logger: one.logger })
    const other = await world.node({ logger: two.logger })
    const producer = sender.streams.produce(Numbers)
    const consumer = other.streams.consume(defineStream('numbers', z.string()))
    for (const n of [1, 2]) await producer.send(n)
    await world.pass('5s')
    expect([one.warnings, two.warnings]).toEqual([[], [expect.stringContaining('use the same definition on both nodes')]])
    await consumer.close()
  }))

const Blobs = defineStream('blobs', Bytes)

test.for([61, 67])('disconnect: a sole consumer stays for %d s on a slow link, and 10 s beyond its last confirmation', (seconds) =>
  scenario(async ({ world, a, b }) => {
    const producer = a.streams.produce(Blobs, { bufferSize: 4, lagging: 'disconnect' })
    const { got } = collect(b.streams.consume(Blobs))
    await producer.when.subscribed()
    world.sim.shapePath(a.endpoint, b.endpoint, { bandwidth: 10_000 })
    const [channel] = producer.consumers
    void (async () => {
      for (;;) await producer.send(new Uint8Array(10_000))
    })().catch(() => {})
    await world.pass(`${seconds}s`)
    expect([got.length > seconds / 2, producer.stats.dropped]).toEqual([true, 0])

    // The consumer confirms an item after 1 s.
    for (const count = got.length; got.length === count;) await world.pass('10ms')
    await world.pass('1100ms')
    world.sim.pause(b.endpoint)
    await world.pass('9500ms')
    expect(producer.consumers).toContain(channel)
    await world.pass('1s')
    expect(producer.consumers).not.toContain(channel)
  }),
)

test.for([
  ['reads slowly', false, 'read faster'],
  ['has a slow link', true, 'check the link'],
  ['once paused, and now has a slow link', true, 'check the link', 40, 'has missed'],
])('a consumer that %s is told what would help', ([, isLinkSlow, remedy, backlog = 0, loss = 'was cut off by']) =>
  scenario(async ({ world, a, b }) => {
    const { logger, warnings } = listener()
    const far = await world.node({ logger })
    const producer = a.streams.produce(Blobs, { bufferSize: 4, lagging: 'disconnect' })
    collect(b.streams.consume(Blobs))
    const consumer = far.streams.consume(Blobs, { bufferSize: 64 })
    await producer.when.subscribed({ minimumOf: 2 })
    const sendSlowly = async (count) => {
      for (let i = 0; i < count; i++) await Promise.all([producer.send(new Uint8Array(1)), world.pass('10ms')])
    }
    await sendSlowly(backlog)
    if (isLinkSlow) collect(consumer)
    await sendSlowly(2 * backlog)
    if (isLinkSlow) world.sim.shapePath(a.endpoint, far.endpoint, { bandwidth: 100_000 })
    for (let i = 0; i < 200; i++) await producer.send(new Uint8Array(10_000))
    await world.pass('30s')
    expect(warnings.join()).toContain(loss)
    expect(warnings).toEqual(warnings.map(() => expect.stringContaining(remedy)))
  }),
)
