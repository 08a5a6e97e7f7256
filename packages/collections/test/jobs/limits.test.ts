import { describe, expect, it } from 'vitest'
import { defineWorkQueue } from '../../src/index.ts'
import { outcome } from '../group/world.ts'
import { fail, idsOf, Manual, QueueWorld } from './kit.ts'

const numbered = (count) => Array.from({ length: count }, (_, i) => `job ${i}`)

describe('a rate limit', () => {
  it('holds in every period for all workers together, also when the leader dies', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('rate', { rateLimit: { max: 5, per: '1s' } })
    const [leader, ...others] = await world.voters()
    const starts = []
    for (const queue of others) queue.work(() => void starts.push(world.sim.now), { concurrency: 8 })
    await world.add(leader, ['early'])
    await world.pass(900)
    await world.add(leader, numbered(39))
    await world.pass(2_500)
    world.crash(world.nodeOf(leader))
    await world.wait(() => starts.length === 40, 7_000)
    expect(Math.min(...starts.slice(5).map((at, i) => at - starts[i]))).toBeGreaterThanOrEqual(1_000)
  })

  it('leaves jobs waiting in the order of priority, counts retries, and does not delay a close', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('rate order', { rateLimit: { max: 1, per: '1m' }, backoff: { initial: 0 } })
    const queue = await world.queue()
    const started = []
    const worker = queue.work(({ id }) => started.push(id) > 1 || fail('no'))
    await world.add(queue, ['first', 'second'])
    await world.pass(30_000)
    await world.add(queue, ['urgent'], { priority: 1 })
    expect([started, queue.counts.waiting]).toEqual([['first'], 3])
    await world.pass(91_000)
    expect(started).toEqual(['first', 'urgent', 'first'])
    const { now } = world.sim
    await world.run(worker.close())
    expect(world.sim.now - now).toBeLessThan(100)
  })

  it.each([
    { max: 1, per: '1s' },
    { max: Infinity, per: '1d' },
  ])('gives way at once to %o', async (rateLimit) => {
    await using world = new QueueWorld('rate changed')
    const queue = await world.queue({ rateLimit: { max: 1, per: '1d' } })
    queue.work(() => {})
    await world.add(queue, numbered(3))
    await world.pass(5_000)
    expect(queue.counts.completed).toBe(1)
    await world.observer({ rateLimit })
    await world.wait(() => queue.counts.completed === 3, 2_000)
  })
})

describe("a queue's concurrency", () => {
  it('holds for all workers together, and frees the places of lost and removed jobs', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('concurrency', { concurrency: 2 })
    const [queue, dying] = await world.voters()
    const manual = new Manual()
    dying.work(manual.handler, { concurrency: 8 })
    await world.add(queue, ['a', 'b', 'c', 'd'])
    await world.wait(() => manual.ids.length === 2)
    queue.work(manual.handler, { concurrency: 8 })
    await world.pass(1_000)
    expect(manual.ids).toEqual(['a', 'b'])
    world.crash(world.nodeOf(dying))
    await world.pass(7_000)
    expect(manual.ids).toEqual(['a', 'b', 'a', 'b'])
    await world.run(queue.remove('a'))
    expect(idsOf(queue, 'active')).toEqual(['b', 'c'])
    await world.observer({ concurrency: Infinity })
    await world.wait(() => queue.counts.active === 3, 100)
  })

  it.each([
    [0, 'aabb'],
    [500, 'abab'],
  ])('gives the place of a job in a backoff of %i ms to the next ready one', async (initial, order) => {
    await using world = new QueueWorld('backoff', { concurrency: 1, backoff: { initial, jitter: 0 } })
    const queue = await world.queue()
    await world.add(queue, ['a', 'b'])
    const started = []
    queue.work(({ id, attempt }) => (started.push(id) && attempt > 1) || fail('no'), { concurrency: 8 })
    await world.wait(() => queue.counts.completed === 2)
    expect(started.join('')).toBe(order)
  })

  it('applies from the first job of a new queue', async () => {
    await using world = new QueueWorld('first job', { concurrency: 1 })
    const queue = world.open(await world.node())
    queue.work(new Manual().handler, { concurrency: 8 })
    await world.add(queue, ['a', 'b'])
    await world.pass(1_000)
    expect([idsOf(queue, 'active'), typeof queue.get('a').addedAt]).toEqual([['a'], 'number'])
  })
})

