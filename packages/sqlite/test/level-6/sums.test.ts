/** What the two sums of a file notice, and how they outlast a crash. */
import { cpSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, it, vi } from 'vitest'
import { FileSums } from '../../src/driver/file-sums.ts'
import { sealCopy } from '../../src/driver/seal.ts'
import { EVERYTHING, manyRows, saved, temporary } from '../support.ts'
import { AT_ONCE, DAMAGE, flip, foreignFile, ON_THREAD, risen, run, started, sumsIn } from './files.ts'

const memberWith = async (schema = 'CREATE TABLE t (v)') => risen(await started(dirname(foreignFile(schema))))

it.each([
  ['a value', 'UPDATE t SET v = $'],
  ['the end of a large row', "UPDATE t SET v = printf('%.50000c', 'x') || $"],
  ['a rowid that is a column', 'UPDATE t SET id = 5 + $'],
  ['a row without a rowid', 'INSERT INTO bare VALUES ($)'],
  ['the rows of CREATE TABLE … AS', 'CREATE TABLE copy AS SELECT $ AS v'],
])('a difference in %s shows in the row sum of the next checkpoint', async (_, sql) => {
  const sums = []
  const digests = []
  for (const value of [1, 2]) {
    const member = await memberWith('CREATE TABLE t (id INTEGER PRIMARY KEY, v); CREATE TABLE bare (v PRIMARY KEY) WITHOUT ROWID')
    member.run("INSERT INTO t VALUES (1, printf('%.50000c', 'x') || 0)")
    member.save()
    expect(member.run(sql.replace('$', value))).toBeUndefined()
    member.save()
    sums.push(member.hooks.rowSum())
    digests.push(member.hexDigest())
  }
  expect([new Set(sums).size, new Set(digests).size]).toEqual([2, 2])
})

it('a text counts in bytes towards the limit of a command', async () => {
  const member = await memberWith()
  const insert = (letter) =>
    member.run(`INSERT INTO t VALUES (printf('%.600c', '${letter}'))`, { shortage: { isFull: false, maxBytes: 1_000 } })
  expect([insert('u'), insert('ü')?.code]).toEqual([undefined, 'ERR_FULL'])
})

it.each([
  ['a row', 'red fox', 0],
  ['the schema', 'CREATE VIEW long AS SELECT text FROM posts WHERE size > 5', 56],
  ['user_version', 'SQLite format 3', 63],
  ['the name of the column with the sums', ', sums', 3],
  ['the stored sums', '"rows":', 7],
  ['the note', '\x01'.repeat(9), 4],
])('a check finds a flipped bit in %s', async (_, text, offset) => {
  const member = await memberWith(EVERYTHING)
  const path = saved(member.source())
  await member.verifyFiles({ path }, AT_ONCE)
  flip(path, text, offset)
  await expect(member.verifyFiles({ path }, AT_ONCE)).rejects.toMatchObject(DAMAGE)
})

it('a flipped bit is still found after its page has been written again', async () => {
  const member = await memberWith("CREATE TABLE t (v); INSERT INTO t VALUES ('owes 100')")
  await member.close()
  flip(member.path(), 'owes 100')
  const restarted = await started(member.directory)
  restarted.run('INSERT INTO t VALUES (2)')
  restarted.save()
  await expect(restarted.verifyFiles('checkpoint', AT_ONCE)).rejects.toMatchObject(DAMAGE)
})

it(
  'the first page sum of a large file is read while the event loop runs, and checkpoints change the file',
  { tags: ['slow'] },
  async () => {
    const member = await started(dirname(foreignFile(`CREATE TABLE t (v); ${manyRows(10_000)}`)))
    expect(member.hooks.addPageSum(ON_THREAD)).toBeUndefined()
    member.hooks.onLevel({ level: 6 }, 5)
    member.save()
    let isSummed = false
    const summing = member.hooks.addPageSum(ON_THREAD).then(() => (isSummed = true))
    for (const last of [9_000, 8_000, 7_000]) {
      member.run(`UPDATE t SET v = v || 'x' WHERE rowid % 50 = 0; DELETE FROM t WHERE rowid > ${last}`)
      member.save()
    }
    await new Promise((resolve) => process.nextTick(resolve))
    expect(isSummed).toBe(false)
    await summing
    expect([member.hooks.needsCheckpoint(), member.hooks.addPageSum(ON_THREAD)]).toEqual([true, undefined])
    member.save()
    await member.verifyFiles('checkpoint', ON_THREAD)
    const path = saved(member.source())
    await member.verifyFiles({ path }, ON_THREAD)
    flip(path, ' 777')
    await expect(member.verifyFiles({ path }, ON_THREAD)).rejects.toMatchObject(DAMAGE)
  },
)

