import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel'
import { shortId } from '@mosaik/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { type CallContext, type CallTrace, currentCall, defineFunction, type FunctionCallOptions } from '../src/index.ts'
import { LATENCY, never, ready, staged, times, withCode } from './support.ts'

const Echo = defineFunction<unknown, unknown, unknown>('echo')
const MiB = 2 ** 20
const bytes = { encode: (value: Uint8Array) => value, decode: (value: Uint8Array) => value }

describe('values', () => {
  it(
    'are unchecked CBOR by default, which allows undefined',
    staged(async ({ nodes }) => {
      const [server, client] = await nodes(2)
      server.functions.serve(Echo, (value) => value)
      const echo = client.functions.caller(Echo)
      const values = [undefined, null, 0, 'é', 5n, { list: [Uint8Array.of(1)], map: new Map([[1, new Date(5)]]) }]
      expect(await Promise.all(values.map((value) => echo.call(value)))).toEqual(values)
    }),
  )

  it(
    'are checked by the schemas of both sides',
    staged(async ({ nodes, timed }) => {
      const [server, client] = await nodes(2)
      const Strict = defineFunction('echo', { input: z.number(), output: z.number().max(5), error: z.string() })
      const Picky = defineFunction('echo', { input: z.number(), output: z.number().max(1) })
      const handler = server.functions.serve(Strict, (n) => (n < 0 ? Promise.reject(Strict.error(n as never)) : n))
      const [loose, picky] = [await ready(client.functions.caller(Echo)), client.functions.caller(Picky)]
      expect(await timed(picky.call('x' as never))).toMatchObject({ ms: 0, error: { code: 'ERR_INVALID_DATUM' } })
      await expect(loose.call('x')).rejects.toThrow(withCode('ERR_INVALID_DATUM', { peer: server.id }))
      expect(handler.stats).toEqual({ served: 0, failed: 0, refused: 1, inflight: 0 })
      for (const call of [loose.call(9), loose.call(-1), picky.call(2)].map(timed))
        expect((await call).error?.code).toBe('ERR_HANDLER_FAILED')
      expect(await picky.call(1)).toBe(1)
    }),
  )

  it(
    'may have 16 MiB, and a larger one fails with ERR_TOO_LARGE or ERR_HANDLER_FAILED',
    { tags: ['slow'] },
    staged(async ({ nodes }) => {
      const [server, client] = await nodes(2)
      const Bytes = defineFunction('bytes', { input: bytes, output: bytes })
      server.functions.serve(Bytes, (input) => (input.length === 1 ? new Uint8Array(16 * MiB + 1) : input))
      const caller = client.functions.caller(Bytes)
      for (const size of [0, 65_536, 65_537, 131_072, 16 * MiB]) {
        const input = Buffer.alloc(size, 'abcdefg')
        expect(input.equals(await caller.call(input)), `${size} bytes`).toBe(true)
      }
      await expect(caller.call(new Uint8Array(16 * MiB + 1))).rejects.toThrow(withCode('ERR_TOO_LARGE'))
      await expect(caller.call(new Uint8Array(1))).rejects.toThrow(withCode('ERR_HANDLER_FAILED'))
    }),
  )

  it(
    'travel in pieces between other calls, and a half-sent one can be cancelled',
    staged(
      async ({ nodes, timed, sleep }) => {
        const [server, client] = await nodes(2)
        const handler = server.functions.serve(Echo, (value) => value)
        const echo = client.functions.caller(Echo)
        await echo.call(0)
        const cut = timed(echo.call(new Uint8Array(8 * MiB), { timeout: 300 }))
        await sleep(100)
        expect((await timed(echo.call(1))).ms).toBeLessThan(250)
        expect((await cut).error?.code).toBe('ERR_OFFLINE')
        expect(await echo.call('x'.repeat(200_000))).toHaveLength(200_000)
        expect(handler.stats).toMatchObject({ served: 3, failed: 0 })
      },
      { bandwidth: 8 * MiB },
    ),
  )

  it(
    'are copied for a handler on the same node, which includeLocal can leave out',
    staged(async ({ node }) => {
      const { functions, id } = await node()
      const kept = { n: 1 }
      functions.serve(Echo, (input, { caller }) => [kept, input === kept, caller.peerId, caller.rtt])
      const result = (await functions.caller(Echo).call(kept)) as unknown[]
      expect(result).toEqual([kept, false, id, 0])
      expect(result[0]).not.toBe(kept)
      await expect(functions.caller(Echo, { includeLocal: false }).call(1)).rejects.toThrow(withCode('ERR_OFFLINE'))
    }),
  )
})

