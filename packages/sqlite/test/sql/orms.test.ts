import { mkdirSync, writeFileSync } from 'node:fs'
import { LibsqlDialect } from '@libsql/kysely-libsql'
import { drizzle } from 'drizzle-orm/libsql'
import { migrate } from 'drizzle-orm/libsql/migrator'
import { integer, sqliteTable } from 'drizzle-orm/sqlite-core'
import { Kysely, sql as raw } from 'kysely'
import { Migrator } from 'kysely/migration'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { temporary } from '../support.ts'
import { migrateFromPrismaFiles, migrateWithKysely, rebuildWithKysely, resetTables } from './migrators.ts'
import { codeOf, column, withPods } from './pods.ts'

const counter = sqliteTable('counter', { n: integer() })
const kysely = (client) => new Kysely({ dialect: new LibsqlDialect({ client }) })
const STEPS = ['CREATE TABLE counter AS SELECT 0 AS n', 'UPDATE counter SET n = n + 1', 'UPDATE counter SET n = n + 10']

it('counts all increments of Drizzle and Kysely, without retries', { tags: ['slow'] }, () =>
  withPods(async ({ start }) => {
    const pods = await start()
    await pods[0].sql.execute(STEPS[0])
    const increments = ({ sql }) => [
      drizzle(sql).transaction(async (tx) => {
        await tx.update(counter).set({ n: (await tx.select().from(counter).get()).n + 1 })
        await expect(tx.transaction((inner) => inner.delete(counter).then(() => inner.rollback()))).rejects.toThrow('Rollback')
      }),
      kysely(sql)
        .transaction()
        .execute(async (tx) => {
          const { n } = await tx.selectFrom('counter').select('n').executeTakeFirstOrThrow()
          await tx
            .updateTable('counter')
            .set({ n: n + 1 })
            .execute()
        }),
    ]
    await Promise.all([...pods, ...pods].flatMap(increments))
    expect(await column(pods[1].sql, 'SELECT n FROM counter')).toEqual([16])
  }),
)

it('names a write on the outer handle from within a transaction', { tags: ['slow'] }, () =>
  withPods(async ({ start }) => {
    const [{ sql }] = await start(1)
    const db = drizzle(sql)
    const named = { code: 'SQLITE_BUSY', message: expect.stringMatching('outer handle was made from within a transaction') }
    await sql.execute(STEPS[0])
    await expect(db.transaction(async () => await db.delete(counter))).rejects.toMatchObject({ cause: named })
    await expect(db.transaction(() => db.transaction((tx) => tx.delete(counter)))).rejects.toMatchObject(named)
    await expect(
      kysely(sql)
        .transaction()
        .execute(() => sql.execute(STEPS[1])),
    ).rejects.toMatchObject(named)
    const [unawaited] = await db.transaction(async () => [sql.execute(STEPS[2]), await db.select().from(counter)])
    await unawaited
    expect(await column(sql, 'SELECT n FROM counter')).toEqual([10])
  }),
)

it.each(
  Object.entries({
    Drizzle: ({ sql }, migrationsFolder) => migrate(drizzle(sql), { migrationsFolder }),
    "Prisma's files": ({ sql }, folder) => migrateFromPrismaFiles(sql, folder),
    Kysely({ sql, network }, _, steps) {
      const getMigrations = async () => Object.fromEntries(steps.map((step, i) => [i, { up: (db) => raw.raw(step).execute(db) }]))
      return migrateWithKysely(network, new Migrator({ db: kysely(sql), provider: { getMigrations } }))
    },
  }),
)('pods that migrate at once with %s, twice each, apply each migration once', { tags: ['slow'] }, (_, run) =>
  withPods(async ({ start }) => {
    const pods = await start()
    const folder = temporary()
    mkdirSync(`${folder}/meta`)
    for (const steps of [STEPS.slice(0, 2), STEPS, STEPS]) {
      for (const [i, step] of steps.entries()) {
        mkdirSync(`${folder}/${i}`, { recursive: true })
        for (const file of [`${i}.sql`, `${i}/migration.sql`]) writeFileSync(`${folder}/${file}`, `-- a step\n${step};\nSELECT 1;`)
      }
      writeFileSync(`${folder}/meta/_journal.json`, JSON.stringify({ entries: steps.map((_, i) => ({ tag: i, when: i + 1 })) }))
      await Promise.all([...pods, ...pods].map((pod) => run(pod, folder, steps)))
    }
    expect(await column(pods[0].sql, 'SELECT n FROM counter')).toEqual([11])
  }),
)

