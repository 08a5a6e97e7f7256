import { cbor, type CloseReason, CloseReasons, createLink, createTicket, type Link } from '@mosaik/core'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { defineFunction, defineStreamingFunction } from '../src/index.ts'
import { PieceBudget } from '../src/driver/piece-budget.ts'
import { type CallFrame, encodeFunctionFrame, type FunctionFrame, FunctionFrameDecoder } from '../src/wire/frames.ts'
import { FUNCTIONS_PROTOCOL } from '../src/wire/protocol.ts'
import { collect, never, staged, type TestNode, times, withCode } from './support.ts'

const Echo = defineFunction<unknown, unknown>('echo')
const Items = defineStreamingFunction<void, unknown>('items')
const NONE = new Uint8Array(0)
const ONE = cbor().encode(1)
const PIECE: FunctionFrame = { type: 'piece', value: new Uint8Array(65_536) }

type Message = FunctionFrame | Uint8Array
const send = (link: Link, messages: readonly Message[]): void =>
  messages.forEach((each) => link.send('type' in each ? encodeFunctionFrame(each) : each))
const call = (n: number, more: Partial<CallFrame> = {}): CallFrame => ({
  type: 'call',
  call: n,
  id: Echo.id,
  remaining: 0,
  metadata: NONE,
  value: ONE,
  ...more,
})
const entryOf = ({ discovery }: TestNode): FunctionFrame => ({ type: 'entry', isHidden: false, signed: discovery.exportMe() })

async function dial({ endpoint }: TestNode, to: TestNode): Promise<Link> {
  return createLink(await endpoint.open(to.endpoint.addresses[0] as string, FUNCTIONS_PROTOCOL), {
    clock: endpoint.clock,
    firstMessageMs: 0,
  })
}

describe('a caller harms only its own link', () => {
  const cases: Record<string, (own: FunctionFrame, other: FunctionFrame) => Message[]> = {
    'an empty message': () => [NONE],
    'an unknown type': (own) => [own, Uint8Array.of(99)],
    'a call before its entry': () => [call(1)],
    'a piece before its entry': () => [PIECE],
    'the entry of another node': (_, other) => [other],
    'a broken entry': () => [{ type: 'entry', isHidden: false, signed: ONE }],
    'a number twice': (own) => [own, call(1), call(1)],
    "a handler's frame": (own) => [own, { type: 'goodbye', call: 0 }],
    'broken metadata': (own) => [own, call(1, { metadata: ONE })],
    'too much metadata': (own) => [own, call(1, { metadata: cbor().encode(['k', 'x'.repeat(8192)]) })],
    'a timeout above 24 h': (own) => [own, call(1, { remaining: 86_400_001 })],
    'an oversized frame': (own) => [own, new Uint8Array(2 ** 20 + 1)],
    'an endless value': (own) => [own, ...times(256, () => PIECE)],
    'a short piece': (own) => [own, { type: 'piece', value: ONE }],
    'credit for nothing': (own) => [own, call(1, { id: Items.id }), { type: 'credit', call: 1, items: 5, bytes: 0 }],
  }
  it.each(Object.entries(cases))('when it sends %s', (_, messages) =>
    staged(async ({ nodes }) => {
      const [server, hostile, honest] = await nodes(3)
      server.functions.serve(Echo, (value) => value)
      server.functions.serve(Items, async function* () {
        yield await never()
      })
      const link = await dial(hostile, server)
      send(link, messages(entryOf(hostile), entryOf(honest)))
      expect((await link.closed).name).toBe('ProtocolViolation')
      expect(await honest.functions.caller(Echo).call(2)).toBe(2)
    })(),
  )

  it(
    'when it keeps calling without reading: its calls are refused, and then its link ends',
    { tags: ['slow'] },
    staged(async ({ nodes, sleep }) => {
      const [server, hostile, honest] = await nodes(3)
      const large = new Uint8Array(2 ** 20)
      const handler = server.functions.serve(Echo, (value) => (value === 1 ? large : value))
      const link = await dial(hostile, server)
      send(link, [entryOf(hostile), ...times(200, (i) => call(i + 1))])
      await sleep(1000)
      expect(handler.stats.served).toBeLessThan(35)
      expect(await honest.functions.caller(Echo).call(2)).toBe(2)
      for (let n = 201; n < 250_000; n++) send(link, [call(n, { id: Items.id })])
      expect((await link.closed).name).toBe('TooManyRequests')
    }),
  )

  it(
    'when it opens more than four links, or says nothing',
    staged(async ({ nodes }) => {
      const [server, hostile] = await nodes(2)
      const links = await Promise.all(times(5, () => dial(hostile, server)))
      const reasons = await Promise.all(links.map(async ({ closed }) => (await closed).name))
      expect(reasons.toSorted()).toEqual(['Timeout', 'Timeout', 'Timeout', 'Timeout', 'TooManyRequests'])
    }),
  )

  it(
    'when it waits for room in more than 4096 functions: the oldest request is answered',
    staged(async ({ nodes }) => {
      const [server, hostile] = await nodes(2)
      const link = await dial(hostile, server)
      const ids = times(4097, (i) => i.toString(16).padStart(64, '0') as typeof Echo.id)
      send(link, [entryOf(hostile), ...ids.map((id): FunctionFrame => ({ type: 'want', id }))])
      await link.receive()
      expect(new FunctionFrameDecoder().decode(await link.receive())).toEqual({ type: 'room', id: ids[0], free: 1 })
    }),
  )
})

