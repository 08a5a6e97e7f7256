import { defineMap, defineWorkQueue } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { keyvStore } from '../src/keyv.ts'
import { rateLimitStore } from '../src/rate-limit.ts'
import { sessionStore } from '../src/session.ts'
import { unstorageDriver } from '../src/unstorage.ts'
import { onService } from './service.ts'

const MIB = 2 ** 20
const PAGE = 'x'.repeat(20_000)
const numbers = (length) => Array.from({ length }, (_, index) => index)
const bytesOf = (db) => db.list().reduce((sum, { bytes }) => sum + bytes, 0)
const SHARED = expect.stringMatching(/shares the Map \w+ with a store whose entries must stay.*set another name for it/)

describe('a store never evicts what another must keep', () => {
  it.each([
    ['a limit of bytes, in a database', { maxBytes: MIB / 2 }, (node) => node.database('app')],
    ['a given limit, in a standalone Map', { maxEntries: 5, maxBytes: 50_000 }, (node) => node.collections],
  ])('under %s, even when that store has stopped', { tags: ['slow'] }, (_, limits, sourceOf) =>
    onService({ replicas: 3, memoryLimit: '2MiB' }, async ({ nodes, logged }) => {
      const [cache, other] = [1, 2].map((at) => unstorageDriver(sourceOf(nodes[at]), { ...limits, timeout: '20s' }))
      const kept = unstorageDriver(sourceOf(nodes[0]), { maxBytes: Infinity, timeout: '20s' })
      await cache.setItem('page:first', PAGE)
      for (const n of numbers(10)) await kept.setItem(`order:${n}`, 'tea')
      await nodes[0].close()
      const errors = []
      for (const n of numbers(110)) await cache.setItem(`page:${n}`, PAGE).catch((error) => errors.push(error.message))
      expect(await other.getKeys('order:')).toHaveLength(10)
      expect((await cache.getKeys('')).filter((key) => !/^(order|page):/.test(key))).toEqual([])
      expect(logged).toContainEqual(SHARED)
      expect(errors.at(-1)).toContain('leaves the last quarter of memoryLimit')
      await sessionStore(nodes[1].database('app'), { timeout: '20s' }).set('kim', {})
      await sourceOf(nodes[1]).writer(defineMap('unstorage')).remove('mosaik-keeps-entries$')
      await cache.setItem('page:last', PAGE)
      expect(await cache.getKeys('order:')).toEqual([])
    })(),
  )

  it(
    'when both start at once on the data of 0.6, or after a clear',
    onService({ replicas: 1 }, async ({ nodes: [node] }) => {
      const db = node.database('app')
      await db.writer(defineMap('unstorage')).extend(numbers(10).map((n) => [`order:${n}`, 'tea']))
      const [cache, kept] = [{ maxEntries: 2 }, { maxBytes: Infinity }].map((limits) => unstorageDriver(db, limits))
      await cache.setItem('page', PAGE)
      expect(await kept.getKeys('order:')).toHaveLength(10)
      await cache.clear('')
      await cache.setItem('page', PAGE)
      for (const n of numbers(10)) await kept.setItem(`order:${n}`, 'tea')
      await cache.setItem('page', PAGE)
      expect(await kept.getKeys('order:')).toHaveLength(10)
    }),
  )

  it.each(['sessions', 'shop'])('in the Map %s of a session store', (name) =>
    onService({ replicas: 1 }, async ({ nodes: [node], logged }) => {
      const [sessions, cache] = [sessionStore(node.database('app'), { name }), keyvStore(node.database('app'), { name, maxEntries: 2 })]
      await sessions.set('kim', { user: 'kim' })
      for (const n of numbers(3)) await cache.set(`${n}`, '{}')
      expect([await sessions.get('kim'), await sessions.length(), logged]).toEqual([{ user: 'kim' }, 4, [SHARED]])
    })(),
  )

  it(
    'but a release can give sessions a limit',
    onService({ replicas: 1 }, async ({ nodes: [node] }) => {
      await sessionStore(node.database('app')).set('kim', {})
      const limited = sessionStore(node.database('app'), { maxEntries: 1 })
      await limited.set('lee', {})
      expect(await limited.ids()).toEqual(['lee'])
    }),
  )
})

describe('default caches leave half of the memory', () => {
  it.each(sized(['all at once'], ['in turn', 'one after another', 'all at once']))(
    'when twelve in two processes and two databases fill %s',
    { tags: ['slow'] },
    (order) =>
      onService({ replicas: 2, memoryLimit: '2MiB' }, async ({ nodes }) => {
        const dbs = nodes.flatMap((node) => [node.database('app'), node.database('other')])
        const caches = numbers(12).map((n) => keyvStore(dbs[n % 4], { name: `cache-${n}`, timeout: '20s' }))
        const fill = async (cache, pages) => {
          for (const page of pages) await cache.set(`${page}`, PAGE)
        }
        if (order === 'all at once') await Promise.all(caches.map((cache) => fill(cache, numbers(20))))
        else if (order === 'in turn') for (const page of numbers(12)) for (const cache of caches) await fill(cache, [page])
        else for (const cache of caches) await fill(cache, numbers(20))
        expect(bytesOf(dbs[0]) + bytesOf(dbs[1])).toSatisfy((bytes) => bytes > 0.8 * MIB && bytes < 1.05 * MIB)
        await sessionStore(dbs[0]).set('kim', { cart: PAGE.repeat(10) })
        await dbs[0].writer(defineWorkQueue('mails')).add(PAGE.repeat(10))
      })(),
  )

  it(
    'when rate limits fill, whose counters take more than they count',
    { tags: ['slow'] },
    onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes: [node] }) => {
      const limits = numbers(3).map((n) => rateLimitStore(node.database('app'), { name: `limits-${n}` }))
      for (const round of numbers(12))
        for (const limit of limits) await Promise.all(numbers(50).map((n) => limit.increment(`${round}.${n}`)))
      expect(bytesOf(node.database('app'))).toSatisfy((bytes) => bytes > 0.3 * MIB && bytes < 0.55 * MIB)
    }),
  )

  it(
    'when a cache of 0.6 has filled the node, and is only read',
    onService({ replicas: 1, memoryLimit: '2MiB' }, async ({ nodes: [node], pass }) => {
      const db = node.database('app')
      const old = db.writer(defineMap('keyv', undefined, { maxBytes: 32 * MIB }))
      await old.extend(numbers(110).map((n) => [`:${n}`, PAGE]))
      await expect(sessionStore(db).set('kim', {})).rejects.toMatchObject({ code: 'ERR_FULL' })
      const cache = keyvStore(db)
      await pass(100)
      await sessionStore(db).set('kim', {})
      expect(await cache.get('109')).toBe(PAGE)
    }),
  )
})
