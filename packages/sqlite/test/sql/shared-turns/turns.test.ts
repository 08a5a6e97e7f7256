import { describe, expect, it, vi } from 'vitest'
import { GuardedConnection } from '../../../src/driver/connection.ts'
import { openSql } from '../../../src/index.ts'
import { concurrentKysely } from '../migrators.ts'
import { codeOf, column, key, withPods } from '../pods.ts'
import { commit, COUNTER, INCREMENT, SHARING, valueOf, watchCommands } from './support.ts'

const times = (count, call) => Promise.all(Array.from({ length: count }, (_, i) => call(i)))
const increments = (sql, count) => times(count, () => commit(sql, INCREMENT))

/** Runs `work` on the only member of a database that has a counter. */
const alone = (work, groups = {}, options = SHARING) =>
  withPods(async (cluster) => {
    const [{ sql, network }, client] = await cluster.start(1, groups)
    await sql.executeMultiple(COUNTER)
    await work({ ...cluster, sql, network, client, commands: watchCommands(sql) })
  }, options)

/** Runs `work` on a follower among three members. `evict` ends its turn through another member, and then reconnects it. */
const onFollower = (work) =>
  withPods(async (cluster) => {
    const members = (await cluster.start()).slice(0, 3)
    for (const { sql } of members) await sql.execute('SELECT 1')
    await members[0].sql.executeMultiple(COUNTER)
    const [{ sql, network }, other] = members.filter((pod) => !pod.sql.group.isLeader)
    await valueOf(sql)
    const cutOff = () => cluster.world.partition(network)
    const evict = () => other.sql.execute('UPDATE t SET v = 5').then(() => cluster.world.heal())
    await work({ ...cluster, sql, other, cutOff, evict })
  }, SHARING)

