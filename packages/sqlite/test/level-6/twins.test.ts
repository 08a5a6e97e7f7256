// @module-tag slow
/** Members with different layouts get the same random commands. */
import { createHash } from 'node:crypto'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, vi } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { FileSums } from '../../src/driver/file-sums.ts'
import { sqliteMachine } from '../../src/index.ts'
import { CellSum } from '../../src/driver/cell-sum.ts'
import { PageReader } from '../../src/logic/page-reader.ts'
import { saved, temporary } from '../support.ts'
import { AT_ONCE, foreignFile, risen, rowsOf, seeded, started, sumsIn, upTo } from './files.ts'

const FORMATS = [
  { pageSize: 4_096 },
  { pageSize: 512 },
  { pageSize: 4_096, reserved: 33 },
  { pageSize: 65_536 },
  { pageSize: 1_024, reserved: 8 },
]
const SHAPES = [
  '(id INTEGER PRIMARY KEY, a, b TEXT, c REAL)',
  '(id INTEGER PRIMARY KEY AUTOINCREMENT, a, b TEXT, c REAL)',
  '(id INT UNIQUE, a, b TEXT, c REAL)',
  '(id INTEGER PRIMARY KEY, a, b TEXT, c REAL) WITHOUT ROWID',
  '(id, a, b TEXT, c REAL, PRIMARY KEY (b, id)) WITHOUT ROWID',
]
const FAILS = "SELECT json('{')"
const seeds = (count) => Array.from({ length: count }, (_, i) => i + 1)

function commandOf(draw) {
  const pick = (...choices) => choices[draw(choices.length)]
  const table = `t${draw(5)}`
  const other = `t${draw(5)}`
  const size = pick(0, 5, 40, 400, 1_100, 4_100, 9_000, 40_000) + draw(3)
  const rows = Math.min(pick(1, 3, 30, 600), size > 2_000 ? 30 : 600)
  const some = `id % ${1 + draw(6)} = 0`
  const text = `substr(id || printf('%.${size}c', '${pick('a', 'b', 'ü')}'), 1, ${size})`
  const value = pick('id', 'NULL', 'id * 1099511627776', '-id', `CAST(${text} AS BLOB)`, 'id / 3.0', '0', '1')
  const ids = `WITH RECURSIVE n (id) AS (SELECT ${draw(2_000) - 50} UNION ALL SELECT id + ${1 + draw(3)} FROM n LIMIT ${rows})`
  const insert = `${ids} REPLACE INTO ${table} (id, a, b, c) SELECT id, ${value}, ${text}, id * ${pick('1', '0.1', '1e15', '-0.0')} FROM n`
  return pick(
    ...Array(6).fill(insert),
    ...Array(3).fill(`CREATE TABLE ${table} ${pick(...SHAPES)}`),
    `UPDATE ${table} SET a = ${value} WHERE ${some} AND id % 7 = 0`,
    `UPDATE ${table} SET c = c + 1 WHERE ${some}`,
    `UPDATE ${table} SET b = substr(b, 1, length(b) - 1) || '${draw(10)}' WHERE ${some}`,
    `DELETE FROM ${table} WHERE ${some}`,
    `DELETE FROM ${table} WHERE id > ${draw(2_000)}`,
    `INSERT OR IGNORE INTO ${table} SELECT * FROM ${other} ORDER BY id`,
    `${insert}; ${FAILS}`,
    `SAVEPOINT s; ${insert}; ROLLBACK TO s; RELEASE s`,
    pick(`DROP TABLE ${table}`, `DELETE FROM ${table}`, `ALTER TABLE ${table} RENAME TO ${other}`),
    pick(`ALTER TABLE ${table} ADD COLUMN d DEFAULT 7`, `ALTER TABLE ${table} DROP COLUMN d`),
    pick(
      `CREATE TABLE ${table} AS SELECT * FROM ${other} ORDER BY id`,
      `CREATE INDEX i${draw(4)} ON ${table} (b, a)`,
      `DROP INDEX i${draw(4)}`,
    ),
    `INSERT INTO search SELECT substr(b, 1, 50) FROM ${table} ORDER BY id LIMIT 50`,
  )
}

/** Adds up the rows of a whole file. */
function wholeRowSum(path) {
  const bytes = readFileSync(path)
  const [[pageSize]] = rowsOf(path, 'PRAGMA page_size')
  const pages = bytes.length / pageSize
  const tables = rowsOf(path, "SELECT rootpage, sql GLOB '*PRIMARY*' FROM sqlite_schema WHERE type = 'table' AND name GLOB 't?'")
  const reader = new PageReader({ pageSize, pages, read: (page, into) => bytes.copy(into, 0, (page - 1) * pageSize, page * pageSize) })
  const cells = new CellSum(reader, new Map(tables.map(([root, hasKey]) => [root, hasKey === 1])))
  const all = new Set(seeds(pages))
  return all.values().reduce((sum, page) => (sum + cells.of(page, all)) | 0, 0)
}

