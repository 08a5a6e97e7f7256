/** The bytes of a backup: what they leave out, what plain SQLite finds in them, and their checksum. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { groupKey, readGroupState } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { backupOfFile } from '../src/driver/backup-file.ts'
import { prepareRestore } from '../src/sql/restore.ts'
import { startCluster } from './cluster.ts'
import { AT_ONCE, flip, foreignFile, rowsOf, run, seeded } from './level-6/files.ts'
import { contents, EVERYTHING, manyRows, sqlMachine, temporary } from './support.ts'

const CLAUSES = [
  "CREATE TABLE entries (cents UNIQUE ON CONFLICT ROLLBACK, note DEFAULT '/*ROLLBACK as*/ABORT ü')",
  "CREATE TRIGGER cap BEFORE INSERT ON entries WHEN new.cents > 100 BEGIN SELECT RAISE(ROLLBACK, 'too much'); END",
  `CREATE TRIGGER long AFTER DELETE ON entries BEGIN ${'INSERT OR ROLLBACK INTO entries (cents) VALUES (1); '.repeat(300)}END`,
]

function backUp(path) {
  const to = join(temporary(), 'backup.db')
  writeFileSync(to, Buffer.concat([...backupOfFile(path)]))
  return to
}

async function restored(from) {
  const to = join(temporary(), 'restored.db')
  const { isVerified } = await prepareRestore(from, to, AT_ONCE)
  return { isVerified, data: contents(to) }
}

/** The two ways in which a member writes a backup. */
const WAYS = {
  'backup({ to })': (cluster, to) => cluster.run(cluster.members[0].group.backup({ to })),
  'a copy over the network'(cluster, to) {
    const [{ id, group }, { endpoint }] = cluster.members
    const save = async (file) => writeFileSync(to, Buffer.concat(await Array.fromAsync(file)))
    return cluster.run(readGroupState(endpoint, { member: id, group: group.id, key: groupKey('simulated group'), save }))
  },
}

describe.each(Object.entries(WAYS))('%s', { tags: ['slow'] }, (_, save) => {
  it('has no deleted row, not even in a stored reply', async () => {
    const cluster = await startCluster(() => {
      const made = sqlMachine('CREATE TABLE t (v)')
      const { apply } = made
      return Object.assign(made, { apply: (sql, context) => apply((db) => db.prepare(sql).all()[0]?.v, context) })
    })
    const [member] = cluster.members
    await cluster.write(member, "INSERT INTO t VALUES ('kept'), ('secret token')")
    await cluster.write(member, 'DELETE FROM t WHERE rowid = 2 RETURNING v')
    const to = join(temporary(), 'backup.db')
    await save(cluster, to)
    const [[note]] = rowsOf(cluster.fileOf(member), 'SELECT note FROM _mosaik')
    expect([Buffer.from(note).includes('secret token'), readFileSync(to).includes('secret token')]).toEqual([true, false])
    expect(await restored(to)).toMatchObject({ isVerified: true, data: { t: [{ v: 'kept' }] } })
  })

  it('has the ROLLBACK clauses that the program wrote, and a new group obeys them', async () => {
    const cluster = await startCluster(() => sqlMachine(''))
    await cluster.write(cluster.members[0], CLAUSES.join(';'))
    const from = join(temporary(), 'backup.db')
    await save(cluster, from)
    expect(rowsOf(from, "SELECT sql FROM sqlite_schema WHERE tbl_name = 'entries' AND sql NOT NULL").flat()).toEqual(CLAUSES)
    const next = await startCluster(() => sqlMachine(''), { restore: { from } })
    await next.write(next.members[0], 'INSERT INTO entries (cents) VALUES (1)')
    await expect(next.write(next.members[0], 'INSERT INTO entries (cents) VALUES (300)')).rejects.toThrow('too much')
    expect(await next.read(next.members[0], 'SELECT cents FROM entries')).toEqual([1])
  })
})

it.each(['UTF-8', 'UTF-16le', 'UTF-16be'])('plain SQLite rolls back in the backup of a file in %s', (encoding) => {
  const path = join(temporary(), 'marked.db')
  run(path, `PRAGMA encoding = '${encoding}'; ${CLAUSES.join(';').replaceAll(/(?<!\*)ROLLBACK/g, '/*ROLLBACK as*/ABORT')}`)
  const backup = backUp(path)
  expect(contents(backup).schema.flatMap(({ sql }) => sql ?? [])).toEqual([CLAUSES[1], CLAUSES[0], CLAUSES[2]])
  using db = new DatabaseSync(backup)
  db.exec('BEGIN; INSERT INTO entries (cents) VALUES (-300)')
  expect(() => db.exec('INSERT INTO entries (cents) VALUES (300)')).toThrow('too much')
  expect(db.isTransaction).toBe(false)
  db.exec('ALTER TABLE entries RENAME TO renamed; VACUUM')
})

