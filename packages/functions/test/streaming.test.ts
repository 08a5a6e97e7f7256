import { EventEmitter, on } from 'node:events'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { currentCall, defineFunction, defineStreamingFunction } from '../src/index.ts'
import { collect, never, ready, staged, times, withCode } from './support.ts'

const Count = defineStreamingFunction<number, number, string>('count', {}, { idempotent: true })

async function* count(n: number): AsyncGenerator<number> {
  for (let i = 0; i < n; i++) yield i
}

it(
  'a call begins with the iteration, and yields the results in order, large or small',
  staged(async ({ nodes, sleep }) => {
    const [client, server] = await nodes(2)
    const Texts = defineStreamingFunction<number[], string>('texts')
    const handler = server.functions.serve(Texts, async function* (sizes) {
      for (const size of sizes) yield 'x'.repeat(size)
    })
    const texts = client.functions.caller(Texts)
    const sizes = times(3000, (i) => (i % 500 === 0 ? 300_000 : i % 50))
    const results = texts.call(sizes)
    await sleep(1000)
    expect(handler.stats).toMatchObject({ served: 0, inflight: 0 })
    expect((await collect(results)).map(({ length }) => length)).toEqual(sizes)
    expect(await collect(texts.call([]))).toEqual([])
  }),
)

it.each([
  ['ERR_APPLICATION', Count.error('no')],
  ['ERR_HANDLER_FAILED', new Error('no')],
  ['ERR_HANDLER_FAILED', undefined],
])('%s comes after the results before it', (code, error) =>
  staged(async ({ node, sleep }) => {
    const { functions } = await node()
    functions.serve(defineStreamingFunction('count', { output: z.number(), error: z.string() }), async function* () {
      yield* count(3)
      if (error !== undefined) throw error
      yield 'not a number' as never
    })
    const seen: number[] = []
    const loop = async (): Promise<void> => {
      for await (const n of functions.caller(Count).call(0)) await sleep(seen.push(n))
    }
    await expect(loop()).rejects.toThrow(withCode(code))
    expect(seen).toEqual([0, 1, 2])
  })(),
)

it.each([
  [1, 1024],
  [2 ** 20, 16],
])('with results of %d bytes, the implementation is %d ahead of a slow reader, and delays no other call', (size, limit) =>
  staged(async ({ nodes, sleep }) => {
    const [client, server] = await nodes(2)
    const Blobs = defineStreamingFunction<void, Uint8Array>('blobs')
    let [made, read, ahead] = [0, 0, 0]
    server.functions.serve(Count, count)
    server.functions.serve(Blobs, async function* () {
      for (;;) {
        ahead = Math.max(ahead, ++made - read)
        yield new Uint8Array(size)
      }
    })
    for await (const _ of client.functions.caller(Blobs).call()) {
      if (read === 0)
        await sleep(2000).then(async () => expect(await collect(client.functions.caller(Count).call(2000))).toHaveLength(2000))
      if (++read === 2 * limit) break
    }
    expect(ahead).toBeGreaterThanOrEqual(limit)
    expect(ahead).toBeLessThanOrEqual(limit + 1)
  })(),
)

it(
  'leaving the loop cancels the call and ends the generator',
  staged(async ({ nodes, sleep }) => {
    const [client, server] = await nodes(2)
    const ended = Promise.withResolvers<boolean[]>()
    const handler = server.functions.serve(Count, async function* (n, call) {
      try {
        yield* count(n)
      } finally {
        ended.resolve([call.signal.aborted, currentCall() === call])
      }
    })
    for await (const n of client.functions.caller(Count).call(1e9)) if (n === 5) break
    expect(await ended.promise).toEqual([true, true])
    await sleep(1)
    expect(handler.stats.inflight).toBe(0)
  }),
)

it(
  'an abort rejects the loop at once, and ends an iterator that waits for its next result',
  staged(async ({ node, sleep }) => {
    const { functions } = await node()
    const [emitter, stop] = [new EventEmitter(), new AbortController()]
    functions.serve(Count, () => on(emitter, 'n') as never)
    const loop = async (): Promise<void> => {
      for await (const _ of functions.caller(Count).call(0, { signal: stop.signal })) stop.abort(new Error('enough'))
    }
    void sleep(10).then(() => times(3, (n) => emitter.emit('n', n)))
    await expect(loop()).rejects.toThrow('enough')
    await sleep(10)
    expect(emitter.listenerCount('n')).toBe(0)
  }),
)

