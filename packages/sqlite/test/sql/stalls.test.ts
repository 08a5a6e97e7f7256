import { expect, it, vi } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { codeOf, column, withPods } from './pods.ts'

const INSERT = 'INSERT INTO t VALUES (1)'

/** The caller's later writes are not within the transaction. */
const begin = ({ sql }) => Promise.resolve().then(() => sql.transaction())

async function order(pod) {
  using tx = await begin(pod)
  await tx.execute(INSERT)
  await tx.commit()
}

/** Runs `work` with one member and some clients. */
const withClients = (count, work) =>
  withPods(async (cluster) => {
    const [a, ...clients] = await cluster.start(1)
    while (clients.length < count) clients.push(await cluster.add(`x${clients.length}`))
    await a.sql.execute('CREATE TABLE t (v)')
    for (const { sql } of clients) await sql.execute('SELECT 1')
    const timed = async (call) => {
      const began = cluster.world.now
      await call
      return cluster.world.now - began
    }
    await work({ ...cluster, a, clients, timed })
  })

/** Takes a place for a client that does not exist. */
const deadPlace = (client, number = 1) => ['begin', [`nobody ${client}`, number]]

it('removes all dead clients in one stall, and the live ones keep their order', { tags: ['slow'] }, () =>
  withClients(4, async ({ a, clients, wait, timed }) => {
    const served = []
    const calls = []
    for (const [i, pod] of clients.entries()) {
      await a.sql.group.executeMany([deadPlace(i), deadPlace(i + 10)])
      calls.push(order(pod).then(() => served.push(i)))
      await wait(clients.length * 40 - i * 40)
    }
    expect(await timed(Promise.all(calls))).toBeLessThan(7_000)
    expect(served).toEqual([0, 1, 2, 3])
  }),
)

it('empties a queue that dead clients have filled', { tags: ['slow'] }, () =>
  withClients(1, async ({ a, clients: [x], wait }) => {
    await a.sql.group.executeMany(Array.from({ length: 16_384 }, (_, i) => deadPlace(i % 3, i)))
    await expect(x.sql.execute(INSERT)).rejects.toThrow('16384 writers')
    await wait(7_000)
    await order(x)
  }),
)

it('gives up the places of calls that an outage has failed', { tags: ['slow'] }, () =>
  withClients(2, async ({ a, clients, kill, restart, wait, timed }) => {
    const tx = await begin(clients[0])
    const calls = [...clients, ...clients].map((pod) => codeOf(order(pod)))
    await wait(100)
    kill(a)
    tx.close()
    expect(new Set(await Promise.all(calls))).toEqual(new Set(['ERR_OFFLINE']))
    await wait(70_000)
    await restart(a)
    await Promise.all(clients.map(({ sql }) => sql.execute('SELECT 1')))
    expect(await timed(order(a))).toBeLessThan(2_000)
  }),
)

it('stops once for a forgotten transaction, although its client keeps writing during the eviction', () =>
  withClients(1, async ({ a, clients: [x], wait, timed }) => {
    await begin(x)
    const calls = [order(x)]
    await wait(100)
    const [[head, beats]] = (await a.sql.group.query(['places', ''])).result
    // These writers get their places after the eviction, but before their client learns of it.
    calls.push(x.sql.group.execute(['evict', head, beats]), ...Array.from({ length: 10 }, () => order(x)))
    expect(await timed(Promise.all(calls))).toBeLessThan(500)
    expect(await column(a.sql, 'SELECT count(*) FROM t')).toEqual([11])
  }))

it('refuses nobody early behind one long transaction', { tags: ['slow'] }, () =>
  withClients(1, async ({ a, clients: [x], wait }) => {
    const tx = await begin(a)
    const calls = Array.from({ length: 20 }, () => order(x))
    for (let i = 0; i < 29; i++) await wait(1_000).then(() => tx.execute('SELECT 1'))
    await Promise.all([tx.commit(), ...calls])
  }),
)

it('sends new writers together and in order behind a long wait, unless the client closes', () =>
  withClients(1, async ({ a, clients: [x], world, wait }) => {
    const tx = await begin(a)
    const calls = [x.sql.execute('INSERT INTO t VALUES (0)')]
    await wait(1_100)
    const sentAt = new Set()
    const execute = x.sql.group.execute.bind(x.sql.group)
    vi.spyOn(x.sql.group, 'execute').mockImplementation((command) => (sentAt.add(world.now), execute(command)))
    for (let i = 1; i <= 100; i++) await wait(4).then(() => calls.push(x.sql.execute('INSERT INTO t VALUES (?)', [i])))
    expect(sentAt.size).toBe(1)
    await tx.commit()
    await wait(20)
    await Promise.all([...calls, x.sql.execute('INSERT INTO t VALUES (101)')])
    expect(await column(a.sql, 'SELECT sum(v = rowid - 1) FROM t')).toEqual([102])

    const held = await begin(a)
    const refused = [codeOf(x.sql.execute(INSERT))]
    await wait(1_100)
    refused.push(codeOf(x.sql.execute(INSERT)))
    x.sql.close()
    await held.commit()
    expect(await Promise.all(refused)).toEqual(['CLIENT_CLOSED', 'CLIENT_CLOSED'])
  }))

it.each(sized([8], [1, 8, 50]))(
  'commits at its capacity under an overload from %d clients, and while it drains',
  { tags: ['slow'] },
  (count) =>
    withClients(count, async ({ a, clients, world, wait }) => {
      for (const { network } of clients) world.shapePath(a.network, network, { latency: 40 })
      const began = world.now
      const commits = []
      const calls = []
      for (let i = 0; world.now < began + 60_000; i++) {
        calls.push(codeOf(order(clients[i % count]).then(() => commits.push(world.now - began))))
        await wait(50)
      }
      expect(new Set(await Promise.all(calls))).toEqual(new Set(['ok', 'SQLITE_BUSY']))
      const [early, ...later] = [5, 30, 45, 60].map((from) => commits.filter((at) => at >= from * 1_000 && at < (from + 15) * 1_000).length)
      for (const commitCount of later) expect(commitCount).toBeGreaterThan(0.85 * early)
      expect(await column(a.sql, 'SELECT count(*) FROM t')).toEqual([commits.length])
    }),
)
