import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { withEnvironment } from '../../../runtime/src/environment.ts'
import {
  defineCell,
  defineLocks,
  defineMap,
  definePriorityQueue,
  defineSet,
  defineTopic,
  defineVec,
  defineWorkQueue,
} from '../../src/index.ts'
import { describeLimits, memoryLimits } from '../../../collections/src/host/memory-limits.ts'
import { simWorld } from '../../src/testing/index.ts'
import { inDeployment } from '../deployment.ts'

const text = (kB, n = 0) => String(n).padEnd(1_000 * kB, '.')
const outcome = (write) =>
  write.then(
    () => 'written',
    ({ code }) => code,
  )

async function play(story) {
  await using world = simWorld({ seed: expect.getState().currentTestName })
  const warnings = []
  const logger = { debug() {}, info() {}, error() {}, warn: (...parts) => warnings.push(parts.join(' ')) }
  await world.run(
    async () => {
      const node = await world.node('shop', { logger, memoryLimit: '1MiB' })
      const join = () => world.node('shop', { logger: false, bootstrap: node.local.addresses })
      await story({ world, node, join, warnings })
    },
    { within: '1h' },
  )
}

/** Plays a story on a web pod and a worker, whose replicas have at most `room` bytes left. */
function deployed(story, room = Infinity) {
  const filled = async (shop) => {
    await shop.leaveRoom(room)
    await story({ world: shop.world, web: shop.web[0].db, worker: shop.workers[0].db })
  }
  return inDeployment(filled, { memoryLimit: sized(2 ** 21, undefined) })
}
const nearLimit = (story) => deployed(story, 2 ** 20)
const NO_COPY = { copy: false }

it('one full voter stops the growth of every collection on every member, until data is removed', () =>
  play(async ({ world, node, join, warnings }) => {
    const nodes = [node, await join(), await join()]
    const open = (definition) => nodes.map((each) => each.collections.writer(definition))
    const [own, pages] = open(defineMap('pages'))
    const [, mails] = open(defineWorkQueue('mails'))
    await world.run('30s')
    const { id } = await mails.add('hello')
    await pages.extend([
      ['count', 1],
      ['a', text(900)],
    ])
    await world.run('1s')
    expect(warnings).toEqual([expect.stringMatching(/will soon reject.*0\.9 MiB.*pages has the most/)])
    await pages.insert('b', text(200), { ttl: '1m' })
    await world.run('100ms')

    await expect(pages.insert('c', 1)).rejects.toThrow(`the voter ${node.local.id}`)
    const growing = [own.insert('c', 1), pages.update('a', (a) => `${a}.`), pages.increment('new'), mails.add('more')]
    expect(await Promise.all(growing.map(outcome))).toEqual(growing.map(() => 'ERR_FULL'))
    await Promise.all([pages.increment('count'), own.insert('a', text(900, 1)), pages.expire('b', '30s')])
    mails.work(() => 'sent')
    expect(await mails.result(id)).toBe('sent')
    expect(node.metrics.text()).toMatch(/^mosaik_collections_memory_used_ratio\S* 1\.0/m)

    await world.run('35s')
    expect(await outcome(mails.add('more'))).toBe('written')
    expect(warnings).toHaveLength(2)
  }))

it.each([
  ['Map', defineMap('data'), (map, n) => map.insert(n, text(600))],
  ['Topic', defineTopic('data'), (topic) => topic.append(text(600))],
])('a new node cannot add to a full %s before it is online', (_, definition, add) =>
  play(async ({ node, join }) => {
    for (const n of [0, 1]) await add(node.collections.writer(definition), n)
    expect(await outcome(add((await join()).collections.writer(definition), 2))).toBe('ERR_FULL')
  }),
)

it('a full database creates no collection except Locks, and lets a new node remove data at once', () =>
  play(async ({ node, join }) => {
    const db = node.database('shop')
    const [pages, missing] = [db.writer(defineMap('pages')), db.writer(defineMap('missing'))]
    for (const n of [0, 1]) await pages.insert(n, text(600))
    const creating = [
      db.writer(defineMap('cache', undefined, { maxEntries: 9 })).insert('a', 1),
      db.writer(defineVec('list')).clear(),
      missing.remove('a'),
      db.transaction((tx) => tx.in(missing).remove('a')),
    ]
    expect(await Promise.all(creating.map(outcome))).toEqual(creating.map(() => 'ERR_FULL'))
    await expect(creating[0]).rejects.toThrow('its list() returns the size of each collection')
    await db.transaction((tx) => tx.in(pages).insert(0, tx.in(missing).get('a') ?? text(600, 1)))
    await db.writer(defineLocks('locks')).acquire('a')
    expect(db.list().map(({ name }) => name)).toEqual(['locks', 'pages'])

    const late = (await join()).database('shop')
    await late.group.when.leaderElected()
    expect(await outcome(late.writer(defineMap('pages')).remove(0))).toBe('written')
  }))

