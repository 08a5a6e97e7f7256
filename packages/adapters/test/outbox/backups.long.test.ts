/** The outbox through the commands' backup and restore. */
import { defineWorkQueue } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { backUp, restore } from './backups.ts'
import { column, dbOf, effectsIn, inShop, Mails, outboxOf, record, statesIn } from './shop.ts'

const MINUTE = 60_000
const Forgetful = defineWorkQueue('mails', {}, { retention: { entries: 0 } })
const remembered = (sql) => column(sql, 'SELECT adopted FROM "mosaik_jobs finished"')

async function remove({ replica, wait }, n) {
  const queue = dbOf(replica).writer(Mails)
  await wait(100)
  await queue.remove([...queue.jobs()].find(({ data }) => data.n === n).id)
}

describe.each([
  ['everything', undefined],
  ['the queue', 'queue'],
])('a restore of %s', (_, only) => {
  it.each([0, 20_000])('leaves a job removed that was removed %d ms before the backup', (ms) =>
    inShop(async (shop) => {
      const { pod, sql, wait } = shop
      const mails = await outboxOf(pod)
      await sql.batch([1, 2, 3].map((n) => mails.toAdd({ n })))
      await remove(shop, 1)
      if (ms === 0) await mails.close() // so that no sweep notices the removal
      await wait(ms)
      const backup = await backUp(shop)
      const between = () => sql.execute(mails.toAdd({ n: 4 })).then(() => wait(100))
      await restore(shop, backup, { only, between })
      record(sql, await outboxOf(pod))
      await wait(20_000)
      expect(await effectsIn(sql)).toEqual([2, 3, 4])
    }),
  )

  it('leaves a job removed that is added and removed right after it', () =>
    inShop(async (shop) => {
      const { pod, sql, wait } = shop
      const mails = await outboxOf(pod)
      await sql.execute(mails.toAdd({ n: 1 }))
      await wait(100)
      await restore(shop, await backUp(shop), { only })
      await sql.execute(mails.toAdd({ n: 2 }))
      await remove(shop, 2)
      record(sql, mails)
      await wait(20_000)
      expect(await effectsIn(sql)).toEqual([1])
    }))

  it('keeps the order of a key, also for the jobs that the saved queue lacks', () =>
    inShop(async (shop) => {
      const { pod, sql, wait } = shop
      const mails = await outboxOf(pod)
      const add = (numbers) => sql.batch(numbers.map((n) => mails.toAdd({ n }, { key: 'one' })))
      await add([1, 2])
      await wait(100)
      const backup = await backUp(shop, () => add([3, 4]))
      await restore(shop, backup, { only, between: () => wait(20_000).then(() => add([5])) })
      const { started } = record(sql, mails)
      await add([6])
      await wait(20_000)
      expect(started).toEqual([1, 2, 3, 4, 5, 6])
    }))

  it('skips the jobs of add that have finished after the queue was copied, however late the workers start', () =>
    inShop(async (shop) => {
      const { pod, sql, wait } = shop
      const mails = await outboxOf(pod)
      for (const n of [1, 2, 3]) await dbOf(pod).writer(Mails).add({ n })
      const backup = await backUp(shop, async () => {
        await using _worker = record(sql, mails).worker
        await wait(MINUTE)
      })
      await wait((only === 'queue' ? 8 : 12) * MINUTE)
      await restore(shop, backup, { only, between: () => wait(20_000) })
      await wait(22 * MINUTE)
      const { started } = record(sql, mails)
      await wait(12 * MINUTE)
      expect(started).toEqual([])
      expect(await effectsIn(sql)).toEqual([1, 2, 3])
      expect(await dbOf(pod).writer(Mails).fetchCounts()).toMatchObject({ waiting: 0, failed: 0 })
      expect(await remembered(sql)).toEqual([])
    }))

  it('adds all open jobs again after an interruption, however late it is repeated', () =>
    inShop(async (shop) => {
      const { pod, replica, sql, wait } = shop
      const mails = await outboxOf(pod)
      await sql.batch([1, 2].map((n) => mails.toAdd({ n })))
      await wait(100)
      const backup = await backUp(shop, () => sql.execute(mails.toAdd({ n: 3 })))
      const between = async () => {
        await dbOf(replica).writer(Mails).removeAll({ state: 'waiting' }) // as the restore does first
        await wait(20_000)
        throw new Error('interrupted')
      }
      await expect(restore(shop, backup, { only, between })).rejects.toThrow('interrupted')
      await wait(11 * MINUTE)
      expect(await statesIn(sql)).toEqual(['open', 'open', 'open'])
      await restore(shop, backup, { only })
      record(sql, mails)
      await wait(20_000)
      expect(await effectsIn(sql)).toEqual([1, 2, 3])
    }))
})

it('remembers the finished jobs of an old file until its queue follows', () =>
  inShop(async (shop) => {
    const { pod, sql, wait } = shop
    const mails = await outboxOf(pod)
    for (const n of [1, 2, 3]) await dbOf(pod).writer(Mails).add({ n })
    const backup = await backUp(shop, async () => {
      await using _worker = record(sql, mails).worker
      await wait(MINUTE)
    })
    await wait(12 * MINUTE)
    await restore(shop, backup, { only: 'sql' })
    await wait(2 * MINUTE)
    await restore(shop, backup, { only: 'queue' })
    record(sql, mails)
    await wait(20_000)
    expect(await effectsIn(sql)).toEqual([1, 2, 3])
  }))

it.each(['sql', undefined])('loses no job if the queue is restored from a later backup than SQL was (only: %s)', (only) =>
  inShop(async (shop) => {
    const { pod, sql, wait } = shop
    const mails = await outboxOf(pod, Forgetful)
    await sql.batch([1, 2].map((n) => mails.toAdd({ n })))
    await wait(100)
    const older = await backUp(shop)
    const { worker } = record(sql, mails)
    await sql.batch([-1, -2, -3].map((n) => mails.toAdd({ n })))
    await wait(1_000)
    await worker.close()
    const newer = await backUp(shop)
    await restore(shop, older, { only })
    await wait(20_000)
    await sql.execute(mails.toAdd({ n: 3 }))
    await restore(shop, newer, { only: 'queue' })
    record(sql, mails)
    await wait(20_000)
    expect(await effectsIn(sql)).toEqual([1, 2, 3])
  }),
)

it('loses no job of a backup that was taken before the outbox had followed a restore of SQL', () =>
  inShop(async (shop) => {
    const { pod, sql, wait } = shop
    const mails = await outboxOf(pod, Forgetful)
    await sql.batch([1, 2].map((n) => mails.toAdd({ n })))
    await wait(100)
    const first = await backUp(shop)
    record(sql, mails)
    await wait(1_000)
    await mails.close()
    await restore(shop, first, { only: 'sql' })
    await restore(shop, await backUp(shop))
    record(sql, await outboxOf(pod, Forgetful))
    await wait(20_000)
    expect(await effectsIn(sql)).toEqual([1, 2])
  }))

it('runs a job of add that was removed after a failed attempt, once a restore has brought it back', () =>
  inShop(async (shop) => {
    const { pod, sql, wait } = shop
    const mails = await outboxOf(pod)
    await dbOf(pod).writer(Mails).add({ n: 1 }, { attempts: 1 })
    const backup = await backUp(shop)
    const worker = mails.work(() => Promise.reject(new Error('not now')))
    await wait(1_000)
    await worker.close()
    await remove(shop, 1)
    await wait(20_000)
    await restore(shop, backup, { only: 'queue' })
    record(sql, mails)
    await wait(20_000)
    expect(await effectsIn(sql)).toEqual([1])
  }))