it('skips or refuses a migration that another has overtaken, but no script and no next step', () =>
  withPods(async ({ start }) => {
    const [a, x] = (await start(1)).map(({ sql }) => sql)
    const count = (sql) => column(sql, 'SELECT n FROM counter')
    await a.execute(STEPS[0])
    await Promise.all([a, x].map(count))
    for (const sql of [a, a, x]) await sql.migrate([STEPS[1]])
    expect(await codeOf(a.migrate(STEPS.slice(1)))).toBe('SQLITE_BUSY')
    for (const sql of [x, a]) await sql.migrate([STEPS[2]])
    expect(await Promise.all([a, x].map(count))).toEqual([[11], [11]])
    await a.migrate([STEPS[2]])
    expect(await codeOf(x.migrate([STEPS[1]]))).toBe('SQLITE_BUSY')
    expect(await count(x)).toEqual([21])
    await x.migrate([STEPS[1]])
    for (const sql of [a, x]) await sql.executeMultiple(`PRAGMA foreign_keys = OFF; ${STEPS[1]}`)
    expect(await count(x)).toEqual([24])
  }))

it('migrates with keys off whatever the pragmas say, and fails only for new violations', () =>
  withPods(async ({ start }) => {
    const [{ sql }] = await start(1)
    await sql.executeMultiple(`PRAGMA foreign_keys = OFF; CREATE TABLE p (id INTEGER PRIMARY KEY); CREATE TABLE c (id REFERENCES p ON DELETE CASCADE);
      INSERT INTO p VALUES (1); INSERT INTO c (rowid, id) VALUES (5, 1), (9, 99); CREATE TABLE q (id); CREATE TABLE broken (id REFERENCES q (id))`)
    const rebuilt = (table, columns) =>
      `CREATE TABLE new (${columns}); INSERT INTO new SELECT * FROM ${table}; DROP TABLE ${table}; ALTER TABLE new RENAME TO ${table}`
    await sql.migrate([
      'PRAGMA foreign_keys=ON',
      rebuilt('p', 'id INTEGER PRIMARY KEY'),
      rebuilt('c', 'id REFERENCES p'),
      'ALTER TABLE c RENAME TO child',
    ])
    for (const step of ['DELETE FROM p', 'DROP TABLE p', 'UPDATE child SET id = 98 WHERE id = 99', 'INSERT INTO child VALUES (99)'])
      await expect(sql.migrate([step]), step).rejects.toMatchObject({ rawCode: 787, message: expect.stringMatching('child') })
    expect(await codeOf(sql.execute('DELETE FROM p'))).toBe('SQLITE_CONSTRAINT')
    expect(await column(sql, 'SELECT id FROM child')).toEqual([1, 99])
  }))

it("runs the manual's lines for a rebuild in Kysely and for a reset", async () => {
  await using sql = openTestSql()
  await sql.executeMultiple(`CREATE TABLE users (id INTEGER PRIMARY KEY, old); INSERT INTO users VALUES (1, 1);
    CREATE TABLE counter (n REFERENCES users); INSERT INTO counter VALUES (1)`)
  await rebuildWithKysely(sql, kysely(sql))
  expect((await sql.execute('SELECT * FROM users, counter')).rows).toEqual([{ id: 1, n: 1 }])
  await resetTables(sql, { users: sqliteTable('users', { id: integer() }), counter, other: {} })
  expect(await column(sql, 'SELECT id FROM users UNION SELECT n FROM counter')).toEqual([])
})
