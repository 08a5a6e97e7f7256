import { defineMap } from '@mosaik/node'
import { Keyv } from 'keyv-5'
import { expect, it } from 'vitest'
import { keyvStore } from '../src/keyv.ts'
import { rateLimitStore } from '../src/rate-limit.ts'
import { sessionStore } from '../src/session.ts'
import { unstorageDriver } from '../src/unstorage.ts'
import { onService } from './service.ts'

const PAGE = 'x'.repeat(20_000)
const numbers = (length) => Array.from({ length }, (_, index) => index)
const withClient = (options, body) =>
  onService({ replicas: 1, memoryLimit: '8MiB' }, async (service) =>
    body(service.nodes[0].database('app'), (await service.start({ client: true, ...options })).database('app'), service),
  )

it(
  'sessions and strong caches keep no copy on a client, and list more than it could hold',
  { tags: ['slow'] },
  withClient({ memoryLimit: '1MiB' }, async (db, client, { logged }) => {
    const ids = numbers(60).map((n) => `id ${n + 10}`)
    for (const id of ids) await sessionStore(db).set(id, { cart: PAGE })
    const [sessions, cache] = [sessionStore(client), keyvStore(client, { reads: 'strong' })]
    expect([await sessions.ids(), await sessions.length(), (await sessions.all()).map(({ id }) => id)]).toEqual([ids, 60, ids])
    await cache.set('a', 1)
    expect([await cache.getMany(['b', 'a']), await Array.fromAsync(cache.iterator())]).toEqual([[undefined, 1], [['a', 1]]])
    await sessions.compareAndSet('id 10', 'id 10', { cart: [] })
    expect([await sessions.get('id 10'), client.list(), logged]).toEqual([{ cart: [] }, [], []])
  }),
)

it.each(['strong', 'local'])('an entry is gone for %s reads when its time is over, even before its removal', (reads) =>
  withClient({}, async (db, client, { pass }) => {
    const [cache, map] = [unstorageDriver(client, { reads }), db.reader(defineMap('unstorage'))]
    let overdue = 0
    for (const n of numbers(3)) {
      // The tick that removes `b` delays the next one.
      await Promise.all([cache.setItem('b', 'tea', { ttl: 1 }), cache.setItem('a', 'tea', { ttl: 1.005 + n / 100 })])
      expect([await cache.getMeta('a'), await cache.getItem('a')]).toEqual([{ ttl: expect.toBeOneOf([1, 2]) }, 'tea'])
      while (map.ttlOf('a') > 0) await pass(map.ttlOf('a'))
      await pass(2) // a client's time is behind by the latency
      expect(await Promise.all([cache.getItem('a'), cache.hasItem('a'), cache.getKeys('')])).toEqual([null, false, []])
      overdue += Number(map.has('a'))
    }
    expect(overdue).toBeGreaterThan(0)
  })(),
)

it(
  'calls before the copy has arrived see what is stored',
  withClient({}, async (db, client, { logged }) => {
    await keyvStore(db).set('a', 1)
    for (const _ of numbers(3)) await rateLimitStore(db).increment('ip')
    const calls = [keyvStore(client).get('a'), rateLimitStore(client, { batch: 100 }).increment('ip'), rateLimitStore(client).get('ip')]
    expect([await Promise.all(calls), logged]).toMatchObject([[1, { totalHits: 4 }, { totalHits: 3 }], []])
  }),
)

it(
  'a strong driver of unstorage gets a copy to watch',
  withClient({}, async (db, client, { pass }) => {
    const events = []
    await unstorageDriver(client, { reads: 'strong' }).watch((...event) => events.push(event))
    await unstorageDriver(db).setItem('a', '1')
    await pass(100)
    expect(events).toEqual([['update', 'a']])
  }),
)

it.each(['1MiB', '1GiB'])('the default limit follows the replicas, and not a client with %s', { tags: ['slow'] }, (memoryLimit) =>
  withClient({ memoryLimit }, async (db, client) => {
    const cache = keyvStore(client, { reads: 'strong' })
    for (const n of numbers(120)) await cache.set(`${n}`, PAGE)
    expect(db.list()[0].bytes / 2 ** 20).toBeCloseTo(2, 1)
  })(),
)

it(
  'a client without a copy evicts nothing that another store must keep',
  withClient({}, async (db, client) => {
    const kept = unstorageDriver(db, { maxBytes: Infinity })
    for (const n of numbers(5)) await kept.setItem(`order:${n}`, 'tea')
    await unstorageDriver(client, { reads: 'strong', maxEntries: 2 }).setItem('page', PAGE)
    expect(await kept.getKeys('order:')).toHaveLength(5)
  }),
)

it(
  'no store warns of a read on a replica that has not caught up',
  onService({ replicas: 1 }, async ({ start, logged }) => {
    const db = (await start({ replicas: 1 })).database('app')
    const kept = unstorageDriver(db, { maxBytes: Infinity })
    const reads = [keyvStore(db).get('a'), kept.getKeys(''), kept.watch(() => {}), sessionStore(db).touch('kim', {})]
    await Promise.all([...reads, kept.setItem('a', '1'), keyvStore(db).set('a', 1), rateLimitStore(db).increment('ip')])
    expect(logged).toEqual([])
  }),
)

it(
  'a failed read of Keyv warns once a minute',
  withClient({}, async (_, client, { world, nodes, logged, pass }) => {
    const cache = new Keyv({ store: keyvStore(client, { reads: 'strong' }) })
    const warnings = () => logged.filter((line) => line.includes('a read of keyvStore has failed')).length
    await cache.set('a', 1)
    expect([await cache.get('b'), warnings()]).toEqual([undefined, 0])
    world.pause(nodes[0])
    expect([await cache.get('a'), await cache.get('a'), warnings()]).toEqual([undefined, undefined, 1])
    await pass(60_000)
    expect([await cache.get('a'), warnings()]).toEqual([undefined, 2])
    world.resume(nodes[0])
  }),
)
