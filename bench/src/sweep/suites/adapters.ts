import { setImmediate as nextTurn } from 'node:timers/promises'
import { type KeyvStore, keyvStore } from '@mosaik/adapters/keyv'
import { rateLimitStore } from '@mosaik/adapters/rate-limit'
import { sessionStore } from '@mosaik/adapters/session'
import { unstorageDriver } from '@mosaik/adapters/unstorage'
import { type Database, defineMap } from '@mosaik/node'
import { CALLS, folder, FOLDER_SIZE, key, order, pick, scatter, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Baseline, Sheet, Suite } from '../sheet.ts'
import { count, countAsync, inFlight } from '../work.ts'

export const ADAPTER_SUITES: readonly Suite[] = [
  { name: 'adapters', n: 5_000, of: 'keys', run: stores },
  { name: 'rate limits', n: 12_000, of: 'addresses', run: rateLimits },
]

/** The methods that Keyv finds at run time, and that the store's type leaves out. */
interface WholeKeyvStore extends KeyvStore {
  setMany(entries: readonly { key: string; value: unknown; ttl?: number }[]): Promise<unknown>
  getMany(keys: readonly string[]): Promise<unknown>
  deleteMany(keys: readonly string[]): Promise<unknown>
  iterator(): AsyncIterable<unknown>
}

const CACHE = { maxBytes: 2 ** 30, timeout: '1m' } as const
const TEXT = JSON.stringify(order(1))
const HOUR_MS = 3_600_000
const HITS = 3_000

async function stores(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  await unstorage(sheet, db, n)
  await keyv(sheet, db, n)
  await sessions(sheet, db, n)
}

async function unstorage(sheet: Sheet, db: Database, n: number): Promise<void> {
  const storage = unstorageDriver(db, CACHE) as Required<ReturnType<typeof unstorageDriver>>
  const path = (i: number): string => key(i).replaceAll('/', ':')
  const base = (i: number): string => folder(i).replaceAll('/', ':')
  await sheet.calls('unstorage: setItem', n, (i) => storage.setItem(path(i), TEXT, { ttl: 3_600 }), {
    redis: (i) => ['SET', path(i), TEXT, 'EX', 3_600],
  })
  const map = db.reader(defineMap<string, unknown>('unstorage'))
  const range: Baseline = ['range of the Map', (i) => count(map.range({ prefix: base(pick(i, n)) }))]
  await sheet.each('unstorage: getItem', (i) => storage.getItem(path(pick(i, n))))
  await sheet.each('unstorage: getKeys of a folder of 20', (i) => storage.getKeys(base(pick(i, n)), {}), range)
  await sheet.eachOf('unstorage: getKeys (scans)', n, () => storage.getKeys('', {}))
  await sheet.calls('unstorage: clear of a folder', 50, (i) => storage.clear(base(FOLDER_SIZE * i), {}))
}

async function keyv(sheet: Sheet, db: Database, n: number): Promise<void> {
  const open = (namespace: string): WholeKeyvStore => Object.assign(keyvStore(db, CACHE), { namespace }) as WholeKeyvStore
  const pages = open('pages')
  const flags = open('flags')
  await sheet.once('Keyv: setMany, per key', n, () => pages.setMany(times(n, (i) => ({ key: key(i), value: TEXT, ttl: HOUR_MS }))))
  await flags.setMany(times(10, (i) => ({ key: key(i), value: TEXT })))
  await sheet.each('Keyv: getMany of 20', (i) => pages.getMany(times(20, (j) => key(pick(i + j, n)))))
  await sheet.each('Keyv: iterator of a namespace of ten', () => countAsync(flags.iterator()))
  await sheet.once('Keyv: iterator (scans)', n, () => countAsync(pages.iterator()))
  await sheet.once('Keyv: deleteMany, per key', n / 5, () => pages.deleteMany(times(n / 5, key)))
}

async function sessions(sheet: Sheet, db: Database, n: number): Promise<void> {
  const store = sessionStore(db, { timeout: '1m' })
  const session = (i: number): object => ({ cookie: { expires: new Date(Date.now() + HOUR_MS) }, cart: order(i) })
  await sheet.calls('sessions: set', n, (i) => store.set(scatter(i), session(i)), {
    redis: (i) => ['SET', scatter(i), session(i), 'EX', 3_600],
  })
  await sheet.calls('sessions: get', CALLS, (i) => store.get(scatter(pick(i, n))), { redis: (i) => ['GET', scatter(pick(i, n))] })
  await sheet.eachOf('sessions: length (scans)', n, () => store.length())
  await sheet.once('sessions: all (scans)', n, () => store.all())
}

async function rateLimits(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const address = (i: number): string => `2001:db8::${scatter(i)}`
  const redis = (i: number): string[] => ['INCR', scatter(i)]

  const exact = rateLimitStore(db, { name: 'exact', timeout: '1m' })
  exact.init({ windowMs: HOUR_MS, limit: 100 })
  await inFlight(n / 4, (i) => exact.increment(address(i)), 256)
  await sheet.calls('exact: a new address', HITS, (i) => exact.increment(address(n + i)), { redis })
  await sheet.calls('exact: one address beyond its limit', HITS, () => exact.increment('flood'))

  const batched = rateLimitStore(db, { name: 'batched', timeout: '1m', batch: '250ms' })
  batched.init({ windowMs: HOUR_MS, limit: 100 })
  // A hit resolves without I/O, so the loop must give the timer of the batches its turn.
  const hit = async (i: number): Promise<void> => {
    await batched.increment(address(i))
    if (i % 64 === 0) await nextTurn()
  }
  await inFlight(n, hit, 1)
  await sheet.calls('with batch: a new address', HITS, (i) => hit(n + i), { redis, width: 1 })
  await sheet.calls('with batch: one address beyond its limit', HITS, () => batched.increment('flood'))
}
