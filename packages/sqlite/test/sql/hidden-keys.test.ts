/** Foreign keys that are off or deferred, and imported schemas, at level 4 and below it. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { temporary } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const FAMILY = `CREATE TABLE users (id INTEGER PRIMARY KEY); INSERT INTO users VALUES (1);
  CREATE TABLE orders (id INTEGER PRIMARY KEY, user REFERENCES users); INSERT INTO orders VALUES (7, 1)`
const WITH_ORPHAN = `PRAGMA foreign_keys = OFF; ${FAMILY}, (8, 99); CREATE VIEW orphans AS SELECT rowid AS id FROM pragma_foreign_key_check('orders')`
const CLEANUP = 'DELETE FROM orders WHERE id IN orphans'
const ORPHAN = 'INSERT INTO orders VALUES (8, 99)'
const [ON, OFF] = ['ON', 'OFF'].map((value) => `PRAGMA defer_foreign_keys = ${value}`)
const REBUILD =
  'CREATE TABLE new (id INTEGER PRIMARY KEY); INSERT INTO new SELECT id FROM users; DROP TABLE users; ALTER TABLE new RENAME TO users'
const ADVICE = 'run Mosaik 0.11 or later on all members'

it.each([
  `DELETE FROM orders WHERE rowid IN (SELECT rowid FROM "pragma_foreign_key_check"('orders'))`,
  CLEANUP,
  `UPDATE orders SET user = 1 WHERE id IN orphans; DELETE FROM orders WHERE id = 8 AND user = 1`,
  'CREATE TEMP TABLE lost AS SELECT id FROM orphans; DELETE FROM orders WHERE id IN lost',
  'CREATE TEMP TABLE lost (id); REPLACE INTO lost SELECT id FROM orphans; DELETE FROM orders WHERE id IN lost',
  `CREATE TABLE go (v); CREATE TRIGGER clean AFTER INSERT ON go BEGIN ${CLEANUP}; END; INSERT INTO go VALUES (1)`,
])('a migration finds its orphans: %s', async (cleanup) => {
  await using sql = openTestSql()
  await sql.executeMultiple(WITH_ORPHAN)
  const [, found] = await sql.migrate(['DELETE FROM users WHERE 0', 'SELECT id FROM orphans', 'DELETE FROM users WHERE 0', cleanup])
  expect([found.rows, await column(sql, 'SELECT id FROM orders')]).toEqual([[{ id: 8 }], [7]])
})

it('refuses a cleanup that would cascade, and names the way out', async () => {
  await using sql = openTestSql()
  await sql.executeMultiple(`${WITH_ORPHAN}; CREATE TABLE items (item REFERENCES orders ON DELETE CASCADE); INSERT INTO items VALUES (8)`)
  const replace = 'REPLACE INTO orders SELECT id, 1 FROM orphans'
  for (const text of [CLEANUP, replace]) await expect(sql.migrate([text])).rejects.toThrow(/foreign_key_check.*refused.*CREATE TEMP TABLE/)
  const cached = `${CLEANUP} AND id > (SELECT coalesce(sum(item), 0) FROM items)`
  await expect(sql.executeMultiple(`${cached}; PRAGMA foreign_keys = OFF; ${cached}`)).rejects.toThrow('refused')
  await sql.migrate(['DELETE FROM orders WHERE id IN (SELECT name FROM sqlite_schema)', 'INSERT INTO users SELECT 99 FROM orphans'])
  expect(await column(sql, 'SELECT item FROM items')).toEqual([8])
})

it.each([
  `${ON}; ${ORPHAN}; ${OFF}`,
  `${ON}; ${ORPHAN}; PRAGMA main."defer_foreign_keys"(nonsense)`,
  `${ON}; ${ORPHAN}; BEGIN; ${ON}; ${OFF}; COMMIT`,
  `${ON}; DELETE FROM orders; BEGIN; ${ORPHAN}; ${OFF}; COMMIT`,
  `BEGIN; ${ON}; ${ORPHAN}; COMMIT; ${OFF}`,
  `BEGIN; ${ON}; ${ORPHAN}; COMMIT; BEGIN; ${ON}; ${OFF}; COMMIT`,
  `BEGIN; ${ON}; COMMIT; BEGIN; ${ORPHAN}; ${OFF}; COMMIT`,
  `${ON}; BEGIN; ${ORPHAN}; INSERT INTO users VALUES (99); COMMIT; ${OFF}`,
  `BEGIN; ${ON}; ${ORPHAN}; ROLLBACK; ${OFF}`,
  `BEGIN; ${ON}; ${REBUILD}; ${OFF}; COMMIT`,
])('a script defers keys as on SQLite: %s', async (script) => {
  await using sql = openTestSql()
  using plain = new DatabaseSync(':memory:')
  plain.exec(FAMILY)
  await sql.executeMultiple(FAMILY)
  const expected = await Promise.try(() => plain.exec(script)).catch((error) => error.errcode)
  expect(await sql.executeMultiple(script).catch((error) => error.rawCode)).toBe(expected)
  expect(await column(sql, 'PRAGMA foreign_key_check')).toEqual([])
})

it('a batch and a transaction may end the deferral of a rebuild', async () => {
  await using sql = openTestSql()
  const steps = [ON, ...REBUILD.split(';'), OFF]
  await sql.executeMultiple(FAMILY)
  await sql.batch(steps)
  const tx = await sql.transaction()
  await tx.batch(steps)
  await expect(tx.execute(ORPHAN)).rejects.toThrow('FOREIGN KEY')
  await tx.commit()
})

/** Runs `work` on a file that an older tool has written. */
function withImport(compatibleWith, work) {
  const from = join(temporary(), 'app.db')
  using db = new DatabaseSync(from, { enableDoubleQuotedStringLiterals: true, defensive: false })
  db.function('regexp', { deterministic: true }, (_pattern, _text) => 1)
  db.exec(`${FAMILY}; CREATE TABLE notes (user REFERENCES users, state CHECK (state != "lost"), "references");
    CREATE TABLE codes (user REFERENCES users, code CHECK (code REGEXP 'a')); CREATE TABLE names (user REFERENCES users, name COLLATE NOCASE);
    CREATE TABLE options (preferences CHECK (preferences != "none")); CREATE VIEW paid AS SELECT * FROM notes WHERE state = "paid";
    CREATE TRIGGER noted AFTER INSERT ON users BEGIN INSERT INTO notes (user, state) VALUES (new.id, "paid"); END;
    PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 'NOCASE', 'german')`)
  return withPods(async ({ add }) => work((await add('a', { groups: { compatibleWith } })).sql), { restore: { from } })
}

