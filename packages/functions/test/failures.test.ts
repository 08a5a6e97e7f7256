import { createDiscovery } from '@mosaik/discovery'
import { describe, expect, it } from 'vitest'
import { defineFunction, type FunctionDef } from '../src/index.ts'
import { counts, never, ready, staged, type TestNode, times, withCode } from './support.ts'

const Once = defineFunction<number, number>('once')
const Again = defineFunction<number, number>('again', {}, { idempotent: true })

interface Start {
  readonly node: TestNode
  readonly signal: AbortSignal
}

/** Serves a function on each node, and returns the list of all its starts. `work` gets the number of the start. */
function record(
  nodes: readonly TestNode[],
  definition: FunctionDef<number, number>,
  work: (n: number, node: TestNode) => number | Promise<number>,
): Start[] {
  const starts: Start[] = []
  for (const node of nodes) node.functions.serve(definition, (_, { signal }) => work(starts.push({ node, signal }), node))
  return starts
}

describe('a lost handler', () => {
  it(
    'ends a call that is not idempotent with ERR_UNKNOWN, and no other handler starts it',
    staged(async ({ nodes, world, timed }) => {
      const [client, ...servers] = await nodes(3)
      const starts = record(servers, Once, (_, node) => (world.crash(node.endpoint), never()))
      const { error } = await timed((await ready(client.functions.caller(Once), 2)).call(1))
      expect([error, starts.length]).toEqual([withCode('ERR_UNKNOWN', { peer: starts[0]?.node.id }), 1])
    }),
  )

  it.each([
    [{}, 3],
    [{ attempts: 1 }, 1],
    [{ attempts: 5 }, 5],
  ])('starts an idempotent call again, with %o up to %d times', (options, limit) =>
    staged(async ({ nodes, world }) => {
      const [client, ...servers] = await nodes(3)
      const starts = record(servers, Again, (n, node) =>
        n === 2 * limit ? n : (world.breakConnection(client.endpoint, node.endpoint), never()),
      )
      const again = await ready(client.functions.caller(Again, options), 2)
      await expect(again.call(1)).rejects.toThrow(withCode('ERR_UNKNOWN'))
      expect(starts).toHaveLength(limit)
      expect(await again.call(1)).toBe(2 * limit)
    })(),
  )

  it(
    'makes the deadline of an idempotent call an ERR_TIMEOUT, because the call may have run',
    staged(async ({ nodes, world }) => {
      const [client, server] = await nodes(2)
      record([server], Again, () => (world.crash(server.endpoint), never()))
      await expect(client.functions.caller(Again).call(1)).rejects.toThrow(withCode('ERR_TIMEOUT'))
    }),
  )

  it(
    'passes on the calls that could not be sent to it, and gets calls again when it is back',
    staged(async ({ nodes, world, timed }) => {
      const [client, cut, alive] = await nodes(3)
      record([cut, alive], Once, (n) => n)
      const once = await ready(client.functions.caller(Once), 2)
      const heal = world.partition(cut.endpoint, client.endpoint)
      const { ms, value } = await timed(Promise.all(times(20, (i) => once.call(i))))
      expect([ms < 1000, value?.length]).toEqual([true, 20])
      await once.when.unavailable({ minimumOf: 2 })
      heal()
      expect(await once.call(1, { peer: cut.id })).toBe(21)
    }),
  )
})

describe('hedgeAfter', () => {
  it(
    'also starts a call on other handlers, returns the first result and cancels the other attempts',
    staged(async ({ nodes, sleep, timed }) => {
      const [client, ...servers] = await nodes(5)
      const starts = record(servers, Again, (n) => (n === 2 ? sleep(1000).then(() => n) : never()))
      const again = await ready(client.functions.caller(Again, { hedgeAfter: 100 }), 4)
      expect(await timed(again.call(1))).toEqual({ ms: expect.closeTo(1130, -2), value: 2 })
      await sleep(20)
      expect(starts.map(({ signal }) => signal.aborted)).toEqual([true, false, true])
      expect(new Set(starts.map(({ node }) => node)).size).toBe(3)
    }),
  )

  it(
    'does not apply to calls with a key or a peer, and nothing repeats a call whose implementation threw',
    staged(async ({ nodes, sleep }) => {
      const [client, a, b] = await nodes(3)
      const starts = record([a, b], Again, (n) => (n < 3 ? sleep(1000).then(() => n) : Promise.reject(new Error('no'))))
      const again = await ready(client.functions.caller(Again, { hedgeAfter: 100 }), 2)
      await Promise.all([again.call(1, { key: 'k' }), again.call(1, { peer: a.id })])
      await expect(again.call(1)).rejects.toThrow(withCode('ERR_HANDLER_FAILED'))
      await sleep(1000)
      expect(starts).toHaveLength(3)
    }),
  )
})

