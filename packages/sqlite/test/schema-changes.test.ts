// @module-tag slow
/** From level 7 on, a change of the schema keeps the triggers of other tables, and often the schema that SQLite has in memory. */
import { DatabaseSync } from 'node:sqlite'
import { expect, it, vi } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { sqliteMachine } from '../src/index.ts'
import { risen, seeded, started } from './level-6/files.ts'
import { temporary } from './support.ts'

const TENANTS = Array.from({ length: 40 }, (_, i) => `CREATE TABLE tenant${i} (id INTEGER PRIMARY KEY AUTOINCREMENT, v)`)
const FAILS = 'the command fails'
const SMALL_LIMIT = { maxBytes: 20_000, isFull: false }

/** Returns the rows or the error of each statement, with the counters that it has left. */
function applyEach(db, statements) {
  return statements.map((sql) => {
    if (sql === FAILS) throw new Error(FAILS)
    try {
      return JSON.stringify([db.prepare(sql).all(), db.prepare('SELECT changes(), last_insert_rowid()').get()])
    } catch (error) {
      db.exec('DELETE FROM log WHERE 0') // a refused DROP TABLE keeps `changes()` only below level 7
      return error.message
    }
  })
}

const start = (directory) => started(directory, sqliteMachine({ name: 'schemas', apply: applyEach, query: () => {} }))

async function withSchema(statements, level = 7) {
  const member = await risen(await start(temporary()))
  member.run(statements, { level })
  member.save()
  return member
}

/** Returns the statements with which Mosaik has changed its triggers or reloaded the schema, in a command and its checkpoint. */
function workOf(member, statements) {
  using exec = vi.spyOn(DatabaseSync.prototype, 'exec')
  expect(String(member.run(statements, { level: 7 }))).toMatch(/^\[\[/)
  member.hexDigest()
  member.save()
  const texts = exec.mock.calls.map(([sql]) => sql)
  return {
    tables: [...new Set(texts.flatMap((sql) => /TRIGGER .*?"_mosaik (?:[^"]|"")* (\w+)"(?!")/.exec(sql)?.[1] ?? []))],
    reloads: texts.filter((sql) => sql.includes('writable_schema = RESET')).length,
  }
}

it.each([
  ['CREATE TABLE "new" (v); INSERT INTO new VALUES (1)', ['new'], 0],
  ['CREATE TABLE copy AS SELECT * FROM tenant1', ['copy'], 0],
  ['PRAGMA foreign_keys = OFF; CREATE TABLE new (v); INSERT INTO new VALUES (1)', ['new'], 0],
  ['PRAGMA foreign_keys = OFF; CREATE TABLE child (v REFERENCES tenant1)', ['child'], 1],
  ['CREATE UNIQUE INDEX i ON tenant1 (v); CREATE VIEW w AS SELECT 1; DROP TABLE IF EXISTS missing', [], 0],
  ['CREATE TEMP TABLE ids (v); CREATE INDEX i ON ids (v); INSERT INTO ids VALUES (1); DROP TABLE ids', ['ids'], 0],
  ['CREATE TEMP TABLE ids AS SELECT id FROM tenant1', [], 0],
  ['DROP TABLE TENANT1', ['tenant1'], 1],
  // SQLite would parse each trigger, so they all go and return at once.
  ['ALTER TABLE tenant1 ADD w', [], 3],
])('%s concerns the tables %j', async (script, tables, reloads) => {
  expect(workOf(await withSchema(TENANTS), script.split('; '))).toEqual({ tables, reloads })
})

it.each([
  ['INSERT INTO tenant1 (v) VALUES (1)', [0, 0, 0, 0], 1],
  ['CREATE TEMP TABLE ids (v)', [0, 0, 1, 1], 5],
])('drops all triggers only if SQLite keeps parsing them for undone commands: %s', async (statement, expected, reloads) => {
  const member = await withSchema(TENANTS)
  member.run(['CREATE TABLE new (v)'], { level: 7 })
  using exec = vi.spyOn(DatabaseSync.prototype, 'exec')
  const drops = [1, 2, 3, 4].map(() => {
    member.run([statement, FAILS], { level: 7 })
    return exec.mock.calls.filter(([sql]) => sql.startsWith('DELETE FROM sqlite_temp_schema')).length
  })
  expect(drops).toEqual(expected)
  expect(exec.mock.calls.filter(([sql]) => sql.includes('RESET'))).toHaveLength(reloads)
})

it('stops reloading the schema when writes and undone trials alternate after a migration', async () => {
  const member = await withSchema(TENANTS)
  member.run(['ALTER TABLE tenant1 ADD w'], { level: 7 })
  const insert = 'INSERT INTO tenant1 (v) VALUES (1)'
  const alternate = () => {
    for (let round = 0; round < 4; round++) {
      member.run([insert, FAILS], { level: 7 })
      member.run([insert], { level: 7 })
    }
  }
  alternate()
  using exec = vi.spyOn(DatabaseSync.prototype, 'exec')
  alternate()
  expect(exec.mock.calls.filter(([sql]) => /RESET|TRIGGER/.test(sql))).toEqual([])
})