it.each([
  ['INSERT INTO users VALUES (2)', 'SELECT count(*) FROM paid'],
  [`${REBUILD}; ALTER TABLE users RENAME TO people`, "SELECT count(*) FROM pragma_foreign_key_list('notes') WHERE \"table\" = 'people'"],
  ['ALTER TABLE orders RENAME user TO buyer', 'SELECT count(buyer) FROM orders'],
  ['ALTER TABLE notes ALTER COLUMN user TO user NOT NULL', 'SELECT sum("notnull") FROM pragma_table_info(\'notes\')'],
])('migrates an imported schema with double quotes and unknown names: %s', (migration, check) =>
  withImport(undefined, async (sql) => {
    await expect(sql.migrate([migration, 'UPDATE orders SET id = "typo"'])).rejects.toThrow('no such column: "typo"')
    await sql.migrate([migration])
    expect(await column(sql, check)).toEqual([1])
    expect(await codeOf(sql.execute("INSERT INTO notes (user, state) VALUES (1, 'lost')"))).toBe('SQLITE_CONSTRAINT')
  }),
)

it('keeps the outcomes of 0.10 below level 4, and says how to get the new ones', async () => {
  await withImport('0.10', async (sql) => {
    await expect(sql.migrate(['DELETE FROM orders'])).rejects.toThrow(ADVICE)
    await expect(sql.execute('ALTER TABLE orders RENAME TO sales')).rejects.toThrow(ADVICE)
    await expect(sql.execute('ALTER TABLE orders ALTER COLUMN user TO user')).rejects.toThrow(new RegExp(`syntax error.*${ADVICE}`))
  })
  await withPods(async ({ add }) => {
    const { sql } = await add('a', { groups: { compatibleWith: '0.10' } })
    await sql.executeMultiple(WITH_ORPHAN)
    await sql.migrate([CLEANUP])
    await sql.executeMultiple(`${ON}; INSERT INTO orders VALUES (9, 99); ${OFF}`)
    expect(await column(sql, 'SELECT id FROM orders')).toEqual([7, 8, 9])
  })
})
