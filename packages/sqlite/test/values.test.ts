/** Values with which members could differ or fail. */
import { DatabaseSync } from 'node:sqlite'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { manyRows, opened, temporary } from './support.ts'

const LAST = '9223372036854775807'
const TIME = { now: Date.UTC(2031, 1, 3, 4, 5, 6, 789), seed: 'a seed' }
const OLD = { isBelowLevel: true }
const select = (sql) => (db) => db.prepare(`SELECT ${sql}`, { returnArrays: true, readBigInts: true }).get()

function catching(sql) {
  return (db) => {
    try {
      return db.exec(sql)
    } catch {
      return 'caught'
    }
  }
}

/** Opens a machine that has the triggers of level 6. */
function risen(schema) {
  const machine = opened(schema)
  machine.levelHooks.onLevel({ level: 6 }, 5)
  return machine
}

describe('the last id', () => {
  const SCHEMA = `CREATE TABLE t (v); CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT, v UNIQUE);
    CREATE VIRTUAL TABLE search USING fts5 (v); CREATE VIRTUAL TABLE boxes USING rtree (id, low, high);
    CREATE TABLE pairs (id INTEGER PRIMARY KEY) WITHOUT ROWID; INSERT INTO t VALUES (1); INSERT INTO counted VALUES (1, 1)`
  it.each([
    `INSERT INTO t (rowid) VALUES ('${LAST}')`,
    `INSERT INTO t (rowid) VALUES (${LAST} - 1), (NULL), (NULL)`,
    `UPDATE t SET rowid = ${LAST}`,
    `INSERT OR IGNORE INTO counted VALUES (${LAST}, 1), (NULL, 2)`,
    `INSERT INTO counted VALUES (${LAST}, 2), (NULL, 3)`,
    `UPDATE counted SET oid = ${LAST}`,
    `CREATE TABLE keyed (id INTEGER PRIMARY KEY); INSERT INTO keyed VALUES (1); UPDATE keyed SET id = ${LAST}`,
    `UPDATE sqlite_sequence SET seq = 1e30; INSERT INTO counted (v) VALUES (2)`,
    `CREATE TEMP TABLE x (v); INSERT INTO x (rowid) VALUES (${LAST})`,
    `INSERT INTO boxes VALUES (${LAST}, 1, 2)`,
    catching(`INSERT INTO search (rowid, v) VALUES (${LAST}, 'a'), (NULL, 'b')`),
  ])('is refused: %s', (work) => {
    for (const machine of [opened(SCHEMA), risen(SCHEMA)]) {
      expect(machine.run(work).message).toContain('last id')
      expect(
        machine.run(`INSERT INTO counted (v) VALUES (3); INSERT INTO search VALUES (''); INSERT INTO pairs VALUES (${LAST})`),
      ).toBeUndefined()
    }
  })

  const KEYED = 'TABLE k (id INTEGER PRIMARY KEY, u UNIQUE)'
  const COUNTED = 'TABLE k (id INTEGER PRIMARY KEY AUTOINCREMENT, u UNIQUE)'
  const REFILL = `INSERT INTO k (u) VALUES ('new'); DELETE FROM k WHERE id = ${LAST}`
  const CHILD = `CREATE TABLE child (id REFERENCES k ON UPDATE CASCADE); INSERT INTO child VALUES (1);
    CREATE TRIGGER refill AFTER UPDATE ON child BEGIN ${REFILL}; SELECT RAISE(FAIL, 'stop'); END`
  const REPLACE = `REPLACE INTO k (id, u) VALUES (${LAST}, 'a'), (NULL, 'a')`
  const MOVE = `UPDATE k SET id = ${LAST}`
  describe.each([KEYED, COUNTED])('that exists only within a statement on %s', (table) => {
    it.each([
      ['', REPLACE],
      ['', `REPLACE INTO k VALUES (${LAST} - 1, 'a'), (NULL, 'b'), (NULL, 'b')`],
      ['', `INSERT INTO k VALUES (${LAST}, 'a'), (NULL, 'b'), (5, 'a') ON CONFLICT (u) DO UPDATE SET id = 5`],
      ['', `INSERT INTO k VALUES (${LAST}, 'old'), (NULL, 'b'), (5, 'old') ON CONFLICT (u) DO UPDATE SET id = excluded.id`],
      [`CREATE TRIGGER refill AFTER INSERT ON k BEGIN ${REFILL}; END`, `INSERT INTO k VALUES (${LAST}, 'a')`],
      [`CREATE TRIGGER refill AFTER UPDATE ON k BEGIN ${REFILL}; END`, MOVE],
      [`CREATE TRIGGER refill AFTER UPDATE ON k BEGIN ${REFILL}; END`, `UPDATE k SET OID = ${LAST}`],
      [CHILD, MOVE],
    ])('is refused: %s %s', (schema, sql) => {
      const machine = risen(`CREATE ${table}; INSERT INTO k VALUES (1, 'old'); ${schema}`)
      expect(machine.run(sql)?.message).toContain('last id')
      machine.run(catching(sql))
      expect(machine.run(select("group_concat(id || ' ' || u) FROM k"))).toEqual(['1 old'])
    })
  })

  it.each([
    `CREATE TABLE k (id INTEGER PRIMARY KEY, u UNIQUE, rowid, oid, _rowid_); ${REPLACE}`,
    `CREATE TABLE k (id TEXT PRIMARY KEY, u UNIQUE, _rowid_ AS (1)); REPLACE INTO k (rowid, u) VALUES (${LAST}, 'a'), (NULL, 'a')`,
    `CREATE TEMP ${KEYED}; ${REPLACE}`,
    `CREATE TEMP ${KEYED}; INSERT INTO k VALUES (1, 1); ALTER TABLE k ADD w; ${REPLACE}`,
    `CREATE TEMP ${KEYED}; SAVEPOINT s; REPLACE INTO k VALUES (1, 1); ROLLBACK TO s; ${REPLACE}`,
  ])('is refused in other tables too: %s', (sql) => {
    const machine = risen(SCHEMA)
    expect(machine.run(sql)?.message).toContain('last id')
    expect(machine.run(`CREATE TEMP ${KEYED}; INSERT INTO k VALUES (${LAST} - 1, 1); DROP TABLE k`)).toBeUndefined()
  })

  it('is guarded in a temporary table without ending a read', () => {
    const copy = (db) => {
      db.exec('CREATE TEMP TABLE x (v)')
      for (const { v } of db.prepare('SELECT v FROM t UNION ALL SELECT v FROM counted').iterate())
        db.prepare('INSERT INTO x VALUES (?)').run(v)
      return select('count(*) FROM x')(db)
    }
    expect(risen(SCHEMA).run(copy)).toEqual([2n])
  })

  it('that a table has already is not replaced by a random one', () => {
    const machine = risen(`CREATE ${KEYED}`)
    expect(machine.apply(`INSERT INTO k VALUES (${LAST}, 'a')`, OLD)).toBeUndefined()
    expect(machine.run("REPLACE INTO k VALUES (NULL, 'a')")?.message).toContain('last id')
    expect(machine.run("UPDATE k SET id = id, u = 'b'; DELETE FROM k; INSERT INTO k VALUES (NULL, 'a')")).toBeUndefined()
  })

  it('is accepted below the level, and from then on no id is picked at random', () => {
    const machine = opened(SCHEMA)
    expect(machine.apply(`INSERT INTO t (rowid) VALUES (${LAST})`, OLD)).toBeUndefined()
    expect(machine.run('INSERT INTO t VALUES (2)').message).toContain('last id')
    expect(machine.apply('INSERT INTO t (rowid) VALUES (7)', { level: 5 })).toBeUndefined()
    expect(machine.run('INSERT INTO t (rowid) VALUES (8)').message).toContain('last id')
    expect(machine.run(`UPDATE t SET v = 0; UPDATE t SET rowid = 9 WHERE rowid = ${LAST}; INSERT INTO t VALUES (2)`)).toBeUndefined()
  })
})