describe('without faults', () => {
  it('waiting transactions see each other, and one command stores them', () =>
    alone(async ({ sql, commands }) => {
      const listener = vi.fn<(...args: unknown[]) => void>()
      sql.afterWrite(listener)
      const seen = await times(5, () => commit(sql, INCREMENT, 'SELECT v FROM t'))
      expect([seen.flat(), commands()]).toEqual([
        [1, 2, 3, 4, 5],
        ['begin', 5],
      ])
      expect(listener.mock.calls.map(([[{ sql: text }], outcome]) => [text, outcome])).toEqual(seen.map(() => [INCREMENT, 'stored']))
    }))

  it.each([
    ['without the option', {}, {}],
    ['below level 7', { compatibleWith: '0.14' }, SHARING],
  ])('%s, each transaction has its own commands', (_, groups, options) =>
    alone(
      async ({ sql, commands }) => {
        await increments(sql, 2)
        expect(commands()).toEqual(['begin', 'begin', 'commit', 'commit'])
      },
      groups,
      options,
    ),
  )

  it('below level 7, the command is malformed, as it is for 0.14', () =>
    alone(
      async ({ sql }) => {
        await sql.group.execute(['begin', ['a', 1]])
        await expect(sql.group.execute(['commits', ['a', 1], [[[INCREMENT, [], 0, 's']]], null])).rejects.toThrow('malformed')
        expect(await valueOf(sql)).toBe(0)
      },
      { compatibleWith: '0.14' },
    ))

  it('a node without a copy, and the mode read, keep their own turns', () =>
    alone(async ({ sql, client, commands }) => {
      await valueOf(client.sql)
      const ofClient = watchCommands(client.sql)
      await increments(client.sql, 2)
      await times(2, async () => (await sql.transaction('read')).close())
      expect([ofClient(), commands()]).toEqual([
        ['begin', 'begin', 'commit', 'commit'],
        ['begin', 'begin', 'leave', 'leave'],
      ])
    }))

  it('a turn ends after 256 transactions, or after 256 KiB', { tags: ['slow'] }, () =>
    alone(async ({ sql, commands }) => {
      await increments(sql, 300)
      expect(commands()).toEqual(['begin', 256, 'begin', 44])
      await times(4, () => commit(sql, `UPDATE t SET v = length('${'x'.repeat(100_000)}')`))
      expect(commands()).toEqual(['begin', 3, 'begin', 1])
    }),
  )

  it('a transaction of nearly 16 MiB gets a command of its own', { tags: ['slow'] }, () =>
    alone(async ({ sql, commands }) => {
      async function write(bytes) {
        await using tx = await sql.transaction()
        await tx.execute('UPDATE t SET v = v + length(?)', [new Uint8Array(bytes)])
        await tx.commit()
      }
      await Promise.all([write(200_000), write(2 ** 24 - 2_000)])
      expect([await valueOf(sql), commands()]).toEqual([2 ** 24 + 198_000, ['begin', 1, 1]])
    }),
  )

  it('transactions that have grown the file by over 1 MiB are stored before the next one runs', () =>
    alone(async ({ sql, commands }) => {
      await times(3, () => commit(sql, 'INSERT INTO t VALUES (zeroblob(600000))'))
      expect(commands()).toEqual(['begin', 2, 1])
    }))

  it('a failed write makes the member repeat only its own transaction', () =>
    alone(async ({ sql }) => {
      using series = vi.spyOn(GuardedConnection.prototype, 'beginSeries')
      await times(8, async () => {
        await using tx = await sql.transaction()
        await tx.execute(INCREMENT)
        await expect(tx.execute('INSERT INTO missing VALUES (1)')).rejects.toThrow('no such table')
        await tx.commit()
      })
      expect(await valueOf(sql)).toBe(8)
      expect(series.mock.calls.length).toBeLessThan(3)
    }))

  it('a read of another client ends the trial, and the turn continues', () =>
    alone(async ({ sql, client, commands }) => {
      await valueOf(client.sql)
      const first = commit(sql, INCREMENT)
      await using tx = await sql.transaction()
      expect([await valueOf(tx), await valueOf(client.sql), await valueOf(tx)]).toEqual([1, 0, 1])
      await Promise.all([tx.commit(), first])
      expect(commands()).toEqual(['begin', 1])
    }))

  it('a read through the outer handle sees what its transaction sees, without waiting for the turn to close', () =>
    alone(async ({ sql, world }) => {
      const began = world.now
      const first = commit(sql, INCREMENT)
      await using tx = await sql.transaction()
      expect([await valueOf(sql), await valueOf(tx)]).toEqual([1, 1])
      expect(world.now - began).toBeLessThan(20)
      await first
    }))

  it('a hanging transaction delays those before it by 20 ms, and is evicted by those after it', () =>
    alone(async ({ sql, world }) => {
      const began = world.now
      const ended = (call) => call.then(() => world.now - began)
      const [quick, hanging, next] = [ended(commit(sql, INCREMENT)), sql.transaction(), ended(commit(sql, INCREMENT))]
      await (await hanging).execute('UPDATE t SET v = 100')
      expect(await quick).toBeLessThan(30)
      expect(await next).toBeLessThan(8_000)
      expect([await codeOf((await hanging).commit()), await valueOf(sql)]).toEqual(['SQLITE_BUSY', 2])
    }))

  it('a transaction that awaits another one of its client fails both, with advice', () =>
    alone(async ({ sql }) => {
      await using tx = await sql.transaction()
      await tx.execute(INCREMENT)
      await expect(commit(sql, INCREMENT)).rejects.toThrow('write with the handle of the transaction')
      expect([await codeOf(tx.commit()), await valueOf(sql)]).toEqual(['SQLITE_BUSY', 0])
    }))

  it('a waiting transaction gives up after 30 s, and a working one keeps its turn', () =>
    alone(async ({ sql, wait }) => {
      const [first, working] = [commit(sql, INCREMENT), sql.transaction()]
      const waiting = codeOf(commit(sql, INCREMENT))
      const tx = await working
      for (let i = 0; i < 16; i++) await tx.execute(INCREMENT).then(() => wait(2_000))
      await Promise.all([first, tx.commit()])
      expect([await waiting, await valueOf(sql)]).toEqual(['SQLITE_BUSY', 17])
    }))

  it('closing the client stores the finished transactions, and fails the others', () =>
    alone(async ({ sql }) => {
      const [finished, running, waiting] = [codeOf(commit(sql, INCREMENT)), sql.transaction(), codeOf(commit(sql, INCREMENT))]
      const tx = await running
      await tx.execute(INCREMENT)
      sql.close()
      expect([await finished, await waiting, tx.closed]).toEqual(['ok', 'CLIENT_CLOSED', true])
      expect(await commit(sql.reconnect(), 'SELECT v FROM t')).toEqual([1])
    }))

  it('disposing of the client waits until the finished transactions are stored', { tags: ['slow'] }, () =>
    onFollower(async ({ sql, other }) => {
      const finished = codeOf(commit(sql, INCREMENT))
      await sql.transaction()
      await sql[Symbol.asyncDispose]()
      expect([await finished, await valueOf(other.sql)]).toEqual(['ok', 1])
    }),
  )

  it('Kysely shares turns with the adapter of the manual', () =>
    alone(async ({ sql: client, commands }) => {
      const db = concurrentKysely(client)
      await times(3, () => db.transaction().execute((tx) => tx.insertInto('t').values({ v: 1 }).execute()))
      expect(commands()).toEqual(['begin', 3])
    }))

  it('openSql refuses another value or spelling of the option', () =>
    alone(async ({ network }) => {
      for (const option of [{ shareCommits: 1 }, { share_commits: true }])
        expect(() => openSql(network, { key, ...option })).toThrow('shareCommits')
    }))
})

