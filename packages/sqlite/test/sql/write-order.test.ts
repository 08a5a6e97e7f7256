/** A write that is tried first keeps its place among the writes of its client. */
import { expect, it, vi } from 'vitest'
import { SqlCalls } from '../../src/sql/driver/calls.ts'
import { SqlHandle } from '../../src/sql/driver/client.ts'
import { SqlMember } from '../../src/sql/driver/machine.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

const plain = (v) => `INSERT INTO t VALUES (${v})`
const tried = (v) => `INSERT INTO t SELECT ${v} FROM (SELECT 1), (SELECT 1)`
const values = (sql) => column(sql, 'SELECT v FROM t ORDER BY rowid')

/** Gives `work` a member and a client. `delay(sql, …ms)` delays that client's next trials, and fails one after a negative time. */
const onTwo = (work) =>
  withPods(async (pods) => {
    const [a, x] = (await pods.start(1)).map(({ sql }) => sql)
    await a.execute('CREATE TABLE t (v)')
    function delay({ group }, ...times) {
      const query = group.query.bind(group)
      group.query = async (question, options) => {
        const ms = question[0] === 'rehearse' ? times.shift() : undefined
        if (ms !== undefined) await pods.wait(Math.abs(ms))
        if (ms < 0) throw Object.assign(new Error('the trial has failed'), { code: 'ERR_OFFLINE' })
        return query(question, options)
      }
    }
    await work({ ...pods, a, x, delay })
  })

it('sends every kind of write in the order of the calls, however the trials end', () =>
  onTwo(async ({ a, x, delay }) => {
    for (const sql of [a, x]) {
      await sql.execute('DELETE FROM t')
      await values(sql)
      delay(sql, 300, -100, 200)
      const calls = [
        sql.execute(tried(1)),
        sql.execute(plain(2)),
        sql.execute(tried(0)),
        sql.executeMultiple(plain(3)),
        sql.batch([plain(4), tried(5)]),
        sql.migrate([plain(6)]),
        sql.transaction().then((tx) => tx.execute(plain(7)).then(() => tx.commit())),
        sql.batch([plain(8)]),
      ]
      expect(await Promise.all(calls.map(codeOf))).toEqual(['ok', 'ok', 'ERR_OFFLINE', 'ok', 'ok', 'ok', 'ok', 'ok'])
      expect(await values(sql)).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
    }
  }))

it('keeps the order of writes that are called while the held ones are being sent', async () => {
  const sql = openTestSql()
  await sql.execute('CREATE TABLE t (v)')
  const calls = []
  for (let v = 0; v < 200; v++) {
    calls.push(sql.execute(v % 70 === 0 ? tried(v) : plain(v)))
    await Promise.resolve()
  }
  await Promise.all(calls)
  expect(await values(sql)).toEqual([...calls.keys()])
})

it('holds back no read, open transaction, other client or other stream', () =>
  onTwo(async ({ a, x, delay }) => {
    const siblings = SqlHandle.siblingsOf(x)
    const tx = await x.transaction()
    delay(x, 5_000, 5_000)
    const slow = [x.execute(tried(4)), siblings.open().execute(tried(4))]
    await tx.execute(plain(1))
    await tx.commit()
    await a.execute(plain(2))
    await siblings.open().execute(plain(3))
    expect(await values(x)).toEqual([1, 2, 3])
    await Promise.all(slow)
  }))

it('counts the pause towards the 30 s of a write', () =>
  onTwo(async ({ a, x, delay, world, wait }) => {
    const failureTime = async (call) => {
      const began = world.clock.monotonic()
      expect(await codeOf(call)).toBe('SQLITE_BUSY')
      return Math.round((world.clock.monotonic() - began) / 1_000)
    }
    delay(x, 40_000, 20_000)
    const first = x.execute(tried(1))
    expect(await failureTime(x.execute(plain(0)))).toBe(30)
    await Promise.all([first, x.execute(plain(2))])

    const tx = await a.transaction()
    const second = x.execute(tried(3))
    const held = failureTime(x.execute(plain(0)))
    for (let i = 0; i < 35; i++) await Promise.all([tx.execute('SELECT 1'), wait(1_000)])
    await tx.commit()
    await second
    expect([await held, await values(x)]).toEqual([30, [1, 2, 3]])
  }))

it('close() fails the held writes at once, and a reconnected client does not wait for the old trial', () =>
  onTwo(async ({ x, delay, wait }) => {
    delay(x, 5_000)
    const ended = []
    for (const call of [x.execute(tried(0)), x.execute(plain(0)), x.migrate([plain(0)]), x.transaction()])
      void codeOf(call).then((code) => ended.push(code))
    x.close()
    await x.reconnect().execute(plain(1))
    expect(ended).toEqual(Array(4).fill('CLIENT_CLOSED'))
    await wait(10_000)
    expect(await values(x)).toEqual([1])
  }))

it('sends no held write after close(), at whichever moment that comes', async () => {
  for (let ticks = 0; ticks < 30; ticks++) {
    using sent = vi.spyOn(SqlCalls.prototype, 'send')
    const sql = openTestSql()
    const calls = [tried(0), plain(0), plain(0)].map((text) => codeOf(sql.execute(text)))
    for (let i = 0; i < ticks; i++) await Promise.resolve()
    sql.close()
    sent.mockClear()
    await Promise.all(calls)
    expect(sent).not.toHaveBeenCalled()
  }
})

it('holds at most 65 536 writes', { tags: ['slow'] }, async () => {
  const sql = openTestSql()
  const calls = Array.from({ length: 65_536 }, (_, i) => codeOf(sql.execute(i === 0 ? tried(0) : plain(0))))
  const refused = sql.execute(plain(0))
  sql.close()
  await expect(refused).rejects.toThrow(/SQLITE_BUSY: 65536 writes/)
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['CLIENT_CLOSED']))
})

const replicaAmong = (members) => members.find(({ network }) => network.groups.describe()[0].clients !== undefined)

it.each(['crash', 'pause'])("a client's tried write survives the %s of its replica before the call", (fault) =>
  withPods(async ({ start, world }) => {
    const [a, b, c, { sql }] = await start()
    await sql.batch(['CREATE TABLE t (v)', tried(0)])
    world[fault](replicaAmong([a, b, c]).network)
    await Promise.all([sql.execute(tried(1)), sql.batch([tried(2)]), sql.execute(plain(3))])
    expect(await values(sql)).toEqual([0, 1, 2, 3])
  }),
)

it('a burst of writes that run away blocks one replica, and the writes behind them continue', () =>
  withPods(async ({ start, world, wait }) => {
    const [a, b, c, { sql }] = await start()
    await sql.execute('CREATE TABLE t (v)')
    const { network } = replicaAmong([a, b, c])
    using queries = vi.spyOn(SqlMember.prototype, 'query').mockImplementationOnce(() => {
      queueMicrotask(() => world.pause(network))
      return new Promise(() => {})
    })
    const first = codeOf(sql.execute(tried(0)))
    await wait(100)
    expect(await Promise.all([first, codeOf(sql.execute(tried(0))), codeOf(sql.execute(plain(1)))])).toEqual([
      'ERR_OFFLINE',
      'ERR_OFFLINE',
      'ok',
    ])
    expect(queries.mock.calls.filter(([[type]]) => type === 'rehearse')).toHaveLength(1)
  }))
