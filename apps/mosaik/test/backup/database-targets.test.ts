import { sleep } from '@mosaik/core'
import { defineCell, defineLocks, defineMap, definePriorityQueue, defineVec, defineWorkQueue } from '@mosaik/node'
import { expect, it } from 'vitest'
import { inWorld } from './rig.ts'

it('restores into the shape in which a program has opened an unwritten collection', () =>
  inWorld(async ({ node, save, restore }) => {
    const before = (await node('before')).database('shop')
    await before.writer(definePriorityQueue('top', {}, { capacity: 10 })).insert(1, 'a', 1)
    await before.writer(defineVec('mails')).pushBack(1)
    const [top, mails] = (await save({}, 'before')).collections

    const db = (await node()).database('shop')
    const larger = db.writer(definePriorityQueue('top', {}, { capacity: 20 }))
    await db.writer(defineWorkQueue('mails')).when.online()
    await expect(restore({ collections: [top, mails] })).rejects.toThrow('open with the kind work-queue')
    expect(await restore({ collections: [top] })).toMatchObject([{ written: 1, hasOtherOptions: true }])
    expect([...larger]).toEqual([[1, 'a', 1]])
  }))

it('saves an unwritten collection as empty, so that a restore takes it back too', () =>
  inWorld(async ({ node, save, restore }) => {
    const db = (await node()).database('shop')
    const [stock, mails] = [db.writer(defineMap('stock')), db.writer(defineWorkQueue('mails'))]
    await Promise.all([stock.insert('bolts', 1), db.writer(defineLocks('locks')).acquire('x')])
    const backup = await save()
    await db.transaction((tx) => [tx.in(stock).insert('bolts', 0), tx.in(mails).add('bolts')])
    await restore(backup)
    expect([stock.get('bolts'), mails.counts.waiting]).toEqual([1, 0])
    await expect(save({ only: ['stock', 'locks'] })).rejects.toThrow('there is no collection "locks"')
  }))

it('restores a standalone collection whose name is too long for reports', () =>
  inWorld(async ({ node, save, restore }) => {
    const cell = (await node()).collections.writer(defineCell('ü'.repeat(70)))
    await cell.write(1)
    const backup = await save()
    await cell.write(2)
    await restore(backup)
    expect(cell.get()).toBe(1)
  }))

it('restores many small collections in about one round trip each', () =>
  inWorld(async ({ world, node, save, restore }) => {
    const db = (await node()).database('shop')
    const maps = Array.from({ length: 300 }, (_, i) => db.writer(defineMap(`tenant ${i}`)))
    await Promise.all(maps.map((map) => map.insert(1, 'saved')))
    const backup = await save()
    await Promise.all(maps.map((map) => map.insert(1, 'later')))
    const timeOf = async (collections) => {
      const start = world.now
      await restore({ collections })
      return world.now - start
    }
    const [one, others] = [await timeOf(backup.collections.slice(0, 1)), await timeOf(backup.collections.slice(1))]
    expect(new Set(maps.map((map) => map.get(1)))).toEqual(new Set(['saved']))
    const remote = (await node()).database('shop', { preference: 'observer' }).writer(defineMap('probe'))
    await remote.when.online()
    await sleep(world.clock, 1_000)
    const start = world.now
    for (const _ of maps) await remote.insert(1, 1)
    expect(others - one).toBeLessThan(2 * (world.now - start))
  }))

it('names the database that could not be searched for a collection', () =>
  inWorld(async ({ node, save }) => {
    const db = (await node()).database('shop', { secret: 'sesame' })
    await Promise.all(Array.from({ length: 300 }, (_, i) => db.writer(defineMap(`tenant-${i}`)).insert(1, 1)))
    await expect(save({ only: ['tenant-299'] })).rejects.toThrow('--collection-secret')
  }))
