import { expect, it, vi } from 'vitest'
import { defineLocks, defineMap, defineTopic, defineVec, defineWorkQueue, openDatabase } from '../../src/index.ts'
import { current, failure, inWorld, names } from './kit.ts'

const open = (db) => ({
  db,
  stock: db.writer(defineMap('stock')),
  orders: db.writer(defineMap('orders')),
  mails: db.writer(defineWorkQueue('mails', {}, { capacity: 2, attempts: 3 })),
  events: db.writer(defineTopic('events')),
  locks: db.writer(defineLocks('locks')),
})

/** Lets no message of `others` reach `db`. Returns a function that heals the cut. */
function cutAnswers(world, others, db) {
  const endpointOf = (each) => world.nodeOf(each).endpoint
  return world.sim.partition(others.map(endpointOf), [endpointOf(db)], { oneWay: true })
}

it(
  'has set and delete, in a database and on one Map',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const { db, stock } = open(await world.database())
    for (const transact of [(body) => stock.transaction(body), (body) => db.transaction((tx) => body(tx.in(stock)))]) {
      await Promise.all([stock.set('rice', 1), stock.set('tea', 1)])
      await transact((map) => {
        map.set('tea', 2, { ttl: '1h' })
        map.delete('rice')
      })
      expect([...stock]).toEqual([['tea', 2]])
      expect(stock.ttlOf('tea')).toBeGreaterThan(0)
    }
  }),
)

it(
  'writes to all its collections in one entry, or to none',
  inWorld(async (world) => {
    const { db, stock, orders, mails, events } = open(await world.database())
    const order = (ids, last = () => {}) =>
      db.transaction((tx) => {
        const mail = { left: tx.in(stock).get('tea') ?? 0 }
        tx.in(orders).increment('count')
        for (const id of ids) tx.in(events).append(tx.in(mails).add(mail, { id }))
        mail.left = 'changed later'
        last(tx)
      })
    await expect(order(['a', 'b', 'c'])).rejects.toMatchObject(failure('ERR_FULL', 'capacity of 2'))
    await expect(order(['a'], () => JSON.parse(''))).rejects.toThrow(SyntaxError)
    expect(db.list()).toEqual([])
    const { version } = await order(['a', 'b', 'a'])
    expect([names(db), orders.version, mails.version, [...events.snapshot()], mails.get('a').data]).toEqual([
      ['events', 'mails', 'orders'],
      version,
      version,
      ['a', 'b', 'a'],
      { left: 0 },
    ])
    await stock.insert('text', 'many')
    await expect(order(['b'], (tx) => tx.in(stock).increment('text'))).rejects.toMatchObject(
      failure('ERR_INVALID_DATUM', 'not a finite number'),
    )
    await order(['b'])
    expect([orders.get('count'), events.end]).toEqual([2, 4])
  }),
)

it(
  'evicts from a bounded Map only after its last write',
  inWorld(async (world) => {
    const db = await world.database()
    const counts = db.writer(defineMap('counts', undefined, { maxEntries: 3 }))
    for (const key of ['oldest', 'a', 'b']) await counts.insert(key, 100)
    await db.transaction((tx) => {
      tx.in(counts).insert('c', 1)
      for (const key of ['d', 'oldest']) tx.in(counts).increment(key)
    })
    expect(Object.fromEntries(counts)).toEqual({ c: 1, d: 1, oldest: 101 })
  }),
)

it(
  'reads its own increments and writes, with their lifetimes',
  inWorld(async (world) => {
    const { db, stock } = open(await world.database())
    await stock.extend([
      ['a', 10],
      ['b', 10],
      ['c', 10],
    ])
    const { result } = await db.transaction((tx) => {
      const own = tx.in(stock)
      own.remove('b')
      for (const key of ['a', 'a', 'b', 'c', 'd']) own.increment(key, 2, { ttl: '1s' })
      own.insert('c', 1, { lease: true })
      return ['a', 'b', 'c', 'd'].map(own.get)
    })
    expect([result, [...stock.values()]]).toEqual([
      [14, 2, 1, 2],
      [14, 2, 1, 2],
    ])
    await stock.close()
    await world.sleep(2_000)
    expect([...open(db).stock]).toEqual([['a', 14]])
  }),
)

