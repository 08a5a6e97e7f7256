import { createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'
import { expect, it, onTestFinished } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { PLACES, Shop } from './shop.ts'

const CLIENTS = 20

it(
  'no call of twenty clients fails while the replicas restart and half of the clients are killed',
  async () => {
    const shop = new Shop()
    onTestFinished(() => shop.close())
    for (const place of PLACES) await shop.startReplica(place)
    await shop.ready()
    for (let n = 0; n < CLIENTS; n++) await shop.startClient(`client-${n}`, n % 2 === 0)
    for (const { process } of shop.clients) process.say('start')
    await shop.works()
    // The first pass has all clients. The second begins with the kills, so its restarts meet their leases and jobs.
    for (const victims of [[], shop.clients.slice(0, CLIENTS / 2)]) {
      await Promise.all(victims.map(({ process }) => process.kill()))
      for (const place of PLACES) {
        await shop.stopReplica(place)
        await shop.works()
        await shop.startReplica(place)
        await shop.ready()
        await shop.works()
      }
    }
    for (const { process } of shop.living) process.say('stop')
    await shop.until('the clients to stop', () => shop.living.every(({ lastReport }) => lastReport === 'stopped'))

    await using judge = await createNetwork(shop.env.MOSAIK_NETWORK_ID, { env: shop.env, client: true })
    const [counts, jobs] = [judge.database('shop').reader(defineMap('counts')), judge.database('shop').reader(defineWorkQueue('jobs'))]
    await judge.ready()
    await shop.until('the last job', () => jobs.counts.waiting + jobs.counts.active + jobs.counts.delayed === 0)
    const expected = new Map<string, number>()
    for (const { process, rounds } of shop.clients) {
      const { name, isKilled } = process
      for (const key of [`writes ${name}`, `transactions ${name}`]) {
        // A killed client may have made one more call than it has reported.
        expected.set(key, isKilled && counts.get(key) === rounds + 1 ? rounds + 1 : rounds)
      }
      for (let round = 1; round <= expected.get(`transactions ${name}`)!; round++) expected.set(`job ${name} ${round}`, 1)
    }
    expect(new Map(counts.entries())).toEqual(expected)
  },
  120_000 * TIME_FACTOR,
)

it(
  'ten clients keep a copy of 20 MB and their leases through a rolling release, and every handler finds its row',
  async () => {
    const shop = new Shop()
    onTestFinished(() => shop.close())
    for (const place of PLACES) await shop.startReplica(place)
    await shop.ready()
    await using judge = await createNetwork(shop.env.MOSAIK_NETWORK_ID, { env: shop.env, client: true })
    const [rows, jobs] = [
      judge.database('shop').writer(defineMap('rows'), { copy: false }),
      judge.database('shop').reader(defineWorkQueue('jobs')),
    ]
    for (let i = 0; i < 20; i++) await rows.extend(Array.from({ length: 1_000 }, (_, j) => [`old ${i} ${j}`, 'x'.repeat(1_000)]))
    for (let n = 0; n < 10; n++) await shop.startClient(`client-${n}`, true, 'copying-client.ts')
    for (const { process } of shop.clients) process.say('start')
    await shop.works()
    // Each replica stops as soon as the one before it is ready.
    for (const place of PLACES) {
      await shop.stopReplica(place)
      await shop.startReplica(place)
      await shop.ready()
    }
    await shop.works()
    for (const { process } of shop.clients) process.say('stop')
    await shop.until('the clients to stop', () => shop.clients.every(({ lastReport }) => lastReport === 'stopped'))
    await jobs.when.current()
    await shop.until('the last job', () => jobs.counts.waiting + jobs.counts.active === 0)
    const added = shop.clients.reduce((sum, { rounds }) => sum + rounds, 0)
    expect(await rows.fetch('found')).toBe(added)
  },
  120_000 * TIME_FACTOR,
)
