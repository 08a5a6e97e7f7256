import { type Database, defineMap, type MapWriter, type Network } from '@mosaik/node'
import { CALLS, CITIES, entry, fill, folder, FOLDER_SIZE, key, order, pick, scatter, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { atOnce, count, reached, readFirst } from '../work.ts'

export const MAP_SUITES: readonly Suite[] = [
  { name: 'map', n: 5_000, of: 'entries', run: onReplica },
  { name: 'map on a client with a copy', n: 3_000, of: 'entries', run: withCopy },
  { name: 'map on a client without a copy', n: 3_000, of: 'entries', run: withoutCopy },
  { name: 'map keys and lifetimes', n: 2_000, of: 'entries', run: keysAndLifetimes },
]

const Orders = defineMap<string, unknown>('orders')
const JSON_MAP = 'Map of JSON'

const changed = (old: unknown, fields: object): object => ({ ...(old as object), ...fields })

async function onReplica(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const map = db.writer(Orders)
  const plain = new Map<string, string>()
  const anyKey = (i: number): string => key(pick(i, n))
  const fillPlain = (): void => {
    for (let i = 0; i < n; i++) plain.set(key(i), JSON.stringify(order(i)))
  }
  await sheet.once('extend, per entry', n, () => fill(n, entry, (entries) => map.extend(entries)), [JSON_MAP, fillPlain])
  await sheet.each('get', (i) => map.get(anyKey(i)), [JSON_MAP, (i) => JSON.parse(plain.get(anyKey(i)) as string)])
  await sheet.each('has', (i) => map.has(anyKey(i)), [JSON_MAP, (i) => plain.has(anyKey(i))])
  await sheet.each('ttlOf', (i) => map.ttlOf(anyKey(i)))
  await sheet.each('range of 20', (i) => count(map.range({ prefix: folder(pick(i, n)) })))
  await sheet.each('last 20, reversed', () => count(map.range({ reverse: true, limit: 20 })))
  await sheet.eachOf('keys (scans)', n, () => count(map.keys()))
  await sheet.eachOf('entries (scans)', n, () => count(map), [JSON_MAP, () => plain.forEach((text) => JSON.parse(text))])
  const snapshotAndSet = async (i: number): Promise<void> => {
    map.snapshot()
    await map.set(anyKey(i), order(i))
  }
  await sheet.calls('snapshot, then set', 300, snapshotAndSet, { width: 1 })
  await sheet.once('first event of watch (scans)', n, () => readFirst(map.watch()))
  await sheet.each('watch of 20 keys, opened and left', (i) => readFirst(map.watch({ prefix: folder(pick(i, n)) })))

  await callsOnMap(sheet, db, map, n)

  const some = times(n / 10, (i) => key(n / 2 + i))
  await sheet.once('one transaction on N / 10 keys, per key', some.length, () =>
    map.transaction((tx) => {
      for (const each of some) tx.set(each, changed(tx.get(each), { note: 'geprüft' }))
    }),
  )
  await sheet.once('removeMany, per key', some.length, () => map.removeMany(some))
  await sheet.once('clear (scans)', n, () => map.clear())
}

async function withCopy(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const db = (await rig.client(await filledReplica(rig, n))).database('shop')
  await db.ready()
  const map = db.writer(Orders)
  await sheet.once('first copy, per entry', n, () => map.when.online())
  await callsOnMap(sheet, db, map, n)
}

async function withoutCopy(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const db = (await rig.client(await filledReplica(rig, n))).database('shop')
  const map = db.writer(Orders, { copy: false })
  await db.ready()
  await sheet.once('fetchRange of all, per entry', n, () => map.fetchRange({ limit: n }))
  await sheet.once('N / 3 updates at once', n / 3, () =>
    atOnce(n / 3, (i) => map.update(key(i), (old) => changed(old, { id: 0 }), { timeout: '60s' })),
  )
  await callsOnMap(sheet, db, map as MapWriter<string, unknown>, n)
}

async function filledReplica(rig: Rig, n: number): Promise<Network> {
  const { network, db } = await rig.replica()
  const map = db.writer(Orders)
  await fill(n, entry, (entries) => map.extend(entries))
  return network
}

/** The calls that go to the group, and that every handle has. */
async function callsOnMap(sheet: Sheet, db: Database, map: MapWriter<string, unknown>, n: number): Promise<void> {
  const anyKey = (i: number): string => key(pick(i, n))
  const counters = map as unknown as MapWriter<string, number>
  const counter = (i: number): string => `zähler/${i % 100}`
  await sheet.calls('set', CALLS, (i) => map.set(anyKey(i), order(i)), { redis: (i) => ['SET', anyKey(i), order(i)] })
  await sheet.calls('set with ttl', CALLS, (i) => map.set(anyKey(i), order(i), { ttl: '1h' }), {
    redis: (i) => ['SET', anyKey(i), order(i), 'EX', 3_600],
  })
  await sheet.calls('insert', CALLS, (i) => map.insert(anyKey(i), order(i)), { redis: (i) => ['SET', anyKey(i), order(i), 'GET'] })
  await sheet.calls('fetch', CALLS, (i) => map.fetch(anyKey(i)), { redis: (i) => ['GET', anyKey(i)] })
  await sheet.calls('fetchMany of 20', 100, (i) => map.fetchMany(times(20, (j) => anyKey(i + j))))
  await sheet.calls('fetchRange of 20', 100, (i) => map.fetchRange({ prefix: folder(pick(i, n)), limit: 20 }))
  await sheet.calls('compareExchange', CALLS, (i) => map.compareExchange(anyKey(i), order(i), order(i + 1)))
  await sheet.calls('update', CALLS, (i) => map.update(anyKey(i), (old) => changed(old, { isPaid: true })))
  await sheet.calls('increment', CALLS, (i) => counters.increment(counter(i)), { redis: (i) => ['INCR', counter(i)] })
  await sheet.calls('expire', CALLS, (i) => map.expire(anyKey(i), '1h'), { redis: (i) => ['EXPIRE', anyKey(i), 3_600] })
  await sheet.calls('transaction on 5 keys', 200, (i) =>
    db.transaction((tx) => {
      const draft = tx.in(map)
      for (const each of times(5, (j) => anyKey(5 * i + j))) draft.set(each, changed(draft.get(each), { note: 'geprüft' }))
    }),
  )
  await sheet.calls('removeRange of 20', 50, (i) => map.removeRange({ prefix: folder(FOLDER_SIZE * i) }))
  await sheet.calls('delete', CALLS, (i) => map.delete(key(n - 1 - i)), { redis: (i) => ['DEL', key(n - 1 - i)] })
}

const KEY_KINDS: Readonly<Record<string, (i: number) => unknown>> = {
  'URL of 600 characters': (i) => `https://shop.example/suche?${'filter=größe&'.repeat(44)}seite=${scatter(i)}`,
  object: (i) => ({ tenant: CITIES[i % CITIES.length], day: new Date(1.7e12), id: i }),
}

async function keysAndLifetimes(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  for (const [kind, keyOf] of Object.entries(KEY_KINDS)) {
    const map = db.writer(defineMap<unknown, number>(kind))
    const keys = times(n, keyOf)
    const plain = new Map(keys.map((each, i) => [JSON.stringify(each), i]))
    const getPlain = (i: number): unknown => plain.get(JSON.stringify(keys[pick(i, n)]))
    await sheet.calls(`set, key is ${kind}`, n, (i) => map.set(keys[i], i), { redis: (i) => ['SET', keys[i], i] })
    await sheet.each(`get, key is ${kind}`, (i) => map.get(keys[pick(i, n)]), ['Map by JSON', getPlain])
  }

  const bounded = db.writer(defineMap<string, number>('bounded', undefined, { maxEntries: n / 2 }))
  await sheet.calls('set in a full bounded Map', n, (i) => bounded.set(key(i), i, { ttl: '1h' }))

  const leased = db.writer(defineMap<string, number>('leased'))
  await sheet.calls('set with a lease', n, (i) => leased.set(key(i), i, { lease: true }))
  await sheet.calls('delete of a leased entry', n / 2, (i) => leased.delete(key(i)))
  await sheet.once('end of the lease, per entry', n / 2, () => leased.close())

  const timed = db.writer(defineMap<string, number>('timed'))
  const numbered = (i: number): [string, number] => [key(i), i]
  await sheet.once('extend with a ttl and expiry, per entry', n, async () => {
    await fill(n, numbered, (entries) => timed.extend(entries, { ttl: 100 }))
    // `size` would hide the entries before they are removed.
    await reached(() => db.list().every(({ name, entries }) => name !== 'timed' || entries === 0))
  })
}