it(
  'competing transfers lose nothing, and increments never run twice',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const all = (await world.three()).map(open)
    const each = (body) =>
      Promise.all(
        all.flatMap((node) => Array.from({ length: 30 }, () => node.db.transaction((tx) => body(tx.in(node.stock), tx.in(node.orders))))),
      )
    await each((from, to) => {
      from.insert('k', (from.get('k') ?? 0) - 1)
      to.insert('k', (to.get('k') ?? 0) + 1)
    })
    let runs = 0
    await each((_, to) => to.increment('k', Math.sign(++runs)))
    await current(all[0].db)
    expect([all[0].stock.get('k'), all[0].orders.get('k'), runs]).toEqual([-90, 180, 90])
  }),
)

it(
  'refuses what cannot take part',
  inWorld(async (world) => {
    const { db, stock } = open(await world.database())
    const { collections } = world.nodeOf(db)
    const bodies = {
      'is a standalone collection': (tx) => tx.in(collections.writer(defineMap('other'))),
      'another database (other)': (tx) => tx.in(openDatabase(collections, 'other').writer(defineMap('stock'))),
      'through a reader': (tx) => tx.in(db.reader(defineMap('stock'))).insert(1, 1),
      'is a reader': (tx) => tx.in(db.reader(defineTopic('events'))),
      'kind vec': (tx) => tx.in(db.writer(defineVec('vec'))),
      'needs a handle': (tx) => tx.in(defineMap('stock')),
      'an acquired lock': (tx) => tx.holds(undefined),
      "a queue's handler": (tx) => tx.complete({ id: 'a' }),
      synchronous: async (tx) => tx.in(stock).insert(1, 1),
      'two kinds': (tx) => [tx.in(stock).insert(1, 1), tx.in(db.writer(defineTopic('stock'))).append(1)],
    }
    for (const [text, body] of Object.entries(bodies)) await expect(db.transaction(body)).rejects.toThrow(text)
    expect(db.list()).toEqual([])
  }),
)

it(
  'holds refuses the write of a former holder',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const [a, b] = (await world.three({ consensus: {} })).map(open)
    const write = ({ db, stock }, lock, value) =>
      db.transaction((tx) => (tx.holds(lock), tx.in(stock).insert('k', value)), { timeout: '1m' })
    const lock = await b.locks.acquire('x')
    const heal = world.partition(world.nodeOf(b.db))
    const late = write(b, lock, 'former').catch((error) => error)
    await write(a, await a.locks.acquire('x'), 'current')
    heal()
    expect([await late, a.stock.get('k')]).toMatchObject([failure('ERR_LEASE_LOST'), 'current'])
  }),
)

it(
  'a completion outlasts what its handler does afterwards, awaited or not',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const { db, stock, mails } = open((await world.three())[1])
    const [failures, signals] = [[], []]
    const worker = mails.work(
      async (job) => {
        signals.push(job.signal)
        void stock.update('n', (n = 0) => n + 100) // the completion has to wait for its turn
        const committed = db.transaction((tx) => (tx.in(stock).insert('n', (tx.in(stock).get('n') ?? 0) + 1), tx.complete(job, 'done')))
        if (job.data.awaits) await Promise.all([committed, world.sleep(100)])
        if (job.data.throws) throw new Error('ignored')
        return 'ignored'
      },
      { onFailure: (_, error) => void failures.push(error) },
    )
    for (const awaits of [false, true])
      for (const throws of [false, true]) expect(await mails.result((await mails.add({ awaits, throws })).id)).toBe('done')
    await worker.close()
    expect([stock.get('n'), failures, signals.map(({ aborted }) => aborted), world.warnings]).toEqual([
      404,
      [],
      [false, false, false, false],
      [],
    ])
  }),
)

it(
  'a stale attempt writes nothing',
  inWorld(async (world) => {
    const { db, stock, mails } = open(await world.database())
    const outcomes = []
    mails.work(
      async (job) => {
        if (job.attempt === 1) await world.wait(() => mails.get(job.id).attempt === 2)
        else await world.wait(() => outcomes.length === 1)
        outcomes.push(
          await db
            .transaction((tx) => (tx.in(stock).increment('n'), tx.complete(job)))
            .then(
              () => 'done',
              ({ code }) => code,
            ),
        )
      },
      { timeout: '1s' },
    )
    await mails.add(null)
    await world.wait(() => outcomes.length === 2)
    expect([outcomes, stock.get('n')]).toEqual([['ERR_LEASE_LOST', 'done'], 1])
  }),
)

