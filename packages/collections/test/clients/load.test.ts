import { expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { failure } from '../database/kit.ts'
import { outcome } from '../group/world.ts'
import { withClients } from './kit.ts'

const Counts = defineMap('counts')
const REMOTE = { copy: false }
const times = (length, make) => Promise.all(Array.from({ length }, (_, i) => make(i)))

it(
  'reads that exceed a message together all succeed, and one that does so alone is refused',
  { tags: ['slow'] },
  withClients(async (world) => {
    await world.database()
    const counts = (await world.client()).writer(Counts, REMOTE)
    const fetch = (megabytes) => outcome(counts.fetchMany(Array(megabytes).fill('k'.repeat(1_000_000))))
    expect(await Promise.all([34, 2, 33].map(fetch))).toEqual(['ERR_TOO_LARGE', 'done', 'done'])
  }),
)

it(
  'transactions find keys that need several notices',
  withClients(async (world) => {
    const own = (await world.database()).writer(Counts)
    const keyOf = (i) => `${i}`.repeat(200_000)
    await times(4, (i) => own.set(keyOf(i), i))
    const counts = (await world.client()).writer(Counts, REMOTE)
    const seen = []
    await times(4, (i) => counts.transaction((tx) => seen.push(tx.get(keyOf(i)))))
    expect(seen).toEqual([0, 1, 2, 3])
  }),
)

it(
  'clients with copies take turns at a key without waiting for timers',
  { tags: ['slow'] },
  withClients(async (world) => {
    const replica = await world.database()
    const clients = await times(8, () => world.client())
    world.shape(replica, clients, { latency: 0.5 })
    const maps = clients.map((db) => db.writer(Counts))
    for (const db of clients) await db.ready()
    const calls = times(8, async (i) => {
      for (let n = 0; n < 10; n++) await maps[i].transaction((tx) => tx.insert('n', (tx.get('n') ?? 0) + 1)).then(() => world.sleep(2))
    })
    expect(await world.timed(calls)).toBeLessThan(300)
  }),
)

it(
  'a transaction whose second key follows from a busy first one gets its turn beside a replica',
  { tags: ['slow'] },
  withClients(async (world) => {
    const own = (await world.database()).writer(Counts)
    const counts = (await world.client()).writer(Counts, REMOTE)
    await counts.when.online()
    const take = (tx) => {
      const number = (tx.get('last') ?? 0) + 1
      expect(tx.get(number)).toBeUndefined()
      tx.insert(number, 1)
      tx.insert('last', number)
    }
    const calls = { areDone: false }
    const taken = times(10, () => counts.transaction(take, { timeout: '2s' })).finally(() => (calls.areDone = true))
    while (!calls.areDone) await own.transaction(take).then(() => world.sleep(1))
    await taken
    expect(own.get('last')).toBe(own.size - 1)
  }),
)

it(
  'a run may read 64 keys without a copy, and a body that draws its key is told so',
  { tags: ['slow'] },
  withClients(async (world) => {
    await world.database()
    const counts = (await world.client()).writer(Counts, REMOTE)
    const read = (length) => counts.transaction((tx) => Array.from({ length }, (_, i) => tx.get(i)))
    await read(64)
    await expect(read(65)).rejects.toMatchObject(failure('ERR_TOO_LARGE', 'more than 64 keys'))
    await expect(counts.transaction((tx) => tx.get(world.sim.prng.uint32()))).rejects.toMatchObject(failure('ERR_TOO_LARGE', 'random'))
  }),
)
