import { fileLog } from '@mosaik/node'
import { describe, expect, it, vi } from 'vitest'
import { GuardedConnection } from '../../src/driver/connection.ts'
import { sqlHandler } from '../../src/http/index.ts'
import { SqlMember } from '../../src/sql/driver/machine.ts'
import { addedFiles } from '../../src/sql/logic/growth.ts'
import { needsRehearsal } from '../../src/sql/logic/runaways.ts'
import { batch, chain, streamOn, token } from '../http/support.ts'
import { manyRows } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const MIB = 2 ** 20
const statement = (sql) => ({ sql, args: [] })
const TABLE = { columns: ['v', 'w'].map((name) => ({ name, isGenerated: false, fallback: '' })), hasDependents: false }
const findTable = (name) => (['a', 't'].includes(name) ? TABLE : undefined)

it.each([
  ['INSERT INTO t VALUES ((SELECT v FROM a))', 0],
  ["UPDATE t SET v = 'MATCH'", 0],
  ['CREATE TABLE t (v REFERENCES a MATCH FULL)', 0],
  ['ALTER TABLE t ADD w', 0],
  ['INSERT INTO t SELECT * FROM a', 1],
  ['INSERT INTO "t" ("v", w) SELECT "v", `w` FROM "A" WHERE v > 1', 1],
  ['CREATE TABLE u AS SELECT * FROM a', 1],
  ['CREATE UNIQUE INDEX IF NOT EXISTS i ON a (v DESC, w) WHERE v > 1', 2.5],
  ['REINDEX', 2.5],
  ['ALTER TABLE t DROP COLUMN v', 2.5],
  ["INSERT INTO search (search) VALUES ('rebuild')", Infinity],
  ['BEGIN; CREATE TABLE u (v AS (1)); CREATE INDEX i ON a (v); INSERT INTO u VALUES (1)', 2.5],
  ['CREATE TABLE u AS SELECT zeroblob(9)', Infinity],
  ['CREATE TABLE u AS VALUES (zeroblob(9))', Infinity],
  ['CREATE TABLE u AS SELECT v, "V" FROM a', Infinity],
  ['CREATE TABLE u AS SELECT "a text" FROM a', Infinity],
  ['CREATE INDEX i ON t (v); INSERT INTO t SELECT * FROM a', Infinity],
  ['UPDATE a SET v = zeroblob(9); CREATE INDEX i ON a (v)', Infinity],
  ['INSERT INTO a SELECT * FROM a; INSERT INTO a SELECT * FROM a; CREATE INDEX i ON a (v)', 13],
  ['INSERT INTO t SELECT * FROM a_view', Infinity],
  ['INSERT INTO t SELECT ?, v FROM a', Infinity],
  ['INSERT INTO t SELECT zeroblob(v) FROM a', Infinity],
  ['INSERT INTO t SELECT * FROM a, a', Infinity],
  ['INSERT INTO t SELECT * FROM a WHERE 1 UNION ALL SELECT * FROM a', Infinity],
  ['CREATE INDEX i ON a (zeroblob(v))', Infinity],
  ["DELETE FROM search WHERE search MATCH 'a'", Infinity],
])('%s counts as %s copies of the file', (script, files) => {
  const statements = script.split('; ').map(statement)
  expect([statements.some(needsRehearsal), addedFiles(statements, findTable)]).toEqual([files > 0, files])
})

/** Starts a replica whose store reports `volume.free` bytes, and a client. The table `t` has 1 MiB. */
const onVolume = (free, work) =>
  withPods(async (cluster) => {
    const volume = { device: 'a', size: 8 * MIB, free }
    const storage = (id) => fileLog(`/data/${id}`, { disk: { ...cluster.world.disk('a').mount(), space: async () => ({ ...volume }) } })
    const a = await cluster.add('a', { replicas: 1, groups: { storage } })
    const x = await cluster.add('x')
    await x.sql.executeMultiple(`CREATE TABLE t (v); ${manyRows(500)}`)
    await x.sql.execute(manyRows(500))
    await cluster.wait(12_000)
    await x.sql.execute('DELETE FROM t WHERE 0')
    await work({ ...cluster, a, x, volume })
  })

