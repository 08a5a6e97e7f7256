/** The conversion of a file without a pointer map. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { startCluster } from '../cluster.ts'
import { contents, EVERYTHING, manyRows, sqlMachine, temporary } from '../support.ts'
import { AT_ONCE, foreignFile, ON_THREAD, rowsOf, run, started } from './files.ts'

/** Tables whose rowids have gaps, and objects in an order that `VACUUM` does not keep. */
const GAPS = `${EVERYTHING};
  CREATE TABLE indexed_rows (v UNIQUE, w CHECK (w != "none")); CREATE TABLE computed (v, twice AS (2 * v) STORED);
  INSERT INTO indexed_rows (rowid, v, w) VALUES (70, 'b', 1), (-3, 'c', 2), (9, 'a', 3);
  INSERT INTO computed (rowid, v) VALUES (40, 1), (4, 2); ANALYZE; PRAGMA application_id = 5`
const MISSING_COLLATION = `CREATE TABLE t (v); CREATE TABLE names (v COLLATE NOCASE UNIQUE);
  PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 'NOCASE', 'LOCALIZED')`

const convert = (path, options = AT_ONCE) => sqlMachine('').levelHooks.convert({ directory: dirname(path) }, options)
const isConverted = (path) => rowsOf(path, 'PRAGMA auto_vacuum')[0][0] === 2
const everythingIn = (path) => [
  contents(path),
  rowsOf(path, 'SELECT rowid, name FROM sqlite_schema'),
  rowsOf(path, 'PRAGMA application_id'),
]

function mockFiles(method, replacement) {
  const original = fs[method]
  const mock = vi.spyOn(fs, method).mockImplementation((...args) => replacement(original, ...args))
  syncBuiltinESMExports()
  const restore = () => {
    mock.mockRestore()
    syncBuiltinESMExports()
  }
  onTestFinished(restore)
  return restore
}

/** Lets the volume of the files below `directory` report no free space. */
const withoutRoom = (directory) =>
  mockFiles('statfsSync', (statfs, path) => ({ ...statfs(path), ...(path.startsWith(directory) && { bavail: 1 }) }))

it.each([
  ['with gaps between its rowids', GAPS],
  ['whose only table with AUTOINCREMENT is gone', 'CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE t'],
])('a file %s keeps its rows, its rowids and the order of its schema', async (_, schema) => {
  const path = foreignFile(schema)
  const before = everythingIn(path)
  expect(await convert(path)).toBeUndefined()
  expect([isConverted(path), everythingIn(path), fs.readdirSync(dirname(path))]).toEqual([true, before, ['1.db']])
  expect([fs.statSync(path).mode & 0o777, convert(path)]).toEqual([0o600, undefined])
})

describe('a file of schema format 1', () => {
  const ROWS = "INSERT INTO notes (rowid, day, text) VALUES (7, 1, 'a'), (3, 2, 'b'), (90, 3, 'c')"

  function oldFile(schema) {
    const path = foreignFile('CREATE TABLE settings (name, value)')
    const bytes = fs.readFileSync(path)
    bytes.writeUInt32BE(1, 44)
    fs.writeFileSync(path, bytes)
    run(path, `${schema}; ${ROWS}`)
    return path
  }

  it.each([
    ['CREATE TABLE notes (day, text); CREATE INDEX newest ON notes (day DESC)', 'index newest'],
    ['CREATE TABLE notes (day, text, UNIQUE (text, day desc))', 'index sqlite_autoindex_notes_1'],
    ['CREATE TABLE notes (day INTEGER PRIMARY KEY DESC, text)', 'index sqlite_autoindex_notes_1'],
  ])('stays as it is if a copy would change its rowids: %s', async (schema, index) => {
    const path = oldFile(schema)
    const before = fs.readFileSync(path)
    expect(await convert(path)).toMatch(new RegExp(`${index} .*rowids of the table notes`))
    expect(fs.readFileSync(path).equals(before)).toBe(true)
  })

  it.each([
    'CREATE TABLE notes (day, text, desc); CREATE INDEX oldest ON notes (day, desc)',
    'CREATE TABLE notes (id INTEGER PRIMARY KEY, day, text); CREATE INDEX newest ON notes (day DESC)',
  ])('is converted if it keeps its rowids: %s', async (schema) => {
    const path = oldFile(schema)
    expect([await convert(path), isConverted(path)]).toEqual([undefined, true])
    expect(rowsOf(path, 'SELECT rowid || text FROM notes ORDER BY day DESC').join()).toBe('90c,3b,7a')
  })
})

