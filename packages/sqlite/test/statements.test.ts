import { describe, expect, it } from 'vitest'
import { sqliteMachine } from '../src/index.ts'
import { EVERYTHING, opened, sqlMachine, temporary } from './support.ts'

describe('a failed command is undone, and no other', () => {
  const REMEDY = /put the value into the command/
  const SCHEMA = `PRAGMA foreign_keys = ON;
    CREATE TABLE t (v UNIQUE);
    CREATE TABLE child (v REFERENCES t (v));
    CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT);
    CREATE TABLE defaults (a DEFAULT CURRENT_TIMESTAMP, b DEFAULT (random()), c DEFAULT (unixepoch()));
    CREATE TABLE strict (v NOT NULL ON CONFLICT ROLLBACK);
    CREATE TRIGGER veto BEFORE INSERT ON strict WHEN new.v = 0 BEGIN SELECT RAISE(ROLLBACK, 'vetoed'); END`
  const each = (list, pattern, form = (sql) => sql) => list.split('; ').map((sql) => [form(sql), pattern])
  it.each([
    ...each('COMMIT; END; ROLLBACK; BEGIN', /atomic already/),
    ["ATTACH ':memory:' AS other", /ATTACH is refused/],
    ['VACUUM', /cannot VACUUM/],
    ...each(
      'synchronous = OFF; journal_mode = OFF; wal_checkpoint; wal_autocheckpoint = 1; LOCKING_MODE = EXCLUSIVE',
      /remove the pragma/,
      (sql) => `PRAGMA ${sql}`,
    ),
    ...each('writable_schema = 1; defer_foreign_keys = 1; foreign_keys = OFF; page_count', /remove the pragma/, (sql) => `PRAGMA ${sql}`),
    ...each('CREATE TEMP TABLE x (v); CREATE TABLE temp.x (v); CREATE TEMP VIEW x AS SELECT 1', /TEMP is refused/),
    ['CREATE TEMP TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; END', /TEMP is refused/],
    ...each('DELETE FROM _mosaik; DROP TABLE _mosaik; ALTER TABLE _mosaik ADD x; RELEASE _MOSAIK', /belong to Mosaik/),
    ['CREATE TABLE x (v REFERENCES t (v) DEFERRABLE INITIALLY DEFERRED)', /INITIALLY DEFERRED is refused/],
    ...each('INSERT INTO t VALUES (1); INSERT OR ROLLBACK INTO t VALUES (1); update or /* ! */ rollback t SET v = 1', /UNIQUE/),
    ['INSERT INTO strict VALUES (NULL)', /NOT NULL/],
    ['INSERT INTO strict VALUES (0)', /vetoed/],
    ['INSERT INTO child VALUES (9)', /FOREIGN KEY/],
    ['INSERT INTO counted VALUES (9223372036854775807), (NULL)', /last id/],
    ['ALTER TABLE t RENAME v TO w; SAVEPOINT mine; INSERT INTO t VALUES (1)', /UNIQUE/],
    ...each(
      'random(); randomblob(4); CURRENT_TIME; CURRENT_DATE; sqlite_version(); * FROM dbstat; * FROM _mosaik',
      REMEDY,
      (sql) => `SELECT ${sql}`,
    ),
    ...each(
      "date(); time('NOW'); strftime('%s'); unixepoch('subsec'); julianday(0, 'utc'); timediff(0, 'now')",
      REMEDY,
      (sql) => `SELECT ${sql}`,
    ),
    ...each('a, b; a, c; b, c', REMEDY, (given) => `INSERT INTO defaults (${given}) VALUES (1, 1)`),
    ['SELECT total_changes()', /use changes/],
    [(db) => db.prepare('SELECT datetime(?)').get('now'), REMEDY],
    [(db) => db.prepare('SELECT datetime(0, ?)').get('localtime'), REMEDY],
    [(db) => db.prepare('SELECT 1; SELECT 2').run(), /exactly one statement/],
    [async (db) => db.exec(await Promise.resolve('DELETE FROM t')), /must be synchronous/],
    [() => JSON.parse('{'), /JSON/],
  ])('%s', { tags: ['slow'] }, (work, message) => {
    const machine = opened(SCHEMA)
    machine.run('INSERT INTO t VALUES (1)')
    const before = machine.digest()
    const command = (db) => (db.exec('INSERT INTO t VALUES (2)'), typeof work === 'string' ? db.exec(work) : work(db))
    const error = machine.apply(command, { isBelowLevel: true })
    expect(error?.message).toMatch(message)
    expect(machine.digest()).toEqual(before)
    machine.run('INSERT INTO t VALUES (3)')
    expect(machine.digest()).not.toEqual(before)
    machine.save()
    expect(machine.query('SELECT v FROM t')).toEqual([1, 3])
  })
})

