import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openSql } from '../../src/index.ts'
import { sqlMachine, temporary } from '../support.ts'
import { codeOf, column, key, withPods } from './pods.ts'

const onBoth = (work) =>
  withPods(async ({ start }) => {
    for (const { sql, network } of await start(1)) {
      await sql.executeMultiple('PRAGMA journal_mode = WAL; BEGIN; DROP TABLE IF EXISTS t; CREATE TABLE t (v INT UNIQUE); COMMIT')
      await work(sql, network)
    }
  })

it('gives exact values in the forms of libSQL', { tags: ['slow'] }, () =>
  onBoth(async (sql, network) => {
    const values = async (on, ...call) => Array.from((await on.execute(...call)).rows[0])
    const big = openSql(network, { key, intMode: 'bigint' })
    expect(await values(big, 'SELECT ?, ?, ?, ?, ?, 1e999, 1e300', [2n ** 62n + 1n, 2, true, new Date(5), Buffer.of(1)])).toEqual([
      2n ** 62n + 1n,
      2,
      1n,
      5,
      Uint8Array.of(1).buffer,
      Infinity,
      1e300,
    ])
    expect(await values(sql, "SELECT :a, @b, ':c'", { a: 1, '@b': 2, unused: 3 })).toEqual([1, 2, ':c'])
    expect(await values(sql, 'SELECT $1, $2, $1', [1, 2])).toEqual([1, 2, 1])
    expect(Object.entries((await sql.execute('SELECT 1 AS a, 2 AS a, 3 AS __proto__')).rows[0]).join()).toBe('a,1,__proto__,3')
    expect((await sql.execute('/* new */ INSERT INTO t VALUES (7) RETURNING v;')).toJSON()).toMatchObject({
      columns: ['v'],
      rows: [[7]],
      rowsAffected: 1,
      lastInsertRowid: '1',
    })
    expect(await sql.execute('INSERT INTO t VALUES (8), (9)')).toMatchObject({ rowsAffected: 2, lastInsertRowid: 3n })
    expect((await sql.execute('SELECT v, 1 FROM t')).columnTypes).toEqual(['INT', ''])
    await expect(sql.execute('SELECT 1 << 60')).rejects.toThrow('intMode')
  }),
)

it('stores a text with a NUL whole, and reads it whole', () =>
  withPods(async ({ start }) => {
    const [, { sql }] = await start(1)
    await sql.execute('CREATE TABLE t (v TEXT)')
    await sql.execute('INSERT INTO t VALUES (:v)', { v: 'a\0b' })
    expect(await column(sql, 'SELECT hex(v) FROM t')).toEqual(['610062'])
    expect(await column(sql, 'SELECT v FROM t')).toEqual(['a\0b'])
    expect((await sql.execute('SELECT ?', ['a\0b'])).rows[0][0]).toBe('a\0b')
  }))

it('refuses mistakes, and changes nothing', () =>
  onBoth(async (sql) => {
    const unique = { code: 'SQLITE_CONSTRAINT', extendedCode: 'SQLITE_CONSTRAINT_UNIQUE', rawCode: 2067, statementIndex: 1 }
    await expect(sql.batch(['INSERT INTO t VALUES (1)', 'INSERT INTO t VALUES (1)'])).rejects.toMatchObject(unique)
    expect(await codeOf(sql.executeMultiple('INSERT INTO t VALUES (1); nonsense'))).toBe('SQLITE_ERROR')
    for (const text of [
      'BEGIN',
      'commit',
      'SAVEPOINT a',
      "VACUUM INTO 'copy.db'",
      'SELECT last_insert_rowid()',
      'INSERT INTO t VALUES (last_insert_rowid()) RETURNING v',
      'INSERT INTO t SELECT (SELECT max(v) FROM t) + last_insert_rowid()',
      'UPDATE t SET v = changes()',
      'DELETE FROM t WHERE rowid = last_insert_rowid()',
      'CREATE TABLE u AS SELECT last_insert_rowid()',
      'SELECT 1; SELECT 2',
      'DELETE FROM _mosaik WHERE rules = 0',
      'ALTER TABLE t RENAME TO _mosaik_b',
      'ALTER TABLE"main".[t]RENAME/**/TO`_MOSAIK b`',
    ])
      await expect(sql.execute(text), text).rejects.toThrow(/^SQLITE_ERROR: .*; use /)
    for (const text of ['WITH a AS (SELECT 1) INSERT INTO t SELECT * FROM a', 'PRAGMA user_version(1)', 'DROP TABLE t'])
      expect(await codeOf(sql.batch([text], 'read'))).toBe('SQLITE_READONLY')
    for (const value of [undefined, {}, NaN, 2n ** 63n])
      await expect(sql.execute('INSERT INTO t VALUES (?)', [value])).rejects.toThrow('the argument 1')
    await expect(sql.batch([], 'raed')).rejects.toThrow('mode')
    await expect(sql.group.execute({ op: 'write' })).rejects.toThrow('malformed')
    expect(await column(sql, 'SELECT count(*) FROM t')).toEqual([0])
  }))

it('allows last_insert_rowid() in triggers, RETURNING and batches, but not in a lone insert of several rows', () =>
  onBoth(async (sql) => {
    await sql.execute('CREATE TRIGGER copy AFTER INSERT ON t WHEN new.v = 7 BEGIN INSERT INTO t VALUES (-last_insert_rowid()); END')
    await sql.execute('INSERT INTO t VALUES (7)')
    expect(await column(sql, "INSERT INTO t VALUES ('last_insert_rowid()') RETURNING last_insert_rowid()")).toEqual([3])
    await sql.batch(['INSERT INTO t VALUES (8)', 'INSERT INTO t VALUES (last_insert_rowid())'])
    expect(await column(sql, 'SELECT v FROM t ORDER BY rowid')).toEqual([7, -1, 'last_insert_rowid()', 8, 4])
    for (const rows of ['VALUES (9), (last_insert_rowid())', 'SELECT 100 + rowid + last_insert_rowid() FROM t'])
      await expect(sql.execute(`INSERT INTO t ${rows}`)).rejects.toThrow('last_insert_rowid() on its own is refused')
  }))