it.each([
  [
    'counts its free space in fragments',
    { bsize: 2 ** 20, frsize: 4_096, bavail: 1 },
    'a copy needs 9012 bytes, and only 4096 are free; enlarge the volume',
  ],
  ['reports no size', { blocks: 0, bavail: 0 }, undefined],
])('a conversion on a volume that %s', async (_, counts, obstacle) => {
  const path = foreignFile('CREATE TABLE t (v)')
  mockFiles('statfsSync', (statfs, at) => ({ ...statfs(at), ...counts }))
  expect(await convert(path)).toBe(obstacle)
})

describe('a large file', { tags: ['slow'] }, () => {
  const large = () => foreignFile(`${GAPS}; CREATE TABLE t (v); ${manyRows(5_000)}; DELETE FROM t WHERE rowid % 3 = 0`)

  it('is converted while the event loop runs', async () => {
    const path = large()
    const before = everythingIn(path)
    const converting = convert(path, ON_THREAD)
    await new Promise((resolve) => process.nextTick(resolve))
    expect(fs.existsSync(`${path}-converted`)).toBe(true)
    expect([await converting, isConverted(path), everythingIn(path)]).toEqual([undefined, true, before])
  })

  it('stays as it is if its member closes', async () => {
    const path = large()
    const closing = new AbortController()
    const converting = convert(path, { signal: closing.signal })
    closing.abort(new Error('closed'))
    await expect(converting).rejects.toThrow('closed')
    expect(isConverted(path)).toBe(false)
  })

  it('stays as it is if another program opens it meanwhile', async () => {
    const path = large()
    run(path, 'PRAGMA journal_mode = WAL')
    const converting = convert(path, ON_THREAD)
    await new Promise((resolve) => process.nextTick(resolve))
    using other = new DatabaseSync(path)
    other.exec('SELECT 1 FROM t')
    expect(await converting).toContain('another program')
    expect(isConverted(path)).toBe(false)
  })

  it('stays as it is if a page is malformed', async () => {
    const path = large()
    const bytes = fs.readFileSync(path)
    const start = bytes.indexOf(' 2500') & ~4_095
    fs.writeFileSync(path, bytes.fill(0, start, start + 4_096))
    expect(await convert(path, ON_THREAD)).toContain('malformed')
    expect([fs.readFileSync(path).equals(bytes), fs.readdirSync(dirname(path))]).toEqual([true, ['1.db']])
  })
})

it('a power failure at any step leaves a whole file, with the commits in its write-ahead log', async () => {
  const original = foreignFile(GAPS)
  const directory = temporary()
  const path = join(directory, '1.db')
  {
    using db = new DatabaseSync(original)
    db.exec("PRAGMA journal_mode = WAL; INSERT INTO plain VALUES ('in the log')")
    for (const end of ['', '-wal']) fs.copyFileSync(original + end, path + end)
  }
  const steps = []
  const remains = []
  const nameOf = (file) => (typeof file === 'string' ? basename(file) : ['.', ...fs.readdirSync(directory)].find(isFile(file)))
  const isFile = (fd) => (name) => fs.statSync(join(directory, name)).ino === fs.fstatSync(fd).ino
  const restores = Object.entries({ fdatasyncSync: 'sync', fsyncSync: 'sync', renameSync: 'rename' }).map(([method, step]) =>
    mockFiles(method, (call, ...files) => {
      remains.push(temporary())
      fs.cpSync(directory, remains.at(-1), { recursive: true })
      if (steps.length === 0) fs.truncateSync(join(remains[0], '1.db-converted'), 5_000)
      steps.push([step, ...files.map(nameOf)].join(' '))
      call(...files)
    }),
  )
  await convert(path)
  for (const restore of restores) restore()
  expect(steps).toEqual(['sync 1.db-converted', 'sync .', 'rename 1.db-converted 1.db', 'sync .'])
  for (const remaining of remains) {
    const member = await started(remaining)
    await member.close()
    expect([fs.readdirSync(remaining), contents(member.path()), isConverted(member.path())]).toEqual([['1.db'], contents(original), true])
  }
})

it.each([
  ['a collation', MISSING_COLLATION, /table names .*LOCALIZED/, '61m'],
  ['a function', 'CREATE TABLE t (v); CREATE INDEX odd ON t (missing(v))', /index odd .*missing/, sized('2m', '61m')],
])('a group whose file needs %s stays at level 5, and names the object', { tags: ['slow'] }, async (_, schema, reason, wait) => {
  const cluster = await startCluster(() => sqlMachine(''), { restore: { from: foreignFile(schema) } })
  const [member] = cluster.members
  await cluster.write(member, 'CREATE TABLE more (v)')
  for (const { group } of cluster.members) await cluster.run(group.upgrade())
  await cluster.pass(wait)
  expect(cluster.members.map(({ group }) => group.level)).toEqual([5, 5, 5])
  expect(cluster.logged.filter((line) => line.includes('keeps the group at level 5') && reason.test(line))).toHaveLength(3)
  expect(cluster.logged.filter((line) => /stays compatible with Mosaik.*unconverted/.test(line))).toHaveLength(3)

  await cluster.write(member, 'DROP TABLE IF EXISTS names; DROP INDEX IF EXISTS odd')
  await cluster.pass('5s')
  for (const each of cluster.members) await cluster.restart(each)
  await cluster.pass('5s')
  await cluster.run(member.group.upgrade())
  expect(member.group.level).toBe(7)
})