describe('errors', () => {
  it(
    "the function's own error arrives as ERR_APPLICATION with its value and peer",
    staged(async ({ nodes, timed }) => {
      const [server, client] = await nodes(2)
      const handler = server.functions.serve(Echo, (value) => {
        throw Echo.error(value)
      })
      const { error } = await timed(client.functions.caller(Echo).call({ why: 1 }))
      expect(error).toMatchObject({ code: 'ERR_APPLICATION', value: { why: 1 }, peer: server.id })
      expect(Echo.isError(error)).toBe(true)
      expect([handler.stats.served, server.warnings]).toEqual([1, []])
    }),
  )

  it(
    "anything else that is thrown gives ERR_HANDLER_FAILED with its message, and the handler's node logs the stack",
    staged(async ({ nodes, timed }) => {
      const [server, client] = await nodes(2)
      const thrown: unknown[] = [new Error('boom'), 'text', undefined, Object.create(null), defineFunction<void, void, 1>('other').error(1)]
      const handler = server.functions.serve(Echo, (i) => Promise.reject(thrown[i as number]))
      const echo = client.functions.caller(Echo)
      const errors = await Promise.all(thrown.map(async (_, i) => (await timed(echo.call(i))).error))
      expect(errors.map((error) => error?.code)).toEqual(thrown.map(() => 'ERR_HANDLER_FAILED'))
      expect(errors[0]?.message).toMatch(/boom$/)
      expect(server.warnings[0]).toMatch(/boom[^]*calls\.test\.ts/)
      expect(handler.stats).toEqual({ served: 0, failed: 5, refused: 0, inflight: 0 })
    }),
  )

  it(
    'the error of a further call escapes as ERR_HANDLER_FAILED, even that of the same function',
    staged(async ({ node }) => {
      const { functions } = await node()
      const echo = functions.caller(Echo)
      functions.serve(Echo, (what) => {
        if (what === 'inner') throw Echo.error(1)
        return what === 'outer' ? echo.call('inner') : functions.caller(defineFunction('missing')).call(undefined, { timeout: 10 })
      })
      for (const what of ['outer', 'offline']) await expect(echo.call(what)).rejects.toThrow(withCode('ERR_HANDLER_FAILED'))
    }),
  )

  it(
    'an invalid option rejects at once',
    staged(async ({ node, timed }) => {
      const { functions, id } = await node()
      const echo = functions.caller(Echo)
      const invalid = [
        { timeout: 0 },
        { timeout: 86_400_001 },
        { key: 'k'.repeat(1025) },
        { key: 'k', peer: id },
        { peer: 'x' },
        { signal: 1 },
        { metadata: { n: 1 } },
        5,
      ]
      for (const options of invalid)
        expect(await timed(echo.call(1, options as FunctionCallOptions))).toMatchObject({ ms: 0, error: { code: 'ERR_INVALID_OPTION' } })
    }),
  )

  it(
    'ERR_OFFLINE comes at once when 65 536 calls or 256 MiB wait on the node',
    { tags: ['slow'] },
    staged(async ({ node, timed }) => {
      const { functions } = await node()
      const Bytes = defineFunction('bytes', { input: { ...bytes } })
      for (const [count, size] of [
        [65_536, 0],
        [16, 16 * MiB],
      ] as const) {
        const [caller, input, stop] = [functions.caller(Bytes), new Uint8Array(size), new AbortController()]
        const waiting = Promise.allSettled(times(count, () => caller.call(input, { signal: stop.signal })))
        expect(await timed(functions.caller(Echo).call(1))).toMatchObject({ ms: 0, error: { code: 'ERR_OFFLINE' } })
        stop.abort()
        expect((await waiting).every((outcome) => outcome.status === 'rejected' && outcome.reason === stop.signal.reason)).toBe(true)
      }
    }),
  )
})

