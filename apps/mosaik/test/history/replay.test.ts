// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { defineMap, definePriorityQueue, defineSet, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { loadRestoring } from '@mosaik/sqlite/internal'
import { expect, it } from 'vitest'
import { sqlMachine, temporary } from '../../../../packages/sqlite/test/support.ts'
import { findWrites } from '../../src/data/history/driver/find-writes.ts'
import { createLedger } from './machines.ts'
import { inShop, KEY, keysIn, openBoth, openPrices } from './shop.ts'

const TABLE = 'CREATE TABLE t (v)'
const openOwn = (machine, options) => (network) => ({ group: network.groups.join({ key: groupKey(KEY), machine: machine(), ...options }) })
const problemOf = ({ groups }) => groups[0].problem ?? ''

it('gives the state of each second, for a database and for SQLite', () =>
  inShop(openBoth, async (shop) => {
    const [{ prices, sql }] = shop.pods
    await sql.execute('CREATE TABLE orders (item, luck DEFAULT (random()))')
    const archiver = await shop.follow()
    await archiver.saved()
    const times = []
    for (const item of ['a', 'b', 'c']) {
      await prices.set(item, 1)
      await sql.execute({ sql: 'INSERT INTO orders (item) VALUES (?)', args: [item] })
      times.push((await archiver.saved()).to)
    }
    const luck = (await sql.execute('SELECT CAST(luck AS TEXT) FROM orders')).rows.map((row) => row[0])
    await shop.wait(3_000)
    await Promise.all([prices.clear(), sql.execute('DELETE FROM orders')])
    await archiver.saved()

    for (const [i, time] of times.entries()) {
      const state = await shop.stateAt(time)
      const items = ['a', 'b', 'c'].slice(0, i + 1)
      expect([keysIn(state), state.column('SELECT item FROM orders')]).toEqual([items, items])
      expect(state.column('SELECT CAST(luck AS TEXT) FROM orders')).toEqual(luck.slice(0, i + 1))
    }
    const latest = await shop.stateAt('latest')
    expect([keysIn(latest), latest.column('SELECT item FROM orders')]).toEqual([[], []])
    expect(latest.replayed.find(({ title }) => title === 'group sql').verifiedAt).toBeGreaterThan(0)
    expect(archiver.warnings).toEqual([])
    await archiver.stop()
  }))

it('replays and finds the SQL transactions that share a command', () =>
  inShop(
    (network) => ({ sql: openSql(network, { key: groupKey(KEY), shareCommits: true }) }),
    async (shop) => {
      const [{ sql }] = shop.pods
      await sql.execute(TABLE)
      const archiver = await shop.follow()
      await archiver.saved()
      const inserts = [1, 2, 3].map((n) => `INSERT INTO t SELECT ${n} + total(v) FROM t`)
      const run = async (insert) => {
        await using tx = await sql.transaction()
        await tx.execute(insert)
        await tx.commit()
      }
      await Promise.all(inserts.map(run))
      await archiver.saved()
      const found = await Array.fromAsync(findWrites(await shop.history(), 'insert into t', -Infinity, Infinity))
      expect(found.map(({ text, index }) => [text, index])).toEqual(inserts.map((text) => [text, found[0].index]))
      expect((await shop.stateAt('latest')).column('SELECT v FROM t')).toEqual([1, 3, 7])
    },
  ))