const WIDE_INDEX = 'CREATE INDEX i ON t (v || v || v || v || v)'
const indexes = (sql) => column(sql, "SELECT name FROM sqlite_schema WHERE type = 'index'")

it('skips the trial of a plain index while the volumes have room for ten files', { tags: ['slow'] }, async () => {
  for (const [free, count] of [
    [12, 0],
    [9, 1],
  ])
    await onVolume(free * MIB, async ({ x }) => {
      using trials = vi.spyOn(GuardedConnection.prototype, 'beginTrial')
      await x.sql.migrate(['CREATE INDEX i ON t (v) WHERE rowid < 9'])
      expect(trials).toHaveBeenCalledTimes(count)
    })
})

const LONG_DEFAULT = `ALTER TABLE t ADD w DEFAULT '${'x'.repeat(20_000)}'`

it.each([
  ['CREATE TABLE u (v); CREATE INDEX wide ON u (v || zeroblob(20000))', 'INSERT INTO u SELECT * FROM t', 'split it'],
  ['ALTER TABLE t ADD w AS (zeroblob(20000))', 'CREATE TABLE u AS SELECT w FROM t', 'split it'],
  [LONG_DEFAULT, 'CREATE TABLE u AS SELECT * FROM t', 'split it'],
  [LONG_DEFAULT, 'CREATE INDEX i ON t (w)', 'delete rows first'],
  ['SELECT 1', 'CREATE TABLE u AS SELECT zeroblob(2e7)', 'split it'],
])('refuses a write that outgrows the file, although its words are plain: %#', { tags: ['slow'] }, (schema, write, advice) =>
  onVolume(16 * MIB, async ({ x: { sql } }) => {
    await sql.executeMultiple(schema)
    await expect(sql.execute(write)).rejects.toMatchObject({ code: 'SQLITE_FULL', message: expect.stringContaining(`file; ${advice}`) })
  }),
)

it('refuses a write whose checkpoint would not fit, until the volumes have grown', { tags: ['slow'] }, () =>
  onVolume(6 * MIB, async ({ x: { sql }, volume, wait }) => {
    const refusal = { code: 'SQLITE_FULL', message: expect.stringContaining('bytes to the file') }
    await expect(sql.execute(WIDE_INDEX)).rejects.toMatchObject(refusal)
    await expect(sql.executeMultiple(`BEGIN; ${WIDE_INDEX}; COMMIT`)).rejects.toMatchObject(refusal)
    await sql.executeMultiple('CREATE TABLE child (v REFERENCES parent); CREATE TABLE parent (v PRIMARY KEY)')
    const needsKeysOff = ['PRAGMA foreign_keys = ON', 'INSERT INTO child VALUES (1)', 'INSERT INTO parent VALUES (1)', WIDE_INDEX]
    await expect(sql.migrate(needsKeysOff)).rejects.toMatchObject(refusal)
    await sql.executeMultiple(`BEGIN; ${WIDE_INDEX}; ROLLBACK`)
    expect(await indexes(sql)).not.toContain('i')
    volume.free = 64 * MIB
    await wait(12_000)
    await sql.execute(WIDE_INDEX)
    expect(await indexes(sql)).toContain('i')
  }),
)

it.each([
  ['an index', [], 'CREATE INDEX i ON t (v || zeroblob(9000))'],
  ['the second of two indexes', ['CREATE INDEX first ON t (v || v)'], 'CREATE INDEX i ON t (v || v)'],
  ['rows for a new index', ['CREATE TABLE u (v)', 'CREATE INDEX first ON u (v || zeroblob(2e6))'], 'INSERT INTO u VALUES (1), (2), (3)'],
  ['a copy', [], 'CREATE TABLE u AS SELECT zeroblob(6e6)'],
])('a transaction loses only the statement with which it outgrows the volumes: %s', { tags: ['slow'] }, (_, earlier, statement) =>
  onVolume(10 * MIB, async ({ a, x }) => {
    using tx = await x.sql.transaction()
    await tx.batch(["INSERT INTO t VALUES ('kept')", ...earlier])
    await expect(tx.execute(statement)).rejects.toMatchObject({ code: 'SQLITE_FULL', message: expect.stringContaining('to the file') })
    await tx.commit()
    expect(await indexes(a.sql)).toEqual(earlier.length > 0 ? ['first'] : [])
    expect(await column(a.sql, "SELECT count(*) FROM t WHERE v = 'kept'")).toEqual([1])
  }),
)

