/** Words in double quotes: an imported schema's strings are corrected once, at the rise to level 5. After that they are names. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { sqlHandler } from '../../src/http/index.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { streamOn, token } from '../http/support.ts'
import { sqlMachine, temporary } from '../support.ts'
import { column, key, withPods } from './pods.ts'

const TABLES =
  'CREATE TABLE sessions (id INTEGER PRIMARY KEY, revoked_at); CREATE TABLE logins (id); INSERT INTO sessions (id) VALUES (1), (2)'
const MISSPELT = 'CREATE TRIGGER prune AFTER INSERT ON logins BEGIN DELETE FROM sessions WHERE "revokedAt" IS NOT NULL; END'
const LOGIN = 'INSERT INTO logins VALUES (1)'
const ADVICE = /no such column: "revokedAt".*trigger or view.*import the database file/
const ALONE = { replicas: 1 }

function imported(schema) {
  const from = join(temporary(), 'app.db')
  using db = new DatabaseSync(from, { enableDoubleQuotedStringLiterals: true })
  db.exec(schema)
  return { restore: { from } }
}

it('a misspelt name in a trigger or view fails as in node:sqlite, and the error says where it is', async () => {
  const sql = openTestSql()
  await sql.executeMultiple(`${TABLES}; ${MISSPELT}; CREATE VIEW revoked AS SELECT "revokedAt" FROM sessions`)
  await expect(sql.execute(LOGIN)).rejects.toThrow(ADVICE)
  await expect(sql.execute('SELECT * FROM revoked')).rejects.toThrow(ADVICE)
  await expect(sql.execute('UPDATE sessions SET id = "typo"')).rejects.not.toThrow('trigger or view')
  await expect(sql.execute(LOGIN)).rejects.toThrow(ADVICE)
  expect(await column(sql, 'SELECT id FROM sessions')).toEqual([1, 2])
})

it("a new group does not correct its setup's triggers", () =>
  withPods(async ({ add, logged }) => {
    const group = (await add('a', ALONE)).network.groups.join({ key, machine: sqlMachine(`${TABLES}; ${MISSPELT}`) })
    await expect(group.execute(LOGIN)).rejects.toThrow(ADVICE)
    expect(logged).toEqual([])
  }))

it('all members correct an imported schema at once, and log each object', { tags: ['slow'] }, () => {
  const options = imported(`CREATE TABLE "notes" ("state" CHECK ("state" != "lost")); CREATE VIRTUAL TABLE search USING fts5 (state);
    CREATE VIEW paid AS SELECT * FROM "notes" WHERE "state" = "paid"; CREATE VIEW fine AS SELECT "state" FROM "notes";
    CREATE TRIGGER indexing AFTER INSERT ON notes BEGIN INSERT INTO search VALUES (new.state || " note"); END;
    CREATE VIEW broken AS SELECT "word" FROM absent; CREATE VIEW unknown AS SELECT soundless("word") FROM notes; VACUUM`)
  return withPods(async ({ start, logged, wait }) => {
    const [a, ...others] = await start()
    for (const { sql } of others) expect(await column(sql, 'SELECT count(*) FROM paid')).toEqual([0])
    await a.sql.execute("INSERT INTO notes VALUES ('paid')")
    await wait(10_000)
    for (const { sql } of others) expect(await column(sql, 'SELECT * FROM search')).toEqual(['paid note'])
    const lines = logged.map((line) => /the (\w+ "\w+") (?:had words.*(\[.*\])|stays.*"(no such \w+))/.exec(line)?.slice(1).join(''))
    const expected = [
      'table "notes"["lost"]',
      'view "paid"["paid"]',
      'trigger "indexing"[" note"]',
      'view "broken"no such table',
      'view "unknown"["word"]',
    ]
    expect(lines).toHaveLength(3 * expected.length)
    expect(new Set(lines)).toEqual(new Set(expected))
  }, options)
})

it('a group at level 4 corrects quotes at a write as before, and the rise corrects the rest', () =>
  withPods(async ({ add, logged }) => {
    let pod = await add('a', { ...ALONE, groups: { compatibleWith: '0.11' } })
    await pod.sql.executeMultiple(`${TABLES}; ${MISSPELT}`)
    await pod.sql.execute(LOGIN)
    await pod.sql.execute('CREATE VIEW words AS SELECT "word"')
    await pod.network.close()
    pod = await add('a', ALONE)
    expect(await column(pod.sql, 'SELECT id FROM sessions')).toEqual([])
    await expect(pod.sql.execute('SELECT * FROM words')).rejects.toThrow('no such column')
    await pod.sql.group.upgrade()
    expect(await column(pod.sql, 'SELECT * FROM words')).toEqual(['word'])
    expect(logged).toEqual([expect.stringMatching(/the view "words".*\["word"\]/)])
  }))

it('the backup of a group at level 5 is never corrected again', async () => {
  const from = join(temporary(), 'backup.db')
  await withPods(async ({ add }) => {
    const { sql } = await add('a', ALONE)
    await sql.executeMultiple(`${TABLES}; ${MISSPELT}`)
    await sql.group.backup({ to: from })
  })
  await withPods(
    async ({ add, logged }) => {
      await expect((await add('a', ALONE)).sql.execute(LOGIN)).rejects.toThrow(ADVICE)
      expect(logged).toEqual([])
    },
    { restore: { from } },
  )
})

const raising = (call) => `CREATE TRIGGER sane BEFORE INSERT ON logins WHEN new."id" < 0 BEGIN SELECT ${call}; END`

it.each([
  ['execute', (sql, text) => sql.execute(text)],
  ['a batch', (sql, text) => sql.batch([text])],
  ['a script', (sql, text) => sql.executeMultiple(`SELECT 1; ${text};`)],
  ['a migration', (sql, text) => sql.migrate([text])],
  ['an HTTP stream', (sql, text) => streamOn(sqlHandler(sql, { token })).send(text)],
  ['a transaction', (sql, text) => sql.transaction().then((tx) => tx.executeMultiple(text).then(() => tx.commit()))],
])('the message of RAISE may be in double quotes in %s', async (_, create) => {
  for (const [call, message] of [
    ['RAISE(ABORT, "id")', 'id'],
    [`raise /* why */ ( fail ,\n"it's ""$&""; END" )`, `it's "$&"; END`],
    ['RAISE(ROLLBACK,"first") WHERE 0; SELECT RAISE(ABORT, "second")', 'second'],
    [`RAISE(ABORT, 'RAISE(FAIL, "kept")')`, 'RAISE(FAIL, "kept")'],
    [`RAISE(ABORT, "word" || '!') FROM (SELECT 'a name' AS word)`, 'a name!'],
  ]) {
    const sql = openTestSql()
    await sql.executeMultiple(TABLES)
    await create(sql, raising(call))
    await sql.execute(LOGIN)
    await expect(sql.execute('INSERT INTO logins VALUES (-1)')).rejects.toThrow(`SQLITE_CONSTRAINT: ${message}`)
  }
})

it('an imported trigger may have such a message too', () =>
  withPods(
    async ({ add }) => {
      const { sql } = await add('a', ALONE)
      await sql.execute(LOGIN)
      await expect(sql.execute('INSERT INTO logins VALUES (-1)')).rejects.toThrow('SQLITE_CONSTRAINT: no')
    },
    imported(`${TABLES}; ${raising('RAISE(ABORT, "no")')}`),
  ))