it('refuses a write in query, also one that apply has compiled', () => {
  const machine = opened()
  const writes = ['/**/ INSERT INTO t VALUES (1) RETURNING v', 'WITH x AS (SELECT 1) REPLACE INTO t SELECT * FROM x', 'DELETE FROM t']
  for (const sql of [...writes, 'PRAGMA user_version = 1', 'SAVEPOINT x', 'ANALYZE', 'DROP TABLE t']) {
    expect(machine.run((db) => void db.prepare(sql).all())).toBeUndefined()
    expect(() => machine.query(sql)).toThrow('a write in query is refused')
  }
  expect(() => machine.query('COMMIT')).toThrow('COMMIT is refused')
})

it('allows dates that are given, keywords in strings, and the clock in query', () => {
  const machine = opened('CREATE TABLE t (v); CREATE INDEX by_day ON t (date(v))')
  machine.run("INSERT INTO t VALUES (datetime(0, 'unixepoch', '+1 day')), (typeof(unixepoch('2020-01-01'))), ('INSERT OR ROLLBACK;')")
  expect(machine.query('SELECT v FROM t')).toEqual(['1970-01-02 00:00:00', 'integer', 'INSERT OR ROLLBACK;'])
  expect(machine.query("SELECT date('now') > '2020', typeof(random()), length(CURRENT_DATE)")).toEqual([1, 'integer', 10])
})

it('a kept statement works only within calls, and an unfinished iterator ends with its call', () => {
  const machine = opened()
  const insert = machine.run((db) => db.prepare('INSERT INTO t VALUES (?), (?) RETURNING v'))
  expect(() => insert.run(1, 2)).toThrow('using db outside')
  machine.restart()
  expect(machine.run(() => insert.iterate(1, 2).next().value)).toEqual({ v: 1 })
  const rows = (db) => db.prepare('SELECT v FROM t').iterate()
  expect(machine.query((db) => [...rows(db).flatMap(() => rows(db))])).toHaveLength(4)
  expect(() => [...machine.query(rows)]).toThrow('using db outside')
  machine.query((db) => rows(db).next())
  expect(machine.run('DROP TABLE t')).toBeUndefined()
})

it.each(['CASCADE', 'SET NULL'])('rebuilding a table loses no rows to ON DELETE %s', (action) => {
  const machine = opened(`CREATE TABLE parent (id PRIMARY KEY); CREATE TABLE child (id REFERENCES Parent ON DELETE ${action});
    INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1)`)
  const copy = (table, columns) => `CREATE TABLE new_${table} (${columns}); INSERT INTO new_${table} SELECT * FROM ${table};`
  const swap = (table) => `DROP TABLE ${table}; ALTER TABLE new_${table} RENAME TO ${table};`
  const parent = copy('parent', 'id PRIMARY KEY NOT NULL')
  expect(machine.run(parent + swap('parent')).message).toContain('would change the rows of child')
  expect(
    machine.run(parent + copy('child', `id REFERENCES new_parent ON DELETE ${action}`) + swap('child') + swap('parent')),
  ).toBeUndefined()
  expect(machine.query('SELECT id FROM child JOIN parent USING (id)')).toEqual([1])
})

