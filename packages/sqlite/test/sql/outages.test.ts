// @module-tag slow
/** Statements that once stopped a whole group. */
import { groupKey } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { sqlMachine } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const TABLES = ['orders', 'users', 'items', 'products', 'shops', 'payments']
const SCHEMA = TABLES.map((name) => `CREATE TABLE ${name} (id INTEGER PRIMARY KEY); INSERT INTO ${name} VALUES (1);`).join('')
/** SQLite gives the sixth column of one name a random name, which differs between members. Only level 7 refuses that. */
const randomTable = (name) => `CREATE TABLE ${name} AS SELECT * FROM ${TABLES.join(', ')} LIMIT 1`

/** Plays `work` on a group whose members may differ, and then expects them to have one schema and each acknowledged order. */
async function withDifferences({ replicas = 3, ...options }, work) {
  await withPods(async (rig) => {
    const members = []
    for (const name of 'abcde'.slice(0, replicas)) members.push(await rig.add(name, { replicas, groups: { compatibleWith: '0.14' } }))
    for (const { network } of members) await network.ready()
    await members[0].sql.executeMultiple(SCHEMA)
    await rig.wait(15_000)
    const orders = [1]
    const order = async ({ sql }) => orders.push(...(await column(sql, 'INSERT INTO orders DEFAULT VALUES RETURNING id')))
    const until = async (holds) => {
      while (!holds()) await rig.wait(1)
    }
    const leader = () => members.find(({ sql }) => sql.group.isLeader)
    const rejoins = () => rig.logged.filter((line) => line.includes('rejoins as a new member'))
    const left = (await work({ ...rig, members, order, until, leader, rejoins })) ?? members
    await rig.wait(15_000)
    for (const member of left) await order(member)
    const schemas = await Promise.all(left.map(({ sql }) => column(sql, 'SELECT sql FROM sqlite_schema ORDER BY name')))
    expect(new Set(schemas.map(String)).size).toBe(1)
    for (const { sql } of left) expect(await column(sql, 'SELECT id FROM orders')).toEqual(expect.arrayContaining(orders))
    expect(rejoins().filter((line) => !line.includes('A write has stored different values on the replicas'))).toEqual([])
    expect(rig.logged.splice(0).join('\n')).not.toMatch(/has failed|apply\(\)|conflict/)
  }, options)
}

describe('a write that stores different values on all members', () => {
  it.for([...sized([2, 3, 4], [2, 3, 4, 5]).map((replicas) => ({ replicas })), { quorum: 3 }])("leaves the leader's file (%o)", (options) =>
    withDifferences(options, async ({ members, leader, order, wait, rejoins }) => {
      const REPORT = "SELECT sql FROM sqlite_schema WHERE name = 'report'"
      const { sql } = leader()
      await sql.execute(randomTable('report'))
      const before = await column(sql, REPORT)
      for (let i = 0; i < 20; i++) await Promise.all([order(members[i % members.length]), wait(500)])
      await wait(10_000)
      expect(await column(sql, REPORT)).toEqual(before)
      expect(rejoins()).toHaveLength(members.length - 1)
    }),
  )

  it.for(sized([0, 1_000], [0, 1_000, 5_000]))('stops no member if it comes twenty times, %d ms apart', (pause) =>
    withDifferences({}, async ({ members, order, wait }) => {
      for (let i = 0; i < 20; i++) {
        await members[i % 3].sql.execute(randomTable(`report${i}`))
        await Promise.all([order(members[i % 3]), wait(pause)])
      }
    }),
  )

  it('lets the leader restart while a follower fetches', () =>
    withDifferences({}, async ({ leader, order, until, rejoins, kill, restart }) => {
      const first = leader()
      await first.sql.execute(randomTable('report'))
      await order(first)
      await until(() => rejoins().length > 0)
      kill(first)
      await restart(first)
    }))

  it('loses no command if the leader is lost for good while a follower fetches', () =>
    withDifferences({}, async ({ members, leader, order, until, rejoins, kill, add, wait }) => {
      const first = leader()
      await first.sql.execute(randomTable('report'))
      await order(first)
      await until(() => rejoins().length > 0)
      kill(first)
      const left = [...members.filter((each) => each !== first), await add('z', { replicas: 3, existing: true })]
      await wait(30_000)
      await left[0].sql.group.recover()
      return left
    }))
})

