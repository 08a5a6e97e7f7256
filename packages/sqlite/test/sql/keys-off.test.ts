/** `PRAGMA foreign_keys = OFF` in a call of its own. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { GuardedConnection } from '../../src/driver/connection.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

const FAMILY = `CREATE TABLE users (id INTEGER PRIMARY KEY); INSERT INTO users VALUES (1), (2);
  CREATE TABLE orders (user REFERENCES users ON DELETE CASCADE); INSERT INTO orders VALUES (1), (2)`
const OFF = 'PRAGMA foreign_keys = OFF'
const ON = 'PRAGMA foreign_keys = ON'
const ORPHAN = 'INSERT INTO orders VALUES (99)'
const setting = async (on) => [...(await column(on, 'PRAGMA foreign_keys')), ...(await column(on, 'SELECT * FROM pragma_foreign_keys'))]

async function withKeysOff() {
  const sql = openTestSql()
  onTestFinished(() => sql[Symbol.asyncDispose]())
  await sql.executeMultiple(FAMILY)
  await sql.execute(OFF)
  return sql
}

async function inTransaction(sql) {
  using tx = await sql.transaction()
  await tx.execute(ORPHAN)
  await tx.commit()
}

it.each([
  ['execute', (sql) => sql.execute(ORPHAN)],
  ['a batch', (sql) => sql.batch([ON, ORPHAN])],
  ['a script', (sql) => sql.executeMultiple(`BEGIN; ${ORPHAN}; COMMIT`)],
  ['a transaction', inTransaction],
  ['a write with a large result', (sql) => sql.execute(`${ORPHAN} RETURNING zeroblob(70000)`)],
  ['a write that is tried first', (sql) => sql.execute('INSERT INTO orders SELECT 99 FROM users, users AS other LIMIT 1')],
])('holds for %s, as set when the call is made', async (_, write) => {
  const sql = await withKeysOff()
  const calls = [write(sql), sql.execute(ON), write(sql), sql.execute(OFF)]
  expect(await Promise.all(calls.map(codeOf))).toEqual(['ok', 'ok', 'SQLITE_CONSTRAINT', 'ok'])
  expect(await column(sql, 'SELECT user FROM orders')).toEqual([1, 2, 99])
})

it('lasts until = ON or close(), and shows in the pragma', async () => {
  const sql = await withKeysOff()
  await sql.executeMultiple(`BEGIN; ${ON}; COMMIT`)
  await sql.executeMultiple(`${ON}; ${OFF}`)
  await sql.migrate([ON, OFF])
  expect(await setting(sql)).toEqual([0, 0])
  await sql.executeMultiple(`${ORPHAN}; ${ON}`)
  await sql.executeMultiple(`${OFF}; ${ORPHAN}`)
  await sql.batch([OFF])
  expect(await setting(sql)).toEqual([1, 1])
  {
    using tx = await sql.transaction()
    await sql.executeMultiple(OFF)
    expect([await setting(sql), await setting(tx)].join(' ')).toBe('0,0 1,1')
  }
  sql.close()
  expect(await codeOf(sql.execute(OFF))).toBe('CLIENT_CLOSED')
  expect(await setting(sql.reconnect())).toEqual([1, 1])
})

it('keeps the positions of results and errors', async () => {
  const sql = await withKeysOff()
  const steps = [`${ORPHAN} RETURNING user`, 'SELECT count(*) FROM sqlite_master', 'PRAGMA foreign_keys']
  async function check(on) {
    expect((await on.batch(steps)).map(({ rows }) => rows[0][0])).toEqual([99, 2, 0])
    const failure = { statementIndex: 3, message: expect.stringContaining('(statement 4 of 4: SELECT v FROM sqlite_master)') }
    await expect(on.batch([...steps, 'SELECT v FROM sqlite_master'])).rejects.toMatchObject(failure)
    await expect(on.executeMultiple(`${steps.join(';')}; SELECT v FROM sqlite_master`)).rejects.toMatchObject(failure)
    await expect(on.execute('DELETE FROM missing')).rejects.toMatchObject({ statementIndex: 0, message: expect.stringMatching(/missing$/) })
    expect(await on.execute('INSERT INTO users VALUES (7)')).toMatchObject({ rowsAffected: 1, lastInsertRowid: 7n })
    await on.execute('DELETE FROM users WHERE id = 7')
  }
  await check(sql)
  await expect(sql.execute('SAVEPOINT a')).rejects.toThrow('on its own is refused')
  using tx = await sql.transaction()
  await check(tx)
})

it('tries a write that can run away with the keys off too', async () => {
  const sql = await withKeysOff()
  const { setTime } = GuardedConnection.prototype
  let statements = 0
  using _ = vi.spyOn(GuardedConnection.prototype, 'setTime').mockImplementation(function (this: GuardedConnection, terms) {
    if (++statements === 3) throw Object.assign(new Error('database or disk is full'), { errcode: 13 })
    setTime.call(this, terms)
  })
  const call = sql.batch([ORPHAN, 'INSERT INTO orders SELECT 1 FROM users, orders'])
  await expect(call).rejects.toMatchObject({ code: 'SQLITE_FULL', statementIndex: 1 })
})

it('rebuilds a table in a transaction as Knex does, which reads the keys between its steps', () =>
  withPods(async ({ start }) => {
    const [a, , , { sql }] = await start()
    await sql.executeMultiple(FAMILY)
    const text = "SELECT sql FROM sqlite_master WHERE name = 'orders'"
    const before = await column(sql, text)
    await sql.execute(OFF)
    using tx = await sql.transaction()
    await tx.batch(['CREATE TABLE new_users (id INTEGER PRIMARY KEY, name)', 'INSERT INTO new_users VALUES (1, NULL)'])
    expect(await column(tx, text)).toEqual(before)
    await tx.batch(['DROP TABLE users', 'ALTER TABLE new_users RENAME TO users', 'DELETE FROM users WHERE 0'])
    expect((await tx.execute('PRAGMA foreign_key_check')).rows).toEqual([{ table: 'orders', rowid: 2, parent: 'users', fkid: 0 }])
    await tx.execute('DELETE FROM users')
    expect(await column(tx, 'SELECT "table" FROM pragma_foreign_key_list(\'orders\')')).toEqual(['users'])
    await tx.commit()
    expect([await column(a.sql, text), await column(a.sql, 'SELECT user FROM orders')]).toEqual([before, [1, 2]])
  }))

it('leaves the keys of other clients on, commits no reads, and warns once after a minute', { tags: ['slow'] }, () =>
  withPods(async ({ start, wait, logged }) => {
    const [a, { sql }] = await start(1)
    const warnings = () => logged.filter((line) => line.includes('foreign keys off')).length
    await sql.executeMultiple(FAMILY)
    await sql.execute(OFF)
    await wait(59_000)
    await sql.execute(ORPHAN)
    expect([await codeOf(a.sql.execute(ORPHAN)), await setting(a.sql)]).toEqual(['SQLITE_CONSTRAINT', [1, 1]])
    await sql.execute(OFF)
    await wait(2_000)
    using commands = vi.spyOn(sql.group, 'execute')
    const tx = await sql.transaction('read')
    await tx.execute('PRAGMA foreign_key_check')
    await tx.commit()
    expect([warnings(), commands.mock.calls.map(([[type]]) => type)]).toEqual([0, ['begin', 'leave']])
    await inTransaction(sql)
    await sql.execute(ORPHAN)
    expect(warnings()).toBe(1)
    await a.sql.execute(OFF)
    await wait(61_000)
    await a.sql.execute(ORPHAN)
    expect(warnings()).toBe(2)
  }),
)

it.each([
  [['SELECT 1', 'PRAGMA foreign_keys = ON'], 1],
  [['PRAGMA foreign_keys = OFF; CREATE TABLE added (v); PRAGMA foreign_keys = ON'], 1],
  [['PRAGMA foreign_keys = ON', 'PRAGMA foreign_keys = OFF'], 0],
  [['BEGIN; PRAGMA foreign_keys = ON; COMMIT'], 0],
  [['CREATE TABLE added (v)'], 0],
])('after the migration %j, the keys that were off are %d, as after a script', async (statements, expected) => {
  for (const run of [(sql) => sql.migrate(statements), (sql) => sql.executeMultiple(statements.join(';'))]) {
    const sql = openTestSql()
    await sql.execute('PRAGMA foreign_keys = OFF')
    await run(sql)
    expect(await column(sql, 'PRAGMA foreign_keys')).toEqual([expected])
  }
})

it('a transaction with foreign keys off finds a violation through a view', async () => {
  await using sql = openTestSql()
  await sql.executeMultiple(`CREATE TABLE parent (id INTEGER PRIMARY KEY); CREATE TABLE child (id REFERENCES parent ON DELETE CASCADE);
    CREATE VIEW orphans AS SELECT * FROM pragma_foreign_key_check; INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1)`)
  await sql.execute('PRAGMA foreign_keys = OFF')
  using tx = await sql.transaction()
  await tx.execute('INSERT INTO child VALUES (2)')
  expect(await column(tx, 'SELECT count(*) FROM orphans')).toEqual([1])
  await tx.execute('DELETE FROM parent')
  expect(await column(tx, 'SELECT count(*) FROM orphans')).toEqual([2])
  await tx.commit()
  expect(await column(sql, 'SELECT count(*) FROM orphans')).toEqual([2])
})