describe('deadlines and cancellation', () => {
  it(
    "the most specific timeout wins, from the call's down to the node's 30 s, and includes the wait for a handler",
    staged(async ({ node, timed }) => {
      const [plain, { functions }] = [await node(), await node({ functions: { timeout: '8s' } })]
      const Slow = defineFunction('slow', {}, { caller: { timeout: '4s' } })
      const calls = [
        plain.functions.caller(Echo).call(1),
        functions.caller(Echo).call(1),
        functions.caller(Slow).call(),
        functions.caller(Slow, { timeout: '2s' }).call(),
        functions.caller(Slow, { timeout: '2s' }).call(undefined, { timeout: 1 }),
      ]
      const ends = await Promise.all(calls.map(timed))
      expect(ends.map(({ ms, error }) => [Math.floor(ms / 250) * 250, error?.code])).toEqual(
        [30_000, 8000, 4000, 2000, 0].map((ms) => [ms, 'ERR_OFFLINE']),
      )
    }),
  )

  it(
    'thousands of deadlines are each kept to within 250 ms',
    { tags: ['slow'] },
    staged(async ({ node, timed }) => {
      const echo = (await node()).functions.caller(Echo)
      const timeouts = times(5000, (i) => 1 + ((i * 7919) % 3000))
      const late = await Promise.all(timeouts.map(async (timeout) => (await timed(echo.call(1, { timeout }))).ms - timeout))
      expect(Math.min(...late)).toBeGreaterThan(-0.01)
      expect(Math.max(...late)).toBeLessThan(250)
    }),
  )

  it(
    'a sent call ends with ERR_TIMEOUT and aborts its signal, whatever the wall clocks say',
    staged(async ({ node, world, timed, sleep }) => {
      const [server, client] = [await node(), await node()]
      const calls: CallContext[] = []
      server.functions.serve(Echo, (_, call) => (calls.push(call), never()))
      const echo = await ready(client.functions.caller(Echo))
      world.stepClock(server.endpoint, 5000)
      const call = timed(echo.call(1, { timeout: '2s' }))
      await sleep(500)
      expect(calls[0]?.remaining).toBeCloseTo(1500, -2)
      expect(calls[0]?.signal.aborted).toBe(false)
      world.partition(client.endpoint) // the handler must keep the deadline without the caller's help
      expect(await call).toMatchObject({ error: { code: 'ERR_TIMEOUT', peer: server.id } })
      await sleep(250)
      expect([calls[0]?.signal.reason, calls[0]?.remaining]).toEqual([withCode('ERR_TIMEOUT'), 0])
    }),
  )

  it.each(['aborts', 'closes', 'crashes'])("the implementation's signal aborts when the caller %s", (how) =>
    staged(async ({ nodes, world, timed, sleep }) => {
      const [server, client] = await nodes(2)
      const started = Promise.withResolvers<AbortSignal>()
      const handler = server.functions.serve(Echo, (_, { signal }) => (started.resolve(signal), sleep(60_000, signal)))
      const [echo, stop] = [client.functions.caller(Echo), new AbortController()]
      const call = timed(echo.call(1, { signal: stop.signal }))
      const signal = await started.promise
      if (how === 'crashes') world.crash(client.endpoint)
      else {
        if (how === 'aborts') stop.abort(new Error('enough'))
        else await echo.close()
        expect((await call).error).toEqual(how === 'aborts' ? stop.signal.reason : withCode('ERR_CLOSED'))
        await expect(echo.call(1, { signal: stop.signal })).rejects.toThrow(how === 'aborts' ? 'enough' : withCode('ERR_CLOSED'))
      }
      await sleep(how === 'crashes' ? 5000 : 2 * LATENCY)
      expect([signal.aborted, handler.stats, server.warnings]).toEqual([true, { served: 0, failed: 1, refused: 0, inflight: 0 }, []])
    })(),
  )

  it(
    'a further call inherits the deadline only if it is given the signal',
    staged(async ({ nodes }) => {
      const [a, b, client] = await nodes(3)
      const Left = defineFunction<void, number>('left')
      a.functions.serve(Left, (_, { remaining }) => remaining)
      const left = await ready(b.functions.caller(Left))
      b.functions.serve(Echo, async (_, { signal }) => [await left.call(undefined, { signal }), await left.call()])
      const [inherited, own] = (await client.functions.caller(Echo).call(1, { timeout: '5s' })) as number[]
      expect([inherited, own]).toEqual([expect.closeTo(4750, -2.7), 30_000])
    }),
  )
})

