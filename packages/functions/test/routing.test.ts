import { createTicket, type PeerId, type TicketValidator, uniqueId } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { defineFunction, FunctionCloseReasons, type HandlerOptions } from '../src/index.ts'
import { counts, LATENCY, never, ready, staged, type TestNode, times, withCode } from './support.ts'

const Who = defineFunction<void, PeerId>('who')
const serveWho = ({ functions, id }: TestNode, work = (): unknown => undefined, options: HandlerOptions = {}) =>
  functions.serve(Who, async () => (await work(), id), options)

/** Makes `count` calls, of which `inflight` are under way at a time. */
async function load<T>(count: number, inflight: number, call: () => Promise<T>): Promise<T[]> {
  const results: T[] = []
  let left = count
  await Promise.all(
    times(inflight, async () => {
      while (left-- > 0) results.push(await call())
    }),
  )
  return results
}

describe('choosing a handler', () => {
  it.each([1, 64, 800])('equal handlers share the calls, with %d at a time', (inflight) =>
    staged(
      async ({ nodes }) => {
        const [client, ...servers] = await nodes(5)
        for (const server of servers) serveWho(server)
        const who = await ready(client.functions.caller(Who), 4)
        const shares = counts(await load(800, inflight, () => who.call()))
        for (const { id } of servers) expect(shares.get(id)).toBeGreaterThan(140)
      },
      { jitter: 0.2 },
    )(),
  )

  it.each([1, 64])(
    'a slow handler gets at most a fiftieth of the calls, and its share again once it is fast, with %d at a time',
    { tags: ['slow'] },
    (inflight) =>
      staged(
        async ({ nodes, sleep }) => {
          const [client, slow, ...fast] = await nodes(5)
          let delay = 50
          serveWho(slow, () => sleep(delay))
          for (const server of fast) serveWho(server)
          const who = await ready(client.functions.caller(Who), 4)
          expect(counts(await load(2000, inflight, () => who.call())).get(slow.id)).toBeLessThanOrEqual(40)
          delay = 0
          expect(counts(await load(2000, inflight, () => who.call())).get(slow.id)).toBeGreaterThan(200)
        },
        { latency: { min: 0.1, max: 0.1 } },
      )(),
  )

  it.each([
    [2, 1, 1],
    [2, 200, 1],
    [3, 16, 1],
    [3, 16, 2],
  ])(
    'of %d handlers with %d calls at a time, one that fails 1 in %d gets at most its share, and is found again',
    { tags: ['slow'] },
    (count, inflight, period) =>
      staged(
        async ({ nodes, sleep }) => {
          const [client, broken, ...healthy] = await nodes(count + 1)
          let [calls, isBroken] = [0, true]
          serveWho(broken, () => (++calls % period === 0 && isBroken ? Promise.reject(new Error('no database')) : sleep(200)))
          for (const server of healthy) serveWho(server, () => sleep(200))
          const who = await ready(client.functions.caller(Who), count)
          await load(600, inflight, () => who.call().catch(() => {}))
          expect(calls).toBeLessThan(600 / count)
          isBroken = false
          expect(counts(await load(1000, inflight, () => who.call())).get(broken.id)).toBeGreaterThan(600 / count)
        },
        { latency: { min: 0.1, max: 0.1 } },
      )(),
  )

  it(
    'a handler that is busy with other callers gets fewer calls',
    staged(async ({ nodes }) => {
      const [client, busy, idle] = await nodes(3)
      serveWho(idle)
      busy.functions.serve(Who, (_, { caller }) => (caller.peerId === client.id ? busy.id : never()))
      const other = idle.functions.caller(Who)
      void Promise.allSettled(times(50, () => other.call(undefined, { peer: busy.id })))
      const who = await ready(client.functions.caller(Who), 2)
      expect(counts(await load(200, 1, () => who.call())).get(busy.id)).toBeLessThan(20)
    }),
  )

  it(
    'calls with one key meet on one node from every caller and for every function, and only a leaving share moves',
    staged(async ({ nodes }) => {
      const [a, b, leaving, ...staying] = await nodes(5)
      const Other = defineFunction<void, PeerId>('other')
      const handler = serveWho(leaving)
      for (const server of staying) serveWho(server)
      for (const server of [...staying, leaving]) server.functions.serve(Other, () => server.id)
      const [who, other] = [await ready(a.functions.caller(Who), 3), await ready(b.functions.caller(Other), 3)]
      const owners = (caller: typeof who) => Promise.all(times(300, (i) => caller.call(undefined, { key: `key ${i}` })))
      const before = await owners(who)
      expect(await owners(other)).toEqual(before)
      expect(Math.min(...counts(before).values())).toBeGreaterThan(70)
      void handler.close()
      expect(await owners(who)).toEqual(before.map((id) => (id === leaving.id ? expect.not.stringContaining(id) : id)))
      serveWho(leaving)
      await ready(who, 3)
      expect(await owners(who)).toEqual(before)
    }),
  )

  it(
    'a call with a key waits for its full handler',
    staged(async ({ nodes, sleep }) => {
      const [client, ...servers] = await nodes(3)
      for (const server of servers) serveWho(server, () => sleep(100), { concurrency: 1 })
      const who = await ready(client.functions.caller(Who), 2)
      expect(counts(await load(5, 5, () => who.call(undefined, { key: '' }))).size).toBe(1)
    }),
  )

  it(
    'a call with a peer goes only to that peer, and waits for it to be eligible',
    staged(async ({ nodes, sleep }) => {
      const [client, early, late] = await nodes(3)
      serveWho(early)
      const call = client.functions.caller(Who).call(undefined, { peer: late.id })
      await sleep(5000)
      serveWho(late)
      expect(await call).toBe(late.id)
    }),
  )

  it(
    'callAll returns the outcome of each handler that is eligible now, and nothing if there is none',
    staged(async ({ nodes }) => {
      const [client, good, bad] = await nodes(3)
      const who = client.functions.caller(Who)
      expect(await who.callAll()).toEqual(new Map())
      serveWho(good)
      serveWho(bad, never)
      await ready(who, 2)
      expect(Object.fromEntries(await who.callAll(undefined, { timeout: '1s' }))).toEqual({
        [good.id]: { status: 'fulfilled', value: good.id },
        [bad.id]: { status: 'rejected', reason: withCode('ERR_TIMEOUT') },
      })
    }),
  )

  it(
    'calls after the first cost one round trip on one link, which closes after 60 s without a call',
    staged(async ({ nodes, timed, sleep }) => {
      const [client, server] = await nodes(2)
      const Other = defineFunction('other')
      serveWho(server)
      server.functions.serve(Other, () => {})
      await client.functions.caller(Who).call()
      const other = await ready(client.functions.caller(Other))
      for (const pause of [0, 59_000, 59_000]) {
        await sleep(pause)
        expect((await timed(other.call())).ms).toBeCloseTo(2 * LATENCY, 0)
      }
      await sleep(61_000)
      expect(await timed(other.call())).toEqual({ ms: expect.toSatisfy((ms: number) => ms > 3 * LATENCY), value: undefined })
    }),
  )

  it(
    'handlers, isOnline and when follow the eligible handlers, and calls do not wait for onlineWhen',
    staged(async ({ nodes, world }) => {
      const [client, a, b] = await nodes(3)
      const who = client.functions.caller(Who, { onlineWhen: { minimumOf: 2 } })
      await Promise.all([who.when.offline(), who.when.unavailable()])
      serveWho(a)
      await who.call()
      expect([who.isOnline, client.functions.caller(Who).isOnline]).toEqual([false, true])
      b.discovery.addTags('gpu')
      serveWho(b)
      await Promise.all([who.when.online(), who.when.available({ tags: 'gpu' })])
      world.crash(b.endpoint)
      await Promise.all([who.when.offline(), who.when.unavailable({ where: ({ peerId }) => peerId === b.id })])
      expect(who.handlers.value.map(({ peerId }) => peerId)).toEqual([a.id])
      await expect(who.when.online({ signal: AbortSignal.abort(new Error('enough')) })).rejects.toThrow('enough')
      const waits = Promise.allSettled([who.when.online(), who.when.available({ minimumOf: 2 })])
      await Promise.all([who.close(), who.close()])
      expect(await waits).toMatchObject(times(2, () => ({ reason: { code: 'ERR_CLOSED' } })))
    }),
  )
})