describe('when a turn is lost', { tags: ['slow'] }, () => {
  const ENDS = {
    commit: (tx) => tx.commit(),
    rollback: (tx) => tx.rollback(),
    'await using': (tx) => tx[Symbol.asyncDispose](),
    'rollback after close': (tx) => Promise.resolve(tx.close()).then(() => tx.rollback()),
    'commit after a conflict': (tx) => tx.execute('INSERT OR ROLLBACK INTO t (rowid) VALUES (1)').catch(() => tx.commit()),
  }

  it('each way to end a transaction reports the lost rows that it has seen, and close() logs them', () =>
    onFollower(async ({ sql, cutOff, evict, logged }) => {
      const writer = sql.transaction().then(async (tx) => {
        cutOff()
        await tx.execute('UPDATE t SET v = 77')
        return [await codeOf(tx.commit()), await codeOf(tx.rollback())]
      })
      const readers = Object.values(ENDS).map((end) => sql.transaction().then(async (tx) => [await valueOf(tx), await codeOf(end(tx))]))
      const blind = sql.transaction().then((tx) => codeOf(tx.rollback()))
      expect(await blind).toBe('ok')
      await evict()
      expect([await writer, ...(await Promise.all(readers))]).toEqual([['SQLITE_BUSY', 'ok'], ...readers.map(() => [77, 'SQLITE_BUSY'])])
      expect([await valueOf(sql), logged.filter((line) => line.includes('close() cannot report')).length]).toEqual([5, 1])
    }))

  it('a transaction that was called during the turn does not succeed with an old state', () =>
    onFollower(async ({ sql, cutOff, evict }) => {
      const first = await sql.transaction()
      cutOff()
      const late = codeOf(commit(sql, 'SELECT v FROM t'))
      expect(await valueOf(first)).toBe(0)
      await first.commit()
      await evict()
      expect(await late).toBe('SQLITE_BUSY')
    }))

  it('a running transaction fails once the finished ones are lost', () =>
    onFollower(async ({ sql, cutOff, evict }) => {
      const first = codeOf(commit(sql, INCREMENT))
      const tx = await sql.transaction()
      cutOff()
      expect(await valueOf(tx)).toBe(1)
      await evict()
      expect([await first, await codeOf(valueOf(tx)), await codeOf(tx.rollback())]).toEqual(['SQLITE_BUSY', 'SQLITE_BUSY', 'SQLITE_BUSY'])
    }))
})

it('volumes that fill during a turn fail the first transaction that grows, and those that have read it', { tags: ['slow'] }, () =>
  alone(async ({ sql }) => {
    const listener = vi.fn<(...args: unknown[]) => void>()
    sql.afterWrite(listener)
    // Only the commands find the volumes full. The trials have the limit of the `begin`.
    const { write } = GuardedConnection.prototype
    using _ = vi.spyOn(GuardedConnection.prototype, 'write').mockImplementation(function (work, terms) {
      return write.call(this, work, { ...terms, shortage: { isFull: true, maxBytes: 100_000 } })
    })
    const read = 'SELECT count(*) FROM t'
    const calls = [INCREMENT, read, "INSERT INTO t VALUES ('more')", read, INCREMENT].map((statement) => codeOf(commit(sql, statement)))
    await using running = await sql.transaction()
    expect(await column(running, read)).toEqual([2])
    expect(await Promise.all(calls)).toEqual(['ok', 'ok', 'SQLITE_FULL', 'SQLITE_BUSY', 'SQLITE_BUSY'])
    expect([await codeOf(running.commit()), await column(sql, 'SELECT v FROM t'), listener.mock.calls.length]).toEqual([
      'SQLITE_BUSY',
      [1],
      1,
    ])
  }),
)
