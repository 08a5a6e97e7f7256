import { defineStreamingFunction } from '@mosaik/functions'
import { expect, it } from 'vitest'
import { sqlHandler } from '../../src/http/index.ts'
import { StallMemory } from '../../src/sql/logic/stall-memory.ts'
import { column, type Pod, withPods } from '../sql/pods.ts'
import { batch, begin, chain, execute, type Handler, post, streamOn, token } from './support.ts'

type World = Parameters<Parameters<typeof withPods>[0]>[0]
interface Served extends World {
  pods: [Pod, Pod, Pod, Pod]
  handlers: [Handler, Handler, Handler, Handler]
  /** Fails unless a write passes long before an eviction would let it. */
  expectUnlocked(): Promise<void>
  values(): Promise<unknown[]>
}

const INSERT = 'INSERT INTO t VALUES (1)'
const AUTOCOMMIT = { type: 'get_autocommit' }

/** Three replicas and a client, each with a handler. */
const withHandlers = (work: (served: Served) => Promise<void>) =>
  withPods(async (world) => {
    const pods = (await world.start()) as Served['pods']
    const handlers = pods.map(({ sql }) => sqlHandler(sql, { token })) as Served['handlers']
    const { sql } = pods[2]
    await sql.executeMultiple('CREATE TABLE t (v); CREATE TABLE probes (v)')
    await world.wait(5_000)
    const expectUnlocked = async () => {
      const began = world.world.clock.monotonic()
      await sql.execute('INSERT INTO probes VALUES (1)')
      expect(world.world.clock.monotonic() - began).toBeLessThan(500)
    }
    await work({ ...world, pods, handlers, expectUnlocked, values: () => column(sql, 'SELECT v FROM t') })
    expect(world.logged.join('\n')).not.toContain(token)
  })

it('a transaction continues on any node, also with a result that exceeds one message', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers, values }) => {
    for (const order of [handlers, handlers.toReversed()]) {
      const stream = streamOn(...order)
      for (const sql of ['BEGIN', INSERT, INSERT]) expect(await stream.send(sql)).toEqual(['ok'])
      expect((await stream.send("SELECT printf('%.3000000c', 'x')"))[0][0]).toHaveLength(3_000_000)
      expect(await stream.send({ type: 'describe', sql: 'SELECT v FROM t' })).toMatchObject([{ cols: [{ name: 'v' }] }])
      expect(await stream.send('COMMIT', AUTOCOMMIT)).toEqual(['ok', true])
    }
    expect(await values()).toHaveLength(4)
  }),
)

it('a migration that another node has undone runs again, whatever other callers have read', () =>
  withHandlers(async ({ handlers: [a, b] }) => {
    const migration = (sql: string) => batch(chain('PRAGMA foreign_keys=off', sql))
    await streamOn(a).send('SELECT 1')
    await streamOn(b).send(migration('CREATE TABLE u (v)'), migration('DROP TABLE u'))
    expect(await streamOn(a).send(migration('CREATE TABLE u (v)'), 'SELECT count(*) FROM u')).toEqual([['ok', 'ok'], ['0']])
  }))

it('a used baton rolls its transaction back, and both of its holders find the stream lost', () =>
  withHandlers(async ({ handlers: [a, b], expectUnlocked, values }) => {
    for (const repeater of [streamOn(a), streamOn(b)]) {
      const stream = streamOn(a)
      await stream.send('BEGIN')
      repeater.baton = stream.baton
      await stream.send(INSERT)
      expect(await repeater.send(INSERT, AUTOCOMMIT)).toEqual(['SQLITE_BUSY', false])
      await expectUnlocked()
      expect(await repeater.send('BEGIN', { type: 'describe', sql: 'ROLLBACK' }, 'ROLLBACK', 'SELECT 1')).toMatchObject([
        'SQLITE_BUSY',
        { cols: [] },
        'ok',
        ['1'],
      ])
      expect(await stream.send('COMMIT', AUTOCOMMIT)).toEqual(['ERR_UNKNOWN', true])
    }
    expect(await values()).toEqual([])
  }))