describe('concurrency', () => {
  it(
    'is 1024 by default, and the most specific value wins',
    staged(async ({ node, sleep }) => {
      const { functions } = await node()
      const limited = (name: string) => defineFunction(name, {}, { handler: { concurrency: 5 } })
      const cases = [
        [defineFunction('a'), {}, 1024],
        [limited('b'), {}, 5],
        [limited('c'), { concurrency: 7 }, 7],
      ] as const
      for (const [definition, options, limit] of cases) {
        const [handler, caller] = [functions.serve(definition, never, options), functions.caller(definition)]
        void Promise.allSettled(times(limit + 1, () => caller.call()))
        await sleep(10)
        expect(handler.stats).toMatchObject({ inflight: limit, refused: 1 })
      }
    }),
  )

  it(
    'a cancelled call counts until its implementation ends, and a refused call is never repeated on a timer',
    staged(async ({ nodes, timed }) => {
      const [client, server] = await nodes(2)
      const handler = serveWho(server, never, { concurrency: 1 })
      const who = await ready(client.functions.caller(Who))
      await expect(who.call(undefined, { timeout: 500 })).rejects.toThrow(withCode('ERR_TIMEOUT'))
      const { ms, error } = await timed(who.call(undefined, { timeout: '3m' }))
      expect(error).toMatchObject({ code: 'ERR_BUSY', value: FunctionCloseReasons.NoCapacity, peer: server.id })
      expect([ms >= 180_000, handler.stats]).toEqual([true, { served: 0, failed: 0, refused: 1, inflight: 1 }])
    }),
  )

  it(
    'a call that a full handler refuses goes to another one',
    staged(async ({ nodes, timed }) => {
      const [client, full, free] = await nodes(3)
      serveWho(full, never, { concurrency: 1 })
      serveWho(free)
      const who = await ready(client.functions.caller(Who), 2)
      const ends = await Promise.all(times(20, () => timed(who.call())))
      expect(ends.filter(({ value }) => value === free.id)).toHaveLength(19)
    }),
  )

  it(
    'waiting callers take turns, however near they are, and each waiting call is refused only a few times',
    staged(async ({ nodes, sleep, world }) => {
      const [server, far] = await nodes(2)
      const handler = serveWho(server, () => sleep(20), { concurrency: 1 })
      const callers = await Promise.all([server, server, far, far].map(({ functions }) => ready(functions.caller(Who))))
      const began = world.now
      const tenth = await Promise.all(
        callers.map(
          async (who) =>
            (await Promise.all(times(50, () => who.call().then(() => world.now - began)))).toSorted((a, b) => a - b)[9] as number,
        ),
      )
      expect(Math.max(...tenth)).toBeLessThan((world.now - began) / 3)
      expect(handler.stats.refused).toBeLessThan(2 * 200)
    }),
  )
})

