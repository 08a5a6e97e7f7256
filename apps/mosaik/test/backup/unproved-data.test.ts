// @module-tag slow
/** Data from a node that has proved no key must not reach a group that has one, by way of the owner's backup and restore. */
import { databaseKeyOf, groupKeyOf, readKeyOfStore, storeIdOf } from '@mosaik/collections/internal'
import { uniqueId } from '@mosaik/core'
import { perProcess } from '@mosaik/core/internal'
import { defineMap, defineWorkQueue, groupKey, readKeyOf } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { describe, expect, it } from 'vitest'
import { parseReadKey } from '../../../../packages/raft/src/read-key.ts'
import { OpenedCollections } from '../../src/data/history/driver/opened-collections.ts'
import { baseName, stampOf } from '../../src/data/history/wire/names.ts'
import { inShop, KEY } from '../history/shop.ts'
import { stateAt } from '../history/simulated.ts'
import { pose, proveWith } from '../impostor.ts'
import { inWorld } from './rig.ts'

const secret = 'sesame'
const secrets = [secret]
const Stock = defineMap('stock')

describe('a restore of what was saved without a secret', () => {
  const inDatabase = (network, options) => network.database('shop', options).writer(Stock)
  const standalone = (network, options) => network.collections.writer(defineMap('stock', undefined, options))

  it.each([
    ['a database', inDatabase, inDatabase, {}],
    ['a standalone collection', standalone, standalone, {}],
    ['a database, with --database', standalone, inDatabase, { database: 'shop' }],
    ['a standalone collection, with --standalone', inDatabase, standalone, { database: false }],
  ])('needs --add-secret to write to %s that has one', (_, openSource, openTarget, flags) =>
    inWorld(async ({ node, save, restore }) => {
      await openSource(await node('other')).set('a', 'saved')
      const backup = await save({}, 'other')
      const stock = openTarget(await node(), { secret })
      await stock.set('a', 'honest')
      await expect(restore(backup, { secrets, ...flags })).rejects.toThrow(/nothing was changed[^]*Any node[^]*--add-secret/)
      expect(await stock.fetch('a')).toBe('honest')
      await restore(backup, { secrets, ...flags, addSecret: true })
      expect(await stock.fetch('a')).toBe('saved')
    }),
  )

  it('refuses the id of a group with a secret even with --add-secret, unless the file does not say whether it had one', () =>
    inWorld(async ({ node, save, restore }) => {
      const stock = inDatabase(await node(), { secret })
      await stock.set('a', 'saved')
      const [saved] = (await save({ secrets })).collections
      const fileWith = (hasSecret) => ({ collections: [{ ...saved, definition: { ...saved.definition, hasSecret } }] })
      await stock.set('a', 'later')
      await expect(restore(fileWith(false), { secrets, addSecret: true })).rejects.toThrow('posed as a replica')
      await restore(fileWith(undefined), { secrets })
      expect(await stock.fetch('a')).toBe('saved')
    }))

  it("does not take a database's name in the file for the short id of another", () =>
    inWorld(async ({ node, save, restore }) => {
      const [owner, reader] = [await node(), await node()]
      const stock = inDatabase(owner, { secret })
      await stock.set('a', 'honest')
      const shortId = owner.database('shop', { secret }).group.id.slice(0, 10)
      await reader.database(shortId).writer(Stock).set('a', 'forged')
      const backup = await save({ secrets, exclude: ['shop'] })
      await reader.close()
      await expect(restore(backup, { secrets, addSecret: true })).rejects.toThrow(`no program has a database "${shortId}" open`)
      expect(await stock.fetch('a')).toBe('honest')
      await restore(backup, { secrets, addSecret: true, database: shortId })
      expect(await stock.fetch('a')).toBe('forged')
    }))

  it('stops if a queue turns out to have a secret after the checks', () =>
    inWorld(async ({ node, save, restore }) => {
      await (await node('other')).collections.writer(defineWorkQueue('mails')).add('forged')
      const backup = await save({}, 'other')
      const replica = await node()
      const mails = replica.collections.writer(defineWorkQueue('mails', undefined, { secret }))
      await mails.when.online()
      const id = storeIdOf('mails', undefined)
      const forge = (report) => ({
        ...report,
        collections: report.collections.map((each) => ({ ...each, definition: { ...each.definition, hasSecret: false } })),
      })
      await pose(await node(), { replica: replica.local.id, readKey: groupKey(readKeyOfStore(id, secret)), forge })
      let isHidden = true
      const describeAll = replica.collections.describe.bind(replica.collections)
      replica.collections.describe = (...args) => (isHidden ? [] : describeAll(...args))
      proveWith(replica, () => (isHidden ? [] : replica.groups.describe().map((group) => [group.id, groupKeyOf(id, secret)])))
      const onAge = () => {
        isHidden = false
      }
      await expect(restore(backup, { secrets, onAge })).rejects.toThrow('--add-secret')
      expect((await mails.fetchCounts()).waiting).toBe(0)
    }))
})

