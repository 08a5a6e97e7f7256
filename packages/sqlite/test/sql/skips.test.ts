import { expect, it } from 'vitest'
import { MigrationBasis } from '../../src/sql/logic/migration-basis.ts'
import { codeOf, column, withPods } from './pods.ts'

const SEED = ['INSERT INTO t VALUES (1)']
const rows = async (sql) => (await column(sql, 'SELECT count(*) FROM t'))[0]

/** Gives `work` two clients that have read the empty table. */
const onTwo = (work) =>
  withPods(async ({ start, wait }) => {
    const [a, x] = (await start(1)).map(({ sql }) => sql)
    await a.execute('CREATE TABLE t (v)')
    await Promise.all([a, x].map(rows))
    await work(a, x, wait)
  })

it('runs every migration that only deletes rows', () =>
  onTwo(async (a, x) => {
    const script = 'PRAGMA foreign_keys = OFF; PRAGMA defer_foreign_keys = ON; DELETE FROM _mosaik; WITH c AS (SELECT 1) DELETE FROM t'
    for (const reset of ['delete from t', script])
      for (const sql of [a, x, x]) {
        await a.execute(SEED[0])
        await sql.migrate([reset])
        expect(await rows(a)).toBe(0)
      }
  }))

it.each([
  [55_000, 'ok'],
  [65_000, 'SQLITE_BUSY'],
])('a skip %d ms after a read past the migration gives %s, and only a new read lets the call run', (ms, code) =>
  onTwo(async (a, x, wait) => {
    await a.migrate(SEED)
    await wait(65_000)
    await rows(x)
    await wait(ms)
    await a.execute('DELETE FROM t WHERE 0')
    await rows(x)
    expect([await codeOf(x.migrate(SEED)), await codeOf(x.migrate(SEED)), await rows(x)]).toEqual([code, code, 1])
    await x.migrate(SEED)
    expect(await rows(x)).toBe(2)
  }),
)

it('a client that repeats its own migration after a minute is told of the skip', () =>
  onTwo(async (a, _, wait) => {
    await a.migrate(SEED)
    await wait(65_000)
    await expect(a.migrate(SEED)).rejects.toThrow(/SQLITE_BUSY.*skipped.*read the database/)
  }))

it('a race stays a race, however long the call takes', () =>
  onTwo(async (a, x, wait) => {
    await a.migrate(SEED)
    await rows(x)
    const execute = x.group.execute.bind(x.group)
    x.group.execute = (command) => wait(120_000).then(() => execute(command))
    expect([await codeOf(x.migrate(SEED)), await rows(x)]).toEqual(['ok', 1])
  }))

it("a reset neither overtakes its own client's next migration, nor hides an equal one", () =>
  onTwo(async (a, x) => {
    for (const step of [['DELETE FROM t'], SEED, ['DELETE FROM t'], SEED]) await x.migrate(step)
    expect(await rows(x)).toBe(1)
    await a.migrate(['DELETE FROM t'])
    expect([await codeOf(a.migrate(SEED)), await rows(a)]).toEqual(['SQLITE_BUSY', 0])
  }))

it('knows within a second what a busy client had read a minute ago', () => {
  const basis = new MigrationBasis()
  for (let now = 1; now <= 200_000; now++) basis.onSeen(now, now)
  expect(basis.settledAt(200_000)).toSatisfy((index) => index >= 139_000 && index < 140_000)
})

const ENSURE = [
  'PRAGMA foreign_keys = ON; CREATE TABLE IF NOT EXISTS u (v); create /* for reports */ unique index if not exists i ON u (v)',
  'CREATE TRIGGER IF NOT EXISTS r AFTER INSERT ON u BEGIN INSERT INTO t VALUES (1); END',
]

it('runs a repeated migration that only creates what is missing, and fails no other migration for it', () =>
  onTwo(async (a, x, wait) => {
    await a.migrate(ENSURE)
    await rows(x)
    await wait(65_000)
    await a.execute('DROP TABLE u')
    await rows(a)
    for (let i = 0; i < 2; i++) expect(await x.migrate(ENSURE)).toHaveLength(2)
    await a.migrate(['INSERT INTO u VALUES (1)'])
    expect(await rows(x)).toBe(1)
  }))

it('a client continues from such a repetition with its next migration', () =>
  onTwo(async (a, x, wait) => {
    await a.migrate(ENSURE)
    await rows(x)
    await wait(65_000)
    await x.migrate(ENSURE)
    await x.migrate(SEED)
    expect(await rows(x)).toBe(1)
  }))

it('a repetition that also reads rows fails, instead of returning none', () =>
  onTwo(async (a, x, wait) => {
    await a.migrate([...ENSURE, 'SELECT 1'])
    await rows(x)
    await wait(65_000)
    await expect(x.migrate([...ENSURE, 'SELECT 1'])).rejects.toMatchObject({ code: 'SQLITE_BUSY' })
  }))

it('a repetition that also writes rows fails, with advice that works for a client that has just read', () =>
  onTwo(async (a, x, wait) => {
    await a.migrate([...ENSURE, ...SEED])
    await rows(x)
    await wait(65_000)
    await rows(x)
    await expect(x.migrate([...ENSURE, ...SEED])).rejects.toThrow('read the database after this error, and then repeat the call')
    await rows(x)
    await x.migrate([...ENSURE, ...SEED])
    expect(await rows(x)).toBe(2)
  }))

it('a closed client does not send the repetition again', () =>
  onTwo(async (a, _, wait) => {
    await a.migrate(ENSURE)
    await wait(65_000)
    const repeated = codeOf(a.migrate(ENSURE))
    a.close()
    expect(await repeated).toBe('CLIENT_CLOSED')
  }))