it('a malformed request ends its stream on any node', () =>
  withHandlers(async ({ handlers: [a, b], expectUnlocked }) => {
    for (const stream of [streamOn(a), streamOn(a, b)]) {
      await stream.send('BEGIN', INSERT)
      expect(await stream.send({ type: 'unknown' })).toEqual([400, 'MALFORMED_REQUEST'])
      await expectUnlocked()
      expect(await stream.send(INSERT)).toEqual(['SQLITE_BUSY'])
    }
  }))

it('a caller that disconnects leaves no transaction, whether that waits or runs on another node', () =>
  withHandlers(async ({ handlers: [a, b], wait, expectUnlocked, values }) => {
    const first = streamOn(a)
    await first.send('BEGIN', INSERT)
    const send = (baton: string | null, ...texts: string[]) => {
      const { request, response } = begin(b)
      request.end(JSON.stringify({ baton, requests: texts.map((sql) => execute(sql)) }))
      return response
    }
    const waiting = send(null, 'BEGIN', 'ROLLBACK', INSERT, 'BEGIN')
    await wait(100)
    waiting.destroy()
    const passed = send(first.baton, INSERT)
    await wait(1)
    passed.destroy()
    await expectUnlocked()
    expect(await values()).toEqual([])
  }))

it('an abandoned transaction is evicted, its stream expires, and one without state does not', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers: [a, b], pods, wait, world, values }) => {
    const [idle, evicted, stored] = [streamOn(a, b), streamOn(a, b), streamOn(a, b)]
    await idle.send('SELECT 1')
    await stored.send({ type: 'store_sql', sql_id: 1, sql: INSERT })
    await evicted.send('BEGIN', INSERT)
    const began = world.clock.monotonic()
    await pods[2].sql.execute('INSERT INTO t VALUES (2)')
    expect(world.clock.monotonic() - began).toBeLessThan(8_000)
    expect(await evicted.send(INSERT, AUTOCOMMIT, 'COMMIT')).toEqual(['SQLITE_BUSY', false, 'SQLITE_BUSY'])
    await wait(30_000)
    expect(await stored.send({ type: 'execute', stmt: { sql_id: 1 } })).toEqual(['SQLITE_BUSY'])
    expect(await idle.send('SELECT 1')).toEqual([['1']])
    expect(await values()).toEqual([2])
  }),
)

it('a replica or a client that begins to stop rolls back at once, and begins no further transaction', () =>
  withHandlers(async ({ handlers, pods, wait, expectUnlocked }) => {
    for (const i of [0, 3] as const) {
      const stream = streamOn(handlers[i], handlers[1])
      await stream.send('BEGIN', INSERT)
      const waiting = streamOn(handlers[i]).send('BEGIN', INSERT)
      await wait(100)
      await pods[i].network.functions.drain?.()
      expect(await waiting).toEqual(['SQLITE_BUSY', 'SQLITE_BUSY'])
      await expectUnlocked()
      expect(await streamOn(handlers[i]).send('SELECT 1', 'BEGIN', AUTOCOMMIT)).toEqual([['1'], 'SQLITE_BUSY', true])
      expect(await stream.send(INSERT)).toEqual(['SQLITE_BUSY'])
    }
  }))

it('a BEGIN that fails stops the rest of its request, and leaves its stream in autocommit', () =>
  withHandlers(async ({ handlers: [a, b], pods, values }) => {
    await pods[0].network.functions.drain?.()
    const stream = streamOn(a, b)
    const later = [INSERT, 'PRAGMA foreign_keys=off', batch(chain('BEGIN', INSERT, 'COMMIT')), 'COMMIT', 'ROLLBACK', INSERT]
    const busy = 'SQLITE_BUSY'
    expect(await stream.send('BEGIN', ...later, 'PRAGMA foreign_keys=on')).toEqual([
      busy,
      busy,
      busy,
      [busy, null, null],
      busy,
      'ok',
      busy,
      'ok',
    ])
    expect(await stream.send('BEGIN', 'BEGIN', 'INSERT INTO t VALUES (2)', 'COMMIT')).toEqual(['ok', 'SQLITE_ERROR', 'ok', 'ok'])
    expect(await values()).toEqual([2])
  }))

