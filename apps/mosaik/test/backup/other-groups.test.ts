// @module-tag slow
/** Any node can open a collection without a secret. It must not affect the backup or the restore of data that has one. */
import { sleep } from '@mosaik/core'
import { defineMap, defineWorkQueue } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { buffer } from 'node:stream/consumers'
import { decodeBackup, encodeBackup } from '../../src/data/backup/file.ts'
import { stepsToShrink } from '../../src/data/backup/restore-steps.ts'
import { inShop } from '../history/shop.ts'
import { inWorld } from './rig.ts'

const secret = 'sesame'
const secrets = [secret]
const Stock = defineMap('stock')
const Mails = defineWorkQueue('mails')
const Notes = defineMap('notes')

it("a restore leaves expired entries out, although another group's member has a slow clock", () =>
  inWorld(async ({ node, save, restore, world }) => {
    const [owner, other] = [await node(), await node()]
    const [stock, notes] = [owner.database('shop', { secret }).writer(Stock), other.collections.writer(Notes)]
    for (const map of [stock, notes]) await map.set('short', 1, { ttl: '29s' })
    const backup = await save({ secrets })
    await sleep(world.clock, 30_000)
    world.stepClock(other, -8_000)
    const expired = {}
    const onRestored = ({ name }, _, count) => (expired[name] = count)
    await restore(backup, { secrets, createdAt: backup.createdAt, onRestored })
    expect(expired).toEqual({ stock: 1, notes: 0 })
    expect(await stock.fetch('short')).toBeUndefined()
  }))

describe('if the replica of a database without a secret vanishes', () => {
  /** The other database shrinks more than the shop, whose queue has a running attempt. */
  async function withChanges({ node, save }) {
    const [owner, other] = [await node(), await node()]
    const db = owner.database('shop', { secret })
    const [stock, mails, notes] = [db.writer(Stock), db.writer(Mails), other.database('other').writer(Notes)]
    await stock.set('bolts', 'saved')
    await mails.add('saved')
    await notes.set('a', 'saved')
    const backup = await save({ secrets })
    await stock.set('bolts', 'later')
    await mails.add('later')
    await notes.set('a', 'later')
    await notes.set('b', 'x'.repeat(100_000))
    const started = Promise.withResolvers()
    const worker = mails.work(() => (started.resolve(), new Promise(() => {})), { concurrency: 1 })
    await started.promise
    void worker.close().catch(() => {})
    const shop = async () => {
      const { waiting, active } = await mails.fetchCounts()
      return { bolts: await stock.fetch('bolts'), jobs: waiting + active }
    }
    return { other, notes, backup, shop }
  }

  it('before SQLite is replaced, a restore changes nothing that has a secret', () =>
    inWorld(async (rig) => {
      const { other, backup, shop } = await withChanges(rig)
      let isReplaced = false
      const first = { prepare: async () => {}, replace: async () => void (isReplaced = true) }
      const onOthers = () => rig.world.crash(other) // its workers have just been paused
      await expect(rig.restore(backup, { secrets, first, onOthers })).rejects.toThrow('0 of 3 collections restored, and map notes')
      expect([isReplaced, await shop()]).toEqual([false, { bolts: 'later', jobs: 2 }])
    }))

  it('after SQLite is replaced, a restore finishes all that has a secret', () =>
    inWorld(async (rig) => {
      const { other, backup, shop } = await withChanges(rig)
      const replace = async () => {
        rig.world.crash(other)
        await sleep(rig.world.clock, 60_000) // by then, the pause of its workers is lost
      }
      const restored = rig.restore(backup, { secrets, first: { prepare: async () => {}, replace } })
      await expect(restored).rejects.toThrow('2 of 3 collections restored, and map notes')
      expect(await shop()).toEqual({ bolts: 'saved', jobs: 1 })
    }))

  it('and SQLite then fails, the error names the collections that have shrunk', () =>
    inWorld(async (rig) => {
      const { notes, backup } = await withChanges(rig)
      const first = { prepare: async () => {}, replace: () => Promise.reject(new Error('SQLite was not changed')) }
      await expect(rig.restore(backup, { secrets, first })).rejects.toThrow(
        'entries have been removed from map notes of other, so repeat the restore with --replace. Apart from that: SQLite was not changed',
      )
      expect(await notes.fetch('b')).toBeUndefined()
    }))
})