it('gives reads the virtual time, also in a transaction and in a machine of its own', () =>
  withPods(async ({ start, wait }) => {
    const [{ sql, network }] = await start(1)
    const group = network.groups.join({ key, name: 'own', replicas: 1, machine: sqlMachine('CREATE TABLE t (v)') })
    await wait(5_000)
    using tx = await sql.transaction()
    const times = [
      ...(await column(sql, 'SELECT unixepoch()')),
      ...(await column(tx, 'SELECT unixepoch(CURRENT_TIMESTAMP)')),
      ...(await group.query("SELECT strftime('%s', 'now')")).result,
    ]
    for (const time of times) expect(Math.abs(time - network.groups.endpoint.clock.now() / 1_000)).toBeLessThan(2)
  }))

it('applies a write with a large result once, or not at all if the result cannot be sent', () =>
  onBoth(async (sql) => {
    expect((await column(sql, 'INSERT INTO t VALUES (NULL) RETURNING zeroblob(100000)'))[0].byteLength).toBe(100_000)
    const isClient = sql.group.isLeader === undefined
    if (isClient) expect(await codeOf(sql.execute('DELETE FROM t RETURNING zeroblob(17000000)'))).toBe('SQLITE_TOOBIG')
    expect(await column(sql, 'SELECT count(*) FROM t')).toEqual([1])
  }))

it.each([
  ['backup', 'mosaik backup'],
  ['recover', 'mosaik group NAME recover'],
  ['upgrade', 'mosaik group NAME upgrade'],
])('group.%s() works on a replica, and names a command on a node without a copy', (method, command) =>
  withPods(async ({ start }) => {
    const [replica, client] = await start(1)
    const options = method === 'backup' ? { to: join(temporary(), 'shop.db') } : {}
    await replica.sql.group[method](options)
    const refusal = { code: 'ERR_UNSUPPORTED', message: expect.stringContaining(`call it on a replica, or run ${command}`) }
    await expect(client.sql.group[method](options)).rejects.toMatchObject(refusal)
  }),
)

it('commits what a transaction has shown', () =>
  onBoth(async (sql) => {
    const tx = await sql.transaction()
    await tx.executeMultiple(`CREATE TEMP TABLE scratch AS SELECT hex(randomblob(4)) || datetime('subsec'); SELECT random(), date('now', 'localtime');
    INSERT INTO t SELECT * FROM scratch; SAVEPOINT a; INSERT INTO t VALUES (2); ROLLBACK TO a`)
    expect(await codeOf(tx.execute('INSERT OR FAIL INTO t VALUES (5), (5)'))).toBe('SQLITE_ERROR')
    expect(await codeOf(tx.execute('INSERT INTO t VALUES (?)', [new Uint8Array(2 ** 24)]))).toBe('SQLITE_TOOBIG')
    expect(await column(sql, 'SELECT v FROM t')).toEqual([])
    const [, shown] = await Promise.all([
      tx.execute('INSERT INTO t VALUES (last_insert_rowid())'),
      column(tx, 'SELECT v FROM t'),
      tx.commit(),
    ])
    expect(shown).toHaveLength(2)
    expect(await column(sql, 'SELECT v FROM t')).toEqual(shown)
    expect([await codeOf(tx.execute('SELECT 1')), await codeOf(tx.commit()), await codeOf(tx.rollback())]).toEqual([
      'TRANSACTION_CLOSED',
      'TRANSACTION_CLOSED',
      'ok',
    ])
  }))

it('runs alone without replicas, restores a file with deferred keys despite compatibleWith, and checks them at the commit', async () => {
  const from = join(temporary(), 'app.db')
  const to = join(temporary(), 'backup.db')
  using db = new DatabaseSync(from)
  db.exec('CREATE TABLE t (id PRIMARY KEY, parent REFERENCES t DEFERRABLE INITIALLY DEFERRED)')
  await withPods(
    async ({ add }) => {
      const { sql } = await add('a', { groups: { compatibleWith: '0.9' } })
      for (const [rows, code] of [
        [['1, 2'], 'SQLITE_CONSTRAINT'],
        [['1, 2', '2, 1'], 'ok'],
      ]) {
        const tx = await sql.transaction()
        for (const row of rows) await tx.execute(`INSERT INTO t VALUES (${row})`)
        expect(await codeOf(tx.commit())).toBe(code)
      }
      await (await sql.transaction()).execute('DELETE FROM t')
      await sql.group.backup({ to })
      await expect(add('b', {})).rejects.toThrow('replicas')
    },
    { restore: { from } },
  )
  await withPods(
    async ({ add, logged }) => {
      const { sql } = await add('other', {})
      expect((await sql.execute('DELETE FROM t')).rowsAffected).toBe(2)
      expect(logged.join()).not.toMatch('loses its turn')
    },
    { restore: { from: to } },
  )
})

it('checks its options', () =>
  withPods(async ({ add }) => {
    const { network } = await add('x')
    expect(() => openSql(Promise.resolve(network), { key })).toThrow('not a network')
    expect(() => openSql({ discovery: network.discovery }, { key })).toThrow('needs the layer groups')
    expect(() => openSql(network)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
    for (const [name, value] of Object.entries({ intMode: 'big', copy: 0, machine: {}, resubmit: true }))
      expect(() => openSql(network, { key, [name]: value })).toThrow(name)
  }))
