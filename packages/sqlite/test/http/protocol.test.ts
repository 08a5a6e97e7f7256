import { describe, expect, it } from 'vitest'
import { sqlHandler } from '../../src/http/index.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { column, withPods } from '../sql/pods.ts'
import { batch, begin, brief, chain, execute, ok, post, streamOn, token } from './support.ts'

const AUTOCOMMIT = { type: 'get_autocommit' }
const OFF = 'PRAGMA foreign_keys=off'
const MIB = 2 ** 20

async function start() {
  const client = openTestSql({ intMode: 'string' })
  await client.executeMultiple(`CREATE TABLE t (v UNIQUE); CREATE TABLE parents (id INTEGER PRIMARY KEY); INSERT INTO parents VALUES (1);
    CREATE TABLE children (parent REFERENCES parents ON DELETE CASCADE); INSERT INTO children VALUES (1)`)
  const handler = sqlHandler(client, { token: ['the token before this one', token] })
  return { client, handler, stream: streamOn(handler) }
}

describe('access', () => {
  it.each([undefined, '', 'fifteen letters', [], [token, 'short'], `${token}\n`, 7])('refuses the token %j without showing it', (given) => {
    const create = () => sqlHandler(openTestSql(), { token: given as string })
    expect(create).toThrow(/^token must be one or more texts of at least 16 printable ASCII characters[^]*rand -hex 32"$/)
  })

  it('refuses another client, and an unknown option', () => {
    expect(() => sqlHandler({} as never, { token })).toThrow(/not a client/)
    expect(() => sqlHandler(openTestSql(), { token, readOnly: true } as never)).toThrow(/readOnly/)
  })

  it.each([undefined, 'Bearer', `Bearer ${token}x`, `Basic ${token}`, token])('refuses %j before the body', async (authorization) => {
    const { request, done } = begin((await start()).handler, '/v2/pipeline', { authorization })
    const { status, text } = await done
    request.end()
    expect(status).toBe(401)
    expect(JSON.parse(text)).toMatchObject({ code: 'UNAUTHORIZED', error: JSON.parse(text).message })
    expect(text).not.toContain(token)
  })

  it('answers each path and method', async () => {
    const { handler } = await start()
    const ask = async (method: string, url: string, authorization?: string) => {
      const { request, done } = begin(handler, url, { authorization }, method)
      request.end('{"requests":[]}')
      return await done
    }
    expect(await ask('POST', '/v2/pipeline?x', 'bearer the token before this one')).toMatchObject({ status: 200 })
    for (const url of ['/v2', '/v3']) expect(await ask('GET', url)).toMatchObject({ status: 200 })
    for (const url of ['/', '/v1', '/v3-protobuf', '/dump']) expect(await ask('GET', url)).toMatchObject({ status: 404 })
    expect(await ask('GET', '/v3/cursor')).toMatchObject({ status: 405, headers: { allow: 'POST' } })
    expect((await ask('OPTIONS', '/v3/pipeline')).headers).toMatchObject({
      'access-control-allow-origin': '*',
      'access-control-allow-headers': 'authorization, *',
    })
  })
})

describe('statements', () => {
  it('keep the type of each value', async () => {
    const values = [
      { type: 'null' },
      { type: 'integer', value: '-9223372036854775808' },
      { type: 'float', value: 2 },
      { type: 'text', value: '"żółw"\n' },
      { type: 'blob', base64: 'AP8BAg' },
    ]
    const args = [...values, { type: 'blob', base64: 'AA==' }]
    const { results } = await post((await start()).handler, { requests: [execute('SELECT ?, ?, ?, ?, ?, ?, 1e999', { args })] })
    expect(results[0].response.result.rows).toEqual([[...values, { type: 'blob', base64: 'AA' }, { type: 'float', value: null }]])
  })

  it('report their counts and errors, and a failure stops no later request', async () => {
    const insert = execute('INSERT INTO t VALUES (:v) RETURNING v', {
      named_args: [{ name: 'v', value: { type: 'text', value: 'a' } }],
      want_rows: false,
    })
    const requests = [insert, insert, execute('SELECT :missing', { named_args: insert.stmt.named_args }), { type: 'close' }, insert]
    const { baton, base_url: base, results } = await post((await start()).handler, { requests })
    expect([baton, base]).toEqual([null, null])
    expect(results).toMatchObject([
      { response: { result: { cols: [{ name: 'v', decltype: null }], rows: [], affected_row_count: 1, last_insert_rowid: '1' } } },
      { error: { message: 'UNIQUE constraint failed: t.v', code: 'SQLITE_CONSTRAINT', extended_code: 'SQLITE_CONSTRAINT_UNIQUE' } },
      { error: { code: 'ARGS_INVALID' } },
      { response: { type: 'close' } },
      { error: { code: 'STREAM_CLOSED' } },
    ])
  })

  it('need an argument for each parameter, also in a unit', async () => {
    const { client, stream } = await start()
    const value = { type: 'integer', value: '1' }
    const few = [
      execute('INSERT INTO t VALUES (?)'),
      execute('INSERT INTO t VALUES (:v)'),
      execute("/* a::b */ REPLACE INTO t VALUES ('@' || $a::b)"),
      execute('WITH one AS (SELECT ?) INSERT INTO t SELECT * FROM one'),
      execute('UPDATE t SET v = ?'),
      execute('DELETE FROM t WHERE v IS ?'),
      execute('CREATE TABLE copy AS SELECT ?'),
      execute('INSERT INTO t VALUES (?2)', { args: [value] }),
      execute('INSERT INTO t VALUES (:a + ?)', { args: [value] }),
      execute('INSERT INTO t VALUES (:a + ?)', { named_args: [{ name: 'a', value }] }),
      { type: 'sequence', sql: 'INSERT INTO t VALUES (?)' },
    ]
    expect(await stream.send(...few)).toEqual(few.map(() => 'ARGS_INVALID'))
    const unit = batch(chain('BEGIN', 'INSERT INTO t VALUES (1)', 'INSERT INTO t VALUES (?)', 'COMMIT'))
    expect(await stream.send(unit, 'ROLLBACK')).toEqual([['ok', 'ok', 'ARGS_INVALID', null], 'ok'])
    expect(await stream.send(batch(chain(OFF, 'INSERT INTO t VALUES (?)')))).toEqual([['ok', 'ARGS_INVALID']])
    const enough = execute("SELECT ?1 + ?1 + length('?') AS a$b -- :c", { args: [value] })
    expect(await stream.send(enough, 'EXPLAIN QUERY PLAN SELECT ?')).toEqual([['3'], [expect.any(String)]])
    expect(await stream.send(execute('SELECT :a + ?1', { named_args: [{ name: 'a', value }] }))).toEqual([['2']])
    expect(await column(client, 'SELECT v FROM t UNION ALL SELECT ?')).toEqual([null])
  })

  it('are left to SQLite if they only seem to have parameters', async () => {
    const { stream } = await start()
    const wrong = [
      'SELECT v::text FROM t',
      'SELECT @@version',
      'SELCT ?',
      'PRAGMA table_info(?)',
      'CREATE VIEW one AS SELECT ?',
      'CREATE TRIGGER one AFTER INSERT ON t BEGIN SELECT ?; END',
    ]
    expect(await stream.send(...wrong)).toEqual(wrong.map(() => 'SQLITE_ERROR'))
    expect(await stream.send('CREATE VIRTUAL TABLE words USING fts4(a, tokenize=simple @x)')).toEqual(['ok'])
  })

  it('leave their transaction open if SQLite refuses a value, or a read is too large', async () => {
    const { client, stream } = await start()
    const store = { type: 'store_sql', sql_id: 1, sql: 'SELECT 1'.padEnd(MIB) }
    const reads = batch(Array.from({ length: 65 }, () => ({ stmt: { sql_id: 1 } })))
    await stream.send(store, 'BEGIN', 'INSERT INTO t VALUES (1)')
    expect(await stream.send('INSERT INTO t VALUES (zeroblob(2e9))', reads, 'COMMIT')).toEqual(['SQLITE_TOOBIG', 'SQLITE_TOOBIG', 'ok'])
    expect(await column(client, 'SELECT v FROM t')).toEqual(['1'])
  })

  it('come as lines from a cursor', async () => {
    const steps = [...chain('SELECT 1 AS one', 'SELECT * FROM missing', 'SELECT 2')]
    const reply = await post((await start()).handler, { baton: null, batch: { steps } }, '/v3/cursor')
    expect(reply.baton).not.toBeNull()
    expect(reply.entries).toMatchObject([
      { type: 'step_begin', step: 0, cols: [{ name: 'one' }] },
      { type: 'row', row: [{ type: 'integer', value: '1' }] },
      { type: 'step_end', affected_row_count: 0, last_insert_rowid: null },
      { type: 'step_error', step: 1, error: { code: 'SQLITE_ERROR' } },
      { type: 'replication_index' },
    ])
  })

  it('are described without running, on the schema of their transaction', async () => {
    const { client, stream } = await start()
    const about = (sql: string) => ({ type: 'describe', sql })
    const insert = about("INSERT INTO parents SELECT ? + :a + ?5 + :a + length('?') + ? RETURNING id")
    expect(await stream.send(insert, about('EXPLAIN SELECT 1'), about('SELECT * FROM drafts'), about('DROP TABLE children'))).toMatchObject(
      [
        {
          params: [null, ':a', null, null, '?5', null].map((name) => ({ name })),
          cols: [{ name: 'id' }],
          is_explain: false,
          is_readonly: false,
        },
        { is_explain: true, is_readonly: true },
        'SQLITE_ERROR',
        { cols: [], is_readonly: false },
      ],
    )
    await stream.send('BEGIN', 'CREATE TABLE drafts (text TEXT)')
    const inTransaction = await stream.send(about('SELECT * FROM drafts'), about('DELETE FROM children'), about('SELECT x'), 'COMMIT')
    expect(inTransaction).toMatchObject([{ cols: [{ name: 'text', decltype: 'TEXT' }] }, { cols: [] }, 'SQLITE_ERROR', 'ok'])
    expect(await column(client, 'SELECT count(*) FROM children UNION ALL SELECT count(*) FROM parents')).toEqual(['1', '1'])
  })

  it('can be stored in their stream alone, up to a limit', async () => {
    const { handler, stream } = await start()
    const store = (id: number) => ({ type: 'store_sql', sql_id: id, sql: `SELECT ${id}` })
    const stored = { type: 'execute', stmt: { sql_id: 7 } }
    const outcomes = await stream.send(...Array.from({ length: 257 }, (_, id) => store(id)))
    expect(outcomes.slice(-2)).toEqual(['ok', 'SQL_STORE_TOO_MANY'])
    expect(await streamOn(handler).send(stored)).toEqual(['SQL_NOT_FOUND'])
    expect(await stream.send(stored, store(7), { type: 'close_sql', sql_id: 7 }, stored, { type: 'close' })).toEqual([
      ['7'],
      'SQL_ID_IN_USE',
      'ok',
      'SQL_NOT_FOUND',
      'ok',
    ])
  })
})

describe('units', () => {
  it('a failed transaction in one batch blames its step, and leaves the stream lost until ROLLBACK', async () => {
    const { client, stream } = await start()
    const steps = chain('BEGIN', 'INSERT INTO t VALUES (1)', 'INSERT INTO t VALUES (1)', 'SELECT 1', 'COMMIT')
    expect(await stream.send(batch(steps))).toEqual([['ok', 'ok', 'SQLITE_CONSTRAINT', null, null]])
    expect(await stream.send('INSERT INTO t VALUES (2)', AUTOCOMMIT, 'ROLLBACK', AUTOCOMMIT)).toEqual(['SQLITE_BUSY', false, 'ok', true])
    expect(await stream.send(batch(chain('BEGIN TRANSACTION READONLY', 'DELETE FROM t', 'COMMIT')), 'ROLLBACK')).toEqual([
      ['ok', 'SQLITE_READONLY', null],
      'ok',
    ])
    expect(await column(client, 'SELECT v FROM t')).toEqual([])
  })

  it('reads in one batch do not wait for a transaction', async () => {
    const { client, stream } = await start()
    using _ = await client.transaction()
    expect(await stream.send(batch(chain('BEGIN', 'SELECT 1', 'COMMIT')))).toEqual([['ok', 'ok', 'ok']])
  })

  it('steps that do not need each other continue after an error, as does a sequence up to it', async () => {
    const { client, stream } = await start()
    const steps = ['BEGIN', 'INSERT INTO t VALUES (1)', 'INSERT INTO t VALUES (1)', 'COMMIT'].map((sql) => ({ stmt: { sql } }))
    const sequence = { type: 'sequence', sql: 'INSERT INTO t VALUES (2); INSERT INTO t VALUES (2); INSERT INTO t VALUES (3)' }
    expect(await stream.send(batch(steps), sequence)).toEqual([['ok', 'ok', 'SQLITE_CONSTRAINT', 'ok'], 'SQLITE_CONSTRAINT'])
    expect(await column(client, 'SELECT v FROM t')).toEqual(['1', '2'])
  })

  const migration = (...texts: string[]) => {
    const steps = [...chain(OFF, 'BEGIN', ...texts, 'COMMIT')]
    const rollback = { stmt: { sql: 'ROLLBACK' }, condition: { type: 'not', cond: ok(steps.length - 1) } }
    return batch([...steps, rollback, { stmt: { sql: 'PRAGMA foreign_keys=on' } }])
  }

  it('each of a series of migrations runs, and leaves the keys on', async () => {
    const { client, stream } = await start()
    for (const sql of ['CREATE TABLE u (v)', 'DROP TABLE u', 'CREATE TABLE u (v)'])
      expect(await stream.send(migration(sql), 'PRAGMA foreign_keys')).toEqual([['ok', 'ok', 'ok', 'ok', null, 'ok'], ['1']])
    expect(await column(client, 'SELECT count(*) FROM u')).toEqual(['0'])
  })

  it('a failed migration blames its step, or else COMMIT', async () => {
    const { client, stream } = await start()
    expect(
      await stream.send(migration('DELETE FROM children; SELECT 1', 'SELECT x', 'SELECT 1'), migration('DELETE FROM parents')),
    ).toEqual([
      ['ok', 'ok', 'ok', 'SQLITE_ERROR', null, null, 'ok', 'ok'],
      ['ok', 'ok', 'ok', 'SQLITE_CONSTRAINT', 'ok', 'ok'],
    ])
    expect(await column(client, 'SELECT count(*) FROM children JOIN parents')).toEqual(['1'])
  })

  it('a failed migration reports nothing that it has undone as stored', async () => {
    const { client, stream } = await start()
    const [insert, wrong, error] = ['INSERT INTO t VALUES (random())', 'SELECT x', 'SQLITE_ERROR']
    expect(await stream.send(batch(chain(OFF, 'SELECT 1', insert, insert, wrong)), AUTOCOMMIT)).toEqual([
      ['ok', 'ok', error, null, error],
      true,
    ])
    const steps = chain(OFF, 'BEGIN', insert, 'COMMIT', 'BEGIN', insert, wrong, 'COMMIT')
    expect(await stream.send(batch(steps), insert, 'ROLLBACK')).toEqual([
      ['ok', 'ok', 'ok', error, 'ok', 'ok', error, null],
      'SQLITE_BUSY',
      'ok',
    ])
    expect(await column(client, 'SELECT v FROM t')).toEqual([])
  })

  it('a migration returns large results, or is refused as a whole', async () => {
    const { stream } = await start()
    const returning = (bytes: number) => migration(`INSERT INTO t VALUES (zeroblob(${bytes})) RETURNING v`)
    expect(await stream.send(returning(70_000), returning(2 * MIB), 'SELECT count(*) FROM t')).toEqual([
      ['ok', 'ok', 'ok', 'ok', null, 'ok'],
      ['ok', 'ok', 'ok', 'SQLITE_TOOBIG', 'ok', 'ok'],
      ['1'],
    ])
  })

  it('at level 6, a migration says that it has dropped large results', () =>
    withPods(async ({ add }) => {
      const { sql } = await add('a', { replicas: 1, groups: { compatibleWith: '0.14' } })
      await sql.execute('CREATE TABLE t (v)')
      const stream = streamOn(sqlHandler(sql, { token }))
      expect(await stream.send(migration('INSERT INTO t VALUES (zeroblob(70000)) RETURNING v'), 'SELECT count(*) FROM t')).toEqual([
        ['ok', 'ok', 'RESPONSE_TOO_LARGE', 'ok', null, 'ok'],
        ['1'],
      ])
    }))

  it('reads with the keys off are no migration, so they neither wait nor lose their rows', async () => {
    const { client, stream } = await start()
    using _ = await client.transaction()
    expect(await stream.send(batch(chain(OFF, 'SELECT zeroblob(70000)', 'PRAGMA foreign_keys')))).toEqual([['ok', 'ok', 'ok']])
  })

  it('steps with the keys off that leave their transaction open commit nothing', async () => {
    const { client, stream } = await start()
    expect(await stream.send(batch(chain(OFF, 'BEGIN', 'INSERT INTO t VALUES (1)')), 'ROLLBACK')).toEqual([['ok', 'ok', 'ok'], 'ok'])
    expect(await column(client, 'SELECT v FROM t')).toEqual([])
  })
})

describe('foreign keys', () => {
  it('are off for one stream, also on another handler and after it was lost', async () => {
    const { client, handler, stream } = await start()
    await stream.send(batch(chain(OFF, 'INSERT INTO t VALUES (1)')))
    const orphan = 'INSERT INTO children VALUES (9)'
    expect(await streamOn(handler).send(orphan)).toEqual(['SQLITE_CONSTRAINT'])
    await expect(client.execute(orphan)).rejects.toThrow(/FOREIGN KEY/)
    expect(await stream.send(orphan, 'BEGIN', orphan, 'PRAGMA foreign_keys=on')).toEqual(['ok', 'ok', 'ok', 'ok'])
    const other = streamOn(sqlHandler(client, { token }))
    other.baton = stream.baton
    expect(await stream.send('SELECT 1')).toEqual([['1']])
    expect(await other.send('SELECT 1')).toEqual(['SQLITE_BUSY'])
    expect(await other.send('ROLLBACK', 'PRAGMA foreign_keys', 'PRAGMA foreign_keys=on', orphan)).toEqual([
      'ok',
      ['0'],
      'ok',
      'SQLITE_CONSTRAINT',
    ])
  })

  it('refuse a DROP TABLE with advice that holds over HTTP', async () => {
    const { handler, stream } = await start()
    const drop = 'DROP TABLE parents'
    const { results } = await post(handler, { requests: [execute(drop), batch(chain('BEGIN', OFF, drop, 'COMMIT'))] })
    const [alone, inBatch] = [results[0].error.message, results[1].response.result.step_errors[2].message]
    expect(alone).toMatch(/^DROP TABLE parents is refused: .* children\. PRAGMA foreign_keys = OFF has no effect .* as one script.* first$/)
    expect(inBatch).toBe(alone.replace('children.', `children (statement 2 of 2: ${drop}).`))
    const sql = `${OFF}; BEGIN; CREATE TABLE next (id INTEGER PRIMARY KEY); INSERT INTO next SELECT id FROM parents; ${drop};
      ALTER TABLE next RENAME TO parents; COMMIT`
    expect(await stream.send({ type: 'sequence', sql }, 'SELECT parent FROM children')).toEqual(['ok', ['1']])
  })

  it("ignore the setting of the handler's client", async () => {
    const { client, stream } = await start()
    await client.execute(OFF)
    expect(await stream.send('INSERT INTO children VALUES (9)')).toEqual(['SQLITE_CONSTRAINT'])
  })
})

describe('limits', () => {
  const deep = Array.from({ length: 64 }).reduce((cond) => ({ type: 'not', cond }), { type: 'is_autocommit' })
  it.each([
    '{',
    '[]',
    Buffer.from('{"requests":[],"x":"\xff"}', 'latin1'),
    { baton: 7, requests: [] },
    { requests: [{ type: 'open_stream' }] },
    { requests: [execute('SELECT 1', { sql_id: 1 })] },
    { requests: [execute('SELECT ?', { args: [{ type: 'integer', value: '0x1' }] })] },
    { requests: [execute('SELECT ?', { args: [{ type: 'blob', base64: 'a b' }] })] },
    { requests: [batch([{ stmt: { sql: 'SELECT 1' }, condition: ok(0) }])] },
    { requests: [batch([{ stmt: { sql: 'SELECT 1' }, condition: deep }])] },
  ])('the malformed body %# gets 400', async (body) => {
    expect(await post((await start()).handler, body)).toMatchObject({ status: 400, code: 'MALFORMED_REQUEST' })
  })

  it('JSON that is nested too deeply or too often gets 400 before it is built', async () => {
    const { handler, stream } = await start()
    for (const x of ['['.repeat(256) + ']'.repeat(256), `[${'{},'.repeat(2 ** 21)}0]`])
      expect(await post(handler, `{"requests":[],"x":${x}}`)).toMatchObject({ status: 400, code: 'MALFORMED_REQUEST' })
    const condition = Array.from({ length: 63 }).reduce((one) => ({ type: 'and', conds: [one] }), { type: 'is_autocommit' })
    expect(await stream.send(batch([{ stmt: { sql: `SELECT '\\"${'['.repeat(300)}'` }, condition }]))).toEqual([['ok']])
  })

  it('reads in a burst share 128 MiB, and results without rows still pass', { tags: ['slow'] }, async () => {
    const { handler, stream } = await start()
    const requests = [execute(`SELECT printf('%.${10 * MIB}c', 'x')`), execute('SELECT 1 WHERE 0'), execute('DELETE FROM t')]
    const unread = Array.from({ length: 16 }, () => begin(handler))
    const outcomes = unread.map(({ request, response }) => {
      request.end(JSON.stringify({ requests }))
      return new Promise((resolve) => (response._write = (chunk) => resolve(JSON.parse(chunk).results.map(brief).slice(0, 3))))
    })
    const kinds = ((await Promise.all(outcomes)) as unknown[][]).map(([first, ...others]) => [Array.isArray(first) || first, ...others])
    expect(kinds).toEqual([...Array(12).fill([true, [], 'ok']), ...Array(4).fill(['RESPONSE_TOO_LARGE', [], 'ok'])])
    for (const { response } of unread) response.destroy()
    await Promise.all(unread.map(({ done }) => done))
    expect((await stream.send(...requests))[0][0]).toHaveLength(10 * MIB)
  })

  it('a result without rows passes in a response that is full', async () => {
    const filling = `SELECT printf('%.${16 * MIB - 100}c', 'x') AS a`
    expect((await (await start()).stream.send(filling, `SELECT 1 AS ${'a'.repeat(100)} WHERE 0`)).slice(1)).toEqual(['ok'])
  })

  it('a body over 16 MiB gets 413, by its header or while it arrives', async () => {
    const { handler } = await start()
    const announced = begin(handler, '/v2/pipeline', { 'content-length': `${16 * MIB + 1}` })
    expect(await announced.done).toMatchObject({ status: 413 })
    announced.request.end()
    expect(await post(handler, Buffer.alloc(16 * MIB + 1))).toMatchObject({ status: 413, code: 'SQLITE_TOOBIG' })
    const requests = Array.from({ length: 262_145 }, () => AUTOCOMMIT)
    expect(await post(handler, { requests })).toMatchObject({ status: 413 })
  })

  it('a body over 16 MiB fails its transaction up to the COMMIT, also if it begins with a read', async () => {
    const { client, stream } = await start()
    await stream.send('BEGIN', 'INSERT INTO t VALUES (1)')
    for (let i = 0; i < 2; i++)
      expect(await stream.send('SELECT 1'.padEnd(16 * MIB), 'INSERT INTO t VALUES (2)')).toEqual([413, 'SQLITE_TOOBIG'])
    expect(await stream.send('INSERT INTO t VALUES (3)', 'COMMIT', AUTOCOMMIT)).toEqual(['SQLITE_TOOBIG', 'SQLITE_TOOBIG', true])
    expect(await column(client, 'SELECT v FROM t')).toEqual([])
  })

  it('a body over 16 MiB leaves a stream in autocommit usable, with its stored texts', async () => {
    const { stream } = await start()
    await stream.send({ type: 'store_sql', sql_id: 1, sql: 'SELECT 1' })
    expect(await stream.send('SELECT 2'.padEnd(16 * MIB))).toEqual([413, 'SQLITE_TOOBIG'])
    expect(await stream.send({ type: 'execute', stmt: { sql_id: 1 } }, 'SELECT 2', AUTOCOMMIT)).toEqual([['1'], ['2'], true])
  })

  it('bodies that fill 128 MiB refuse further ones until they end', async () => {
    const { handler, stream } = await start()
    const piece = Buffer.alloc(16 * MIB)
    const slow = Array.from({ length: 8 }, () => begin(handler))
    for (const { request } of slow) request.write(piece)
    expect(await stream.send('SELECT 1')).toEqual([503, 'ERR_BUSY'])
    for (const { request } of slow) request.destroy(new Error('reset'))
    await Promise.all(slow.map(({ done }) => done))
    expect(await stream.send('SELECT 1')).toEqual([['1']])
  })

  it('a write that got 503 can be repeated in its transaction', async () => {
    const { client, handler, stream } = await start()
    await stream.send('BEGIN', 'INSERT INTO t VALUES (1)')
    const piece = Buffer.alloc(16 * MIB)
    const slow = Array.from({ length: 8 }, () => begin(handler))
    for (const { request } of slow) request.write(piece)
    expect(await stream.send('INSERT INTO t VALUES (2)')).toEqual([503, 'ERR_BUSY'])
    for (const { request } of slow) request.destroy(new Error('reset'))
    await Promise.all(slow.map(({ done }) => done))
    expect(await stream.send('INSERT INTO t VALUES (2)', 'COMMIT')).toEqual(['ok', 'ok'])
    expect(await column(client, 'SELECT v FROM t')).toEqual(['1', '2'])
  })

  it('results over 16 MiB say that their statement has run, and the steps after them run', async () => {
    const { stream } = await start()
    const large = `SELECT zeroblob(${7 * MIB})`
    expect(await stream.send(batch(chain(large, large, 'INSERT INTO t VALUES (1)')), 'SELECT v FROM t')).toEqual([
      ['ok', 'RESPONSE_TOO_LARGE', 'ok'],
      ['1'],
    ])
  })

  it('stored texts beyond 64 MiB lose their stream', { tags: ['slow'] }, async () => {
    const { stream } = await start()
    const sql = ' '.repeat(13 * MIB)
    for (const id of [1, 2, 3, 4]) await stream.send({ type: 'store_sql', sql_id: id, sql })
    expect(await stream.send('SELECT 1', { type: 'store_sql', sql_id: 5, sql })).toEqual([['1'], 'ok'])
    expect(await stream.send('SELECT 1')).toEqual(['SQLITE_BUSY'])
  })

  it('a sequence has at most 262 144 statements', async () => {
    expect(await (await start()).stream.send({ type: 'sequence', sql: 'END;'.repeat(262_145) })).toEqual(['SQLITE_TOOBIG'])
  })

  it('a batch cannot repeat a stored text beyond 64 MiB', async () => {
    const { stream } = await start()
    const steps = Array.from({ length: 65 }, () => ({ stmt: { sql_id: 1 } }))
    const store = { type: 'store_sql', sql_id: 1, sql: 'SELECT 1'.padEnd(MIB) }
    expect(await stream.send(store, batch(steps), { type: 'close' })).toEqual(['ok', 'SQLITE_TOOBIG', 'ok'])
  })
})
