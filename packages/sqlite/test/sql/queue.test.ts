import { MosaikError } from '@mosaik/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { GuardedConnection } from '../../src/driver/connection.ts'
import { codeOf, column, withPods } from './pods.ts'

const INSERT = 'INSERT INTO t VALUES (1)'

/** Runs `work` while the client x has a transaction with one write. */
const whileHeld = (work, replicas = 1) =>
  withPods(async (cluster) => {
    const pods = await cluster.start(replicas)
    const x = pods.at(-1)
    await x.sql.execute('CREATE TABLE t (v)')
    const tx = await Promise.resolve().then(() => x.sql.transaction()) // `work` is not within the transaction
    await tx.execute('INSERT INTO t VALUES (0)')
    const timed = async (call) => {
      const began = cluster.world.now
      await call
      return cluster.world.now - began
    }
    await work({ ...cluster, pods, a: pods[0], x, tx, timed })
  })

it('evicts an idle transaction only for a waiter, which may share its client', { tags: ['slow'] }, () =>
  whileHeld(async ({ x, tx, wait, timed }) => {
    await wait(20_000)
    await tx.execute('SELECT 1')
    expect(await timed(x.sql.execute(INSERT))).toSatisfy((ms) => ms >= 6_000 && ms < 8_000)
    expect(await codeOf(tx.commit())).toBe('SQLITE_BUSY')
    expect(await column(x.sql, 'SELECT v FROM t')).toEqual([1])
  }),
)

it('commits a transaction without writes at once, also after its eviction, and frees its place', () =>
  whileHeld(async ({ a, x, tx, timed }) => {
    await tx.commit()
    for (const { sql } of [a, x]) {
      const reader = await sql.transaction()
      await reader.execute('SELECT * FROM t')
      expect(await timed(reader.commit())).toBe(0)
      expect(await timed(sql.execute(INSERT))).toBeLessThan(100)
    }
    const evicted = await x.sql.transaction()
    await evicted.execute('SELECT * FROM t')
    await a.sql.execute(INSERT)
    await evicted.commit()
    using late = await x.sql.transaction()
    await a.sql.execute(INSERT)
    expect(await codeOf(late.execute('SELECT * FROM t'))).toBe('SQLITE_BUSY')
    expect(await codeOf(late.commit())).toBe('SQLITE_BUSY')
  }))

it('lets a working transaction continue, and ends a wait after 30 s', { tags: ['slow'] }, () =>
  whileHeld(async ({ a, tx, wait, timed }) => {
    const waited = timed(expect(a.sql.transaction()).rejects.toThrow(/SQLITE_BUSY.*30000 ms/))
    for (let i = 0; i < 6; i++) await wait(5_500).then(() => tx.execute(INSERT))
    await tx.commit()
    expect(await waited).toBeCloseTo(30_000, -2)
    expect(await timed(a.sql.execute(INSERT))).toBeLessThan(100)
  }),
)

it('serves thousands of waiting writes and transactions in their order', { tags: ['slow'] }, () =>
  whileHeld(async ({ x, tx, wait, timed }) => {
    const insert = (on, i) => on.execute('INSERT INTO t VALUES (?)', [i + 1])
    const calls = Array.from({ length: 2_000 }, (_, i) =>
      i % 500 === 9 ? x.sql.transaction().then((one) => Promise.all([insert(one, i), one.commit()])) : insert(x.sql, i),
    )
    await wait(100)
    expect(await timed(Promise.all([tx.commit(), ...calls]))).toBeLessThan(400)
    expect(await column(x.sql, 'SELECT sum(v = rowid - 1) FROM t')).toEqual([2_001])
  }),
)

it('gives up all places at close(), and works again after reconnect()', () =>
  whileHeld(async ({ a, x, tx, wait, timed }) => {
    const calls = [codeOf(x.sql.transaction()), codeOf(x.sql.execute(INSERT))]
    await wait(50)
    calls.push(codeOf(x.sql.transaction()))
    x.sql.close()
    expect(await Promise.all([...calls, codeOf(x.sql.execute('SELECT 1'))])).toEqual(Array(4).fill('CLIENT_CLOSED'))
    expect(await timed(a.sql.execute(INSERT))).toBeLessThan(100)
    expect(await codeOf(tx.commit())).toBe('TRANSACTION_CLOSED')
    expect(await column(x.sql.reconnect(), 'SELECT v FROM t')).toEqual([1])
  }))