it('callers that wait behind one forgotten transaction get their turn, each time', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers, wait }) => {
    for (const holder of [...handlers, ...handlers]) {
      await streamOn(holder).send('BEGIN')
      const waiting = handlers.map(async (handler) => {
        const stream = streamOn(handler)
        const begun = await stream.send('BEGIN')
        await wait(4_000)
        return [...begun, ...(await stream.send(INSERT, 'COMMIT'))]
      })
      expect((await Promise.all(waiting)).flat()).toEqual(Array(12).fill('ok'))
    }
  }),
)

it.each([0, 1, 3])('a second stall on the node %d fails every waiting BEGIN, and no other writer', { tags: ['slow'] }, (second) =>
  withHandlers(async ({ handlers, pods, wait, world }) => {
    await streamOn(handlers[0]).send('BEGIN')
    const began = world.clock.monotonic()
    const gone = streamOn(handlers[second] as Handler).send('BEGIN')
    await wait(7_800)
    const watching = pods[2].sql.execute(INSERT)
    // The handlers see only the end of the second stall.
    await wait(5_200)
    const large = 'INSERT INTO t VALUES (zeroblob(70000)) RETURNING v'
    const begins = handlers.map((handler) => streamOn(handler).send('BEGIN'))
    const writes = handlers.map((handler) => streamOn(handler).send(INSERT, large))
    const own = pods.map(async ({ sql }) => (await sql.transaction()).commit())
    expect([await gone, ...(await Promise.all(begins))].flat()).toEqual(['ok', ...Array(4).fill('SQLITE_BUSY')])
    expect((await Promise.all(writes)).map(([one, rows]) => [one, Array.isArray(rows)])).toEqual(Array(4).fill(['ok', true]))
    await Promise.all([watching, ...own])
    expect(world.clock.monotonic() - began).toBeLessThan(15_000)
  }),
)

it('a member that has missed a stall agrees with the others on the next one', () => {
  const writer = (client, number) => ({ client, number })
  const [old, restarted] = [new StallMemory(), new StallMemory()]
  old.onEviction(writer('a', 1), [writer('b', 1)])
  for (const member of [old, restarted]) {
    member.onEviction(writer('b', 1), [writer('c', 1)])
    member.onEviction(writer('c', 1), [writer('a', 2)])
    expect(member.stalledUpTo(writer('a', 2))).toBe(2)
  }
})

it('a write that is refused for its size passes the turn on, and fails COMMIT on any node', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers: [a, b], expectUnlocked, values }) => {
    const text = (mib: number) => `INSERT INTO t VALUES (length('${'x'.repeat(mib * 2 ** 20)}'))`
    const repeated = (sql: string, count: number) => [
      { type: 'store_sql', sql_id: 1, sql },
      batch(Array.from({ length: count }, () => ({ stmt: { sql_id: 1 } }))),
    ]
    for (const requests of [repeated(text(9), 2), repeated(text(1), 65), [{ type: 'sequence', sql: 'DELETE FROM t;'.repeat(262_145) }]]) {
      const stream = streamOn(a)
      await stream.send('BEGIN', INSERT)
      expect((await stream.send(...requests, INSERT)).flat().slice(-2)).toEqual(['SQLITE_TOOBIG', 'SQLITE_TOOBIG'])
      await expectUnlocked()
      expect(await post(b, { baton: stream.baton, requests: [execute('COMMIT'), AUTOCOMMIT] })).toMatchObject({
        results: [
          { error: { code: 'SQLITE_TOOBIG', message: expect.stringContaining('--sql-restore') } },
          { response: { is_autocommit: true } },
        ],
      })
    }
    for (const hasLength of [false, true]) {
      const stream = streamOn(a)
      await stream.send('BEGIN', INSERT)
      const body = JSON.stringify({ baton: stream.baton, requests: [execute(text(16))] })
      const { request, done } = begin(b, undefined, hasLength ? { 'content-length': `${body.length}` } : {})
      request.end(body)
      expect(await done).toMatchObject({ status: 413, text: expect.stringContaining('--sql-restore') })
      await expectUnlocked()
      expect(await post(b, { baton: stream.baton, requests: [execute('COMMIT')] })).toMatchObject({
        results: [{ error: { code: 'SQLITE_TOOBIG', message: expect.stringContaining('--sql-restore') } }],
      })
    }
    expect(await values()).toEqual([])
  }),
)