describe('closing', () => {
  it(
    'a handler withdraws its function at once and waits for running calls, while calls on their way go elsewhere',
    staged(async ({ nodes, sleep, timed }) => {
      const [client, a, b] = await nodes(3)
      const handler = a.functions.serve(Once, () => sleep(1000).then(() => -1))
      record([b], Once, (n) => n)
      const once = await ready(client.functions.caller(Once), 2)
      const running = once.call(0, { peer: a.id })
      await sleep(100)
      const onTheirWay = Promise.all(times(20, (i) => once.call(i, { key: `${i}` })))
      const closed = timed(Promise.all([handler.close(), handler.close()]))
      expect(a.discovery.me.functions).toBeUndefined()
      expect([await running, (await onTheirWay).includes(-1), (await closed).ms]).toEqual([-1, false, expect.closeTo(920, -2)])
    }),
  )

  it(
    'a handler aborts its calls after 4 s, and their callers treat it as lost',
    staged(async ({ nodes, sleep, timed }) => {
      const [client, server, spare] = await nodes(3)
      const signals: AbortSignal[] = []
      const handlers = [Once, Again].map((definition) =>
        server.functions.serve(definition, (_, { signal }) => (signals.push(signal), never())),
      )
      const calls = Promise.all([Once, Again].map((definition) => timed(client.functions.caller(definition).call(1))))
      await sleep(1000)
      record([spare], Again, () => 7)
      expect((await timed(Promise.all([handlers[0]?.close(), handlers[1]?.close({ timeout: 'never' as never })]))).ms).toBeCloseTo(4000)
      expect(signals.map(({ aborted }) => aborted)).toEqual([true, true])
      expect(await calls).toMatchObject([{ error: { code: 'ERR_UNKNOWN' } }, { value: 7 }])
    }),
  )

  it(
    'the functions close handlers before callers, so that an implementation can still make calls',
    staged(async ({ nodes, sleep, timed }) => {
      const [client, middle, back] = await nodes(3)
      record([back], Again, () => 7)
      middle.functions.serve(Once, () => sleep(2000).then(() => middle.functions.caller(Again).call(1)))
      const [call, own] = [client.functions.caller(Once).call(1), timed(middle.functions.caller(defineFunction('missing')).call())]
      await sleep(1000)
      await middle.functions.close()
      expect([await call, (await own).error?.code]).toEqual([7, 'ERR_CLOSED'])
    }),
  )

  it(
    'a large reply is delivered before the connection closes',
    staged(
      async ({ nodes }) => {
        const [client, server] = await nodes(2)
        const Large = defineFunction<void, Uint8Array>('large')
        server.functions.serve(Large, () => {
          void server.functions.close().then(() => server.endpoint.close())
          return new Uint8Array(8e6)
        })
        expect(await client.functions.caller(Large).call()).toHaveLength(8e6)
      },
      { bandwidth: 4e6 },
    ),
  )

  it(
    'keeps to its timeout although a caller does not respond',
    staged(async ({ nodes, world, timed }) => {
      const [client, server] = await nodes(2)
      record([server], Once, (n) => n)
      await client.functions.caller(Once).call(1)
      world.pause(client.endpoint)
      expect((await timed(server.functions.close({ timeout: 200 }))).ms).toBeLessThanOrEqual(701)
    }),
  )
})