describe('context', () => {
  it(
    'currentCall returns the running call, also after an await, and undefined outside',
    staged(async ({ nodes, sleep }) => {
      const [server, client] = await nodes(2)
      server.functions.serve(Echo, async (ms, call) => {
        await sleep(ms as number)
        return [currentCall() === call, call.caller.peerId]
      })
      const echo = client.functions.caller(Echo)
      expect(await Promise.all([echo.call(30), echo.call(10)])).toEqual(times(2, () => [true, client.id]))
      expect(currentCall()).toBeUndefined()
    }),
  )

  it(
    'metadata of up to 8 KiB reaches the implementation, and further calls inherit only the trace fields',
    staged(async ({ node }) => {
      const { functions } = await node()
      const echo = functions.caller(Echo)
      functions.serve(Echo, (isOuter, { metadata }) => (isOuter === true ? echo.call(false, { metadata: { baggage: 'own' } }) : metadata))
      const trace = { traceparent: 'p', tracestate: 's', baggage: 'b' }
      expect(await echo.call(true, { metadata: { ...trace, token: 'secret' } })).toEqual({ ...trace, baggage: 'own' })
      expect(await echo.call(false)).toEqual({})
      expect(await echo.call(false, { metadata: { k: 'x'.repeat(8191) } })).toEqual({ k: 'x'.repeat(8191) })
      await expect(echo.call(false, { metadata: { k: 'é'.repeat(4096) } })).rejects.toThrow(withCode('ERR_TOO_LARGE'))
    }),
  )

  it(
    'a trace that does not fit loses its largest field, and fails no call',
    staged(async ({ node }) => {
      const { functions, endpoint } = await node()
      const echo = functions.caller(Echo)
      const own = { tenant: 't'.repeat(5_000) }
      functions.serve(Echo, (isOuter, { metadata }) => (isOuter === true ? echo.call(false, { metadata: own }) : metadata))
      const inherited = { traceparent: 'p', baggage: 'b'.repeat(4_000) }
      expect(await echo.call(true, { metadata: inherited })).toEqual({ ...own, traceparent: 'p' })
      const { name: channel } = tracingChannel('mosaik.functions.call').start
      const inject = ({ metadata }) => Object.assign(metadata, { baggage: 'b'.repeat(8_192), traceparent: 'q' })
      subscribe(channel, inject)
      onTestFinished(() => void unsubscribe(channel, inject))
      expect(await echo.call(false)).toEqual({ traceparent: 'q' })
      expect(endpoint.warnings()).toMatchObject([{ count: 1, text: expect.stringContaining('"baggage" of its trace is left out') }])
    }),
  )

  it(
    'the tracing channels surround each call and each run, and a subscriber of start may add metadata',
    staged(async ({ nodes, timed }) => {
      const [server, client] = await nodes(2)
      const seen: unknown[] = []
      for (const side of ['call', 'serve']) {
        for (const event of ['start', 'asyncEnd'] as const) {
          const { name: channel } = tracingChannel(`mosaik.functions.${side}`)[event]
          const listener = (message: unknown): void => {
            const { name, metadata, peer, error } = message as CallTrace
            metadata['traceparent'] ??= side
            seen.push([`${side} ${event}`, name, metadata['traceparent'], peer, error])
          }
          subscribe(channel, listener)
          onTestFinished(() => void unsubscribe(channel, listener))
        }
      }
      server.functions.serve(Echo, (_, { metadata }) => {
        throw Echo.error(metadata)
      })
      const { error } = await timed(client.functions.caller(Echo).call(1))
      expect(error?.value).toEqual({ traceparent: 'call' })
      expect(seen).toEqual([
        ['call start', 'echo', 'call', undefined, undefined],
        ['serve start', 'echo', 'call', client.id, undefined],
        ['serve asyncEnd', 'echo', 'call', client.id, withCode('ERR_APPLICATION')],
        ['call asyncEnd', 'echo', 'call', server.id, error],
      ])
    }),
  )

  it(
    'metrics and descriptions count as stats does',
    staged(async ({ node, sleep }) => {
      const { functions, metrics, endpoint, id } = await node()
      const handler = functions.serve(
        Echo,
        (what) => (what === 'hang' ? never() : what === 'fail' ? Promise.reject(new Error('no')) : sleep(8)),
        { concurrency: 1 },
      )
      const echo = functions.caller(Echo)
      await echo.call('ok')
      await echo.call('fail').catch(() => {})
      await Promise.allSettled([echo.call('hang', { timeout: 100 }), echo.call('refused', { timeout: 100 })])
      const stats = { served: 1, failed: 1, refused: 1, inflight: 1 }
      expect(handler.stats).toEqual(stats)
      const lines = metrics
        .text()
        .replaceAll(`function="echo",network="${shortId(endpoint.networkId)}"`, '*')
        .split('\n')
      const expected = [
      'handlers_active{*} 1', 'calls_inflight{*} 1', 'calls_accepted{*} 3', 'calls_completed{*} 1', 'calls_failed{*} 1', 'calls_attempts{*} 4',
      'calls_rejected{*,reason="NoCapacity"} 1', 'calls_duration_sum{code="OK",*} 0.008', 'calls_duration_count{code="ERR_BUSY",*} 1',
    ] // prettier-ignore
      expect(lines).toEqual(expect.arrayContaining(expected.map((line) => `mosaik_functions_${line}`)))
      expect(functions.describe()).toMatchObject([
        {
          role: 'handler',
          name: 'echo',
          stats,
          errors: { ERR_HANDLER_FAILED: 1 },
          latency: { buckets: [{ count: 1 }, { upToMs: 8, count: 1 }] },
        },
        { role: 'caller', errors: { ERR_HANDLER_FAILED: 1, ERR_TIMEOUT: 1, ERR_BUSY: 1 }, peers: [{ peerId: id, served: 1, failed: 3 }] },
      ])
      await functions.close({ timeout: 0 })
      expect(metrics.text()).not.toContain('mosaik_functions')
    }),
  )
})