it.each([
  ["INSERT INTO sqlite_stat1 VALUES ('t', 'a', '2000 1'), ('t', 'b', '2000 2000')", 'a'],
  ["INSERT INTO sqlite_stat1 VALUES ('t', 'a', '2000 1'), ('t', 'b', '2000 2000'); SELECT fails FROM t", 'b'],
  ["INSERT INTO sqlite_stat1 VALUES ('t', 'a', '2000 1'), ('t', 'b', '2000 2000'); DROP TABLE sqlite_stat1", 'b'],
])('a restart changes no plan after %s', (sql, index) => {
  const machine = opened('CREATE TABLE t (a, b); CREATE INDEX a ON t (a); CREATE INDEX b ON t (b); ANALYZE sqlite_schema')
  const plan = () => machine.query('EXPLAIN QUERY PLAN SELECT * FROM t WHERE a = 1 AND b = 1').at(-1)
  machine.save()
  machine.run(sql)
  expect(plan()).toContain(`INDEX ${index}`)
  machine.save()
  machine.restart()
  expect(plan()).toContain(`INDEX ${index}`)
})

it.each([[new Date(0)], [[]], [new Map()], [{}], [() => {}]])('%o is refused as a parameter in any place', (value) => {
  const machine = opened()
  for (const values of [
    [value, 1],
    [1, value],
  ]) {
    const work = (db) => db.prepare('SELECT ?, ?').get(...values)
    expect(machine.run(work).message).toContain('cannot be bound')
    expect(() => machine.query(work)).toThrow('cannot be bound')
  }
})