it('a command cannot tell whether its member has restarted', () => {
  for (const restarts of [false, true]) {
    const machine = opened()
    machine.run('INSERT INTO t VALUES (1), (2)')
    machine.save()
    if (restarts) machine.restart()
    expect(machine.run((db) => db.prepare('SELECT last_insert_rowid() AS id, changes() AS n').get())).toEqual({ id: 0, n: 0 })
    const undoing = (db) => Array.from(db.prepare('SELECT v FROM t').iterate(), ({ v }) => (db.exec('SAVEPOINT s; ROLLBACK TO s'), v))
    expect(machine.run(undoing)).toEqual([1, 2])
  }
})

it('a rowid may have 64 bits', () => {
  const machine = opened()
  expect(machine.run('INSERT INTO t (rowid) VALUES (1 << 61)')).toBeUndefined()
  expect(machine.run((db) => db.prepare('INSERT INTO t VALUES (1)').run())).toEqual({ changes: 1, lastInsertRowid: 2n ** 61n + 1n })
  machine.save()
})

it('binds booleans and undefined on every runtime', () => {
  const select = (db) => db.prepare('SELECT :a, ?, ?', { returnArrays: true }).get({ a: undefined }, true, undefined)
  expect(opened().run(select)).toEqual([null, 1, null])
})

describe('the digest', () => {
  const digestOf = (...commands) => {
    const machine = opened(EVERYTHING)
    for (const work of commands) expect(machine.run(work)).not.toBeInstanceOf(Error)
    return Buffer.from(machine.digest()).toString('hex')
  }

  it.each([
    ['', 'INSERT INTO plain VALUES (?)'],
    ['', 'UPDATE pairs SET data = ?'],
    ['', 'INSERT INTO search VALUES (?)'],
    ['ALTER TABLE plain ADD w; ALTER TABLE plain DROP v; ALTER TABLE plain RENAME TO "a ""b"', 'UPDATE "a ""b" SET w = ?'],
    ['SAVEPOINT s; DROP TABLE plain; DELETE FROM pairs; ROLLBACK TO s', 'INSERT INTO plain VALUES (?)'],
    [`CREATE TABLE wide (${Array.from({ length: 1200 }, (_, i) => `c${i}`).join()})`, 'INSERT INTO wide (c1199) VALUES (?)'],
  ])('sees a value that differs, case %#', (first, sql) => {
    const [a, b, c] = [0.25, 0.25, 0.75].map((value) => digestOf((db) => (db.exec(first), db.prepare(sql).run(value))))
    expect([a === b, a === c]).toEqual([true, false])
  })

  it('sees the schema, deletions, types and swapped values', () => {
    const rows = ["('a', 1, 1), ('a', 2, 2)", "('a', 1, 2), ('a', 2, 1)", "('a', 1, '1'), ('a', 2, 2)"]
    const commands = [
      '',
      'CREATE INDEX i ON plain (v)',
      'PRAGMA user_version = 8',
      'DELETE FROM plain',
      ...rows.map((row) => `INSERT INTO pairs VALUES ${row}`),
    ]
    expect(new Set(commands.map((sql) => digestOf(sql))).size).toBe(commands.length)
  })

  it('ignores how the rows came about', () => {
    expect(digestOf('CREATE TABLE t (v)', 'INSERT INTO t VALUES (1), (2)')).toBe(
      digestOf('CREATE TABLE t (\n  v -- value\n); INSERT INTO t VALUES (2), (7)', 'UPDATE t SET v = 1 WHERE v = 7'),
    )
  })

  // Members compare it across releases of Mosaik and of Node, so it is a format.
  it('is the same on every runtime', () => {
    expect(digestOf('ALTER TABLE plain RENAME TO other; ALTER TABLE other ADD w REAL DEFAULT 1; UPDATE other SET v = 0.1 + 0.2')).toBe(
      '69d4e603a89ae2e6f5f927565f1816a9017ced15abba1b372625fb874d4c1b49',
    )
  })
})

