import { expect, it, onTestFinished, vi } from 'vitest'
import { GuardedConnection } from '../../src/driver/connection.ts'
import { StatementRunner } from '../../src/driver/statement-runner.ts'
import { TableTriggers } from '../../src/driver/table-triggers.ts'
import { TrialCost } from '../../src/sql/logic/trial-cost.ts'
import { manyRows } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

function callsOf(Class, method) {
  const spy = vi.spyOn(Class.prototype, method)
  onTestFinished(() => spy.mockRestore())
  return spy.mock.calls
}

const onMember = (work) => withPods(async (cluster) => work((await cluster.add('a', {})).sql, cluster))

it.each([
  ['many rows', manyRows(200), []],
  ['a trigger', 'INSERT INTO source VALUES (1)', []],
  ['large values', 'INSERT INTO t VALUES (?)', [new Uint8Array(100_000)]],
])('reads gather for at most 1 s beside few statements with %s', (_, statement, args) =>
  onMember(async (sql, { world, wait }) => {
    await sql.executeMultiple(`CREATE TABLE t (v); CREATE TABLE source (v);
      CREATE TRIGGER fill AFTER INSERT ON source BEGIN INSERT INTO t SELECT value FROM json_each('[${Array(200).fill(1).join()}]'); END`)
    const trials = callsOf(GuardedConnection, 'beginTrial')
    using tx = await sql.transaction()
    const waits = []
    for (let i = 0; i < 30; i++) {
      await tx.execute(statement, args)
      const began = world.now
      waits.push(column(sql, 'SELECT count(*) FROM t').then(([count]) => count + world.now - began))
      await wait(10)
    }
    expect(Math.max(...(await Promise.all(waits)))).toBeLessThan(1_020)
    expect(trials.length).toBeLessThan(5)
  }),
)

it('counts the time of writes that change few rows', () => {
  const gathered = [0.1, 10, 500].map((ms) => {
    const cost = new TrialCost()
    cost.add({ sql: 'CREATE INDEX i ON t (v)', args: [] }, 0, ms)
    return cost.gatherMs
  })
  expect(gathered).toEqual([0, 160, 1_000])
})

it('keeps what it has derived from the schema when a CREATE finds its object', () =>
  onMember(async (sql) => {
    const objects = ['TABLE', 'UNIQUE INDEX', 'VIEW', 'TRIGGER', 'VIRTUAL TABLE']
    const rests = ['t (v REFERENCES t (v))', 'i ON t (v)', 'w AS SELECT 1', 'g AFTER DELETE ON t BEGIN SELECT 1; END', 'f USING fts5 (v)']
    const creates = objects.map((object, i) => `CREATE ${object} IF NOT EXISTS ${rests[i]}`)
    await sql.batch(creates)
    const forgotten = callsOf(TableTriggers, 'forget')
    await sql.batch(creates)
    await sql.migrate(creates)
    expect(forgotten).toEqual([])
    await sql.batch(['CREATE TEMP TABLE IF NOT EXISTS t (v)', 'SELECT 1'])
    expect(forgotten).not.toEqual([])
    const own = 'CREATE TEMP TRIGGER IF NOT EXISTS "_mosaik AFTER INSERT t" INSERT ON t BEGIN SELECT 1; END'
    await expect(sql.batch(['INSERT INTO t VALUES (NULL)', own])).rejects.toThrow('refused')
  }))

const KEYS = `PRAGMA foreign_keys = OFF; CREATE TABLE "Par""ent" (id INTEGER PRIMARY KEY, name); CREATE TABLE child (id REFERENCES "par""ent");
  CREATE TABLE free (v UNIQUE); CREATE TABLE fired (v); CREATE TRIGGER fire AFTER INSERT ON fired BEGIN DELETE FROM "par""ent"; END;
  CREATE VIRTUAL TABLE words USING fts5 (v); INSERT INTO "par""ent" VALUES (1, 'a'); INSERT INTO child VALUES (1)`
const FAILED = 'SQLITE_CONSTRAINT'

it.each([
  // The migration, its code, whether it checks the old keys, and more of the schema.
  ['ALTER TABLE "par""ent" ADD note; ALTER TABLE main.child ADD COLUMN [references]', 'ok', false],
  ['CREATE INDEX a ON child (id); CREATE UNIQUE INDEX b ON "par""ent" (name); CREATE TABLE IF NOT EXISTS child (id)', 'ok', false],
  ['CREATE TABLE more (id REFERENCES "par""ent"); INSERT INTO more VALUES (1); INSERT INTO words VALUES (1)', 'ok', false],
  ['WITH a AS (SELECT id FROM child) INSERT INTO free SELECT id FROM a WHERE 1 ON CONFLICT DO UPDATE SET v = 2', 'ok', false],
  ['CREATE TABLE more (id REFERENCES "par""ent"); INSERT INTO more VALUES (2)', FAILED, false],
  ['CREATE TABLE more (name REFERENCES "par""ent" (name))', FAILED, false],
  ['DELETE FROM main . `PAR"ENT`', FAILED, true],
  ['WITH a AS (SELECT 2) REPLACE/**/INTO[child]SELECT * FROM a', FAILED, true],
  ["UPDATE OR IGNORE 'child' SET id = 2", FAILED, true],
  ['INSERT INTO fired VALUES (1)', FAILED, true],
  ['ALTER TABLE child ADD other DEFAULT 5 REFERENCES "par""ent"', FAILED, true],
  ['ALTER TABLE free RENAME TO "add"', 'ok', true],
  ['CREATE TABLE absent (id)', FAILED, true, 'CREATE TABLE lone (id REFERENCES absent)'],
  [
    'CREATE UNIQUE INDEX b ON "par""ent" (name)',
    FAILED,
    true,
    `CREATE TABLE lone AS SELECT 'b' AS name; ALTER TABLE lone ADD b DEFAULT 1 REFERENCES "par""ent" (name)`,
  ],
  [
    'DELETE FROM words',
    FAILED,
    true,
    'INSERT INTO words VALUES (1); CREATE TABLE lone (id REFERENCES words_content); INSERT INTO lone VALUES (1)',
  ],
])('checks the keys that a migration can reach: %s', { tags: ['slow'] }, (migration, code, checksAll, more = '') =>
  onMember(async (sql) => {
    await sql.executeMultiple(`${KEYS}; ${more}`)
    const statements = callsOf(StatementRunner, 'execute')
    expect(await codeOf(sql.migrate([migration]))).toBe(code)
    expect(statements.some(([text, [table]]) => text.includes('pragma_foreign_key_check') && table === 'child')).toBe(checksAll)
  }),
)