describe('a pause', () => {
  it('lets active jobs finish, and holds back new, delayed, retried and scheduled ones on all nodes', async () => {
    await using world = new QueueWorld('pause')
    const [queue, other] = await world.voters()
    const manual = new Manual()
    other.work(manual.handler, { concurrency: 8 })
    await world.add(queue, ['finishes', 'fails'])
    await world.wait(() => manual.ids.length === 2)
    expect((await world.run(Promise.all([queue.pause(), queue.pause()]))).map(({ result }) => result)).toEqual([true, false])
    await world.add(queue, ['new'])
    await world.add(queue, ['delayed'], { delay: '1s' })
    await world.run(queue.schedule('tick', { every: '4s' }, 0))
    manual.of('finishes').resolve(1)
    manual.of('fails').reject(new Error('no'))
    await world.pass(5_000)
    expect([other.isPaused, other.counts, world.metric(other, 'jobs_paused')]).toMatchObject([true, { completed: 1, waiting: 4 }, 1])
    expect((await world.run(Promise.all([other.resume(), other.resume()]))).map(({ result }) => result)).toEqual([true, false])
    expect([other.isPaused, other.counts.active]).toEqual([false, 4])
  })
})

describe('the options of a queue', () => {
  it.each([
    [{ entries: 2 }, {}, 2],
    [{ entries: 2 }, { retention: { bytes: 9_999 } }, 2],
    [{ entries: Infinity, bytes: Infinity }, {}, 3],
  ])('stay as %o when a program with %o adds and works', async (limits, options, kept) => {
    await using world = new QueueWorld('omitted')
    const queue = await world.queue({ retention: { ...limits, age: Infinity }, concurrency: 1 })
    await world.add(queue, ['a'])
    const script = world.open(await world.node(), options)
    script.work(() => {})
    await world.add(script, ['b', 'c'])
    await world.pass(1_000)
    expect([queue.counts.completed, queue.replica.machine.time.nextDue]).toEqual([kept, Infinity])
    expect(world.metric(queue, 'jobs_concurrency_limit')).toBe(1)
  })

  it.each([
    [{ concurrency: 0 }, 'concurrency'],
    [{ rateLimit: { max: 5, duration: 1_000 } }, 'rateLimit.per'],
    [{ rateLimit: { max: 0.5, per: '1s' } }, 'rateLimit.max'],
    [{ failedRetention: { age: 'long' } }, 'failedRetention.age'],
  ])('refuse %o', (options, name) => {
    expect(() => defineWorkQueue('jobs', {}, options)).toThrow(name)
  })
})

describe('times', () => {
  it('tell when a job was added, started and finished, and how long the oldest one has waited', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('times')
    const [queue, other] = await world.voters()
    const manual = new Manual()
    other.work(manual.handler)
    const zero = world.sim.clock.now()
    const seconds = (id) => ['addedAt', 'startedAt', 'finishedAt'].map((name) => Math.abs(Math.round((queue.get(id)[name] - zero) / 1_000)))
    await world.add(queue, ['a', 'b'], { delay: '10s', attempts: 1 })
    await world.pass(30_000)
    expect(seconds('a')).toEqual([0, 10, NaN])
    expect(Math.round(world.metric(queue, 'jobs_oldest_waiting_seconds'))).toBe(20)
    manual.of('a').reject(new Error('no'))
    await world.pass(5_000)
    expect([...seconds('a'), ...seconds('b'), world.metric(queue, 'jobs_oldest_waiting_seconds')]).toEqual([0, 10, 30, 0, 30, NaN, 0])
    await world.run(queue.retry('a'))
    expect(seconds('a')).toEqual([0, NaN, NaN])
  })

  it('start a job at its date, or at once if that has passed', async () => {
    await using world = new QueueWorld('date')
    const queue = await world.queue()
    const now = world.sim.clock.now()
    await world.add(queue, ['later 1', 'later 2'], { at: new Date(now + 5_000) })
    await world.add(queue, ['past'], { at: new Date(-1) })
    const started = []
    queue.work(({ id }) => started.push(`${id} at ${Math.floor((world.sim.clock.now() - now + 1) / 1_000)}`))
    await world.pass(6_000)
    expect(started).toEqual(['past at 0', 'later 1 at 5', 'later 2 at 5'])
    for (const options of [{ at: new Date('soon') }, { at: '2030-01-01' }, { at: null }, { at: now, delay: 1 }, { at: now * 1_000 }])
      expect(await outcome(queue.add(0, options))).toBe('ERR_INVALID_OPTION')
  })

  it('postpone a job without an attempt, a failure or a change in the order of its key', async () => {
    await using world = new QueueWorld('postpone', { attempts: 1 })
    const queue = await world.queue()
    const seen = []
    const handler = ({ id, attempt, postpone }) => {
      if (seen.push(`${id} ${attempt}`) < 3) throw postpone('10s')
    }
    queue.work(handler, { concurrency: 2, onFailure: () => seen.push('failure') })
    await world.add(queue, ['a', 'b'], { key: 'key' })
    await world.pass(19_900)
    expect([queue.get('a').state, queue.get('a').error, seen.length]).toEqual(['delayed', undefined, 2])
    await world.run(queue.result('b'))
    expect([seen, world.warnings]).toEqual([['a 1', 'a 1', 'a 1', 'b 1'], []])
  })
})