it('names a wrong option, a failing setup, and a machine that two members share', () => {
  const valid = { name: 'a', apply() {}, query() {} }
  expect(() => sqliteMachine({ ...valid, query: undefined })).toThrow('lacks query()')
  expect(() => sqliteMachine({ ...valid, migrations: ['DROP TABLE t'] })).toThrow('migrations[0]')
  expect(() => sqliteMachine({ ...valid, rulesVersion: 2 })).toThrow('rulesVersion')
  const broken = sqlMachine('CREATE TABEL t')
  for (const _ of [1, 2]) expect(() => broken.recover(temporary())).toThrow(/setup of the machine "test" failed: .*TABEL/)
  expect(() => opened().recover(temporary())).toThrow('once for each member')
})

it.each(['SELECT json(?) AS v', 'INSERT INTO t VALUES (json(?)) RETURNING v'])('%s works again after it has failed', (sql) => {
  const machine = opened('CREATE TABLE t (v)')
  for (const method of ['all', 'iterate']) {
    const run = (text) => machine.run((db) => [...db.prepare(sql)[method](text)])
    expect(run('{')).toBeInstanceOf(Error)
    expect(run('1')).toEqual([{ v: '1' }])
  }
})

it.each(['BEGIN', 'COMMIT'])('an iterator that is open at %s reads all its rows, also beside a deferred key', (step) => {
  const machine = opened(`CREATE TABLE t (v PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3);
    CREATE TABLE copies (v REFERENCES t DEFERRABLE INITIALLY DEFERRED)`)
  const reply = machine.run((db) => {
    db.exec(step === 'COMMIT' ? 'BEGIN' : 'SELECT 1')
    const rows = db.prepare('SELECT v, (SELECT count(*) FROM copies) AS copies FROM t UNION ALL SELECT count(*), 0 FROM t').iterate()
    const first = rows.next().value
    db.exec(step)
    const all = [first, ...rows]
    db.exec('COMMIT')
    return all.map(({ v }) => v)
  })
  expect(reply).toEqual([1, 2, 3, 3])
})

describe('a virtual table that is gone does not fail the next checkpoint', () => {
  const FAILS = 'DELETE FROM absent'
  const FILL = "INSERT INTO s VALUES ('red hat'); SAVEPOINT flush; RELEASE flush;"

  it.each(['fts3', 'fts4', 'fts5'])('after a migration with %s has failed twice', (module) => {
    const machine = opened()
    for (const _ of [1, 2])
      expect(
        machine.run(`CREATE VIRTUAL TABLE IF NOT EXISTS s USING ${module} (v); INSERT INTO s VALUES ('red'); ${FAILS}`).message,
      ).toMatch('absent')
    machine.save()
    expect(machine.query("SELECT count(*) FROM sqlite_schema WHERE name GLOB 's*' AND name NOT GLOB 'sqlite*'")).toEqual([0])
  })

  it.each(['fts3', 'fts4'])('after a failed migration that has set automerge of %s', (module) => {
    const machine = opened()
    const migration = `CREATE VIRTUAL TABLE s USING ${module} (v); INSERT INTO s (s) VALUES ('automerge=4'); ${FILL.repeat(9)} ${FAILS}`
    expect(machine.run(migration).message).toMatch('absent')
    machine.save(2)
    expect(machine.restart()).toBe(2)
  })

  it('after it was optimized, and then dropped', () => {
    const machine = opened(`CREATE VIRTUAL TABLE s USING fts4 (v); ${FILL.repeat(2)}`)
    machine.save()
    machine.restart()
    for (const sql of ["INSERT INTO s (s) VALUES ('optimize')", 'ANALYZE', 'DROP TABLE s']) expect(machine.run(sql)).toBeUndefined()
    machine.save(2)
    expect(machine.restart()).toBe(2)
  })
})