describe('deleted and overwritten data', { tags: ['slow'] }, () => {
  /** Each value repeats one letter, which is `~` in those that are gone in the end. */
  function churn(path, seed) {
    const draw = seeded(seed)
    const value = (letter) => letter.repeat([3, 9, 40, 300, 9_000][draw(5)] + draw(7))
    using db = new DatabaseSync(path)
    db.exec('BEGIN')
    for (let step = 0; step < 900; step++) {
      const table = ['plain', 'keyed', 'dropped'][draw(3)]
      const letter = table === 'dropped' || draw(2) === 0 ? '~' : 'k'
      if (draw(5) === 0) db.prepare(`DELETE FROM ${table} WHERE id = ?`).run(draw(200))
      else db.prepare(`REPLACE INTO ${table} VALUES (?, ?)`).run(draw(200), value(letter))
    }
    db.exec("DROP TABLE dropped; DELETE FROM keyed WHERE v GLOB '~*'; COMMIT")
    db.exec("UPDATE plain SET v = substr(replace(v, '~', 'k'), 4) WHERE v GLOB '~*'")
  }

  const SCHEMA = `CREATE TABLE plain (id INTEGER PRIMARY KEY, v); CREATE INDEX by_value ON plain (v);
    CREATE TABLE keyed (id PRIMARY KEY, v) WITHOUT ROWID; CREATE TABLE dropped (id INTEGER PRIMARY KEY, v DEFAULT '~~~')`

  it.each([
    { pageSize: 512, autoVacuum: 2 },
    { pageSize: 512, autoVacuum: 0 },
    { pageSize: 4_096, autoVacuum: 2, reserved: 8 },
    { pageSize: 4_096, autoVacuum: 0 },
    { pageSize: 65_536, autoVacuum: 2 },
  ])('is not in the backup of a file with %j', (shape) => {
    for (let seed = 1; seed <= sized(1, 40); seed++) {
      const path = foreignFile(SCHEMA, shape)
      churn(path, seed)
      const backup = backUp(path)
      expect([readFileSync(path).includes('~~~'), readFileSync(backup).indexOf('~~~')]).toEqual([true, -1])
      expect(contents(backup)).toEqual(contents(path))
    }
  })

  /** The bytes of this coordinate are `~~~~`, as an integer and as a float. */
  const GONE = { integer: 0x7e7e7e7e, real: Buffer.from('~~~~').readFloatBE() }
  const R_TREES = [
    ['rtree_i32(id, a, b)', 2, GONE.integer],
    ['rtree(id, a, b, c, d, +label)', 4, GONE.real],
    ['"RTree" /* (x, y) */ (id, "a,(" DECIMAL(10, 2), [+b], c, d, , e, f, g, h, i, j, +x, +y)', 10, GONE.real],
  ]

  it.each([
    { pageSize: 4_096, autoVacuum: 2 },
    { pageSize: 512, autoVacuum: 0, reserved: 32 },
  ])('is not in the nodes of an R*Tree in a file with %j', (shape) => {
    for (const [module, coordinates, gone] of R_TREES) {
      const path = foreignFile(`CREATE VIRTUAL TABLE "using rtree(a)" USING ${module}`, shape)
      const table = '"using rtree(a)"'
      using db = new DatabaseSync(path)
      const { length } = db.prepare(`SELECT * FROM ${table}`).columns()
      const values = Array.from({ length: length - 1 }, (_, i) => (i < coordinates ? `iif(i % 3, i, ${gone})` : "'label'"))
      db.exec(`WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 600) INSERT INTO ${table} SELECT i, ${values} FROM n;
        DELETE FROM ${table} WHERE id % 3 = 0; INSERT INTO ${table} SELECT i, ${values} FROM (SELECT 3 AS i); DELETE FROM ${table} WHERE id = 3`)
      const backup = backUp(path)
      expect(rowsOf(path, `SELECT 1 FROM "using rtree(a)_node" WHERE instr(data, CAST('~~~~' AS BLOB))`)).not.toEqual([])
      expect(readFileSync(backup).indexOf('~~~~')).toBe(-1)
      const all = `SELECT *, (SELECT rtreecheck('using rtree(a)')) FROM ${table}`
      expect(rowsOf(backup, all)).toEqual(rowsOf(path, all))
    }
  })

  it('is not in the nodes of a geopoly table, and the backup can be restored', async () => {
    const triangle = (size) => `('[[1,1],[${size},1],[1,${size}],[1,1]]')`
    const rows = `INSERT INTO shapes (_shape) VALUES ${[2, 3, GONE.real].map(triangle)}; DELETE FROM shapes WHERE rowid = 3`
    const path = foreignFile(`CREATE VIRTUAL TABLE shapes USING geopoly(label); ${rows}`, { autoVacuum: 2 })
    const backup = backUp(path)
    expect([readFileSync(path).includes('~~~~'), readFileSync(backup).includes('~~~~')]).toEqual([true, false])
    const found = `SELECT count(*), (SELECT * FROM pragma_integrity_check) FROM shapes WHERE geopoly_overlap(_shape, ${triangle(2)})`
    expect(rowsOf(backup, found).map(String)).toEqual(['2,ok'])
    expect((await restored(backup)).isVerified).toBe(true)
  })

  it('is not in a gap of three bytes between two rows', () => {
    const rows = "INSERT INTO t VALUES ('first'), ('shortened~~~'), ('last'); UPDATE t SET v = 'shortened' WHERE rowid = 2"
    const path = foreignFile(`CREATE TABLE t (v); ${rows}`, { autoVacuum: 2 })
    const backup = backUp(path)
    expect([readFileSync(path).includes('~~~'), readFileSync(backup).includes('~')]).toEqual([true, false])
    expect(contents(backup)).toEqual(contents(path))
  })
})