/** Ends a checkpoint between its two commits, by a kill or by an error, and starts the member again. */
async function interrupted(member, isKilled) {
  const directory = isKilled ? temporary() : member.directory
  const stop = vi.spyOn(FileSums.prototype, 'afterCommit').mockImplementationOnce(() => {
    if (isKilled) cpSync(member.directory, directory, { recursive: true, filter: (path) => !path.endsWith('-shm') })
    throw new Error('interrupted')
  })
  expect(() => member.save()).toThrow('interrupted')
  stop.mockRestore()
  await member.close()
  return started(directory)
}

async function expectFlipsFound(member, draw) {
  const whole = saved(member.source())
  const [[pageSize]] = rowsOf(whole, 'PRAGMA page_size')
  const used = rowsOf(whole, "SELECT pageno FROM dbstat WHERE name != '_mosaik' AND pageno > 1").flat()
  const path = join(dirname(whole), 'flipped.db')
  for (let flips = 0; flips < 20; flips++) {
    const bytes = readFileSync(whole)
    bytes[(used[draw(used.length)] - 1) * pageSize + draw(pageSize)] ^= 1 << draw(8)
    writeFileSync(path, bytes)
    await expect(member.verifyFiles({ path }, AT_ONCE)).rejects.toMatchObject({ cause: { code: 'EBADMSG' } })
  }
}

/** Returns a hash of all digests. The second member has other notes, undone writes, a foreign reader, and interrupted checkpoints. */
async function playTwins(seed) {
  const draw = seeded(seed)
  const local = seeded(seed + 1e6)
  const twins = []
  for (const autoVacuum of [2, local(3)]) {
    const path = foreignFile('CREATE VIRTUAL TABLE search USING fts5 (body)', { ...FORMATS[seed % FORMATS.length], autoVacuum })
    twins.push(await risen(await started(dirname(path))))
  }
  const digests = createHash('sha256')
  let reader
  for (let round = 0; round < 25; round++) {
    for (let left = draw(12); left >= 0; left--) {
      const sql = commandOf(draw)
      if (local(4) === 0) twins[1].run(`${commandOf(local)}; ${FAILS}`)
      expect(twins[1].run(sql)?.message, sql).toBe(twins[0].run(sql)?.message)
    }
    expect(twins[1].hexDigest()).toBe(twins[0].hexDigest())
    digests.update(twins[0].hexDigest())
    twins[0].save()
    const fault = reader === undefined ? local(8) : undefined
    if (fault <= 1) twins[1] = await interrupted(twins[1], fault === 0)
    else twins[1].save(1 + local(30_000))
    if (reader !== undefined && local(3) === 0) reader = reader.close()
    if (fault === 2) {
      reader = new DatabaseSync(twins[1].path(), { readOnly: true })
      reader.exec('BEGIN; SELECT * FROM _mosaik')
    }
    for (const twin of twins) {
      await twin.verifyFiles('checkpoint', AT_ONCE)
      const copy = saved(twin.source())
      await twin.verifyFiles({ path: copy }, AT_ONCE)
      expect(sumsIn(copy).rows).toBe(wholeRowSum(copy))
    }
  }
  reader?.close()
  await expectFlipsFound(twins[1], local)
  return digests.digest('hex').slice(0, 8)
}

/** Other versions of SQLite must give these hashes too, since members may run any of them. */
const PINNED = { 1: '0fcfaa80', 2: '076b05bd', 3: '7f962c08', 4: '56f0454e', 5: '0b89d63b' }

it.each(seeds(sized(2, 20)))(
  'seed %d gives equal digests, running sums that equal whole ones, and checks that find each flip',
  async (seed) => {
    const hash = await playTwins(seed)
    if (seed in PINNED) expect(hash).toBe(PINNED[seed])
  },
)

const ROOM_SCHEMA = `CREATE TABLE t0 (id INTEGER PRIMARY KEY, v, w REAL);
  CREATE TABLE t1 (id PRIMARY KEY, v TEXT COLLATE NOCASE, w) WITHOUT ROWID;
  CREATE TABLE t2 (id INTEGER PRIMARY KEY AUTOINCREMENT, v, w, ${seeds(60).map((i) => `c${i}`)}); CREATE INDEX i ON t2 (w, v);
  CREATE TABLE runs (n, size); CREATE TABLE scratch (v);
  CREATE TRIGGER transient AFTER INSERT ON runs BEGIN
    INSERT INTO scratch SELECT zeroblob(new.size) FROM t0 LIMIT new.n; DELETE FROM scratch;
  END;
  ${upTo(3_000)} INSERT INTO t0 SELECT i, zeroblob(100), i / 7.0 FROM n; DELETE FROM t0 WHERE id % 2 = 0`