it.each([1, 2, 3, 4])(
  'under broken connections, no call starts twice and none that is reported as not run has run (seed %d)',
  { tags: ['slow'] },
  (seed) =>
    staged(
      async ({ nodes, world, sleep, timed }) => {
        const [client, ...servers] = await nodes(4)
        const started: number[] = []
        const random = (below: number): number => world.prng.uint32() % below
        const serve = ({ functions }: TestNode) =>
          functions.serve(Once, (n) => (started.push(n), sleep(random(80)).then(() => n)), { concurrency: 3 })
        const handlers = servers.map(serve)
        const once = client.functions.caller(Once)
        const calls = []
        for (let n = 0; n < 600; n++) {
          calls.push(timed(once.call(n, { timeout: 1 + random(400), ...(n % 3 === 0 && { key: `${n}` }) })))
          const at = random(3)
          const server = servers[at] as TestNode
          if (random(40) === 0) world.breakConnection(client.endpoint, server.endpoint)
          if (random(40) === 0) {
            void handlers[at]?.close({ timeout: random(40) })
            handlers[at] = serve(server)
          }
          await sleep(random(12))
        }
        const codes = (await Promise.all(calls)).map(({ error }) => error?.code ?? 'OK')
        await sleep(1000)
        expect(new Set(started).size).toBe(started.length)
        expect(started.filter((n) => ['ERR_OFFLINE', 'ERR_BUSY'].includes(codes[n] as string))).toEqual([])
        expect([...counts(codes).keys()].toSorted()).toEqual(['ERR_BUSY', 'ERR_OFFLINE', 'ERR_TIMEOUT', 'ERR_UNKNOWN', 'OK'])
        expect(client.functions.describe()[0]?.stats.inflight).toBe(0)
      },
      { seed, jitter: 0.5 },
    )(),
)

it('a node accepts an entry with 4096 functions, and passes it on', { tags: ['slow'] }, () =>
  staged(async ({ world }) => {
    const [first, second, third] = [await world.endpoint('test'), await world.endpoint('test'), await world.endpoint('test')]
    world.partition(first, third)
    const server = await createDiscovery(first)
    const ids = times(4096, (i) => i.toString(16).padStart(64, '0') as typeof Once.id)
    for (const id of ids) server.advertiseFunction?.(id)
    const middle = await createDiscovery(second, { bootstrap: first.addresses })
    await middle.catalog.until((catalog) => catalog.has(first.id))
    const client = await createDiscovery(third, { bootstrap: second.addresses })
    const catalog = await client.catalog.until((now) => now.has(first.id))
    expect([...(catalog.get(first.id)?.functions ?? [])]).toEqual(ids)
  })(),
)

it(
  "while the functions close, running calls still reach the node's own handlers, and other calls do not",
  staged(async ({ nodes, sleep, timed }) => {
    const [client, server] = await nodes(2)
    const inner = server.functions.serve(Again, (n) => sleep(10).then(() => n), { concurrency: 1 })
    const early = server.functions.caller(Again)
    server.functions.serve(Once, async (n) => {
      await sleep(1000)
      return (n % 2 === 0 ? early : server.functions.caller(Again)).call(n, [{}, { key: 'k' }, { peer: server.id }][n % 3])
    })
    const once = await ready(client.functions.caller(Once))
    const calls = Promise.all(times(6, (n) => once.call(n)))
    await sleep(500)
    const closed = timed(server.functions.close())
    const outside = timed(early.call(9))
    expect(await calls).toEqual([0, 1, 2, 3, 4, 5])
    expect([(await closed).ms < 1000, (await outside).error?.code, inner.stats.served]).toEqual([true, 'ERR_CLOSED', 6])
  }),
)

describe.each([3_000, 20_000, 900_000])('after a sleep of %d ms', (ms) => {
  it.each(['before', 'after'])('the first calls run once if they come %s the overdue timers', (when) =>
    staged(async ({ nodes, world, sleep, timed }) => {
      const [server, client] = await nodes(2)
      const handler = server.functions.serve(Once, (n) => n)
      const caller = client.functions.caller(Once)
      await caller.call(0)
      world.pause(client.endpoint)
      await sleep(ms)
      world.resume(client.endpoint)
      if (when === 'after') await sleep(1)
      expect(await Promise.all([caller.call(1), caller.call(2)])).toEqual([1, 2])
      expect(handler.stats).toMatchObject({ served: 3, refused: 0 })
      await sleep(10_000)
      expect((await timed(caller.call(3))).ms, 'a link that was only idle is not tested').toBeCloseTo(10, 0)
    })(),
  )
})