it('a restore without --replace keeps the schedules of a queue without a secret, beside a database with one', () =>
  inWorld(async ({ node, save, restore }) => {
    const network = await node()
    await network.database('shop', { secret }).writer(Stock).set('bolts', 1)
    const mails = network.database('other').writer(Mails)
    await mails.when.online()
    const backup = await save({ secrets })
    await mails.schedule('daily', { every: '1d' }, 'report')
    await restore(backup, { secrets, replace: false })
    expect([...mails.schedules.keys()]).toEqual(['daily'])
  }))

it('a restore first frees the memory that a database with a secret needs', () =>
  inWorld(async ({ world, save, restore }) => {
    const network = await world.node('shop', { memoryLimit: '3MiB', logger: false })
    const [stock, notes] = [network.database('shop', { secret }).writer(Stock), network.database('other').writer(Notes)]
    const fill = async (map) => {
      for (let i = 0; i < 27; i++) await map.set(i, 'x'.repeat(100_000))
    }
    await fill(stock)
    await notes.when.online()
    const backup = await save({ secrets })
    await stock.clear()
    await fill(notes)
    await restore(backup, { secrets })
    expect([stock.size, notes.size]).toEqual([27, 0])
  }))

it('a restore does not count on the memory of a group that only claims a full replica as its member', () => {
  const members = [{ peerId: 'full', standing: 'voter' }]
  const report = { memory: { used: 1_000, limit: 1_000 }, groups: [{ id: 'shop' }] }
  const overview = { nodes: [{ peerId: 'full', name: 'full', report }], groups: ['shop', 'other'].map((id) => ({ id, members })) }
  const stepOf = (group, freed) => ({ target: { group, size: 1 }, saved: { kind: 'topic', items: Buffer.of(1) }, freed })
  expect(() => stepsToShrink([stepOf('shop', 0), stepOf('other', 500)], overview)).toThrow('would stay above its memoryLimit')
})

it('a backup lists a malformed collection as missing, and the rest of its file can be read', () =>
  inWorld(async ({ node, save }) => {
    const [owner, other] = [await node(), await node()]
    await owner.database('shop', { secret }).writer(Stock).set('bolts', 1)
    await other.collections.writer(Notes).set('a', 1)
    const describeAll = other.collections.describe.bind(other.collections)
    other.collections.describe = (...args) => describeAll(...args).map((each) => ({ ...each, kind: 'priority-queue' }))
    const backup = await save({ secrets })
    expect(backup.missing).toMatchObject([{ title: expect.stringContaining('notes') }])
    return backup
  }).then(async (backup) => {
    const { collections } = await decodeBackup(await buffer(encodeBackup(backup)), 'backup')
    expect(collections).toMatchObject([{ kind: 'map', entries: 1 }])
  }))

it('the archiver follows a database whose report lacks the selected collection, although another node has one of that name', () =>
  inShop(
    (network) => ({ db: network.database('shop', { secret }) }),
    async (shop) => {
      const [{ network, db }] = shop.pods
      await db.writer(Stock).set('bolts', 1)
      const describeAll = network.collections.describeDatabases.bind(network.collections)
      network.collections.describeDatabases = () => describeAll().map((each) => ({ ...each, largest: () => [] }))
      const other = await shop.world.node('shop', { bootstrap: network.local.addresses })
      await other.collections.writer(Stock).set('forged', 1)
      const archiver = await shop.follow({ only: ['stock'], secrets, groupSecrets: [] })
      const { groups } = await archiver.saved()
      expect(groups.map(({ subject }) => subject.group)).toContain(db.group.id)
    },
    { replicas: 1 },
  ))