it('replays standalone collections, and those with a secret or a capacity', () => {
  const open = ({ collections }) => ({
    users: collections.writer(defineMap('users', {}, { secret: 'hush' })),
    best: collections.writer(definePriorityQueue('best', {}, { capacity: 2 })),
    mails: collections.writer(defineWorkQueue('mails')),
  })
  return inShop(open, async (shop) => {
    const [{ users, best, mails }] = shop.pods
    await expect((await shop.follow()).done).rejects.toThrow(
      'it has a secret; pass it in MOSAIK_CLI_COLLECTION_SECRET or with --collection-secret',
    )
    const archiver = await shop.follow({ secrets: ['other', 'hush'], groupSecrets: [] })
    await archiver.saved()
    await Promise.all([users.set('ada', 1), mails.add('hello'), ...[1, 2, 3].map((n) => best.insert(n, `key ${n}`, n))])
    await archiver.saved()
    const { collections } = await shop.stateAt('latest')
    expect(Object.fromEntries(collections.map(({ kind, entries }) => [kind, entries]))).toEqual({
      map: 1,
      'priority-queue': 2,
      'work-queue': 1,
    })
  })
})

it('selects among the collections of a database, in the archiver and in the replay', () =>
  inShop(openBoth, async (shop) => {
    const [{ network, prices }] = shop.pods
    const [stock, cards] = ['stock', 'cards'].map((name) => network.database('shop').writer(defineMap(name)))
    await Promise.all([prices, stock, cards].map((map) => map.set('hat', 1)))
    const archiver = await shop.follow({ only: ['prices', 'stock'], groupSecrets: [] })
    await archiver.saved()
    const namesWith = async (filter) => (await shop.stateAt('latest', filter)).collections.map(({ name }) => String(name)).sort()
    expect(archiver.warnings).toEqual([expect.stringContaining('the directory gets the whole database shop')])
    expect(await namesWith({})).toEqual(['prices', 'stock'])
    expect(await namesWith({ only: ['stock'] })).toEqual(['stock'])
    expect(await namesWith({ exclude: ['stock'] })).toEqual(['prices'])
    await expect(namesWith({ only: ['cards'] })).rejects.toThrow('there is no collection "cards"')
  }))

it('has the states before and after a restore of SQLite, and after its level has risen', () =>
  inShop(
    openBoth,
    async (shop) => {
      await shop.pods[0].sql.executeMultiple(`${TABLE}; INSERT INTO t VALUES ('old')`)
      const archiver = await shop.follow({ only: ['sql'] })
      const before = await archiver.saved()
      for (const pod of shop.pods) {
        await shop.restart(pod, { groups: { compatibleWith: undefined } })
        await pod.network.ready()
      }
      const [{ sql }] = shop.pods
      await shop.wait(20_000)
      await sql.group.upgrade()
      expect(sql.group.level).toBeGreaterThan(6)

      const [from, to] = ['from.db', 'to.db'].map((name) => join(temporary(), name))
      using other = new DatabaseSync(from)
      other.exec(`${TABLE}; INSERT INTO t VALUES ('restored')`)
      const { prepareRestore, restoreInto } = await loadRestoring()
      const options = { signal: new AbortController().signal, mustBlock: true, replace: true }
      await prepareRestore(from, to, options)
      await using restore = restoreInto(sql)
      await restore.stage(to, options)
      await restore.load(options)
      await sql.execute("INSERT INTO t VALUES ('new')")
      await shop.wait(3_000)
      await archiver.saved()

      const latest = await shop.stateAt('latest')
      expect(shop.files('.gz')).toHaveLength(1)
      expect([latest.column('SELECT v FROM t'), latest.replayed[0].verifiedAt]).toEqual([['restored', 'new'], latest.replayed[0].index - 1])
      expect((await shop.stateAt(before.to)).column('SELECT v FROM t')).toEqual(['old'])
    },
    { groups: { compatibleWith: '0.13' } },
  ))