describe('access', () => {
  const validator: TicketValidator = {
    class: uniqueId('pass'),
    signature: uniqueId('pass'),
    validate: (data) => Number(Buffer.from(data).toString()),
  }
  const grant = ({ discovery, endpoint }: TestNode, ms: number) => discovery.addTicket(createTicket('pass', `${endpoint.clock.now() + ms}`))
  const tagged = (tag: string) => ({ require: (peer: { hasTag(text: string): boolean }) => peer.hasTag(tag) })

  it(
    'the rules of the definition, of its section and of serve or caller add up, each on its side',
    staged(async ({ nodes, timed, sleep }) => {
      const [client, server] = await nodes(2)
      const Guarded = defineFunction('guarded', {}, { ...tagged('top'), handler: tagged('c1'), caller: tagged('s1') })
      server.functions.serve(Guarded, () => {}, tagged('c2'))
      const caller = client.functions.caller(Guarded, tagged('s2'))
      const sides = [
        [client, ['top', 'c1', 'c2'], 'ERR_NOT_ALLOWED'],
        [server, ['top', 's1', 's2'], 'ERR_OFFLINE'],
      ] as const
      for (const [{ discovery }, tags] of sides) discovery.addTags(...tags)
      for (const [{ discovery }, tags, code] of sides) {
        for (const tag of tags) {
          await caller.call()
          discovery.removeTags(tag)
          await sleep(code === 'ERR_OFFLINE' ? 1000 : 0)
          expect((await timed(caller.call(undefined, { timeout: 500 }))).error?.code, tag).toBe(code)
          discovery.addTags(tag)
        }
      }
    }),
  )

  it(
    'a rule runs for every call, and one that throws leaves the peer out',
    staged(async ({ node }) => {
      const only = await node()
      const allows = { handler: true, caller: true }
      const rule = (side: keyof typeof allows) => ({
        require: (): boolean => {
          if (allows[side]) return true
          throw new Error('no')
        },
      })
      serveWho(only, undefined, rule('handler'))
      const who = only.functions.caller(Who, { ...rule('caller'), timeout: 100 })
      for (const [side, code] of [
        ['handler', 'ERR_NOT_ALLOWED'],
        ['caller', 'ERR_OFFLINE'],
      ] as const) {
        await who.call()
        allows[side] = false
        await expect(who.call()).rejects.toThrow(withCode(code))
        allows[side] = true
      }
      await who.call()
    }),
  )

  it(
    'a refused call goes to a handler that admits it, or is sent again when the entry of its node changes',
    staged(async ({ nodes, sleep }) => {
      const [client, strict, open] = await nodes(3)
      const handler = serveWho(strict, undefined, { requireTicket: validator })
      serveWho(open)
      const who = await ready(client.functions.caller(Who), 2)
      expect([...counts(await load(20, 1, () => who.call())).keys()]).toEqual([open.id])
      const call = who.call(undefined, { peer: strict.id, timeout: '5m' })
      await sleep(200_000)
      // About 30 attempts fall into the first minute, and 5 into the rest.
      expect(handler.stats.refused).toBeGreaterThan(30)
      expect(handler.stats.refused).toBeLessThan(45)
      grant(client, 10_000)
      expect(await call).toBe(strict.id)
    }),
  )

  it(
    'an expired ticket stops new calls on either side, but not a running call',
    staged(async ({ nodes, sleep, timed }) => {
      const [client, server] = await nodes(2)
      grant(client, 5000)
      grant(server, 20_000)
      serveWho(server, () => sleep(10_000), { requireTicket: validator })
      const who = client.functions.caller(Who, { requireTicket: validator })
      await who.call()
      const { error } = await timed(who.call(undefined, { timeout: '1s' }))
      expect(error).toMatchObject({ code: 'ERR_NOT_ALLOWED', value: { code: 11403, detail: expect.stringContaining('expired') } })
      expect((await timed(who.when.unavailable())).ms).toBeLessThan(9500)
    }),
  )

  it(
    'rules on both sides may depend on the round-trip time',
    staged(async ({ nodes }) => {
      const [client, server] = await nodes(2)
      const near = { require: ({ rtt }: { rtt: number | undefined }) => rtt !== undefined && rtt < 50 }
      serveWho(server, undefined, near)
      expect(await client.functions.caller(Who, near).call(undefined, { timeout: '3s' })).toBe(server.id)
    }),
  )

  it(
    'a handler that does not know the calling node learns of it within the call, unless that node is hidden',
    staged(async ({ node }) => {
      const server = await node()
      server.functions.serve(Who, (_, { caller }) => caller.peerId, tagged('guest'))
      for (const hidden of [false, true]) {
        const client = await node({ discovery: { bootstrap: [], tags: 'guest', hidden } })
        client.discovery.insert({ peerId: server.id, addresses: server.endpoint.addresses, functions: [Who.id] })
        expect(await client.functions.caller(Who).call()).toBe(client.id)
        expect(server.discovery.catalog.value.has(client.id)).toBe(!hidden)
      }
    }),
  )
})

