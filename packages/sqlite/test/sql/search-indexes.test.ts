import { DatabaseSync } from 'node:sqlite'
import { describe, expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { opened } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const ADD = 'INSERT INTO search (rowid, body) VALUES (new.id, new.body);'
const REMOVE = 'DELETE FROM search WHERE rowid = old.id;'
const schemaWith = (module) => `
  CREATE TABLE posts (id INTEGER PRIMARY KEY, body);
  CREATE TABLE log (id INTEGER PRIMARY KEY AUTOINCREMENT, changed NOT NULL, last);
  CREATE VIRTUAL TABLE search USING ${module} (body);
  CREATE TRIGGER added AFTER INSERT ON posts BEGIN ${ADD} END;
  CREATE TRIGGER removed AFTER DELETE ON posts BEGIN ${REMOVE} END;
  CREATE TRIGGER changed AFTER UPDATE ON posts BEGIN ${REMOVE} ${ADD} END;
  INSERT INTO posts (body) VALUES ('p'), ('q'), ('r')`

describe.each(['fts4', 'fts5'])('beside %s', (module) => {
  it.each([
    ["INSERT INTO posts VALUES (41, 'red hat')", 1, 41],
    ["INSERT INTO posts (body) VALUES ('a'), ('b')", 2, 5],
    ["UPDATE posts SET body = 'x'", 3, 0],
    ["UPDATE posts SET body = 'x' WHERE id = 9", 0, 0],
    ['DELETE FROM posts', 3, 0],
    ["INSERT INTO search (rowid, body) VALUES (77, 'z')", 1, 77],
    ['DELETE FROM search WHERE rowid < 3', 2, 0],
  ])('%s leaves changes() at %d and last_insert_rowid() at %d', async (first, changed, last) => {
    const values = 'changes(), last_insert_rowid()'
    for (const rows of [`VALUES (${values})`, `VALUES (${values}), (${values})`, `SELECT ${values}`]) {
      await using sql = openTestSql()
      await sql.executeMultiple(schemaWith(module))
      await sql.batch([first, `INSERT INTO log (changed, last) ${rows}`])
      expect((await sql.execute('SELECT DISTINCT changed, last FROM log')).rows).toEqual([{ changed, last }])
    }
  })

  it('a command begins with both at 0, also after one of level 5', () => {
    const machine = opened(schemaWith(module))
    machine.apply("INSERT INTO search VALUES ('pending')", { level: 5 })
    const read = (db) => db.prepare('SELECT changes(), last_insert_rowid()', { returnArrays: true }).get()
    expect(machine.run(read)).toEqual([0, 0])
  })
})

describe('a restart changes no outcome', () => {
  /** Returns what `last` gives after `first`, without a restart between them and with one. */
  const outcomes = (schema, first, last) =>
    [false, true].map((restarts) => {
      const machine = opened(schema)
      machine.save() // the first checkpoint opens the file again
      for (const sql of first) expect(machine.run(sql)).toBeUndefined()
      machine.save()
      if (restarts) machine.restart()
      return String(machine.run(last))
    })

  it('after an analysed table has been replaced', () => {
    const upTo = (count) => `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`
    const schema = `CREATE TABLE users (id INTEGER PRIMARY KEY, team); CREATE TABLE news (id INTEGER PRIMARY KEY, team);
      INSERT INTO users ${upTo(300)} SELECT i, i % 3 FROM n; INSERT INTO news ${upTo(30)} SELECT i, i % 3 FROM n`
    const replace = 'ALTER TABLE news RENAME TO old; CREATE TABLE news (id INTEGER PRIMARY KEY, team); INSERT INTO news SELECT * FROM old'
    const join = (db) => db.prepare('SELECT users.id, news.id FROM users JOIN news USING (team) LIMIT 3', { returnArrays: true }).all()
    const [running, restarted] = outcomes(schema, ['ANALYZE', replace], join)
    expect(running).toMatch(/^\d/)
    expect(restarted).toBe(running)
  })

  it.each([true, false])('if an index is dropped after its content, and a read has connected it: %s', (hasRead) => {
    const machine = opened('')
    machine.run("CREATE TABLE posts (body); CREATE VIRTUAL TABLE search USING fts4 (content='posts')")
    if (hasRead) machine.query('SELECT * FROM search')
    expect(machine.run('DROP TABLE posts; DROP TABLE search')).toBeUndefined()
  })
})

describe('a stale index', () => {
  const STALE = `
    CREATE TABLE orders (id INTEGER PRIMARY KEY);
    CREATE TABLE posts (id INTEGER PRIMARY KEY, body);
    CREATE VIRTUAL TABLE search USING fts5 (body, content = 'posts', content_rowid = 'id');
    CREATE TRIGGER added AFTER INSERT ON posts BEGIN ${ADD} END;
    INSERT INTO posts (body) VALUES ('red hat'), ('blue hat'), ('green cap');
    INSERT INTO search (search, rowid, body) VALUES ('delete', 1, 'red cap')`
  const SEARCH = "SELECT rowid FROM search WHERE search MATCH 'hat' ORDER BY rank"
  const ORDER = 'INSERT INTO orders DEFAULT VALUES'
  const withStaleIndex = (replicas, work) =>
    withPods(async (cluster) => {
      const pods = await cluster.start(replicas)
      await pods[0].sql.executeMultiple(STALE)
      await cluster.wait(5_000)
      await work(pods, cluster)
    })

  it('is malformed for plain SQLite', () => {
    using db = new DatabaseSync(':memory:')
    db.exec(STALE)
    expect(() => db.prepare(SEARCH).all()).toThrow('malformed')
  })

  it('fails only the writes that search it, while a replica is down', { tags: ['slow'] }, () =>
    withStaleIndex(3, async ([a, b, c, x], { kill, wait }) => {
      kill(c)
      await wait(10_000)
      const writes = [
        `INSERT INTO orders ${SEARCH}`,
        `DELETE FROM posts WHERE id IN (${SEARCH} LIMIT 1)`,
        "INSERT INTO orders SELECT rowid FROM search('hat') ORDER BY rank",
        `INSERT INTO orders SELECT found.rowid FROM (${SEARCH} LIMIT 1) AS found, posts`,
      ]
      for (const { sql } of [a, x])
        for (const write of writes)
          for (const call of [() => sql.batch([ORDER, write]), () => sql.migrate([ORDER, write]), () => sql.executeMultiple(write)])
            await expect(call()).rejects.toMatchObject({ code: 'SQLITE_CORRUPT', message: expect.stringContaining("'rebuild'") })
      await b.sql.execute("INSERT INTO search (search) VALUES ('rebuild')")
      await x.sql.execute(writes[0])
      expect(await column(a.sql, 'SELECT id FROM orders')).toEqual([1, 2])
    }),
  )

  it('that a read meets does not keep a waiting writer from its turn', () =>
    withStaleIndex(1, async ([a, x], { world, wait }) => {
      const tx = await Promise.resolve().then(() => a.sql.transaction())
      await tx.execute(ORDER)
      const waiting = x.sql.execute(ORDER)
      await wait(50)
      expect(await codeOf(a.sql.execute(SEARCH))).toBe('SQLITE_CORRUPT')
      await tx.commit()
      const committed = world.now
      await waiting
      expect(world.now - committed).toBeLessThan(50)
    }))

  it.each([
    ['before', 0],
    ['after', 4_000],
  ])('that a read meets %s a checkpoint changes no count of stalls', { tags: ['slow'] }, (_, ms) =>
    withStaleIndex(1, async ([{ sql }], { wait }) => {
      const [first, second, third] = ['first', 'second', 'third'].map((client) => [client, 1])
      const stalled = async () => (await sql.group.query(['stalled', third])).result
      for (const writer of [first, second, third]) await sql.group.execute(['begin', writer])
      await sql.group.execute(['evict', first, 0])
      await wait(ms)
      await codeOf(sql.execute(SEARCH))
      expect(await stalled()).toBe(0)
      await sql.group.execute(['evict', second, 0])
      expect(await stalled()).toBe(1)
      await codeOf(sql.execute(SEARCH))
      expect(await stalled()).toBe(1)
    }),
  )
})