describe('a handler harms only the calls on its link', () => {
  const item: FunctionFrame = { type: 'item', call: 1, load: 0, value: ONE }
  const cases: Record<string, Message[]> = {
    'an unknown type': [Uint8Array.of(99)],
    'a reply to no call': [{ ...item, call: 2 }],
    'a plain result': [{ ...item, type: 'result' }],
    'a refusal without a known reason': [{ type: 'refusal', call: 1, code: 7, text: '' }],
    'a refusal after a result': [item, { type: 'refusal', call: 1, code: 11509, text: '' }],
    'a goodbye that denies a result': [item, { type: 'goodbye', call: 0 }],
    'more results than it has credit for': times(1025, () => item),
    'an endless value': times(256, () => PIECE),
  }

  /** Makes a node answer each call with `replies`. Resolves with the reason for which its first link ended. */
  function impersonate({ endpoint, discovery }: TestNode, replies: readonly Message[]): Promise<CloseReason> {
    discovery.advertiseFunction?.(Items.id)
    endpoint.unhandle(FUNCTIONS_PROTOCOL)
    return new Promise((resolve) => {
      endpoint.handle(FUNCTIONS_PROTOCOL, (stream) => {
        const [link, decoder] = [createLink(stream, { clock: endpoint.clock }), new FunctionFrameDecoder()]
        link.onMessage((message) => send(link, decoder.decode(message)?.type === 'call' ? replies : []))
        send(link, [{ type: 'welcome' }])
        resolve(link.closed)
      })
    })
  }

  it.each(Object.entries(cases))('when it sends %s', (what, replies) =>
    staged(async ({ nodes, sleep }) => {
      const [client, hostile] = await nodes(2)
      const ended = impersonate(hostile, replies)
      const loop = async (): Promise<void> => {
        for await (const _ of client.functions.caller(Items).call()) await sleep(100)
      }
      await expect(loop()).rejects.toThrow(withCode('ERR_UNKNOWN'))
      expect((await ended).code).toBe(CloseReasons[what.includes('goodbye') ? 'Success' : 'ProtocolViolation'].code)
    })(),
  )

  it(
    'when it says goodbye before a call: that call has not run',
    staged(async ({ nodes }) => {
      const [client, hostile] = await nodes(2)
      const ended = impersonate(hostile, [{ type: 'goodbye', call: 0 }])
      const results = collect(client.functions.caller(Items).call())
      await ended
      client.functions.serve(Items, async function* () {
        yield 'local'
      })
      expect(await results).toEqual(['local'])
    }),
  )
})

it(
  'a malformed list of functions leaves the entry valid',
  staged(async ({ nodes }) => {
    const [hostile, honest] = await nodes(2)
    hostile.discovery.addTicket(createTicket('mosaik/functions', new Uint8Array(33)))
    hostile.discovery.addTags('changed')
    const catalog = await honest.discovery.catalog.until((now) => now.get(hostile.id)?.hasTag('changed') === true)
    expect(catalog.get(hostile.id)).not.toHaveProperty('functions')
  }),
)

it('above 512 MiB of half-received values, the link that has stalled longest ends', () => {
  const [budget, aborted] = [new PieceBudget(), [] as number[]]
  const links = times(35, (i) => ({ abort: () => void aborted.push(i) }))
  const fill = (i: number, MiB = 16): void => budget.set(links[i] as Pick<Link, 'abort'>, MiB * 2 ** 20)
  for (const i of [...times(32, (n) => n), 0]) fill(i)
  fill(5, 0)
  fill(32)
  expect(aborted).toEqual([])
  fill(33)
  expect(aborted).toEqual([1])
})

it(
  'a reply that its caller does not read keeps neither the metadata nor the entry of its call in memory',
  { tags: ['slow'] },
  staged(async ({ nodes, sleep }) => {
    const [server, hostile] = await nodes(2)
    const contexts: WeakRef<object>[] = []
    const handler = server.functions.serve(Echo, (_, context) => (contexts.push(new WeakRef(context)), new Uint8Array(60_000)))
    send(await dial(hostile, server), [entryOf(hostile), ...times(100, (i) => call(i + 1))])
    await sleep(1000)
    setFlagsFromString('--expose-gc')
    const collectGarbage = runInNewContext('gc') as () => void
    collectGarbage()
    expect(handler.stats.served).toBe(100)
    expect(contexts.filter((context) => context.deref() !== undefined).length).toBeLessThan(5)
  }),
)
