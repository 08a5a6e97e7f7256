import { expect, it } from 'vitest'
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