it(
  'an increment does not overtake earlier transactions of its node',
  inWorld(async (world) => {
    const { db, stock } = open(await world.database())
    const run = (method, n) => db.transaction((tx) => tx.in(stock)[method]('tea', n))
    await Promise.all([run('insert', 5), run('insert', 0), run('increment', 1)])
    expect(stock.get('tea')).toBe(1)
  }),
)

it(
  'a leased entry of a transaction belongs to the handle that has written it',
  inWorld(async (world) => {
    const db = await world.database()
    const Orders = defineMap('orders')
    const [plain, owner, reader] = [db.writer(Orders), db.writer(Orders), db.reader(Orders)]
    const leased = (tx, handle, key) => tx.in(handle).insert(key, 1, { lease: true })
    await expect(db.transaction((tx) => [leased(tx, plain, 'a'), leased(tx, owner, 'b')])).rejects.toThrow('two handles of orders')
    await db.transaction((tx) => [tx.in(plain).insert('count', 1), leased(tx, owner, 'session')])
    await plain.close()
    expect([...reader.keys()]).toEqual(['count', 'session'])
    await owner.close()
    expect([...reader.keys()]).toEqual(['count'])
  }),
)

it(
  'a transaction takes 512 Maps, and no more',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const db = await world.database()
    const maps = Array.from({ length: 513 }, (_, i) => db.writer(defineMap(`map ${i}`)))
    const write = (some) => db.transaction((tx) => some.forEach((map) => tx.in(map).insert(1, 1)))
    await expect(write(maps)).rejects.toMatchObject(failure('ERR_TOO_LARGE'))
    await write(maps.slice(1))
    expect(db.list()).toHaveLength(512)
  }),
)

it.each([
  ['timeout', 'failed'],
  ['close', 'waiting'],
])('a handler that a %s wakes can no longer complete the job', (cause, state) =>
  inWorld(async (world) => {
    const { db, stock, mails } = open(await world.database())
    const outcome = Promise.withResolvers()
    const complete = (job) => db.transaction((tx) => [tx.in(stock).increment('n'), tx.complete(job)]).catch((error) => error)
    const handler = (job) => new Promise(() => job.signal.addEventListener('abort', () => outcome.resolve(complete(job))))
    const worker = mails.work(handler, { timeout: '1s' })
    const { id } = await mails.add(1, { attempts: 1 })
    await world.sleep(500)
    if (cause === 'close') await worker.close({ timeout: 0 })
    expect(await outcome.promise).toMatchObject(failure('ERR_LEASE_LOST'))
    expect([mails.get(id).state, stock.size]).toEqual([state, 0])
  })(),
)

it(
  'a job that a transaction completes keeps its last progress',
  inWorld(async (world) => {
    const { db, mails } = open(await world.database())
    mails.work(async (job) => {
      job.progress(0.1)
      await world.sleep(50)
      job.progress(1)
      await db.transaction((tx) => tx.complete(job))
    })
    const { id } = await mails.add(1)
    await mails.result(id)
    expect(mails.get(id).progress).toBe(1)
  }),
)

it.each([
  ['timeout', 'ERR_TIMEOUT'],
  ['removal', 'ERR_NOT_FOUND'],
])('a %s aborts a handler that repeats its completing transaction without a pause', { tags: ['slow'] }, (cause, code) =>
  inWorld(async (world) => {
    const { db, mails } = open((await world.three())[1])
    const full = db.writer(defineWorkQueue('full', {}, { capacity: 1 }))
    const reasons = []
    const repeat = async (job) => {
      while (!job.signal.aborted) await db.transaction((tx) => [tx.in(full).add(1), tx.complete(job)]).catch(() => {})
      reasons.push(job.signal.reason.code)
    }
    await full.add(0)
    mails.work((job) => Promise.all([repeat(job), world.sleep(1).then(() => repeat(job))]), cause === 'timeout' ? { timeout: 500 } : {})
    const { id } = await mails.add(1, { attempts: 1 })
    await world.sleep(500)
    if (cause === 'removal') await mails.remove(id)
    await world.sleep(500)
    expect(reasons).toEqual([code, code])
  })(),
)