it.each(['announced', 'chunked', 'steps'])('a COMMIT cannot overtake the 413 of another node (%s)', { tags: ['slow'] }, (how) =>
  withHandlers(async ({ handlers: [a, b], wait, values }) => {
    const stream = streamOn(a)
    await stream.send('BEGIN', INSERT)
    const requests = how === 'steps' ? Array(262_145).fill(AUTOCOMMIT) : [execute(INSERT.padEnd(2 ** 24))]
    const body = JSON.stringify({ baton: stream.baton, requests })
    const { request, done } = begin(b, undefined, how === 'announced' ? { 'content-length': `${body.length}` } : {})
    request.write(body.slice(0, 20))
    await wait(100)
    request.end(body.slice(20))
    expect(await done).toMatchObject({ status: 413 })
    expect(await stream.send('COMMIT')).toEqual(['SQLITE_TOOBIG'])
    expect(await values()).toEqual([])
  }),
)

it('a 413 waits 5 s for a node that does not reply', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers: [a], pods: [{ network }], wait, world }) => {
    const silent = await world.node('shop', { bootstrap: [...network.local.addresses] })
    const name = network.functions.describe().find(({ role }) => role === 'handler')?.name as string
    silent.functions.serve(defineStreamingFunction<unknown, unknown>(name), async function* () {
      yield await wait(20_000)
    })
    await wait(5_000)
    const stream = Object.assign(streamOn(a), { baton: `${silent.local.id}.${'0'.repeat(32)}.1` })
    const began = world.clock.monotonic()
    expect(await stream.send(INSERT.padEnd(2 ** 24))).toEqual([413, 'SQLITE_TOOBIG'])
    expect(world.clock.monotonic() - began).toBeCloseTo(5_000, -2)
  }),
)

it('a node without room drops the rows that another node has read for it', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers: [a, b] }) => {
    const stream = streamOn(a, b)
    await stream.send('BEGIN')
    for (let i = 0; i < 8; i++) begin(b).request.write(Buffer.alloc(16 * 2 ** 20 - 1_000))
    const large = 'SELECT zeroblob(10000) UNION ALL SELECT 1'
    const steps = [large, INSERT, large].map((sql) => ({ stmt: { sql } }))
    const refused = 'RESPONSE_TOO_LARGE'
    expect(await stream.send(large, 'SELECT 1 WHERE 0', batch(steps))).toEqual([refused, [], [refused, 'ok', refused]])
    expect((await post(b, { baton: stream.baton, batch: { steps } }, '/v3/cursor')).entries).toMatchObject([
      { type: 'step_error', step: 0, error: { code: refused } },
      { type: 'step_begin', step: 1 },
      { type: 'step_end', affected_row_count: 1 },
      { type: 'step_error', step: 2 },
      { type: 'replication_index' },
    ])
  }),
)

it('a handler that has just started holds streams for the other nodes', () =>
  withHandlers(async ({ handlers: [a], add }) => {
    const { sql } = await add('y')
    await sql.execute('SELECT 1')
    const stream = streamOn(sqlHandler(sql, { token }), a)
    expect([await stream.send('BEGIN', INSERT), await stream.send('COMMIT')]).toEqual([['ok', 'ok'], ['ok']])
  }))