it.each([
  ['a Date', (db) => db.prepare('SELECT ?').run(new Date(0))],
  // oxlint-disable-next-line no-thenable -- it stands for an ORM's query
  ['a thenable', () => ({ then() {} })],
  ['a reply of 30 MB', () => [{ text: 'x'.repeat(30e6) }]],
  ['an error in the second row', (db) => db.exec("SELECT json(column1) FROM (VALUES ('1'), ('{'))")],
])('%s undoes a command, but not below the level', (_, work) => {
  const machine = opened()
  const command = (db) => (db.exec('INSERT INTO t VALUES (1)'), work(db))
  expect(machine.run(command)).toBeInstanceOf(Error)
  expect(machine.apply(command, OLD)).not.toBeInstanceOf(Error)
})

it('a reply may have 20 MB, and endless rows are refused while they are read', { tags: ['slow'] }, () => {
  const machine = opened()
  const endless = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT zeroblob(1e6) FROM n'
  expect(machine.run((db) => db.prepare(`${endless} LIMIT 20`).all())).toHaveLength(20)
  expect(machine.run((db) => db.prepare(endless).all().length).code).toBe('ERR_TOO_LARGE')
})

it('a parameter named :update makes no write', () => {
  expect(opened().query((db) => db.prepare('WITH x AS (SELECT :update AS v) SELECT v FROM x').get({ update: 1 }))).toEqual({ v: 1 })
})

it('an undone change of the schema ends no later iterator', { tags: ['slow'] }, () => {
  const machine = opened('CREATE TABLE t (v); INSERT INTO t VALUES (1), (2)')
  machine.save()
  machine.run('ALTER TABLE t ADD w; SELECT fails')
  const undoing = (db) => Array.from(db.prepare('SELECT v FROM t').iterate(), ({ v }) => (db.exec('SAVEPOINT s; ROLLBACK TO s'), v))
  expect(machine.run(undoing)).toEqual([1, 2])
})