it.each([
  ['its job is kept', { cut: 1_500 }],
  ['its job is not kept', { cut: 1_500, retention: { entries: 0 } }],
  ['a snapshot has hidden its job', { cut: 1_500, retention: { entries: 0 }, writes: 100 }],
  ['its caller has aborted it', { cut: 1_500, retention: { entries: 0 }, aborts: true }],
  ['the lease ends first', { cut: 10_000 }],
])('a completion whose answer comes too late is no failure if %s', { tags: ['slow'] }, (_, { cut, retention, writes = 0, aborts }) =>
  inWorld(async (world) => {
    const [a, b, { db, stock }] = (await world.three({ consensus: {}, retention: { entries: 16 } })).map(open)
    const jobs = db.writer(defineWorkQueue('jobs', {}, { attempts: 1, retention }))
    const [started, stop, failures] = [Promise.withResolvers(), new AbortController(), []]
    const handler = (job) => {
      const heal = cutAnswers(world, [a.db, b.db], db)
      const options = aborts ? { signal: stop.signal } : { timeout: '1s' }
      const commit = db.transaction((tx) => [tx.in(stock).increment('paid'), tx.complete(job)], options)
      started.resolve([heal, commit.catch((error) => error)])
      return commit
    }
    const worker = jobs.work(handler, { onFailure: (job, error) => void failures.push(error) })
    await jobs.add(1)
    const [heal, outcome] = await started.promise
    await world.sleep(200)
    for (let i = 0; i < writes; i++) await a.orders.increment('n')
    stop.abort()
    await world.sleep(cut)
    if (writes > 0) for (const other of [a, b]) world.sim.breakConnection(world.nodeOf(db).endpoint, world.nodeOf(other.db).endpoint)
    heal()
    await worker.close()
    expect(await outcome).toMatchObject(aborts ? { name: 'AbortError' } : failure('ERR_UNKNOWN'))
    expect([a.stock.get('paid'), failures, world.warnings.filter((text) => text.includes('a job has failed'))]).toEqual([1, [], []])
  })(),
)

it(
  'an attempt fails if the transaction that it has given up turns out not to have committed',
  inWorld(async (world) => {
    const [a, b, { db, mails }] = (await world.three({ consensus: {} })).map(open)
    const full = db.writer(defineWorkQueue('full', {}, { capacity: 1 }))
    const failed = Promise.withResolvers()
    const handler = (job) => {
      void world.sleep(1_500).then(cutAnswers(world, [a.db, b.db], db))
      return db.transaction((tx) => [tx.in(full).add(1), tx.complete(job)], { timeout: '1s' })
    }
    await full.add(0)
    mails.work(handler, { onFailure: (_, error) => failed.resolve(error) })
    const { id } = await mails.add(1, { attempts: 1 })
    expect([await failed.promise, mails.get(id).state]).toMatchObject([failure('ERR_UNKNOWN'), 'failed'])
  }),
)

it(
  'the jobs of one transaction start by their priority, also in the place that it frees',
  inWorld(async (world) => {
    const db = await world.database()
    const [jobs, started] = [db.writer(defineWorkQueue('jobs')), []]
    const handler = async (job) => {
      started.push(job.data)
      if (job.data === 'high') await db.transaction((tx) => [tx.in(jobs).add('next', { priority: 5 }), tx.complete(job)])
    }
    jobs.work(handler, { concurrency: 1 })
    await world.sleep(100)
    await db.transaction((tx) => [tx.in(jobs).add('low'), tx.in(jobs).add('high', { priority: 10 })])
    await world.wait(() => started.length === 3)
    expect(started).toEqual(['high', 'next', 'low'])
  }),
)

it(
  'refuses a lock from before its database was closed and opened again',
  inWorld(async (world) => {
    const { db, locks } = open(await world.database())
    const lock = await locks.acquire('x')
    await db.close()
    const again = openDatabase(world.nodeOf(db).collections, 'shop')
    await expect(again.transaction((tx) => tx.holds(lock))).rejects.toMatchObject(failure('ERR_CLOSED', 'that of locks was closed'))
  }),
)

it(
  'transactions of one node that read and increment a key commit without conflicts',
  inWorld(async (world) => {
    const { db, stock } = open((await world.three())[1])
    await stock.insert('used', 0)
    const { index } = db.version
    const take = (tx) => tx.in(stock).get('used') < 30 && tx.in(stock).increment('used')
    await Promise.all(Array.from({ length: 50 }, () => db.transaction(take)))
    expect([stock.get('used'), db.version.index - index]).toEqual([30, 30])
  }),
)

it(
  'transactions that only increment a key do not wait for each other',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const { db, stock } = open((await world.three())[1])
    await Promise.all(Array.from({ length: 500 }, () => db.transaction((tx) => tx.in(stock).increment('n'), { timeout: 200 })))
    expect(stock.get('n')).toBe(500)
  }),
)

