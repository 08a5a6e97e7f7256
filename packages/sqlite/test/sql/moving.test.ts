/** What the migrations, dumps and seed scripts of existing applications send. */
import { expect, it, onTestFinished } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

const FAMILY = `CREATE TABLE users (id INTEGER PRIMARY KEY); INSERT INTO users VALUES (1), (2);
  CREATE TABLE orders (id INTEGER PRIMARY KEY, user REFERENCES users ON DELETE CASCADE); INSERT INTO orders VALUES (7, 1), (8, 2)`
const messageOf = (call) => call.then(String, (error) => error.message)
const dump = (body) => `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n${body};\nCOMMIT;\n`

async function database(schema = FAMILY) {
  const sql = openTestSql()
  onTestFinished(() => sql[Symbol.asyncDispose]())
  await sql.executeMultiple(schema)
  return sql
}

it('names the failed statement, but only in a call of several', async () => {
  const sql = await database()
  const wrong = "INSERT INTO  missing\nVALUES ('secret')"
  const plain = 'SQLITE_ERROR: no such table: missing'
  const named = `${plain} (statement 2 of 2: INSERT INTO missing VALUES ( …)`
  const calls = (on) => [() => on.batch(['SELECT 1', wrong]), () => on.executeMultiple(`SELECT 1; ${wrong}`)]
  for (const call of [...calls(sql), () => sql.migrate(['SELECT 1', wrong])]) expect(await messageOf(call())).toBe(named)
  for (const call of [sql.execute(wrong), sql.batch([wrong]), sql.migrate([wrong])].map(messageOf)) expect(await call).toBe(plain)
  using tx = await sql.transaction()
  for (const call of calls(tx)) expect(await messageOf(call())).toBe(named)
  expect(await messageOf(tx.execute(wrong))).toBe(plain)
  await expect(sql.batch(['SELECT 1', 'BEGIN'])).rejects.toThrow('(statement 2 of 2: BEGIN)')
  await expect(sql.batch(['DELETE FROM users', 'SELECT 1'], 'read')).rejects.toThrow('(statement 1 of 2: DELETE FROM users)')
  await expect(sql.migrate(['SELECT 1', ['SELECT ?', [undefined]]])).rejects.toThrow('(statement 2 of 2: SELECT ?)')
})

it.each([
  "SELECT vector32('[1]')",
  'CREATE INDEX near ON users (libsql_vector_idx(id))',
  "SELECT * FROM vector_top_k('near', 1, 1)",
  'CREATE TABLE t (v) RANDOM ROWID',
  "CREATE FUNCTION f LANGUAGE wasm AS ''",
])('names an extension of libSQL: %s', async (text) => {
  await expect((await database()).execute(text)).rejects.toThrow('an extension of libSQL')
})

it('ignores foreign_keys = OFF in a batch and a transaction, where deletions still cascade', async () => {
  const sql = await database()
  const off = 'PRAGMA foreign_keys=OFF'
  await expect(sql.batch([off, 'DROP TABLE users'])).rejects.toThrow(/DROP TABLE users is refused.*migrate\(\)/)
  await sql.batch([off, 'DELETE FROM users WHERE id = 1'])
  expect(await column(sql, 'SELECT id FROM orders')).toEqual([8])
  using tx = await sql.transaction()
  await tx.execute(off)
  await tx.execute('DELETE FROM users')
  await tx.commit()
  expect(await column(sql, 'SELECT id FROM orders')).toEqual([])
})

it('lets a script clear or drop every listed table', async () => {
  const sql = await database()
  const tables = () => column(sql, "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name")
  for (const name of ['_mosaik', '"_mosaik"', 'main.`_MOSAIK`', '"main".[_mosaik];']) await sql.execute(`delete from ${name}`)
  for (const verb of ['DELETE FROM', 'DROP TABLE IF EXISTS']) await sql.batch((await tables()).map((name) => `${verb} "${name}"`))
  expect(await tables()).toEqual([])
  for (const text of ['DELETE FROM _mosaik RETURNING *', 'UPDATE _mosaik SET rules = 1'])
    await expect(sql.execute(text)).rejects.toThrow('refused')
})