describe('a member of a group at level 5', { tags: ['slow'] }, () => {
  /** Returns a group whose first member is down, and has an unconverted file as release 0.13 leaves it. */
  async function withUnconverted() {
    let isHeld = true
    const cluster = await startCluster(() => {
      const machine = sqlMachine('CREATE TABLE t (v)')
      const { maxLevel } = machine.levelHooks
      machine.levelHooks.maxLevel = () => (isHeld ? 5 : maxLevel())
      return machine
    })
    const [odd, ...others] = cluster.members
    await cluster.write(odd, 'INSERT INTO t VALUES (1)')
    await cluster.pass('5s')
    cluster.crash(odd)
    const path = cluster.fileOf(odd)
    run(path, 'PRAGMA auto_vacuum = NONE; VACUUM')
    isHeld = false
    const restart = () => cluster.restart(odd).then(() => cluster.pass('5s'))
    async function levelAfterUpgrade(member) {
      await cluster.run(member.group.upgrade())
      await cluster.write(odd, 'INSERT INTO t VALUES (2)')
      await cluster.pass('10s')
      await cluster.converged()
      expect(cluster.logged.join()).not.toContain('rejoins')
      return odd.group.level
    }
    return { cluster, odd, other: others[0], path, restart, levelAfterUpgrade }
  }

  function openElsewhere(path) {
    const reader = new DatabaseSync(path, { readOnly: true })
    reader.exec('SELECT * FROM t')
    return () => reader.close()
  }

  it.each([
    ['another program has its file open', openElsewhere, 'close it there'],
    ['its volume lacks the room', (path) => withoutRoom(dirname(path)), 'enlarge the volume'],
  ])('serves unconverted while %s, and holds the group there', async (_, obstruct, remedy) => {
    const { cluster, odd, other, path, restart, levelAfterUpgrade } = await withUnconverted()
    const free = obstruct(path)
    await restart()
    expect([odd.groups.unready(), isConverted(path)]).toEqual([[], false])
    expect(cluster.logged.find((line) => line.includes('keeps the group at level 5'))).toContain(remedy)
    expect(await levelAfterUpgrade(other)).toBe(5)
    await cluster.run(odd.group.transferLeadership(odd.id))
    expect(await levelAfterUpgrade(odd)).toBe(5)
    free()
    await restart()
    expect([await levelAfterUpgrade(other), isConverted(path)]).toEqual([7, true])
  })

  it('says that it converts while it is not ready', async () => {
    const { cluster, odd } = await withUnconverted()
    const gate = Promise.withResolvers()
    const machine = sqlMachine('CREATE TABLE t (v)')
    vi.spyOn(machine.levelHooks, 'convert').mockReturnValueOnce(gate.promise)
    await cluster.restart(odd, { machine: () => machine })
    await cluster.until(() => odd.groups.unready()[0]?.reason.includes('converts its SQLite file'), 'the reason')
    gate.resolve()
    await cluster.until(() => odd.groups.unready().length === 0, 'the start')
  })

  it('fetches a converted file if it cannot convert, and the group has risen without it', async () => {
    const { cluster, odd, other, path, restart, levelAfterUpgrade } = await withUnconverted()
    await cluster.pass('61m')
    expect(other.group.level).toBe(7)
    const free = openElsewhere(path)
    await restart()
    expect([await levelAfterUpgrade(other), isConverted(cluster.fileOf(odd))]).toEqual([7, true])
    expect(cluster.logged.join()).toContain('has risen before it was converted')
    free()
  })
})

it('a member converts the file that it fetches', { tags: ['slow'] }, async () => {
  const restore = withoutRoom('')
  const cluster = await startCluster(() => sqlMachine(''), { members: 1, restore: { from: foreignFile(GAPS) } })
  restore()
  const late = await cluster.add()
  await cluster.write(late, 'INSERT INTO plain VALUES (1)')
  await cluster.pass('5s')
  await cluster.converged()
  expect(cluster.members.map((member) => [isConverted(cluster.fileOf(member)), member.group.level])).toEqual([
    [false, 5],
    [true, 5],
  ])
})
