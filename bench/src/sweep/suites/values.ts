import { defineCell, defineFunction, defineMap, defineStream } from '@mosaik/node'
import { order, scatter, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Baseline, Sheet, Suite } from '../sheet.ts'
import { inFlight, inTurn } from '../work.ts'

export const VALUE_SUITES: readonly Suite[] = [
  { name: 'large values', n: 100, of: 'kB; figures per kB', run: largeValues },
  { name: 'shapes of values', n: 300, of: 'parts of one value; figures per part', run: shapes },
  { name: 'items with a Date', n: 2_000, of: 'items', run: dates },
]

const Documents = defineMap<string, unknown>('documents')
const Items = defineStream<unknown>('items')
const Echo = defineFunction<unknown, unknown>('echo')

/** Values of about `kb` kB as JSON. */
const LARGE: Readonly<Record<string, (kb: number) => unknown>> = {
  'nested orders': (kb) => times(3 * kb, order),
  'non-ASCII text': (kb) => 'Grüße aus 東京, '.repeat(53 * kb),
  numbers: (kb) => times(140 * kb, (i) => (i % 997) / 4),
  dictionary: (kb) => Object.fromEntries(times(25 * kb, (i) => [`label.${scatter(i)}.title`, `Überschrift ${i}`])),
}

const toJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))
const fromJson = (bytes: Buffer): unknown => JSON.parse(bytes.toString())

async function largeValues(sheet: Sheet, rig: Rig, kb: number): Promise<void> {
  const { network, db } = await rig.replica()
  const client = await rig.client(network)
  const map = db.writer(Documents)
  const remote = client.database('shop').writer(Documents, { copy: false })
  const cell = db.writer(defineCell<unknown>('settings'))
  const producer = network.streams.produce(Items)
  const consumer = client.streams.consume(Items)
  network.functions.serve(Echo, (value) => value)
  const echo = client.functions.caller(Echo)
  await Promise.all([client.ready(), echo.call(0), producer.send(0), consumer.receive()])

  for (const [shape, make] of Object.entries(LARGE)) {
    const value = make(kb)
    const bytes = toJson(value)
    const write: Baseline = ['JSON', () => toJson(value)]
    const read: Baseline = ['JSON', () => fromJson(bytes)]
    const both: Baseline = ['JSON', () => fromJson(toJson(value))]
    const twice: Baseline = ['JSON', () => times(2, both[1])]
    await sheet.eachOf(`${shape}: Map set`, kb, () => map.set('a', value), write)
    await sheet.eachOf(`${shape}: Map get`, kb, () => map.get('a'), read)
    await sheet.eachOf(`${shape}: Map update`, kb, () => map.update('a', (old) => old), both)
    await sheet.eachOf(`${shape}: fetch by a client`, kb, () => remote.fetch('a'), read)
    await sheet.eachOf(`${shape}: Cell write`, kb, () => cell.write(value), both)
    await sheet.eachOf(`${shape}: stream item`, kb, () => Promise.all([producer.send(value), consumer.receive()]), both)
    await sheet.eachOf(`${shape}: call, each way`, 2 * kb, () => echo.call(value), twice)
  }
}

/** Returns a thread of `depth` levels with 300 comments on each. Every comment has the `fields`. */
function thread(depth: number, fields: object): object {
  const deeper = depth > 1 ? [thread(depth - 1, fields)] : []
  const others = times(299, () => ({ text: 'Ja', replies: [], ...fields }))
  return { text: 'Danke!', replies: [...deeper, ...others], ...fields }
}

/** The `validate` of a schema that gives each part of a dictionary a default. */
function withDefaults(dictionary: unknown): { value: unknown } {
  const parts = Object.entries(dictionary as Record<string, object>)
  return { value: Object.fromEntries(parts.map(([name, part]) => [name, { isPinned: false, ...part }])) }
}

async function shapes(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const map = db.writer(Documents)
  const set = (name: string, value: unknown, asJson: unknown = value): Promise<void> =>
    sheet.eachOf(`set of ${name}`, n, () => map.set('a', value), ['JSON', () => toJson(asJson)])
  const cities = (first: string): [string, number][] => times(n, (i) => [i === 0 ? first : `city ${scatter(i)}`, i])
  const rows = times(n, (i) => (i % 2 === 0 ? { straße: 'Ring', nummer: i } : { größe: i, farbe: 'rot' }))
  await set('an object with ASCII names', Object.fromEntries(cities('Zurich')))
  await set('the same with one name that is not ASCII', Object.fromEntries(cities('Zürich')))
  await set('rows with names that are not ASCII, in two shapes', rows)
  await set('a JavaScript Map', new Map(cities('Zurich')), cities('Zurich'))
  await set('a JavaScript Set', new Set(times(n, scatter)), times(n, scatter))
  await set('a thread of comments', thread(n / 300, { deletedAt: null }))
  await set('the same with deletedAt: undefined', thread(n / 300, { deletedAt: undefined }))

  const stock = Object.fromEntries(times(n, (i) => [`sku-${scatter(i)}`, { count: i }]))
  const before = db.writer(defineMap<number, unknown>('stock'))
  await before.extend(times(4, (i) => [i, stock] as const))
  await before.close()
  const value = { '~standard': { version: 1, vendor: 'sweep', validate: withDefaults } } as const
  const after = db.reader(defineMap<number, unknown>('stock', { value }))
  const bySchema: Baseline = ['the schema', () => withDefaults(fromJson(toJson(stock)))]
  await sheet.once('first get of a dictionary whose schema has gained a default', n, () => after.get(0), bySchema)
}

async function dates(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const one = await rig.node()
  const two = await rig.peer(one)
  const producer = one.streams.produce(Items, { lagging: 'wait' })
  const consumer = two.streams.consume(Items)
  one.functions.serve(Echo, (value) => value)
  const echo = two.functions.caller(Echo)
  await Promise.all([echo.call(0), producer.send(0), consumer.receive()])

  const dated = times(100, order)
  const plain = times(100, (i) => ({ ...order(i), placedAt: 1.7e12 + i }))
  const stream = (items: readonly unknown[]): Promise<unknown> =>
    Promise.all([inTurn(n, (i) => producer.send(items[i % items.length])), inTurn(n, () => consumer.receive())])
  const call = (items: readonly unknown[]): Promise<void> => inFlight(n, (i) => echo.call(items[i % items.length]))
  await sheet.once('streamed order', n, () => stream(dated), ['the same with a number', () => stream(plain)])
  await sheet.once('call with an order', n, () => call(dated), ['the same with a number', () => call(plain)])
}
