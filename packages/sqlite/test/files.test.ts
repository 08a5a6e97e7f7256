import { cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { contents, EVERYTHING, manyRows, opened, saved, temporary } from './support.ts'

function foreign(sql) {
  const path = join(temporary(), 'foreign.db')
  using db = new DatabaseSync(path)
  db.exec(sql)
  return path
}

async function restored(path) {
  const machine = opened()
  const loaded = await machine.openBackup(path).load(new AbortController().signal)
  loaded.commit()
  machine.save()
  return machine
}

/** Returns a directory with the files that a kill would leave. */
function afterKill({ directory }) {
  const copy = temporary()
  cpSync(directory, copy, { recursive: true })
  return copy
}

it('a restart returns to the last checkpoint, with its rules', () => {
  const machine = opened(undefined, ['INSERT INTO t VALUES (1)', 'INSERT INTO t VALUES (2)'])
  expect(machine.restart()).toBeUndefined()
  machine.applyRules(1)
  machine.save(5)
  machine.applyRules(2)
  expect(machine.restart()).toBe(5)
  expect(machine.query('SELECT v FROM t')).toEqual([1])
  expect(machine.query((_, context) => context)).toEqual({ rulesVersion: 1 })
})

it.each(['received', 'initial'])('the %s state replaces the old file only at its checkpoint', (kind) => {
  const [source, machine] = [opened(EVERYTHING), opened(EVERYTHING)]
  source.save(9)
  machine.receiver().add([...source.source().items()])
  const receiver = machine.receiver()
  if (kind === 'received') receiver.add([...source.source().items()])
  machine.run('DELETE FROM plain')
  machine.save(2)
  receiver.commit()
  expect(machine.query('SELECT count(*) FROM plain')).toEqual([3])
  expect(opened('', [], afterKill(machine)).restart()).toBe(2)
  machine.save(3)
  expect(readdirSync(machine.directory).sort()).toEqual(['3.db', '3.db-shm', '3.db-wal'])
  expect(opened('', [], afterKill(machine)).restart()).toBe(3)
  expect(machine.query("SELECT text FROM search('fox'), boxes")).toEqual(['red fox'])
  for (const one of [source, machine]) one.run("INSERT INTO posts (text) VALUES ('next')")
  expect(machine.digest()).toEqual(source.digest())
})

it.each([
  ['page_size = 512', false],
  ['page_size = 65536', false],
  ['auto_vacuum = FULL', false],
  ['auto_vacuum = FULL', true],
])('views keep their checkpoints, with %s; another program reads: %s', { tags: ['slow'] }, async (pragma, isRead) => {
  const machine = await restored(foreign(`PRAGMA ${pragma}; CREATE TABLE t (v)`))
  using reader = new DatabaseSync(join(machine.directory, '2.db'), { readOnly: true })
  const steps = [
    manyRows(700),
    "UPDATE t SET v = replace(v, ' ', '-') WHERE rowid % 9 = 0",
    'DELETE FROM t WHERE rowid > 90',
    manyRows(900),
  ]
  const views = [...steps, 'DELETE FROM t', manyRows(5)].map((sql, step) => {
    if (isRead && step === 1) reader.exec('BEGIN; SELECT 1 FROM t')
    if (isRead && step === 4) reader.exec('COMMIT')
    const rows = machine.query('SELECT v FROM t')
    machine.run(sql)
    const view = machine.source()
    machine.save()
    return { rows, view }
  })
  const keys = (from) => Array.from(views[1].view.items(from), ([key]) => key)
  expect(keys(keys()[1])).toEqual(keys().slice(1))
  expect(keys(Uint8Array.of(...keys()[1], 0))).toEqual(keys().slice(2))
  for (const { rows, view } of views) expect(contents(saved(view)).t.map(({ v }) => v)).toEqual(rows)
})

it('the write-ahead log does not grow under a view, and a backup needs none', () => {
  const machine = opened('CREATE TABLE t (v)')
  machine.save()
  const view = machine.source()
  for (let i = 0; i < 10; i++) {
    machine.run(manyRows(100))
    machine.save()
  }
  expect(statSync(join(machine.directory, '1.db-wal')).size).toBeLessThan(machine.bytes / 5)
  const path = saved(view)
  expect(contents(path).t).toEqual([])
  expect(readdirSync(dirname(path))).toEqual(['backup.db'])
})

it.each(['journal_mode = DELETE', 'journal_mode = WAL', "encoding = 'UTF-16'"])(
  'restores a database with %s, unchanged',
  async (pragma) => {
    const path = foreign(`PRAGMA ${pragma}; ${EVERYTHING}`)
    const before = readFileSync(path)
    const machine = await restored(path)
    expect(machine.openBackup(path).note).toBeUndefined()
    expect([readdirSync(dirname(path)), before.equals(readFileSync(path))]).toEqual([['foreign.db'], true])
    expect(contents(saved(machine.source()))).toEqual(contents(path))
  },
)

it("restores a killed member's file, whose checkpoint is still in the write-ahead log", { tags: ['slow'] }, async () => {
  const source = opened()
  source.save(1)
  using reader = new DatabaseSync(join(source.directory, '1.db'), { readOnly: true })
  reader.exec('BEGIN; SELECT 1 FROM t')
  source.run(manyRows(2_000))
  source.save(2)
  const path = join(afterKill(source), '1.db')
  const bytes = () => Buffer.concat([readFileSync(path), readFileSync(`${path}-wal`)])
  const before = bytes()
  expect([...source.openBackup(path).note]).toEqual([2])
  await expect(source.openBackup(path).load(AbortSignal.abort())).rejects.toThrow('aborted')
  expect((await restored(path)).query('SELECT count(*) FROM t')).toEqual([2_000])
  expect(before.equals(bytes())).toBe(true)
})

it('a restored schema can neither undo other commands nor fail a checkpoint', async () => {
  const machine = await restored(
    foreign(`CREATE TABLE t (v UNIQUE ON CONFLICT ROLLBACK, parent REFERENCES t (v) DEFERRABLE INITIALLY DEFERRED);
      CREATE TRIGGER veto BEFORE INSERT ON t WHEN new.v = 0 BEGIN SELECT RAISE(ROLLBACK, 'vetoed'); END`),
  )
  machine.run('INSERT INTO t VALUES (1, 1)')
  for (const row of ['1, 1', '0, 1', '2, 9']) expect(machine.run(`INSERT INTO t VALUES (${row})`)).toBeInstanceOf(Error)
  machine.save()
  expect(machine.query('SELECT v FROM t')).toEqual([1])
})

it('refuses a backup that is missing, cut or damaged', () => {
  const [machine, path] = [opened(), foreign(EVERYTHING)]
  const whole = readFileSync(path)
  expect(() => machine.openBackup(`${path}x`)).toThrow(/cannot restore .*ENOENT/)
  for (const bytes of ['', 'some text', whole.subarray(0, -1), whole.subarray(0, -4096), Buffer.from(whole).fill(7, 4096, 8192)]) {
    writeFileSync(path, bytes)
    expect(() => machine.openBackup(path)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_DATUM' }))
  }
})

it('a damaged file is never a reply', () => {
  const machine = opened()
  machine.save()
  void machine.close()
  const path = join(machine.directory, '1.db')
  writeFileSync(path, readFileSync(path).fill(7, 12_288))
  machine.restart()
  expect(() => machine.run('INSERT INTO t VALUES (1)')).toThrow(/malformed; if an index is stale, run REINDEX/)
})