/** Returns a statement whose rows take about as much as the `limit`, or a fraction or a multiple of it. */
function statementNear(limit, draw) {
  const pick = (...choices) => choices[draw(choices.length)]
  const table = `t${draw(3)}`
  const size = pick(0, 30, 950, 2_100, 9_000)
  const rows = Math.max(2, Math.round((limit / (size + 48)) * pick(0.01, 0.3, 0.5, 0.98 + draw(40) / 1_000, 1.5, 4)))
  const value = pick(`zeroblob(${size})`, `printf('%.${size}c', 'x')`)
  const insert = (id) => `${upTo(rows)} INSERT INTO ${table} (id, v, w) SELECT ${id}, ${value}, i FROM n WHERE 1`
  const last = `(SELECT coalesce(max(id), 0) FROM ${table})`
  return pick(
    insert(`${last} + i`),
    insert(`${last} + min(i, ${rows - 1})`), // fails at its last row
    insert(`${draw(4_000)} + i`).replace('INSERT', 'REPLACE'),
    `${insert(`${draw(4_000)} + i % ${rows >> 1}`)} ON CONFLICT DO UPDATE SET v = NULL`, // takes its growth back
    `INSERT INTO runs VALUES (${rows}, ${size})`,
    `UPDATE ${table} SET v = ${value} WHERE id IN (SELECT id FROM ${table} ORDER BY id LIMIT ${rows >> 1})`,
    `DELETE FROM ${table} WHERE id IN (SELECT id FROM ${table} ORDER BY id DESC LIMIT ${rows})`,
    `SAVEPOINT s; ${insert(`${last} + i`)}; ROLLBACK TO s; RELEASE s`,
  )
}

/** The machine catches the error of each statement, so that any difference reaches the rows. */
function applyEach(db, statements) {
  for (const sql of statements) {
    try {
      db.exec(sql)
    } catch (error) {
      if (sql === FAILS) throw error
    }
  }
  return ['t0', 't1', 't2']
    .flatMap((name) => Object.values(db.prepare(`SELECT count(*), total(length(v)), total(w) FROM ${name}`).get()))
    .join()
}

it('around the limit of room, level 6 has equal outcomes in any layout, and those of level 5', async () => {
  const outcomes = createHash('sha256')
  const kinds = new Set()
  for (const seed of seeds(4)) {
    const draw = seeded(seed)
    const local = seeded(seed + 1e6)
    const start = (directory) => started(directory, sqliteMachine({ name: 'twins', apply: applyEach, query: () => {} }))
    const create = (autoVacuum) => start(dirname(foreignFile(ROOM_SCHEMA, { ...FORMATS[seed % 3], autoVacuum })))
    const older = await create(2)
    const loose = await risen(await create(2))
    let packed = await risen(await create(0))
    const outcomeOf = (reply) => (Error.isError(reply) ? /are full|lack room/.exec(reply.message)[0] : reply)
    for (let round = 0; round < 12; round++) {
      for (let left = draw(8); left >= 0; left--) {
        const shortage = { maxBytes: 65_536 + draw(200_000), isFull: draw(3) === 0 }
        const command = Array.from({ length: 1 + draw(2) * draw(3) }, () => statementNear(shortage.maxBytes, draw))
        if (local(4) === 0) packed.run([statementNear(shortage.maxBytes, local), FAILS], { shortage })
        const expected = outcomeOf(older.run(command, { shortage, level: 5 }))
        for (const member of [loose, packed]) expect(outcomeOf(member.run(command, { shortage })), command.join()).toBe(expected)
        kinds.add(expected.replace(/^\d.*/, shortage.isFull ? 'stored on full volumes' : 'stored'))
        outcomes.update(expected)
      }
      expect(packed.hexDigest()).toBe(loose.hexDigest())
      outcomes.update(loose.hexDigest())
      for (const member of [older, loose, packed]) member.save(1 + local(30_000))
      if (local(3) > 0) continue
      await packed.close()
      packed = await start(packed.directory)
    }
  }
  expect(kinds).toEqual(new Set(['are full', 'lack room', 'stored', 'stored on full volumes']))
  expect(outcomes.digest('hex').slice(0, 8)).toBe('47ced472')
})