it(
  "an implementation does not see the AsyncLocalStorage values of whoever caused the link's write",
  staged(async ({ node }) => {
    const { functions, endpoint } = await node()
    const storage = new AsyncLocalStorage<string>()
    // As with the real clock, a task runs in the context of the code that scheduled it.
    const turn = endpoint.clock.turn.bind(endpoint.clock)
    endpoint.clock.turn = (task) => turn(AsyncLocalStorage.bind(task))
    functions.serve(Echo, () => storage.getStore())
    const echo = functions.caller(Echo)
    await echo.call(0)
    expect(await Promise.all(['a', 'b'].map((user) => storage.run(user, () => echo.call(0))))).toEqual([undefined, undefined])
  }),
)

it(
  'the error for an undecodable result has its own copy of the bytes',
  staged(async ({ nodes, timed }) => {
    const [server, client] = await nodes(2)
    server.functions.serve(defineFunction('bytes', { output: bytes }), () => Uint8Array.of(0xff))
    const { error } = await timed(client.functions.caller(defineFunction('bytes')).call())
    expect(error?.cause).toMatchObject({ datum: { length: 1, buffer: { byteLength: 1 } } })
  }),
)

it(
  'common mistakes get messages that name their remedy',
  staged(async ({ node }) => {
    const { functions } = await node()
    const echo = functions.caller(Echo)
    await expect(echo.call(1)).rejects.toThrow('has found no peers')
    await expect(echo.call(() => {})).rejects.toThrow('the input of function echo is invalid')
    functions.serve(Echo, () => Echo.error(1))
    await expect(echo.call(1)).rejects.toThrow('must throw it')
  }),
)