it.each([
  ['increments in transactions of its own node', 1, ({ db, stock }) => [() => db.transaction((tx) => tx.in(stock).increment('n'))]],
  [
    'plain writes of a node that also runs transactions',
    0,
    ({ db, stock }) => [() => stock.increment('n'), () => db.transaction((tx) => tx.in(stock).increment('other'))],
  ],
])('%s do not starve a transaction', { tags: ['slow'] }, (_, busy, writesOf) =>
  inWorld(async (world) => {
    const members = (await world.three()).map(open)
    const { db, stock, events } = members[1]
    let [isDone, runs] = [false, 0]
    const flood = async (write, i) => {
      for (await world.sleep(i); !isDone;) await write()
    }
    const floods = [1, 2, 3, 4].flatMap(() => writesOf(members[busy])).map(flood)
    await world.sleep(100)
    await db.transaction((tx) => [runs++, tx.in(events).append(tx.in(stock).get('n'))], { timeout: '2s' }).finally(() => (isDone = true))
    await Promise.all(floods)
    expect(runs).toBeLessThan(8)
  })(),
)

it(
  'a transaction does not overtake the writes that its node holds back',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const [a, b] = (await world.three()).map(open)
    const reads = (async () => {
      for (let i = 0; i < 5; i++) await b.db.transaction((tx) => tx.in(b.events).append(tx.in(b.stock).get('n') ?? 0))
    })()
    const writes = []
    for (let i = 0; i < 200; i++, await world.sleep(1))
      writes.push(
        a.stock.insert('n', i),
        a.db.transaction((tx) => [tx.in(a.orders).increment('n'), tx.in(a.stock).insert(i, i)]),
      )
    const indexes = (await Promise.all(writes)).map(({ version }) => version.index)
    await reads
    expect(indexes).toEqual(indexes.toSorted((x, y) => x - y))
  }),
)

it(
  'the times of jobs and entries are right although their transaction has waited',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const { db, stock, mails, events } = open((await world.three())[1])
    const at = world.nodeOf(db).endpoint.clock.now() + 3_000
    mails.work(() => world.nodeOf(db).endpoint.clock.now() - at)
    for (let i = 0; i < 300; i++) void stock.update('n', (n = 0) => n + 1)
    const [{ result: id }] = await Promise.all([
      db.transaction((tx) => (tx.in(stock).increment('n'), tx.in(mails).add(1, { at }))),
      db.transaction((tx) => (tx.in(stock).increment('n'), tx.in(events).append(1))),
    ])
    const [{ appendedAt }] = await Array.fromAsync(events.read({ to: 1 }))
    expect(world.nodeOf(db).endpoint.clock.now() - appendedAt).toBeLessThan(300)
    expect(await mails.result(id)).toSatisfy((late) => late >= 0 && late < 300)
  }),
)

it.each([
  ['removed', undefined],
  ['not kept', { entries: 0 }],
])('only the timeout aborts a handler that has missed the answer to its completion, if the job is then %s', (_, retention) =>
  inWorld(async (world) => {
    const [a, b, c] = await world.three({ consensus: {} })
    const jobs = c.writer(defineWorkQueue('jobs', {}, { retention }))
    const aborted = Promise.withResolvers()
    const handler = async (job) => {
      job.signal.addEventListener('abort', () => aborted.resolve(job.signal.reason))
      void world.sleep(1_500).then(cutAnswers(world, [a, b], c))
      await c.transaction((tx) => tx.complete(job), { timeout: '1s' }).catch(() => world.sleep(2_000))
      await jobs.remove(job.id)
      await aborted.promise
    }
    jobs.work(handler, { timeout: '5s' })
    await jobs.add(1)
    expect(await aborted.promise).toMatchObject(failure('ERR_TIMEOUT'))
  })(),
)

it(
  'refuses a result that is too large',
  inWorld(async (world) => {
    const { db, mails } = open(await world.database())
    mails.work((job) => db.transaction((tx) => tx.complete(job, new Uint8Array(17e6))).catch(({ code }) => code))
    await expect(mails.result((await mails.add(1, { attempts: 1 })).id)).rejects.toThrow("the handler's result cannot be stored")
  }),
)

