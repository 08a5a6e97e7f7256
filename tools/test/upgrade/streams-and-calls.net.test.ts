import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import * as current from '../../../packages/node/src/index.ts'
import { unpackPrevious } from './previous.ts'

const directory = mkdtempDisposableSync(join(tmpdir(), 'previous-'))
const previous = createRequire(import.meta.url)(unpackPrevious(directory.path)) as typeof current

const options = { listen: ['/ip4/127.0.0.1/tcp/0/tls'], zeroConfig: 'off', logger: false } as const
const older = { ...previous, node: await previous.createNetwork('mixed', options) }
const newer = { ...current, node: await current.createNetwork('mixed', { ...options, bootstrap: older.node.local.addresses }) }
afterAll(() => Promise.all([older.node.close(), newer.node.close()]).then(() => directory.remove()))

describe.each([
  ['to', newer, older],
  ['from', older, newer],
] as const)('%s the previous release', (direction, from, to) => {
  const numbers = [...Array(50).keys()]
  async function open(name: string, lagging: current.ProducerOptions<number>['lagging']) {
    const producer = from.node.streams.produce(from.defineStream(`${direction} ${name}`), { lagging })
    const consumer = to.node.streams.consume(to.defineStream(`${direction} ${name}`), { bufferSize: 5 })
    await consumer.when.subscribed()
    return { producer, consumer }
  }

  it.each([undefined, 'disconnect', 'drop', 'wait'] as const)(
    'a pipe with lagging: %s delivers all, and counts no drop',
    async (lagging) => {
      const { producer, consumer } = await open(String(lagging), lagging)
      const piped = ReadableStream.from(numbers).pipeTo(producer.writable)
      expect(await Array.fromAsync(numbers, () => consumer.receive())).toEqual(numbers)
      await piped
      expect([producer.stats.dropped, consumer.stats.dropped]).toEqual([0, 0])
    },
  )

  it('a consumer that was too slow is told how many items it has missed', async () => {
    const producer = from.node.streams.produce(from.defineStream(direction), { bufferSize: 1, onlineWhen: { minimumOf: 2 } })
    from.node.streams.consume(from.defineStream(direction), { includeLocal: true })
    const slow = to.node.streams.consume(to.defineStream(direction), { bufferSize: 5 })
    await producer.when.online()
    for (const n of numbers.slice(0, 7)) producer.trySend(n)
    await expect.poll(() => slow.stats.dropped, { timeout: 20_000 }).toBe(2)
  })

  it('a call runs after the caller has slept', async () => {
    const handler = to.node.functions.serve(to.defineFunction(direction), (n) => n)
    const caller = from.node.functions.caller(from.defineFunction(direction))
    await caller.call(1)
    const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 60_000)
    const call = caller.call(2)
    clock.mockRestore()
    expect([await call, handler.stats]).toMatchObject([2, { served: 2, refused: 0, failed: 0 }])
  })
})