describe('a search in a stale index', () => {
  const STALE = `CREATE TABLE orders (id INTEGER PRIMARY KEY, token DEFAULT (random() % 1000000)); CREATE TABLE posts (id INTEGER PRIMARY KEY, body);
    CREATE VIRTUAL TABLE search USING fts5 (body, content = posts, content_rowid = id);
    INSERT INTO posts VALUES (1, 'red hat'), (2, 'blue hat'); INSERT INTO search (search) VALUES ('rebuild');
    INSERT INTO search (search, rowid, body) VALUES ('delete', 1, 'red cap'); DELETE FROM posts WHERE id = 1`
  const SEARCH = "SELECT rowid FROM search WHERE search MATCH 'hat' ORDER BY rank"
  const ORDER = 'INSERT INTO orders DEFAULT VALUES'

  it.for([3_000, 0])('fails only its call in a database of %d ms, until the index is rebuilt', (age) =>
    withPods(async ({ start, wait, logged }) => {
      const pods = await start()
      const members = pods.slice(0, 3)
      await pods[0].sql.executeMultiple(STALE)
      await wait(age)
      await members[0].sql.execute('SELECT 1')
      const terms = () => members.map(({ sql: { group }, network }) => [group.leader, group.position.term, network.isReady])
      const before = terms()
      for (let i = 0; i < 40; i++) {
        const { sql } = pods[i % 4]
        await sql.execute(ORDER)
        await expect(sql.execute(SEARCH)).rejects.toThrow("'rebuild'")
        await wait(100)
        expect(terms()).toEqual(before)
      }
      const tokens = await Promise.all(members.map(({ sql }) => column(sql, 'SELECT token FROM orders')))
      expect(tokens).toEqual(Array(3).fill(tokens[0]))
      expect(tokens[0]).toHaveLength(40)
      await pods[0].sql.execute("INSERT INTO search (search) VALUES ('rebuild')")
      expect(await column(pods[3].sql, SEARCH)).toEqual([2])
      await wait(3_000)
      expect(logged.filter((line) => !line.includes('the pages of its file are whole'))).toEqual([])
    }),
  )

  it('loses no migration of a new group below level 3', () =>
    withPods(async ({ add }) => {
      const { network } = await add('a', { replicas: 1, groups: { compatibleWith: '0.9' } })
      const group = network.groups.join({ key: groupKey('own'), machine: sqlMachine('', ['CREATE TABLE t AS VALUES (7)']) })
      await group.execute(STALE.replace('DEFAULT (random() % 1000000)', ''))
      await expect(group.query(SEARCH)).rejects.toThrow('malformed')
      expect([group.level, (await group.query('SELECT * FROM t')).result]).toEqual([0, [7]])
    }))

  it.for([false, true])("leaves its own transaction and another caller's intact (with a tried write: %s)", (isTried) =>
    withPods(async ({ start, wait }) => {
      const [{ sql, network }] = await start()
      await sql.executeMultiple(STALE)
      await wait(3_000)
      const transaction = await sql.transaction('write')
      await transaction.execute(
        'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 20000) INSERT INTO orders (id) SELECT i FROM n',
      )
      // Both calls wait for the transaction's trial, and then run one after the other.
      const search = codeOf(sql.execute(SEARCH))
      const tried = isTried ? codeOf(sql.execute('INSERT INTO posts SELECT NULL, a.body FROM posts AS a JOIN posts AS b')) : 'ok'
      expect(await search).toBe('SQLITE_CORRUPT')
      await transaction.execute(ORDER)
      await expect(transaction.execute(SEARCH)).rejects.toThrow('malformed')
      await transaction.commit()
      expect([await tried, network.isReady]).toEqual(['ok', true])
      expect(await column(sql, 'SELECT count(*) FROM orders')).toEqual([20_001])
    }),
  )
})
