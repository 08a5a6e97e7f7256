import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { fileLog } from '@mosaik/node'
import { describe, expect, it, vi } from 'vitest'
import { GuardedConnection } from '../../src/driver/connection.ts'
import { DatabaseFile } from '../../src/driver/database-file.ts'
import { manyRows, opened, temporary } from '../support.ts'
import { codeOf, withPods } from './pods.ts'

const MIB = 2 ** 20
const counted = (count) => `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`

describe('a limit', () => {
  const within = (mib, level = 4) => ({ level, shortage: { isFull: false, maxBytes: mib * MIB } })

  it('above 64 MiB lets a larger statement run, and counts the rows that the digest records', { tags: ['slow'] }, () => {
    const machine = opened('CREATE TABLE t (v)')
    const insert = `${counted(70)} INSERT INTO t SELECT zeroblob(${MIB}) FROM n`
    expect(machine.apply(insert, within(69))).toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('split it') })
    expect(machine.apply(insert, within(71))).toBeUndefined()
  })

  it('counts rows that are too wide for a function from level 4 on', () => {
    const machine = opened(`CREATE TABLE t (${Array.from({ length: 991 }, (_, i) => `c${i}`).join()})`)
    const codes = [3, 4].map((level) => machine.apply(`INSERT INTO t (c0) VALUES (zeroblob(${2 * MIB}))`, within(1, level))?.code)
    expect(codes).toEqual([undefined, 'ERR_FULL'])
  })
})

it.each([
  ['CREATE INDEX IF NOT EXISTS I ON t (v)', true],
  ['CREATE TABLE IF NOT EXISTS "T" AS SELECT * FROM t', true],
  ["DROP TABLE t; INSERT INTO journal VALUES ('dropped')", true],
  ["DROP INDEX i; INSERT INTO journal VALUES ('dropped')", true],
  ['CREATE INDEX IF NOT EXISTS j ON t (v)', false],
  ['CREATE TABLE IF NOT EXISTS u AS SELECT * FROM t', false],
  ["DROP TABLE IF EXISTS u; INSERT INTO journal VALUES ('dropped')", false],
  ['DROP TABLE t; INSERT INTO journal VALUES (zeroblob(5000))', false],
])('on full volumes, level 4 allows %s: %s', (sql, isAllowed) => {
  const machine = opened('CREATE TABLE t (v); CREATE INDEX i ON t (v); CREATE TABLE journal (v); INSERT INTO t VALUES (1)')
  const [before, after] = [3, 4].map((level) => machine.apply(sql, { level, shortage: { isFull: true, maxBytes: 100_000 } }))
  expect([before.code, before.message.includes('run Mosaik 0.11'), after?.code]).toEqual([
    'ERR_FULL',
    isAllowed,
    isAllowed ? undefined : 'ERR_FULL',
  ])
})

/** Starts a member for each item of `free`, which has the free MiB that its volume reports. The first one leads. */
const onVolumes = ({ size, free, compatibleWith, ...options }, work) =>
  withPods(async ({ add, world, wait }) => {
    const pods = []
    for (const [i, name] of ['a', 'b', 'c'].slice(0, free.length).entries()) {
      const space = () => Promise.resolve({ device: name, size: size * MIB, free: free[i] * MIB })
      const storage = (id) => fileLog(`/data/${id}`, { disk: { ...world.disk(name).mount(), space } })
      pods.push(await add(name, { replicas: free.length, groups: { storage, compatibleWith } }))
    }
    const [{ sql, network }] = pods
    await sql.execute('CREATE TABLE IF NOT EXISTS t (v)')
    await wait(3_000)
    await pods.find((pod) => pod.sql.group.isLeader && pod.sql !== sql)?.sql.group.transferLeadership(network.groups.endpoint.id)
    using writes = vi.spyOn(GuardedConnection.prototype, 'write')
    /** Returns the limit in MiB, and whether the writes bring checkpoints. */
    async function terms() {
      await wait(12_000)
      await sql.execute('DELETE FROM t WHERE 0')
      await wait(100)
      const first = sql.group.position.value.index
      for (let i = 0; i < 5; i++) await sql.execute('DELETE FROM t WHERE 0').then(() => wait(20))
      const { shortage } = writes.mock.lastCall[1]
      return [shortage && Math.round(shortage.maxBytes / MIB), sql.group.position.value.index - first > 12]
    }
    await work({ sql, terms, wait })
  }, options)