it.each([
  ['is disposed of', 100, ({ x }) => x.sql[Symbol.asyncDispose]()],
  ['closes its node', 1_500, ({ x }) => x.network.close()],
  ['is killed', 1_500, ({ a, x, world }) => [world.breakConnection(a.network, x.network), world.crash(x.network)]],
])('frees the place of a client that %s within %d ms', (_, ms, end) =>
  whileHeld(async (cluster) => {
    await end(cluster)
    expect(await cluster.timed(cluster.a.sql.execute(INSERT))).toBeLessThan(ms)
  }),
)

it('frees the place of a member that closes its node', () =>
  whileHeld(async ({ a, x, tx, timed }) => {
    await tx.commit()
    await a.sql.transaction()
    await a.network.close()
    expect(await timed(x.sql.execute(INSERT))).toBeLessThan(2_000)
  }, 3))

it('keeps a transaction and a wait through a broken connection, and while each replica is paused or cut off', { tags: ['slow'] }, () =>
  whileHeld(async ({ pods, x, tx, world, wait, timed }) => {
    for (const { network } of pods.slice(0, 3)) world.breakConnection(network, x.network)
    await wait(3_000)
    let held = tx
    for (const fault of ['pause', 'partition'])
      for (const { network } of pods.slice(0, 3)) {
        const next = x.sql.transaction()
        await wait(100)
        if (fault === 'pause') await held.execute(INSERT)
        world[fault](network)
        if (fault === 'partition') await held.execute(INSERT)
        await held.commit()
        expect(await timed(next)).toBeLessThan(1_000)
        held = await next
        if (fault === 'pause') world.resume(network)
        world.heal()
        await wait(5_000)
      }
    expect(await column(x.sql, 'SELECT count(*) FROM t')).toEqual([7])
  }, 3),
)

it('does not commit after a ROLLBACK TO that got no answer', () =>
  whileHeld(async ({ a, x, tx }) => {
    await tx.executeMultiple(`SAVEPOINT a; ${INSERT}`)
    vi.spyOn(x.sql.group, 'query').mockRejectedValueOnce(new Error('offline'))
    await expect(tx.execute('ROLLBACK TO a')).rejects.toThrow('offline')
    await expect(tx.commit()).rejects.toThrow('offline')
    expect(await column(a.sql, 'SELECT v FROM t')).toEqual([])
  }))

it('ends a transaction whose earlier writes fail when a member repeats them', () =>
  whileHeld(async ({ a, x, tx, timed }) => {
    vi.spyOn(x.sql.group, 'query').mockResolvedValueOnce({ result: { results: [], failure: [13, 'no room', null] }, index: 0 })
    expect([await codeOf(tx.execute(INSERT)), await codeOf(tx.commit())]).toEqual(['SQLITE_FULL', 'SQLITE_FULL'])
    expect(await timed(a.sql.execute(INSERT))).toBeLessThan(100)
    expect(await column(a.sql, 'SELECT v FROM t')).toEqual([1])
  }))

it('asks the leader before a member without a state reports an eviction', () =>
  whileHeld(async ({ a, tx }) => {
    await tx.commit()
    const own = await a.sql.transaction()
    vi.spyOn(a.sql.group, 'query').mockRejectedValueOnce(new MosaikError('ERR_OFFLINE', 'no state'))
    expect(await column(own, 'SELECT v FROM t')).toEqual([0])
  }))

it('keeps a transaction that no longer beats, if its client connects again', () =>
  whileHeld(async ({ a, x, tx, world, wait }) => {
    await wait(35_000)
    world.breakConnection(a.network, x.network)
    await wait(3_000)
    expect(await codeOf(tx.commit())).toBe('ok')
  }))

it('commits the bytes that a statement was given, although the caller reuses its buffers', () =>
  whileHeld(async ({ a, tx }) => {
    const bytes = Uint8Array.of(1, 2)
    await tx.execute('INSERT INTO t VALUES (?), (?)', [bytes.subarray(1), bytes.buffer])
    bytes.fill(9)
    await tx.commit()
    expect(await column(a.sql, 'SELECT hex(v) FROM t WHERE rowid > 1')).toEqual(['02', '0102'])
  }))

it('replays a long transaction only for readers, which gather', () =>
  whileHeld(async ({ a, tx }) => {
    const replays = vi.spyOn(GuardedConnection.prototype, 'beginTrial')
    onTestFinished(() => replays.mockRestore())
    await tx.batch(Array(400).fill(INSERT))
    const reads = []
    for (let i = 0; i < 100; i++) {
      await tx.execute(INSERT)
      reads.push(column(a.sql, 'SELECT v FROM t'))
    }
    expect((await Promise.all(reads)).flat()).toEqual([])
    expect(replays.mock.calls.length).toSatisfy((count) => count > 0 && count < 15)
  }))