it("follows a sqliteMachine's migrations by their verdicts, and then takes a new base", () =>
  inShop(
    openOwn(() => sqlMachine(TABLE)),
    async (shop) => {
      const release = async (migration) => {
        shop.program = openOwn(() => sqlMachine(TABLE, [migration]))
        for (const pod of shop.pods) await shop.restart(pod).then(() => pod.network.ready())
        await shop.wait(20_000)
        await shop.pods[0].group.upgrade()
      }
      await shop.pods[0].group.execute('INSERT INTO t VALUES (1), (1)')
      const archiver = await shop.follow()
      await archiver.saved()
      await expect(release('CREATE UNIQUE INDEX i ON t (v)')).rejects.toThrow('UNIQUE')
      await release('UPDATE t SET v = v + 1')
      await shop.wait(10_000)

      // Without the new base, the old one has to lead through both migrations.
      const [, next] = shop.files('.json')
      shop.volume.put(next, undefined)
      const { to } = (await shop.moments()).at(-1)
      const state = await shop.stateAt(to, { machineNamed: () => sqlMachine(TABLE, ['UPDATE t SET v = v + 1']) })
      expect(state.column('SELECT v FROM t', 'test')).toEqual([2, 2])
      await expect(shop.stateAt(to, { machineNamed: () => sqlMachine(TABLE) })).rejects.toThrow('run a release with rulesVersion 1')
    },
  ))

/** A state machine on disk that is not SQLite. Its file has the total, and then the note. */
function counterOnDisk() {
  let [total, path] = [0, '']
  const load = (file) => ({ saved: readFileSync(file).readUInt32BE(), note: readFileSync(file).subarray(4) })
  const bytesOf = (number) => Buffer.from(Uint32Array.of(number).buffer).swap32()
  return {
    name: 'counter',
    apply: (by) => (total += by),
    query: () => total,
    digest: () => bytesOf(total),
    recover: (directory) => void (path = join(directory, 'total')),
    checkpoint: (note) => writeFileSync(path, Buffer.concat([bytesOf(total), note])),
    source: (bytes = readFileSync(path)) => ({ items: () => [[Uint8Array.of(0), bytes]], close() {} }),
    receiver: () => ({ add() {}, commit() {} }),
    openBackup: (file) => ({ note: load(file).note, load: async () => ({ commit: () => void (total = load(file).saved) }) }),
  }
}

it("replays a program's own state machine on disk", () =>
  inShop(openOwn(counterOnDisk), async (shop) => {
    await shop.pods[0].group.execute(5)
    const archiver = await shop.follow()
    await archiver.saved()
    await shop.pods[0].group.execute(7)
    await shop.wait(3_000)
    const { files, replayed } = await shop.stateAt('latest', { machineNamed: counterOnDisk })
    expect([files.get('counter').readUInt32BE(), replayed[0].verifiedAt]).toEqual([12, replayed[0].index - 1])
  }))

it.each([
  ['in memory', createLedger],
  ['on disk', counterOnDisk],
])('refuses a replay that differs from the replicas, for a state %s', (_, machine) =>
  inShop(openOwn(machine, { retention: { entries: 8 } }), async (shop) => {
    const archiver = await shop.follow()
    await archiver.saved()
    for (let i = 0; i < 40; i++) await shop.pods[0].group.execute(1)
    await shop.wait(3_000)
    const doubling = (own = machine()) => ({ ...own, apply: (by) => own.apply(2 * by) })
    expect((await shop.stateAt('latest', { machineNamed: () => machine() })).replayed[0].verifiedAt).toBeGreaterThan(0)
    await expect(shop.stateAt('latest', { machineNamed: () => doubling() })).rejects.toThrow(/no file was written.*another state/)
  }),
)