it("a group's full id in --only selects nothing that has it as its name or id, and in --exclude it still does", () =>
  inWorld(async ({ node, save }) => {
    const [owner, reader] = [await node(), await node()]
    const db = owner.database('shop', { secret })
    await db.writer(defineMap('orders')).set('a', 'honest')
    const { id } = db.group
    await reader.database(id).writer(Stock).set('a', 'forged')
    await reader.collections.writer(defineMap(id)).set('a', 'forged')
    await reader.collections.writer(Stock).set('a', 'forged')
    const describeAll = reader.collections.describe.bind(reader.collections)
    reader.collections.describe = (...args) => describeAll(...args).map((each) => ({ ...each, name: id }))
    const groupsIn = async (filter) =>
      (await save({ secrets: [readKeyOf('shop', secret)], ...filter })).collections.map(({ group }) => group)
    expect(await groupsIn({ only: [id] })).toEqual([id])
    expect(await groupsIn({ exclude: [uniqueId('shop')] })).not.toContain(id)
  }))

describe('a history', () => {
  /** Makes `key` lead to the group id of another key, as a modified program can with that one's read key. */
  function borrowId(key, readKey): Disposable {
    const table = perProcess('read keys', () => new WeakMap())
    table.set(key, parseReadKey(readKey))
    table.has = (each) => each !== key && WeakMap.prototype.has.call(table, each)
    return { [Symbol.dispose]: () => delete table.has }
  }

  it.each(['its own', "the owner's"])('has no base from a node that reports SQLite with %s group id as a database', async (whose) => {
    const key = databaseKeyOf('sql', undefined)
    using _ = whose === 'its own' ? undefined : borrowId(key, readKeyOf(groupKey(KEY)))
    const story = async (shop) => {
      const [{ network, sql, template }] = shop.pods
      await sql.execute('CREATE TABLE forged(id INTEGER PRIMARY KEY)')
      const [description] = network.collections.describeDatabases()
      await template.close()
      network.collections.describeDatabases = () => [{ ...description, id: uniqueId('sql'), name: 'sql', group: sql.group.id }]
      const archiver = await shop.follow({ only: [sql.group.id] })
      await archiver.round(({ groups }) => groups.some(({ problem }) => problem?.includes('has sent the state of a state machine')))
      expect([shop.files('.gz'), await shop.moments()]).toEqual([[], []])
    }
    await inShop((network) => ({ sql: openSql(network, { key }), template: network.database('template') }), story, { replicas: 1 })
  })

  it('does not replay the base of a state machine for a database', () =>
    inShop(
      (network) => ({ sql: openSql(network, { key: groupKey(KEY) }) }),
      async (shop) => {
        await (await shop.follow()).saved()
        const moment = (await shop.moments()).at(-1)
        const restorable = moment.restorable.map((each) => ({ ...each, subject: { ...each.subject, kind: 'database' } }))
        const replay = stateAt(await shop.history(), { ...moment, restorable }, { clock: shop.world.clock })
        await expect(replay).rejects.toThrow('has sent the state of a state machine')
      },
      { replicas: 1 },
    ))

  it('keeps the bases of two groups apart that have the same short id', () => {
    const [first, second] = ['0', '1'].map((digit) => baseName(stampOf(0, 0), 'a'.repeat(63) + digit))
    expect(first).not.toBe(second)
  })

  it('forgets the open collections that a node has listed before a database turned out to have a secret', () =>
    inWorld(async ({ node }) => {
      const opened = new OpenedCollections((await node()).discovery.endpoint, new AbortController().signal)
      const found = { subject: { kind: 'database', group: 'shop' }, members: ['member'] }
      await opened.refresh([{ found, withKey: async () => [{ id: 'forged', options: {} }] }])
      expect(opened.latest).toMatchObject({ shop: [{ id: 'forged' }] })
      const refreshed = opened.refresh([{ found, withKey: () => Promise.reject(new Error('busy')) }])
      expect(opened.latest).toEqual({})
      await refreshed
      expect(opened.latest).toEqual({ shop: [] })
    }))
})