it('a disposed client rolls back, and its node can serve the database again', () =>
  withHandlers(async ({ handlers: [, b, , x], pods: [, , , client], open, wait, expectUnlocked }) => {
    await streamOn(x).send('BEGIN', INSERT)
    await client.sql[Symbol.asyncDispose]()
    await expectUnlocked()
    const stream = streamOn(sqlHandler(open(client.network), { token }), b)
    await wait(1_000)
    expect([await stream.send('BEGIN', INSERT), await stream.send('COMMIT')]).toEqual([['ok', 'ok'], ['ok']])
  }))

it('a request whose node dies gets 502, and later ones find the stream lost', () =>
  withHandlers(async ({ handlers: [a, b], pods, kill, world, values }) => {
    const stream = streamOn(a, b)
    await stream.send('BEGIN', INSERT)
    const began = world.clock.monotonic()
    const sent = stream.send('COMMIT')
    kill(pods[0])
    expect(await sent).toEqual([502, 'ERR_UNKNOWN'])
    expect(world.clock.monotonic() - began).toBeLessThan(15_000)
    const later = Object.assign(streamOn(b), { baton: stream.baton })
    expect(await later.send(INSERT, 'ROLLBACK', 'SELECT 1')).toEqual(['SQLITE_BUSY', 'ok', ['1']])
    expect(await values()).toEqual([])
  }))

it('a node without the token and the key runs nothing through the function', () =>
  withHandlers(async ({ handlers: [a], pods, world, values }) => {
    const stream = streamOn(a)
    await stream.send('BEGIN')
    const holder = pods[0].network
    const outsider = await world.node('shop', { bootstrap: [...holder.local.addresses] })
    const name = holder.functions.describe().find(({ role }) => role === 'handler')?.name as string
    const caller = outsider.functions.caller(defineStreamingFunction<unknown, unknown>(name))
    const peer = holder.local.id
    const body = Buffer.from(JSON.stringify({ baton: null, requests: ['ROLLBACK', INSERT, 'COMMIT'].map((sql) => execute(sql)) }))
    for (const baton of [null, '', 'idle', 'idle.keys-off', 'lost', `${peer}.${'0'.repeat(32)}.1`])
      expect(await Array.fromAsync(caller.call([baton, 'pipeline', body], { peer }))).toEqual([])
    expect(await stream.send('COMMIT')).toEqual(['ok'])
    expect(await values()).toEqual([])
  }))

it('a node holds 1 024 streams with texts, and loses a further one', { tags: ['slow'] }, () =>
  withHandlers(async ({ handlers: [a], logged }) => {
    const store = { type: 'store_sql', sql_id: 1, sql: 'SELECT 1' }
    const streams = Array.from({ length: 1_025 }, () => streamOn(a))
    for (const stream of streams) await stream.send(store)
    const stored = { type: 'execute', stmt: { sql_id: 1 } }
    expect([await streams[0]?.send(stored), await streams[1_024]?.send(stored)]).toEqual([[['1']], ['SQLITE_BUSY']])
    const transaction = streamOn(a)
    expect([await transaction.send(store, 'BEGIN'), await transaction.send('COMMIT')]).toEqual([['ok', 'ok'], ['ok']])
    expect(logged.filter((line) => line.includes('an SQL stream is lost'))).toHaveLength(1)
  }),
)

it('a slow body gets 408 after 10 s, and its connection ends soon after', () =>
  withHandlers(async ({ handlers: [a], wait }) => {
    const { request, response, done } = begin(a)
    request.write('{')
    await wait(9_900)
    expect(response.writableEnded).toBe(false)
    expect(await done).toMatchObject({ status: 408 })
    await wait(5_100)
    expect(request.destroyed).toBe(true)
  }))

it('a caller that does not read its response is disconnected', () =>
  withHandlers(async ({ handlers: [a], wait }) => {
    const { request, response } = begin(a)
    response._write = () => {}
    request.end('{"requests":[]}')
    await wait(9_900)
    expect(response.destroyed).toBe(false)
    await wait(200)
    expect(response.destroyed).toBe(true)
  }))