describe('a power failure between the two commits of a checkpoint', () => {
  /** Returns a member that has finished a checkpoint, its files between the commits, and its digest before that checkpoint. */
  async function interrupted() {
    const member = await memberWith()
    const before = member.hexDigest()
    const directory = temporary()
    member.run(manyRows(50))
    const { afterCommit } = FileSums.prototype
    using _ = vi.spyOn(FileSums.prototype, 'afterCommit').mockImplementationOnce(function () {
      cpSync(member.directory, directory, { recursive: true, filter: (path) => !path.endsWith('-shm') })
      afterCommit.call(this)
    })
    member.save(20)
    return { member, before, directory, wal: join(directory, '1.db-wal') }
  }

  it('leaves a whole first commit, which the start finishes', async () => {
    const { member, directory } = await interrupted()
    const restarted = await started(directory)
    expect([restarted.note.length, restarted.hexDigest()]).toEqual([20, member.hexDigest()])
    await restarted.verifyFiles('checkpoint', AT_ONCE)
  })

  it.each([
    ['its end', (wal) => truncateSync(wal, statSync(wal).size - 512)],
    ['a sector', (wal) => writeFileSync(wal, readFileSync(wal).fill(0, 8_192, 8_704))],
    ['its log', (wal) => rmSync(wal)],
  ])('leaves the checkpoint before if the first commit, which is not synced, loses %s', async (_, lose) => {
    const { before, directory, wal } = await interrupted()
    lose(wal)
    const restarted = await started(directory)
    expect([restarted.note.length, restarted.hexDigest(), restarted.query('SELECT count(*) FROM t')]).toEqual([9, before, [0]])
    await restarted.verifyFiles('checkpoint', AT_ONCE)
  })

  it('loses no row and raises no alarm if another program then copies the log', async () => {
    const { directory } = await interrupted()
    run(join(directory, '1.db'), 'SELECT * FROM t')
    const restarted = await started(directory)
    await restarted.hooks.addPageSum(AT_ONCE)
    restarted.save()
    expect([restarted.query('SELECT count(*) FROM t'), sumsIn(restarted.path()).pages]).toEqual([[50], expect.any(Number)])
    await restarted.verifyFiles('checkpoint', AT_ONCE)
  })
})

it('the sums stay right while a reader in another program keeps the log from being copied', async () => {
  const member = await memberWith()
  const twin = await memberWith()
  using reader = new DatabaseSync(member.path(), { readOnly: true })
  reader.exec('BEGIN; SELECT * FROM t')
  for (const sql of [manyRows(50), "UPDATE t SET v = 'changed' WHERE rowid % 2", 'DELETE FROM t WHERE rowid > 9']) {
    for (const each of [member, twin]) {
      each.run(sql)
      each.save()
    }
  }
  expect(member.hexDigest()).toBe(twin.hexDigest())
  await member.verifyFiles('checkpoint', AT_ONCE)
})

it('the second commit of a checkpoint is synced', async () => {
  const member = await memberWith()
  const { prepare } = DatabaseSync.prototype
  const modes = []
  using _ = vi.spyOn(DatabaseSync.prototype, 'prepare').mockImplementation(function (sql) {
    if (sql.includes('SET sums') && !this.isTransaction) modes.push(prepare.call(this, 'PRAGMA synchronous').get().synchronous)
    return prepare.call(this, sql)
  })
  member.save()
  expect(modes).toEqual([2n])
})

it('sums that an older release has left in the file do not count', async () => {
  const member = await memberWith()
  await member.close()
  run(member.path(), "INSERT INTO t VALUES (1); UPDATE _mosaik SET note = x'02'")
  const restarted = await started(member.directory)
  const before = restarted.hexDigest()
  restarted.run('INSERT INTO t VALUES (2)', { level: 5 })
  expect(restarted.hexDigest()).not.toBe(before) // the triggers add up the rows
  await restarted.verifyFiles('checkpoint', { ...AT_ONCE, level: 5 })
  await (await risen(restarted)).verifyFiles('checkpoint', AT_ONCE)
})

it.each([0, 1, 2])('a sealed copy of a file with auto_vacuum %d passes its check, also after a checkpoint', async (autoVacuum) => {
  const path = foreignFile(`${EVERYTHING}; PRAGMA journal_mode = WAL`, { autoVacuum })
  await sealCopy(path, AT_ONCE)
  const member = await started(dirname(path))
  expect(sumsIn(path)).toEqual({ rows: 0, pages: expect.any(Number) })
  await member.verifyFiles('checkpoint', AT_ONCE)
  member.run('DELETE FROM pairs')
  member.save()
  await member.verifyFiles('checkpoint', AT_ONCE)
})

it('a copy that cannot be converted gets no seal', async () => {
  const path = foreignFile('CREATE TABLE t (v); CREATE INDEX odd ON t (missing(v))')
  await expect(sealCopy(path, AT_ONCE)).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM', message: expect.stringContaining('index odd') })
})