it('the leader logs a quarter of the room of a majority, without checkpoints', { tags: ['slow'] }, () => {
  const free = [8_192, 512, 2_048]
  return onVolumes({ size: 10_000, free }, async ({ terms }) => {
    expect(await terms()).toEqual([512, false])
    free.splice(0, 3, 512, 4_096, 1_024)
    expect(await terms()).toEqual([256, false])
    free.fill(16)
    expect(await terms()).toEqual([4, true])
  })
})

it('a checkpoint comes before the changes of several commands can fill the volume', () =>
  onVolumes({ size: 12, free: [4] }, async ({ sql, terms, wait }) => {
    expect(await terms()).toEqual([1, false])
    await sql.execute(manyRows(100))
    using commits = vi.spyOn(DatabaseFile.prototype, 'commit')
    // Each update counts 208 kB, so three of them exceed an eighth of the room.
    for (let i = 0; i < 19; i++) await sql.execute("UPDATE t SET v = replace(v, '1', '2')")
    expect(commits).toHaveBeenCalledTimes(6)
    // An undone command has taken room too, which must be free again before its parts are sent.
    expect(await codeOf(sql.execute(manyRows(2_000)))).toBe('SQLITE_FULL')
    await wait(100)
    expect(commits).toHaveBeenCalledTimes(7)
  }))

it('a trial under the limit of an earlier command does not refuse a write for which the volume has grown', () => {
  const free = [4]
  return onVolumes({ size: 12, free }, async ({ sql, terms, wait }) => {
    expect(await terms()).toEqual([1, false])
    const commands = vi.spyOn(sql.group, 'execute')
    expect([await codeOf(sql.execute(manyRows(1_500))), commands.mock.calls]).toEqual(['SQLITE_FULL', []])
    free[0] = 8
    await wait(12_000)
    expect(await codeOf(sql.execute(manyRows(1_500)))).toBe('ok')
  })
})

it('below level 4, it logs only a limit that members of 0.10 read alike', () => {
  const free = [512]
  return onVolumes({ size: 600, free, compatibleWith: '0.10' }, async ({ sql, terms }) => {
    expect(await terms()).toEqual([undefined, false])
    free[0] = 256
    expect(await terms()).toEqual([64, false])
    free[0] = 0
    await terms()
    expect(await codeOf(sql.batch([manyRows(1), 'DELETE FROM t']))).toBe('ok')
    await expect(sql.migrate(['DROP TABLE t', 'CREATE TABLE t (v)', manyRows(1)])).rejects.toThrow(/SQLITE_FULL.*run Mosaik 0.11/)
  })
})

it('free pages let the state grow, but do not raise the limit', { tags: ['slow'] }, () => {
  const from = join(temporary(), 'app.db')
  using db = new DatabaseSync(from)
  // A file that cannot be converted keeps its free pages.
  db.function('missing', { deterministic: true }, (value) => value)
  db.exec(`CREATE TABLE t (v); CREATE TABLE other (v); CREATE INDEX odd ON other (missing(v)); ${manyRows(5_000)}`)
  const free = [1]
  return onVolumes({ size: 12, free, restore: { from } }, async ({ sql, terms }) => {
    await terms()
    expect(await codeOf(sql.execute(manyRows(1)))).toBe('SQLITE_FULL')
    for (let id = 200; id <= 5_000; id += 200) await sql.execute(`DELETE FROM t WHERE rowid <= ${id}`)
    expect(await terms()).toEqual([0, false])
    expect([await codeOf(sql.execute(manyRows(10))), await codeOf(sql.execute(manyRows(300)))]).toEqual(['ok', 'SQLITE_FULL'])
    free[0] = 0.5
    expect(await terms()).toEqual([0, true])
    expect(await codeOf(sql.execute(manyRows(10)))).toBe('ok')
  })
})