it.each([
  ['catches it', (rejected) => rejected.catch(() => {})],
  ['does not await it', (rejected) => void rejected.catch(() => {})],
])('a rejected completion fails the attempt of a handler that %s', (_, ignore) =>
  inWorld(async (world) => {
    const { db, stock, mails } = open(await world.database())
    const full = db.writer(defineWorkQueue('full', {}, { capacity: 1 }))
    const failures = []
    const handler = (job) =>
      ignore(db.transaction((tx) => [tx.in(stock).increment('n'), job.attempt === 1 && tx.in(full).add(1), tx.complete(job)]))
    await full.add(0)
    mails.work(handler, { onFailure: (_job, error) => void failures.push(error) })
    await mails.result((await mails.add(1)).id)
    expect([stock.get('n'), failures]).toMatchObject([1, [failure('ERR_FULL')]])
  })(),
)

it(
  'a handler may repeat a rejected completion, and may ignore a rejected transaction that completes nothing',
  inWorld(async (world) => {
    const { db, stock, mails } = open(await world.database())
    const full = db.writer(defineWorkQueue('full', {}, { capacity: 1 }))
    await full.add(0)
    mails.work(async (job) => {
      await db.transaction((tx) => [tx.in(full).add(1), job.data && tx.complete(job)]).catch(() => {})
      if (job.data) await db.transaction((tx) => [tx.in(stock).increment('n'), tx.complete(job)])
    })
    for (const completes of [true, false]) await mails.result((await mails.add(completes, { attempts: 1 })).id)
    expect([stock.get('n'), world.warnings]).toEqual([1, []])
  }),
)

it.each(['increment', 'insert'])(
  '%ss of its own node do not starve a transaction that meets their key only in a later run',
  { tags: ['slow'] },
  (method) =>
    inWorld(async (world) => {
      const { db, stock } = open((await world.three())[1])
      let [isDone, runs, n] = [false, 0, 0]
      const floods = [0, 1, 2, 3].map(async (i) => {
        for (await world.sleep(i); !isDone;) await db.transaction((tx) => tx.in(stock)[method]('votes 2', ++n))
      })
      await stock.insert('round', 1)
      await world.sleep(100)
      const count = (tx) => [runs++, tx.in(stock).insert('result', tx.in(stock).get(`votes ${tx.in(stock).get('round')}`) ?? 0)]
      await Promise.all([stock.insert('round', 2), db.transaction(count, { timeout: '2s' })]).finally(() => (isDone = true))
      await Promise.all(floods)
      expect(runs).toBeLessThan(8) // each of the four writers may be in front of it
    })(),
)

it(
  'reads and increments of one key that alternate on a node build no backlog',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const { db, stock, orders } = open((await world.three())[1])
    const calls = []
    for (let i = 0; i < 1_000; i++, await world.sleep(1)) {
      const body = (tx) => (i % 2 === 0 ? tx.in(stock).increment('n') : tx.in(orders).insert(i, tx.in(stock).get('n') ?? 0))
      calls.push(db.transaction(body, { timeout: 500 }))
    }
    await Promise.all(calls)
    expect([stock.get('n'), orders.size]).toEqual([500, 500])
  }),
)

it(
  'increments do not starve a transaction while smaller ones of its node read some of its keys',
  { tags: ['slow'] },
  inWorld(async (world) => {
    const members = (await world.three()).map(open)
    const { db, stock, orders } = members[1]
    let [isDone, mostRuns] = [false, 0]
    const calls = []
    const flood = async (key) => {
      for (let i = 0; !isDone; i++, await world.sleep(2)) {
        calls.push(db.transaction((tx) => tx.in(orders).insert(key + i, tx.in(stock).get(key) ?? 0)))
        for (const each of members) calls.push(each.db.transaction((tx) => tx.in(each.stock).increment(key)))
      }
    }
    const floods = [flood('a'), world.sleep(1).then(() => flood('b'))]
    for (let i = 0; i < 10; i++) {
      let runs = 0
      await db.transaction((tx) => [runs++, tx.in(orders).insert('both', [tx.in(stock).get('a') ?? 0, tx.in(stock).get('b') ?? 0])])
      mostRuns = Math.max(mostRuns, runs)
    }
    isDone = true
    await Promise.all([...floods, ...calls])
    expect(mostRuns).toBeLessThan(8)
  }),
)

it(
  'a slow body runs once if nothing is in its way',
  inWorld(async (world) => {
    const { db, events } = open(await world.database())
    const { clock } = world.nodeOf(db).endpoint
    const monotonic = clock.monotonic.bind(clock)
    let runs = 0
    using _ = vi.spyOn(clock, 'monotonic').mockImplementation(() => monotonic() + 100 * runs)
    await db.transaction((tx) => [tx.in(events).append(1), runs++])
    expect(runs).toBe(1)
  }),
)