it('names the cause of a refused VACUUM INTO, and of a script in UTF-16', async () => {
  const sql = await database()
  for (const call of [sql.execute('vacuum main into ?', ['a.db']), sql.executeMultiple("SELECT 1; VACUUM INTO'a.db'")].map(messageOf))
    expect(await call).toContain('use mosaik backup')
  const little = Buffer.from('\ufeffSELECT 1', 'utf16le')
  for (const bytes of [little, Buffer.from(little).swap16(), little.subarray(2)])
    for (const encoding of ['utf8', 'latin1']) await expect(sql.executeMultiple(bytes.toString(encoding))).rejects.toThrow('is in UTF-16')
  await expect(sql.execute("SELECT 'a\0'")).rejects.toThrow('NUL character')
  await sql.executeMultiple('PRAGMA read_uncommitted = 0; PRAGMA read_uncommitted')
})

it('finds parameters as SQLite does', async () => {
  const sql = await database()
  expect((await sql.execute("SELECT 'what?' AS v", { unused: 1 })).rows).toEqual([{ v: 'what?' }])
  expect((await sql.execute("SELECT 'a' LIKE@n AS v", { n: 'a' })).rows).toEqual([{ v: 1 }])
  await expect(sql.execute('SELECT ?', { n: 1 })).rejects.toThrow('no named parameters')
})

it('loads a dump of sqlite3 with counters and statistics', async () => {
  const sql = await database(
    dump(`CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, v UNIQUE); INSERT INTO t VALUES(7,'a');
      ANALYZE sqlite_schema; INSERT INTO sqlite_stat1 VALUES('t','sqlite_autoindex_t_1','1 1');
      ANALYZE sqlite_schema; INSERT INTO sqlite_stat4 VALUES('t','sqlite_autoindex_t_1','1 1','0 0','0 0',X'030f016107');
      PRAGMA writable_schema=ON; CREATE TABLE IF NOT EXISTS sqlite_sequence(name,seq);
      DELETE FROM sqlite_sequence; INSERT INTO sqlite_sequence VALUES('t',41); PRAGMA writable_schema=OFF`),
  )
  expect(await column(sql, 'INSERT INTO t DEFAULT VALUES RETURNING id')).toEqual([42])
})

it('says how to import a dump that it cannot load', { tags: ['slow'] }, async () => {
  const sql = await database('')
  const virtual = `PRAGMA writable_schema=ON;
    INSERT INTO sqlite_schema(type,name,tbl_name,rootpage,sql)VALUES('table','f','f',0,'CREATE VIRTUAL TABLE f USING fts5(v)')`
  await expect(sql.executeMultiple(dump(virtual))).rejects.toThrow(/virtual table.*restore/)
  await expect(sql.executeMultiple(dump('CREATE TABLE _mosaik(note,rules)'))).rejects.toThrow(/_mosaik.*restore/)
  const large = `SELECT '${'x'.repeat(2 ** 23)}'`
  await expect(sql.executeMultiple(dump(`${large}; ${large}`))).rejects.toThrow(/5 statements.*restore/)
  const unordered =
    'BEGIN; CREATE TABLE a (b REFERENCES b); INSERT INTO a VALUES (1); CREATE TABLE b (id PRIMARY KEY); INSERT INTO b VALUES (1); END'
  await expect(sql.executeMultiple(unordered)).rejects.toThrow('migrate([script])')
  await sql.migrate([unordered])
})

it("ignores the time in Drizzle's journal when it compares migrations, and no other value", { tags: ['slow'] }, () =>
  withPods(async ({ start }) => {
    const [a, x] = (await start(1)).map(({ sql }) => sql)
    const [early, late] = ['2026-03-04T05:06:07.089Z', '2026-03-04T05:06:07.999Z']
    const journal = (name, at) => ['insert into "log" ("hash", "created_at", "name", "applied_at") values(?, ?, ?, ?)', ['h', 1, name, at]]
    const own = (at) => ['INSERT INTO log (applied_at) VALUES (?)', [at]]
    async function race(first, second) {
      for (const sql of [a, x]) await sql.execute('SELECT * FROM log')
      await a.migrate([first])
      return await codeOf(x.migrate([second]))
    }
    await a.execute('CREATE TABLE log (hash, created_at, name, applied_at)')
    expect(await race(journal('one', early), journal('one', late))).toBe('ok')
    expect(await race(journal(early, late), journal(late, late))).toBe('SQLITE_BUSY')
    expect(await race(own(early), own(late))).toBe('SQLITE_BUSY')
    expect(await column(x, 'SELECT applied_at FROM log')).toEqual([early, late, early])
  }),
)