it.each([
  [['CREATE TABLE t (v)'], 'CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT)'],
  [['CREATE TABLE t (v)', 'INSERT INTO t VALUES (1)', 'ANALYZE'], 'CREATE INDEX i ON t (v)'],
  [["CREATE VIEW w AS SELECT * FROM json_each('[]')"], 'CREATE TABLE json_each (v)'],
])('after %j, reloads the schema for %s, which a restart would read differently', async (schema, statement) => {
  expect(workOf(await withSchema(schema), [statement]).reloads).toBe(1)
})

it('undoes a change of the schema although a later statement has reloaded it', async () => {
  const member = await withSchema(['CREATE TABLE log (v)'])
  member.run(['CREATE TABLE undone (v)', 'SELECT * FROM sqlite_temp_schema', 'SELECT * FROM undone', FAILS], { level: 7 })
  expect(member.run(['SELECT * FROM undone'], { level: 7 })).toEqual(['no such table: undone'])
})

function statementsOf(draw) {
  const pick = (...choices) => choices[draw(choices.length)]
  const table = pick(`t${draw(4)}`, `t${draw(4)}`, `tenant${draw(2)}`)
  const other = `t${draw(4)}`
  const value = pick(1, 2, 3, 'zeroblob(9000)')
  const key = pick('PRIMARY KEY', 'PRIMARY KEY AUTOINCREMENT', 'UNIQUE')
  const log = (name) => `BEGIN INSERT INTO log VALUES ('${name}'); END`
  const trigger = `g${draw(6)}`
  return pick(
    [`CREATE TABLE ${table} (id INTEGER ${key}, v ${pick('', `REFERENCES ${other} ON DELETE CASCADE`)})`],
    [`CREATE TABLE ${table} (id INTEGER ${key}, v)`, `INSERT INTO ${table} (v) VALUES (1), (1), (2)`, `UPDATE ${table} SET v = ${value}`],
    [`INSERT INTO ${table} (v) VALUES (${value}), (${value}), (${value})`],
    [`INSERT INTO ${table} (id) VALUES (${pick(1, 2n ** 63n - 1n)}) ON CONFLICT DO UPDATE SET v = zeroblob(30000)`],
    [pick(`UPDATE ${table} SET v = ${value}`, `DELETE FROM ${table}`, `UPDATE ${table} SET id = ${2n ** 63n - 1n}`)],
    [pick(`DROP TABLE ${table}`, `DROP INDEX i${draw(3)}`, `DROP TRIGGER ${trigger}`, `DROP TRIGGER "_mosaik AFTER INSERT ${table}"`)],
    [pick(`ALTER TABLE ${table} RENAME TO ${other}`, `ALTER TABLE ${table} ADD w`, `ALTER TABLE ${table} DROP w`)],
    [pick(`CREATE INDEX i${draw(3)} ON ${table} (v)`, 'ANALYZE'), `EXPLAIN QUERY PLAN SELECT * FROM ${table} WHERE v = 1`],
    [`CREATE ${pick('TRIGGER ', 'TEMP TRIGGER ', 'TRIGGER temp.')}${trigger} AFTER INSERT ON ${table} ${log(trigger)}`],
    [`CREATE TEMP TABLE ${other} (id INTEGER PRIMARY KEY, v)`, `INSERT INTO ${other} (v) VALUES (1)`],
    ['CREATE TEMP VIEW w AS SELECT 1', "SELECT count(*) FROM sqlite_temp_schema WHERE name LIKE '%INSERT%'"],
    [pick('SAVEPOINT s', 'SAVEPOINT s', 'ROLLBACK TO s', 'PRAGMA foreign_keys = OFF')],
    ["SELECT name FROM pragma_table_list WHERE schema = 'main'", 'DELETE FROM log RETURNING *'],
  )
}

const commandOf = (draw) => Array.from({ length: 1 + draw(6) }, () => statementsOf(draw)).flat()
const outcomeOf = (reply) => (Error.isError(reply) ? reply.message : reply)

it.each(Array.from({ length: sized(2, 40) }, (_, i) => i + 1))(
  'with seed %d, outcomes depend neither on restarts nor on undone commands, and are those of level 6',
  async (seed) => {
    const draw = seeded(seed)
    const local = seeded(seed + 1e6)
    const schema = ['CREATE TABLE log (v)', ...TENANTS.map((sql) => (seed % 2 === 0 ? sql : sql.replace('AUTOINCREMENT', '')))]
    const older = await withSchema(schema, 6)
    const steady = await withSchema(schema)
    let restless = await withSchema(schema)
    for (let round = 0; round < 20; round++) {
      for (let left = draw(5); left >= 0; left--) {
        const command = commandOf(draw)
        if (local(3) === 0) restless.run([...commandOf(local), FAILS], { level: 7 })
        const expected = outcomeOf(older.run(command, { level: 6, shortage: SMALL_LIMIT }))
        for (const member of [steady, restless])
          expect(outcomeOf(member.run(command, { level: 7, shortage: SMALL_LIMIT })), command.join('; ')).toEqual(expected)
      }
      for (const member of [older, steady, restless]) member.save()
      expect([steady.hexDigest(), restless.hexDigest()]).toEqual([older.hexDigest(), older.hexDigest()])
      if (local(2) === 0) continue
      await restless.close()
      restless = await start(restless.directory)
    }
  },
)