it('temporary files go beside the database, unless the application has chosen a place', () => {
  using own = new DatabaseSync(':memory:')
  const place = () => own.prepare('PRAGMA temp_store_directory').get()?.temp_store_directory
  const machine = opened()
  expect(place()).toMatch(/mosaik-/)
  const chosen = temporary()
  own.exec(`PRAGMA temp_store_directory = '${chosen}'`)
  machine.restart()
  expect(place()).toBe(chosen)
  own.exec("PRAGMA temp_store_directory = ''")
})

it('checkpoints give the space of deleted rows back', { tags: ['slow'] }, () => {
  const machine = opened('CREATE TABLE t (v)')
  for (const sql of [manyRows(2_000), 'DELETE FROM t']) {
    machine.run(sql)
    machine.save()
  }
  expect(machine.query('PRAGMA page_count')[0]).toBeLessThan(10)
})

describe('time and random values', () => {
  it('come from the context, also in defaults', () => {
    const machine = opened(
      "CREATE TABLE t (a DEFAULT CURRENT_TIMESTAMP, b DEFAULT (unixepoch('subsec')), c DEFAULT (date('now', '+1 day')))",
    )
    machine.apply('INSERT INTO t DEFAULT VALUES', TIME)
    expect(machine.query('SELECT * FROM t')).toEqual(['2031-02-03 04:05:06', TIME.now / 1_000, '2031-02-04'])
    const forms =
      "strftime('%f'), time(CAST('NOW' AS BLOB)), date(x'6e6f7700ff'), timediff('2031-02-03', 'subsec'), datetime('now', 'auto')"
    expect(machine.apply(select(forms), TIME)).toEqual([
      '06.789',
      '04:05:06',
      '2031-02-03',
      '-0000-00-00 04:05:06.789',
      '2031-02-03 04:05:06',
    ])
    for (const zone of ['localtime', 'utc']) expect(machine.apply(select(`date('now', '${zone}')`), TIME).code).toBe('ERR_UNSUPPORTED')
  })

  it('follow the time of each command, also if the next one makes the same call', () => {
    const machine = opened()
    const times = [TIME.now, TIME.now, TIME.now + 1, TIME.now]
    expect(times.flatMap((now) => machine.apply(select("unixepoch('subsec')"), { ...TIME, now }))).toEqual(times.map((now) => now / 1_000))
  })

  it('are not blamed for the time zone, except at a level whose commands may have stored that text', () => {
    const refusal = (level) => opened().apply(select("date('now', 'localtime')"), { ...TIME, level }).message
    expect(refusal(4)).toMatch(/^date\(\) with the time zone is refused/)
    expect(refusal(3)).toMatch(/^date\(\) with the current time or the time zone is refused/)
  })

  it("differ for each draw, and the user's seed does not give them", () => {
    const draw = (db, { seed }) => [seed, ...[1, 2].flatMap(() => select('random(), hex(randomblob(8))')(db))]
    const drawn = opened().apply(draw, TIME)
    expect(opened().apply(draw, TIME)).toEqual(drawn)
    expect(new Set([...drawn, ...opened().apply(draw, { ...TIME, seed: drawn[0] })]).size).toBe(10)
  })

  it.each(['(v); CREATE INDEX i ON t (date(v))', '(v CHECK (date(v)))', '(v, w AS (date(v)) STORED)'])("keep 'now' out of t %s", (rest) => {
    const machine = opened(`CREATE TABLE t ${rest}`)
    expect(machine.apply("INSERT INTO t VALUES ('now')", TIME).message).toContain('for an index, a CHECK')
    expect(machine.apply('INSERT INTO t VALUES (CURRENT_TIMESTAMP)', TIME)).toBeUndefined()
  })

  it("give a query one 'now'", () => {
    const machine = opened("CREATE TABLE t (v DEFAULT (julianday('now')))")
    const rows = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000)'
    expect(machine.query(`${rows} SELECT count(DISTINCT julianday(iif(i, 'now', 0))) FROM n`)).toEqual([1])
  })

  it("give SQLite's results for times in ISO form", { tags: ['slow'] }, async () => {
    const machine = opened()
    using plain = new DatabaseSync(':memory:')
    const times = fc.stringMatching(
      /^(2024|2023|0000|9999)-[01][0-4]-[0-3][0189]([ T][0-2][034]:[056][09](:[056][09](\.9{1,4})?)?(Z|\+01:00)?)?$/,
    )
    const check = (time) => {
      const work = (db) => db.prepare("SELECT date(:t), time(:t), datetime(:t), strftime('%d.%m.%Y %H%M%S', :t)").get({ t: time })
      expect(machine.run(work)).toEqual(work(plain))
    }
    await fc.assert(fc.property(times, check), { numRuns: 2_000 })
  })
})