it('a full node replaces a value only with one that is no larger', () =>
  play(async ({ node }) => {
    const topic = node.collections.writer(defineTopic('events', undefined, { retention: { entries: 1 } }))
    const vec = node.collections.writer(defineVec('list'))
    const queue = node.collections.writer(definePriorityQueue('queue'))
    await Promise.all([topic.append(text(1)), queue.insert(1, 'k', text(1))])
    await vec.extend([text(1), text(1_100)])
    for (const write of [(value) => topic.append(value), (value) => vec.set(0, value), (value) => queue.updateValue('k', value)])
      expect([await outcome(write(text(2))), await outcome(write(text(1)))]).toEqual(['ERR_FULL', 'written'])
  }))

it.each([
  ['Map', defineMap, (map, n) => map.insert(n, { text: text(400) }), (map) => map.remove(0)],
  ['Set', defineSet, (set, n) => set.insert(text(400, n)), (set) => set.remove(text(400))],
  ['Vec', defineVec, (vec) => vec.pushBack([text(400)]), (vec) => vec.truncate(2)],
  ['Cell', defineCell, (cell, n) => cell.write(text(400 * (n + 1))), (cell) => cell.write(text(800))],
  ['PriorityQueue', definePriorityQueue, (queue, n) => queue.insert(n, n, text(400)), (queue) => queue.popMin()],
  ['WorkQueue', defineWorkQueue, (queue, n) => queue.add(text(400), { id: `${n}` }), (queue) => queue.remove('0')],
  [
    'Topic',
    defineTopic,
    (topic) => topic.append(text(400)),
    (_, node) => node.collections.writer(defineTopic('data', undefined, { retention: { entries: 2 } })).append(text(400)),
  ],
])('a %s counts what it holds, also after a snapshot', (_, define, add, remove) =>
  play(async ({ world, node, join }) => {
    const handle = node.collections.writer(define('data'), { retention: { bytes: 100_000 } })
    for (const n of [0, 1, 2]) await add(handle, n)
    expect(await outcome(add(handle, 3))).toBe('ERR_FULL')
    await remove(handle, node)
    await world.run('5s')
    const late = await join()
    await late.collections.reader(define('data')).when.online()
    const [{ bytes }] = node.collections.describe()
    expect(bytes / 800_000).toBeCloseTo(1)
    expect(late.collections.describe()[0].bytes).toBe(bytes)
    expect(await outcome(add(handle, 3))).toBe('written')
  }),
)

it('the limit comes from the variable or the machine, and a bad value is named', () => {
  const limitOf = (value) => withEnvironment({}, { MOSAIK_MEMORY_LIMIT: value }).memoryLimit
  expect(['2MiB', '2Mi', ' 1.5 GB\n', '3000000', ''].map(limitOf)).toEqual([2 ** 21, 2 ** 21, 1.5e9, 3e6, undefined])
  for (const bad of ['200', 'much', '-5MiB', '1,5GB']) expect(() => limitOf(bad)).toThrow(`MOSAIK_MEMORY_LIMIT is "${bad}"`)
  expect(memoryLimits({}, { total: 2 ** 29, heap: 2 ** 28 })).toEqual({ total: 96 * 2 ** 20, heap: 2 ** 27 })
  expect(memoryLimits({}, { total: 2 ** 27, heap: 2 ** 26 }).total).toBe(2 ** 24)
})

it('a small heap keeps more than half for the program', () => {
  const shareOf = (mib) => memoryLimits({}, { total: Infinity, heap: mib * 2 ** 20 }).heap / 2 ** 20
  expect([32, 64, 80, 96, 128, Infinity].map(shareOf)).toEqual([8, 16, 32, 48, 64, Infinity])
})

it('the log states the limit and its source', () => {
  const memory = { total: 2 ** 29, heap: 2 ** 27, source: '/sys/fs/cgroup/memory.max' }
  expect(describeLimits(memoryLimits({}, memory), memory, false)).toBe(
    'this process may use 512 MiB according to /sys/fs/cgroup/memory.max, and its collections may take 96 MiB (the default of memoryLimit), of which 64 MiB in the heap',
  )
})

/** Adds jobs until the node refuses one, and returns their number. */
async function fill(queue, kB) {
  let added = 0
  while ((await outcome(queue.add(text(kB), { attempts: 1 }))) === 'written') added++
  return added
}