describe('ownerOf', () => {
  const KEYS = ['', ...times(100, (i) => `key ${i}`)]
  /** Checks that the owners are the nodes that calls reach, and returns the number of different owners. */
  async function countOwners(who): Promise<number> {
    const owners = KEYS.map((key) => who.ownerOf(key))
    expect(await Promise.all(KEYS.map((key) => who.call(undefined, { key })))).toEqual(owners)
    return new Set(owners).size
  }

  it(
    'names the node that a call with the key reaches, while handlers join, leave and die',
    staged(async ({ nodes, world }) => {
      const [own, leaving, dying] = await nodes(3)
      const who = own.functions.caller(Who)
      expect(who.ownerOf('a')).toBeUndefined()
      const handler = serveWho(leaving)
      for (const server of [own, dying]) serveWho(server)
      await ready(who, 3)
      expect(await countOwners(who)).toBe(3)
      expect(await countOwners(own.functions.caller(Who, { includeLocal: false }))).toBe(2)
      await handler.close()
      await who.when.unavailable({ minimumOf: 3 })
      expect(await countOwners(who)).toBe(2)
      world.crash(dying.endpoint)
      await who.when.unavailable({ minimumOf: 2 })
      expect(await countOwners(who)).toBe(1)
      await who.close()
      expect(who.ownerOf('a')).toBeUndefined()
    }),
  )

  it(
    'follows a rule that changes its verdict, as a call does',
    staged(async ({ nodes }) => {
      const [client, a, b] = await nodes(3)
      for (const server of [a, b]) serveWho(server)
      let allowed = [a.id, b.id]
      const who = await ready(client.functions.caller(Who, { require: ({ peerId }) => allowed.includes(peerId) }), 2)
      allowed = [a.id]
      expect(await countOwners(who)).toBe(1)
      allowed = []
      expect(who.ownerOf('a')).toBeUndefined()
      allowed = [b.id]
      expect(who.ownerOf('a')).toBe(b.id)
    }),
  )

  it(
    'names a closing node for its running calls, which can still call it',
    staged(async ({ node, sleep }) => {
      const only = await node()
      const Outer = defineFunction<void, number>('outer')
      const who = only.functions.caller(Who)
      serveWho(only)
      only.functions.serve(Outer, () => sleep(100).then(() => countOwners(who)))
      const running = only.functions.caller(Outer).call()
      await sleep(50)
      const closed = only.functions.close()
      await sleep(10)
      expect(who.ownerOf('a')).toBeUndefined()
      expect(await running).toBe(1)
      await closed
    }),
  )

  it(
    'refuses what a call refuses as a key',
    staged(async ({ node }) => {
      const who = (await node()).functions.caller(Who)
      for (const key of [undefined, 7, 'x'.repeat(1025)]) expect(() => who.ownerOf(key)).toThrow(withCode('ERR_INVALID_OPTION'))
    }),
  )
})