it.each([
  'BEGIN; COMMIT',
  'PRAGMA foreign_keys = OFF',
  'PRAGMA defer_foreign_keys = 1',
  'CREATE TEMP TABLE x (v)',
  'SELECT random()',
  'SELECT date()',
])('below the level, the refusal of %s says how to get the new behaviour', (sql) => {
  const machine = opened()
  expect(machine.apply(sql, TIME)).toBeUndefined()
  expect(machine.apply(sql, OLD).message).toContain('call group.upgrade()')
})

it.each([
  "ATTACH ':memory:' AS other",
  'ROLLBACK',
  'PRAGMA writable_schema = 1',
  'PRAGMA locking_mode = EXCLUSIVE',
  'DELETE FROM _mosaik_tally',
  'RELEASE _mosaik',
  'SELECT sqlite_version()',
  'SELECT _mosaik_bytes()',
  'CREATE TABLE x (v CHECK(1/*_mosaik key 29*/))',
  catching('CREATE TEMP TABLE x (id INTEGER PRIMARY KEY AUTOINCREMENT)'),
  catching('CREATE TEMP TABLE x (id PRIMARY KEY, up REFERENCES x)'),
  catching('CREATE VIRTUAL TABLE temp.x USING fts5 (v)'),
])('%s stays refused at any level', (work) => {
  expect(opened().apply(work, TIME).code).toBe('ERR_UNSUPPORTED')
})

it('the digest of a large statement equals that of many small ones', { tags: ['slow'] }, () => {
  const [whole, parts] = [1, 20].map((count) => {
    const machine = opened('CREATE TABLE t (v, a, b, c, d, e, f)')
    const rows = `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${20 / count})`
    for (let i = 0; i < count; i++) machine.run(`${rows} INSERT INTO t (v, a, f) SELECT zeroblob(1e6), 'ü', 0.5 FROM n`)
    for (let i = 0; i < count; i++) machine.run(`UPDATE t SET f = rowid WHERE rowid % ${count} = ${i}`)
    return machine.digest()
  })
  expect(whole).toEqual(parts)
})

it.each([
  ['DELETE FROM t WHERE rowid < 20; INSERT INTO t VALUES (1)', undefined],
  ["UPDATE t SET v = replace(v, ' ', '-') WHERE rowid < 20", undefined],
  ['DELETE FROM search; DROP TABLE t', undefined],
  [catching('INSERT INTO t VALUES (NULL)'), 'ERR_FULL'],
  ["UPDATE t SET v = v || 'x' WHERE rowid = 1", 'ERR_FULL'],
  ["INSERT INTO search VALUES ('a')", 'ERR_FULL'],
  ['CREATE INDEX i ON t (v)', 'ERR_FULL'],
  ['CREATE TABLE u AS SELECT * FROM t', 'ERR_FULL'],
  [catching('DELETE FROM t'), 'ERR_FULL'],
])('on full volumes, %s gives %s', (work, code) => {
  const machine = opened(`CREATE TABLE t (v); ${manyRows(200)}; CREATE VIRTUAL TABLE search USING fts5 (v)`)
  expect(machine.apply(work, { shortage: { isFull: true, maxBytes: 100_000 } })?.code).toBe(code)
})