it('a backup whose checksum follows a new page of the pointer map is a sound file', async () => {
  // With pages of 512 bytes, page 105 belongs to the map.
  const path = foreignFile('CREATE TABLE t (v); INSERT INTO t VALUES (zeroblob(51400))', { pageSize: 512, autoVacuum: 2 })
  const backup = backUp(path)
  expect([path, backup].map((each) => readFileSync(each).length / 512)).toEqual([104, 106])
  expect([contents(backup), (await restored(backup)).isVerified]).toEqual([contents(path), true])
})

describe('the checksum', () => {
  const saved = (more = '') => backUp(foreignFile(`${EVERYTHING}; CREATE TABLE t (v); ${more}`, { autoVacuum: 2 }))
  const DAMAGED = { code: 'ERR_INVALID_DATUM', message: expect.stringContaining('has been damaged since the backup wrote it') }

  it('lets the option restore refuse a flipped bit', async () => {
    const from = saved()
    flip(from, 'red fox')
    await expect(startCluster(() => sqlMachine(''), { restore: { from } })).rejects.toMatchObject(DAMAGED)
  })

  it('is verified in a large file too', { tags: ['slow'] }, async () => {
    const from = saved(manyRows(9_000))
    expect((await restored(from)).isVerified).toBe(true)
    flip(from, ' 8000')
    await expect(restored(from)).rejects.toMatchObject(DAMAGED)
  })

  it.each([27, 95])('applies although the counter that ends at byte %d looks raised', async (at) => {
    const from = saved()
    const bytes = readFileSync(from)
    bytes[at]++
    writeFileSync(from, bytes)
    await expect(restored(from)).rejects.toMatchObject(DAMAGED)
  })

  it.each([1, 4_096])('finds that the last %d bytes are missing', async (missing) => {
    const from = saved()
    writeFileSync(from, readFileSync(from).subarray(0, -missing))
    await expect(restored(from)).rejects.toMatchObject(DAMAGED)
  })

  it.each(['', 'PRAGMA journal_mode = WAL;', 'PRAGMA journal_mode = OFF; PRAGMA locking_mode = EXCLUSIVE;'])(
    'does not apply after an edit: %s',
    async (setting) => {
      const from = saved()
      run(from, `${setting} INSERT INTO t VALUES ('edited')`)
      expect(await restored(from)).toMatchObject({ isVerified: false, data: { t: [{ v: 'edited' }] } })
    },
  )

  it('still matches after an edit that was rolled back, and has left rows in free pages', async () => {
    const from = saved(`${manyRows(200)}; DELETE FROM t`)
    run(from, `PRAGMA cache_size = 5; BEGIN; ${manyRows(100)}; ROLLBACK`)
    expect([readFileSync(from).includes('   50'), (await restored(from)).isVerified]).toEqual([true, true])
  })

  it("refuses a backup that has been put beside another database's write-ahead log", async () => {
    const from = saved()
    const other = join(temporary(), 'other.db')
    using db = new DatabaseSync(other)
    db.exec('PRAGMA journal_mode = WAL; CREATE TABLE other (v)')
    copyFileSync(`${other}-wal`, `${from}-wal`)
    await expect(restored(from)).rejects.toThrow('belongs to another database')
  })
})