it.each([
  ['in a transaction', (db, log, job) => db.transaction((tx) => void (tx.in(log).insert(job.id, text(1)), tx.complete(job)))],
  ['after a plain write', (_, log, job) => log.insert(job.id, text(1)).then(() => {})],
])('a backlog at the limit drains into a new Map if jobs complete %s, and the replicas then have room', (_, handle) =>
  deployed(async ({ world, web, worker }) => {
    const [jobs, log] = [worker.writer(defineWorkQueue('jobs'), NO_COPY), worker.writer(defineMap('log'))]
    const added = await fill(web.writer(defineWorkQueue('jobs'), NO_COPY), sized(40, 400))
    jobs.work((job) => handle(worker, log, job), { concurrency: 3 })
    await world.run(sized('5s', '15s'))
    const { failed, completed } = await jobs.fetchCounts()
    expect([log.size, failed]).toEqual([added, 0])
    expect(completed).toBeGreaterThan(0)
    expect(await outcome(log.insert('more', text(100)))).toBe('written')
    expect(await outcome(log.insert('again', 1))).toBe('written')
  }),
)

it('completed jobs take at most half of the room that other data has left', () =>
  inDeployment(
    async (shop) => {
      await shop.leaveRoom(450_000)
      const { db } = shop.workers[0]
      const [jobs, log] = [db.writer(defineWorkQueue('jobs'), NO_COPY), db.writer(defineMap('log'))]
      for (let n = 0; n < 10; n++) await jobs.add(text(40))
      jobs.work(() => {})
      await shop.world.run('5s')
      expect([await outcome(log.insert('more', text(200))), await outcome(log.insert('again', 1))]).toEqual(['written', 'written'])
      expect((await jobs.fetchCounts()).completed).toBeGreaterThan(0)
    },
    { memoryLimit: sized(2 ** 23, undefined) },
  ))

it('a full node keeps the completed jobs of a retention that the program has set', () =>
  play(async ({ world, node }) => {
    const jobs = node.database('shop').writer(defineWorkQueue('jobs', {}, { retention: { bytes: 2 ** 21 } }))
    const added = await fill(jobs, 100)
    jobs.work(() => {})
    await world.run('5s')
    expect(jobs.counts.completed).toBe(added)
  }))

it('handlers that write more than their jobs free wait for room, and lose no attempt', () =>
  nearLimit(async ({ world, worker: db }) => {
    const [jobs, log, ballast] = [db.writer(defineWorkQueue('jobs'), NO_COPY), db.writer(defineMap('log')), db.writer(defineMap('more'))]
    const events = db.writer(defineTopic('audit'))
    await events.append(1)
    for (let n = 0; n < 5; n++) await jobs.add(n, { attempts: 1 })
    await ballast.insert(0, text(1_100))
    jobs.work(async ({ id }) => void (await log.insert(id, text(400))))
    events.consume('copy', async () => void (await ballast.insert('event', 1)), { attempts: 1 })
    await world.run('30s')
    expect([log.size, (await jobs.fetchCounts()).failed]).toEqual([3, 0])
    await Promise.all([log.clear(), ballast.clear()])
    await world.run('15s')
    expect([log.size, ballast.get('event')]).toEqual([2, 1])
  }))

it('a full database commits a transaction only if it removes at least as much as it adds', () =>
  nearLimit(async ({ web: db }) => {
    const [from, to, jobs] = [db.writer(defineMap('from')), db.writer(defineMap('to')), db.writer(defineWorkQueue('jobs'), NO_COPY)]
    await from.extend([0, 1, 2].map((key) => [key, text(key === 2 ? 1_100 : 10)]))
    const replace = (key, add) => outcome(db.transaction((tx) => void (tx.in(from).remove(key), add(tx))))
    expect(await replace(0, (tx) => tx.in(to).insert(0, text(11)))).toBe('ERR_FULL')
    expect(await replace(0, (tx) => tx.in(to).insert(0, text(10)))).toBe('written')
    expect(await replace(1, (tx) => tx.in(jobs).add(text(11)))).toBe('ERR_FULL')
    expect(await replace(1, (tx) => tx.in(jobs).add(text(5)))).toBe('written')
  }))

it.each([
  ['database', 'leader', (node) => node.database('shop')],
  ['database', 'node with a larger limit', (node) => node.database('shop')],
  ['standalone Map', 'leader', (node) => node.collections],
  ['standalone Map', 'node with a larger limit', (node) => node.collections],
])('a burst of writes to a %s from a %s passes the limit by at most two windows', (_, sender, open) =>
  play(async ({ world, node, join }) => {
    const held = open(node).writer(defineMap('rows'))
    await held.insert('first', 0)
    const rows = sender === 'leader' ? held : open(await join()).writer(defineMap('rows'))
    await rows.insert('second', 0)
    await world.run('5s')
    const outcomes = await Promise.all(Array.from({ length: 100 }, (_, n) => outcome(rows.insert(n, text(100)))))
    await held.when.current()
    expect(new Set(outcomes)).toEqual(new Set(['written', 'ERR_FULL']))
    expect(held.size - 2).toBe(outcomes.filter((each) => each === 'written').length)
    expect(held.size * 100_000).toBeLessThan(5 * 2 ** 20)
  }),
)