it('takes a new base after the replicas have rejected an entry that it has saved', () =>
  inShop(
    openOwn(() => sqlMachine(TABLE)),
    async (shop) => {
      const [{ group }] = shop.pods
      const archiver = await shop.follow()
      await archiver.saved()
      await shop.wait(5_000)
      await archiver.saved()
      // The next round must come before the next checkpoint.
      await shop.wait(900)
      const { index } = await group.execute("INSERT INTO t VALUES ('rejected')")
      const [{ lineage, term }] = shop.pods[0].network.groups.describe()
      await archiver.saved()
      const reject = `${lineage}-${term}-${index}`
      for (const pod of shop.pods) shop.kill(pod)
      await archiver.stop()
      for (const pod of shop.pods) Object.assign(pod, await shop.start(pod.name, { groups: { reject } }))
      const next = await shop.follow()
      await next.round((round) => problemOf(round).includes('rejected an entry'))
      await shop.pods[0].group.execute("INSERT INTO t VALUES ('later')")
      await next.saved()
      const state = await shop.stateAt('latest', { machineNamed: () => sqlMachine(TABLE) })
      expect(state.column('SELECT v FROM t', 'test')).toEqual(['later'])
    },
  ))

it('lists each write once while bases replace each other, with a moment that lacks it', () =>
  inShop(openPrices, async (shop) => {
    const [{ network, prices }] = shop.pods
    const archiver = await shop.follow({ baseEvery: 2_000 })
    await archiver.saved()
    for (let i = 0; i < 30; i++) await prices.set(`private ${i}`, i).then(() => shop.wait(300))
    await network.database('shop').transaction((tx) => tx.in(prices).delete('private 0'))
    await archiver.saved()
    const find = async (text, since = -Infinity) => Array.fromAsync(findWrites(await shop.history(), text, since, Infinity))
    const writes = await find('PRICES')
    expect([shop.files('.gz').length > 3, writes.length, await find('private')]).toEqual([true, 31, []])
    for (const i of [0, 9, 29]) expect(keysIn(await shop.stateAt(writes[i].before))).not.toContain(`private ${i}`)
    expect((await find('prices', writes[20].savedAt + 1)).length).toBeLessThan(11)
  }))

it.each(['database', 'standalone'])('tells the deletes of a Map from its sets: %s', (place) => {
  const open = (network) => {
    const home = place === 'database' ? network.database('shop') : network.collections
    return { stock: home.writer(defineMap('stock')), tags: home.writer(defineSet('tags')) }
  }
  return inShop(open, async (shop) => {
    const [{ stock, tags }] = shop.pods
    const archiver = await shop.follow({ groupSecrets: [] })
    await archiver.saved()
    await stock.set('a', 1)
    await stock.delete('a')
    await Promise.all([stock.set('a', 1), stock.set('b', 1), stock.delete('c')])
    await stock.insert('c', 1, { ttl: '1h' })
    await stock.removeMany(['a'])
    await stock.removeRange({ prefix: 'x' })
    await stock.compareExchange('b', 1, 2)
    await stock.compareExchange('b', 2, undefined)
    await stock.update('c', () => undefined)
    await stock.clear()
    await tags.insert('a')
    await tags.remove('a')
    await archiver.saved()
    const find = async (wanted) => Array.fromAsync(findWrites(await shop.history(), wanted, -Infinity, Infinity), ({ text }) => text)
    expect(await find('stock')).toEqual([
      'stock set',
      'stock delete',
      'stock set',
      'stock delete',
      'stock set (insert)',
      'stock delete (removeMany)',
      'stock delete (removeRange)',
      'stock set (compareExchange)',
      'stock delete (compareExchange)',
      'stock delete (transaction)',
      'stock clear',
    ])
    expect(await find('tags')).toEqual(['tags insert', 'tags delete (remove)'])
  })
})

it('has a collection that is opened later and never written, in each round of each log', () =>
  inShop(openPrices, async (shop) => {
    const archiver = await shop.follow()
    const first = await archiver.saved()
    shop.pods[2].network.database('shop').writer(defineMap('fresh'))
    await shop.wait(90_000)
    const entriesAt = async (time, filter) => (await shop.stateAt(time, filter)).entries('fresh')
    expect([await entriesAt(first.to), await entriesAt(first.to + 15_000), await entriesAt('latest')]).toEqual([undefined, [], []])
    expect(await entriesAt('latest', { exclude: ['fresh'] })).toBeUndefined()
  }))