it('refuses such a transaction over HTTP too, step by step or in one request', { tags: ['slow'] }, () =>
  onVolume(10 * MIB, async ({ x }) => {
    const handler = sqlHandler(x.sql, { token })
    const steps = ['BEGIN', 'CREATE INDEX first ON t (v || v)', 'CREATE INDEX i ON t (v || v)']
    expect(await streamOn(handler).send(...steps, 'ROLLBACK')).toEqual(['ok', 'ok', 'SQLITE_FULL', 'ok'])
    for (const start of [[], ['PRAGMA foreign_keys = OFF']]) {
      const [outcomes] = await streamOn(handler).send(batch(chain(...start, ...steps, 'COMMIT')), { type: 'close' })
      expect(outcomes).toContain('SQLITE_FULL')
    }
    expect(await indexes(x.sql)).toEqual([])
  }),
)

it('does not try a migration that another client has just run', { tags: ['slow'] }, () =>
  onVolume(64 * MIB, async ({ a, x }) => {
    const migration = ['INSERT INTO t SELECT v || 1 FROM t']
    await column(x.sql, 'SELECT 1')
    await a.sql.migrate(migration)
    using trials = vi.spyOn(GuardedConnection.prototype, 'beginTrial')
    await x.sql.migrate(migration)
    expect([trials.mock.calls, await column(x.sql, 'SELECT count(*) FROM t')]).toEqual([[], [2_000]])
  }),
)

describe('a write is stored although its probe', { tags: ['slow'] }, () => {
  const failOnce = (errcode) =>
    vi.spyOn(GuardedConnection.prototype, 'setTime').mockImplementationOnce(() => {
      throw Object.assign(new Error('a failure of one member'), { errcode })
    })

  it.each([
    ['fills a volume that has far less room than the majority', 13],
    ['lacks memory', 7],
    ['meets a failing disk', 10],
    ['meets a damaged page', 11],
  ])('%s', (_, errcode) =>
    onVolume(64 * MIB, async ({ x }) => {
      using _room = vi.spyOn(GuardedConnection.prototype, 'room', 'get').mockReturnValue({ fileBytes: MIB, freeBytes: 8 * MIB })
      using _failure = failOnce(errcode)
      await x.sql.migrate([WIDE_INDEX])
      expect(await indexes(x.sql)).toEqual(['i'])
    }),
  )

  it('fails as a query at its replica', () =>
    onVolume(64 * MIB, async ({ x }) => {
      using _ = vi.spyOn(SqlMember.prototype, 'query').mockImplementationOnce(() => {
        throw new Error('the query is malformed')
      })
      await x.sql.execute(WIDE_INDEX)
      expect(await indexes(x.sql)).toEqual(['i'])
    }))

  it('has lost its replica', () =>
    withPods(async ({ start, kill }) => {
      const [a, b, c, { sql }] = await start()
      await sql.execute('CREATE TABLE t (v)')
      const replica = [a, b, c].find(({ network }) => network.groups.describe()[0].clients !== undefined)
      using queries = vi.spyOn(SqlMember.prototype, 'query').mockImplementationOnce(() => {
        queueMicrotask(() => kill(replica))
        return new Promise(() => {})
      })
      await sql.migrate([WIDE_INDEX])
      expect(await indexes(sql)).toEqual(['i'])
      expect(queries.mock.calls.filter(([[type]]) => type === 'probe')).toHaveLength(1)
    }))

  it('never ends, and so is the write after it', () =>
    withPods(async ({ start, wait }) => {
      const [, { sql }] = await start(1)
      await sql.execute('CREATE TABLE t (v)')
      using _ = vi.spyOn(SqlMember.prototype, 'query').mockImplementation(() => wait(5_000).then(() => 'resend'))
      const calls = [sql.execute(WIDE_INDEX), sql.execute("INSERT INTO t VALUES ('later')")]
      expect(await Promise.all(calls.map(codeOf))).toEqual(['ok', 'ok'])
    }))
})