it(
  "without a timeout, a call waits for a handler as long as the node's default, and then has no deadline",
  staged(async ({ node, sleep, timed }) => {
    const { functions } = await node({ functions: { timeout: '5s' } })
    const caller = functions.caller(Count)
    expect(await timed(collect(caller.call(1)))).toMatchObject({ ms: 5000, error: { code: 'ERR_OFFLINE' } })
    functions.serve(Count, async function* (_, call) {
      await sleep(200_000)
      yield call.remaining
    })
    expect(await collect(caller.call(1))).toEqual([Infinity])
    for (const results of [caller.call(1, { timeout: '9s' }), functions.caller(Count, { timeout: '9s' }).call(1)])
      expect(await timed(collect(results))).toMatchObject({ ms: 9000, error: { code: 'ERR_TIMEOUT' } })
  }),
)

it(
  'an idempotent call starts again only before its first result, and is never hedged',
  staged(async ({ nodes, world, sleep }) => {
    const [client, ...servers] = await nodes(3)
    let starts = 0
    for (const { functions, endpoint } of servers) {
      functions.serve(Count, async function* () {
        if (++starts > 1) yield starts
        await sleep(1000)
        world.breakConnection(endpoint, client.endpoint)
        await never()
      })
    }
    const seen: number[] = []
    const caller = await ready(client.functions.caller(Count, { hedgeAfter: 10 }), 2)
    await expect(collect(caller.call(0), seen)).rejects.toThrow(withCode('ERR_UNKNOWN'))
    expect([seen, starts]).toEqual([[2], 2])
  }),
)

it(
  'each loop over the same results makes a call of its own',
  staged(async ({ node }) => {
    const { functions } = await node()
    functions.serve(Count, count)
    const results = functions.caller(Count).call(2)
    expect([await collect(results), await collect(results)]).toEqual(times(2, () => [0, 1]))
  }),
)

it(
  'a call that was refused for unsent results runs once they are sent, although a stream keeps the link busy',
  { tags: ['slow'] },
  staged(async ({ nodes, sleep, timed }) => {
    const [client, server] = await nodes(2)
    const [Blobs, Blob] = [defineStreamingFunction<void, Uint8Array>('blobs'), defineFunction<number, Uint8Array>('blob')]
    server.functions.serve(Blob, (size) => new Uint8Array(size))
    server.functions.serve(Blobs, async function* () {
      for (;;) yield new Uint8Array(200_000)
    })
    const [blob, stop] = [await ready(client.functions.caller(Blob)), new AbortController()]
    const read = async (): Promise<void> => {
      for await (const _ of client.functions.caller(Blobs).call(undefined, { signal: stop.signal }));
    }
    const large = Promise.all(times(3, () => blob.call(12e6)))
    await sleep(30)
    const streams = Promise.allSettled(times(4, read))
    const [hasty, patient] = [timed(blob.call(1, { timeout: 50 })), blob.call(1, { timeout: '2s' })]
    expect((await hasty).error).toMatchObject({ code: 'ERR_BUSY', message: expect.stringContaining('earlier results') })
    expect(await patient).toHaveLength(1)
    stop.abort()
    await Promise.all([large, streams])
  }),
)

it.each(['leaves', 'times out', 'is lost'])(
  'a generator that cannot be ended frees its place when its caller %s',
  { tags: ['slow'] },
  (how) =>
    staged(async ({ nodes, world, sleep }) => {
      const [client, server] = await nodes(2)
      const woken = Promise.withResolvers<void>()
      async function* stuck(): AsyncGenerator<number> {
        yield 0
        await woken.promise
        yield 1
      }
      const handler = server.functions.serve(Count, stuck, { concurrency: 1 })
      const caller = client.functions.caller(Count, { timeout: '5s' })
      for (let i = 0; i < 3; i++) {
        const results = caller.call(0)[Symbol.asyncIterator]()
        expect(await results.next()).toMatchObject({ value: 0 })
        if (how === 'is lost') world.breakConnection(client.endpoint, server.endpoint)
        await Promise.allSettled([how === 'leaves' ? results.return?.() : results.next()])
      }
      await sleep(100)
      woken.resolve()
      await sleep(2_000)
      expect(handler.stats).toMatchObject({ failed: 3, inflight: 0 })
      expect(server.warnings).toEqual([expect.stringContaining("pass the call's signal")])
    })(),
)
