import {
  type Consumer,
  defineFunction,
  defineMap,
  definePubSub,
  defineStream,
  defineStreamingFunction,
  type MapWriter,
  type Network,
  type Producer,
} from '@mosaik/node'
import { order, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Baseline, Sheet, Suite } from '../sheet.ts'
import { atOnce, closeAll, countAsync, inTurn, reached } from '../work.ts'

export const STREAM_SUITES: readonly Suite[] = [
  { name: 'many streams and groups', n: 40, of: 'streams, functions or groups', run: manyOfEach },
  { name: 'streaming calls and subscribers', n: 500, of: 'calls or subscribers', run: manyOnOne },
  { name: 'owners of keys', n: 2_000, of: 'keys, beside N / 100 functions', run: ownersOfKeys },
]

/** The two ends of a stream. */
interface Pipe {
  readonly producer: Producer<unknown>
  readonly consumer: Consumer<unknown>
}

const MESSAGES = 2_000

const pass = ({ producer, consumer }: Pipe, item: unknown): Promise<unknown> => Promise.all([producer.send(item), consumer.receive()])

async function manyOfEach(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const one = await rig.node({ replicas: 1 })
  const two = await rig.peer(one)
  await manyStreams(sheet, one, two, n)
  await manyFunctions(sheet, one, two, n)

  let maps: MapWriter<string, number>[] = []
  await sheet.once('N / 2 standalone Maps: opening and first write', n / 2, () => {
    maps = times(n / 2, (i) => one.collections.writer(defineMap<string, number>(`own/${i}`)))
    return Promise.all(maps.map((map) => map.set('a', 1)))
  })
  await sheet.calls('N / 2 standalone Maps: set', 500, (i) => maps[i % maps.length]?.set('a', i), { width: 1 })
  await sheet.once('closing both nodes', n, () => closeAll([one, two]))
}

async function manyStreams(sheet: Sheet, one: Network, two: Network, n: number): Promise<void> {
  const open = (name: string): Pipe => {
    const stream = defineStream<unknown>(name)
    return { producer: one.streams.produce(stream), consumer: two.streams.consume(stream) }
  }
  let pipes: Pipe[] = []
  await sheet.once('streams: opening and first item', n, () => {
    pipes = times(n, (i) => open(`prices/${i}`))
    return Promise.all(pipes.map((pipe) => pass(pipe, 0)))
  })
  await sheet.calls('streams: an item', 500, (i) => pass(pipes[i % n] as Pipe, order(i)), { width: 1 })
  await sheet.calls('streams: one more, beside N', 10, (i) => pass(open(`more/${i}`), 0), { width: 1 })
  await sheet.once('streams: closing', n, () => closeAll(pipes.flatMap(({ producer, consumer }) => [consumer, producer])))
}

async function manyFunctions(sheet: Sheet, one: Network, two: Network, n: number): Promise<void> {
  let callers: { call(input: unknown): Promise<unknown> }[] = []
  await sheet.once('functions: serving and first call', n, () => {
    callers = times(n, (i) => {
      const Quote = defineFunction<unknown, unknown>(`quote/${i}`)
      one.functions.serve(Quote, (value) => value)
      return two.functions.caller(Quote)
    })
    return Promise.all(callers.map((caller) => caller.call(0)))
  })
  await sheet.calls('functions: a call', 500, (i) => callers[i % n]?.call(order(i)), { width: 1 })
}

async function manyOnOne(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const one = await rig.node()
  const two = await rig.peer(one)
  await streamingCalls(sheet, one, two, n)
  await subscribers(sheet, one, two, n)
  await consumersOfOne(sheet, one, two, n / 5)
}

async function streamingCalls(sheet: Sheet, one: Network, two: Network, n: number): Promise<void> {
  const Orders = defineStreamingFunction<number, unknown>('orders')
  one.functions.serve(Orders, async function* (total) {
    for (let i = 0; i < total; i++) yield order(i)
  })
  const caller = two.functions.caller(Orders)
  const { signal } = new AbortController()
  const json: Baseline = ['JSON', () => times(10 * n, (i) => JSON.parse(JSON.stringify(order(i))))]
  await countAsync(caller.call(1))
  await sheet.once('one call with 10 N results, per result', 10 * n, () => countAsync(caller.call(10 * n)), json)
  await sheet.once('N calls at once, with 3 results', n, () => atOnce(n, () => countAsync(caller.call(3))))
  await sheet.once('the same with one signal', n, () => atOnce(n, () => countAsync(caller.call(3, { signal }))))
}

async function subscribers(sheet: Sheet, one: Network, two: Network, n: number): Promise<void> {
  const Bus = definePubSub<unknown>('bus')
  const sender = one.streams.pubSub(Bus)
  const receiver = two.streams.pubSub(Bus)
  let seen = 0
  await sheet.once('pubSub: subscribing', n, () => times(n, (i) => receiver.subscribe(`user.${i}.*`, () => void seen++)))
  await sender.peers.until((peers) => peers.size > 0)
  await sheet.once('pubSub: a message for one', MESSAGES, async () => {
    for (let i = 0; i < MESSAGES; i++) sender.publish(`user.${i % n}.mail`, order(i))
    await reached(() => seen === MESSAGES)
  })
}

async function consumersOfOne(sheet: Sheet, one: Network, two: Network, total: number): Promise<void> {
  const Items = defineStream<unknown>('items')
  const producer = one.streams.produce(Items)
  let consumers: Consumer<unknown>[] = []
  await sheet.once('N / 5 consumers of one stream: opening', total, () => {
    consumers = times(total, () => two.streams.consume(Items))
    return Promise.all(consumers.map((each) => each.when.subscribed()))
  })
  await sheet.once('N / 5 consumers of one stream: per delivery', 20 * total, () =>
    inTurn(20, (i) => Promise.all([producer.send(order(i)), ...consumers.map((each) => each.receive())])),
  )
  await sheet.once('N / 5 consumers of one stream: closing', total, () => closeAll(consumers))
}

async function ownersOfKeys(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const one = await rig.node()
  const handlers = [one, await rig.peer(one), await rig.peer(one)]
  const Edit = defineFunction<void, void>('edit')
  const others = times(n / 100, (i) => defineFunction<void, void>(`other/${i}`))
  for (const { functions } of handlers) for (const definition of [Edit, ...others]) functions.serve(definition, () => {})
  const caller = one.functions.caller(Edit)
  const withRule = one.functions.caller(Edit, { require: () => true })
  await Promise.all([caller, withRule].map(({ when }) => when.available({ minimumOf: handlers.length })))
  const keys = times(n, (i) => `room ${i}`)
  await sheet.eachOf('ownerOf, of 3 handlers', n, () => keys.map((key) => caller.ownerOf(key)))
  await sheet.eachOf('ownerOf, with `require`', n, () => keys.map((key) => withRule.ownerOf(key)))
}
