import { describe, expect, it } from 'vitest'
import { outcome } from '../group/world.ts'
import { fail, idsOf, Manual, QueueWorld } from './kit.ts'

/** Adds jobs, and lets them fail. */
async function addFailed(world, queue, ids) {
  const worker = queue.work(() => Promise.reject('no'), { concurrency: 1_000 })
  await world.add(queue, ids, { attempts: 1 })
  await world.wait(() => queue.counts.active + queue.counts.waiting === 0)
  await world.run(worker.close())
}

describe('a failure', () => {
  const circular = { reason: 'loop' }
  circular.self = circular

  it.each([
    [new TypeError('request failed', { cause: new Error('no such host') }), 'no such host'],
    [Object.assign(new AggregateError([new Error('port closed')]), { code: 'EDOWN' }), 'port closed'],
    [{ status: 402 }, '402'],
    [circular, 'loop'],
    ['text', 'text'],
    [undefined, 'undefined'],
  ])('names its reason in the job, and in the log of each attempt (%#)', async (thrown, clue) => {
    await using world = new QueueWorld('reason', { attempts: 2 })
    const queue = await world.queue()
    const hooked = []
    queue.work(() => Promise.reject(thrown), {
      onFailure: ({ id, attempt }, error, { isFinal }) => hooked.push([attempt, error === thrown, isFinal, queue.get(id).state].join()),
    })
    await world.add(queue, ['job'])
    await world.wait(() => hooked.length === 2)
    expect(hooked).toEqual(['1,true,false,delayed', '2,true,true,failed'])
    expect([queue.get('job').error, ...world.warnings]).toEqual(Array(3).fill(expect.stringContaining(clue)))
    expect(world.metric(queue, 'jobs_failures')).toBe(1)
  })

  it('keeps the stack of each job until that job completes', async () => {
    await using world = new QueueWorld('stack')
    const queue = await world.queue()
    const handlers = { plain: () => Promise.reject('no'), fine() {}, chargeCard: () => fail('no'), sendMail: () => fail('no') }
    await world.add(queue, Object.keys(handlers))
    queue.work(({ id, attempt }) => attempt > 1 || handlers[id](), { concurrency: 4 })
    await world.wait(() => queue.counts.delayed === 3)
    const stacks = () => Array.from(queue.jobs(), ({ id, stack }) => stack?.includes(id))
    expect(stacks()).toEqual([undefined, undefined, true, true])
    await world.wait(() => queue.counts.completed === 4)
    expect(stacks()).toEqual(Array(4).fill(undefined))
  })

  it('by a timeout reaches the hook, which a close waits for, and which may throw', async () => {
    await using world = new QueueWorld('hook', { attempts: 1 })
    const queue = await world.queue()
    const hook = Promise.withResolvers()
    const events = []
    const worker = queue.work(new Manual().handler, { timeout: '1s', onFailure: (_, { code }) => events.push(code) && hook.promise })
    await world.add(queue, ['job'])
    await world.pass(500)
    const closed = worker.close({ timeout: '1h' }).then(() => events.push('closed'))
    await world.pass(10_000)
    expect(events).toEqual(['ERR_TIMEOUT'])
    hook.reject(new Error('the pager is down'))
    await world.wait(() => events.includes('closed'), 100)
    await closed
    expect(world.warnings.at(-1)).toContain('the pager is down')
  })

  it('is not the result of a job that another node has retried', async () => {
    await using world = new QueueWorld('retried')
    const [queue, lagging] = await world.voters()
    await addFailed(world, queue, ['job'])
    await world.level(queue, lagging)
    const heal = world.partition(world.nodeOf(lagging))
    await world.run(queue.retry('job'))
    const result = lagging.result('job')
    heal()
    queue.work(() => 'done')
    expect(await world.run(result)).toBe('done')
  })

  it('is the result of a job that another node has added in place of a completed one', async () => {
    await using world = new QueueWorld('replaced', { attempts: 1 })
    const [queue, lagging] = await world.voters()
    queue.work(({ data }) => data === 'job' || fail('second'))
    await world.add(queue, ['job'])
    await world.run(lagging.result('job'))
    const heal = world.partition(world.nodeOf(lagging))
    await world.run(Promise.all([queue.remove('job'), queue.add('other', { id: 'job' })]))
    const result = lagging.result('job')
    heal()
    await expect(world.run(result)).rejects.toThrow('second')
  })

  it('of a schedule to add its job is logged and counted', async () => {
    await using world = new QueueWorld('hanging')
    const queue = await world.queue()
    queue.work(new Manual().handler)
    await world.run(queue.schedule('report', { every: '1s' }, 0))
    await world.pass(5_500)
    expect(world.warnings).toEqual([expect.stringMatching(/previous job has not finished.*; schedule: "report"/)])
    expect(world.metric(queue, 'jobs_skipped')).toBe(4)
  })
})

describe('failedRetention', () => {
  it.each([{ entries: 2 }, { bytes: 9 }])('keeps the latest failures within %o, also those from before it was set', async (limits) => {
    await using world = new QueueWorld('failed limits')
    const queue = await world.queue()
    await addFailed(world, queue, ['a', 'b', 'c'])
    await world.observer({ failedRetention: limits })
    await world.observer({ failedRetention: { age: '1d' } })
    await world.pass(100)
    expect(idsOf(queue)).toEqual(['b', 'c'])
    await world.run(queue.retry('b'))
    await addFailed(world, queue, ['d'])
    await world.pass(100)
    expect(idsOf(queue)).toEqual(['b', 'd'])
  })

  it('counts the age from the failure, however long the queue was idle, and spares a retried job', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('failed age', { failedRetention: { age: '10s' } })
    const queue = await world.queue()
    await world.pass(60_000)
    await addFailed(world, queue, ['old', 'retried'])
    await world.pass(5_000)
    await addFailed(world, queue, ['young'])
    await world.run(queue.retry('retried'))
    await world.pass(4_800)
    expect(idsOf(queue)).toEqual(['old', 'retried', 'young'])
    await world.pass(1_000)
    expect(idsOf(queue)).toEqual(['retried', 'young'])
    await world.pass(5_000)
    expect([idsOf(queue), queue.replica.machine.time.nextDue]).toEqual([['retried'], Infinity])
  })

  it('applies to jobs that have failed with their worker', async () => {
    await using world = new QueueWorld('lost for good', { failedRetention: { entries: 1 }, attempts: 1 })
    const queue = await world.queue()
    const dying = await world.observer()
    const manual = new Manual()
    dying.work(manual.handler, { concurrency: 2 })
    await world.add(queue, ['a', 'b'])
    await world.wait(() => manual.ids.length === 2)
    world.crash(world.nodeOf(dying))
    await world.wait(() => queue.counts.active === 0)
    expect([...queue.jobs()]).toMatchObject([{ id: 'b', state: 'failed' }])
    expect(queue.get('b').finishedAt - queue.get('b').startedAt).toBeGreaterThan(4_000)
  })

  it('of no entries still tells `result` why the job has failed', async () => {
    await using world = new QueueWorld('none kept', { failedRetention: { entries: 0 }, attempts: 1 })
    const queue = await world.queue()
    await world.add(queue, ['job'])
    queue.work(() => fail('out of ink'))
    await expect(world.run(queue.result('job'))).rejects.toThrow('out of ink')
    expect(idsOf(queue)).toEqual([])
  })
})

describe('retryAll and removeAll', () => {
  it('handle each of many jobs once, although they fail again, from a node that has just started', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('bulk')
    const queue = await world.queue()
    await addFailed(world, queue, Array.from(Array(2_500).keys(), String))
    let runs = 0
    queue.work(() => Promise.reject(++runs), { concurrency: 1_000 })
    const script = world.open(await world.node(), {}, { preference: 'observer' })
    expect((await world.run(script.retryAll())).result).toBe(2_500)
    await world.wait(() => queue.counts.failed === 2_500)
    const both = await world.run(Promise.all([script, queue].map((each) => each.removeAll({ state: 'failed' }))))
    expect([runs, both[0].result + both[1].result, queue.counts.failed]).toEqual([2_500, 2_500, 0])
  })

  it('neither double nor end a schedule whose job they change', async () => {
    await using world = new QueueWorld('bulk and schedule', { attempts: 1 })
    const queue = await world.queue()
    await world.run(queue.schedule('report', { every: '10s' }, 0))
    await world.wait(() => queue.counts.waiting === 1)
    await addFailed(world, queue, [])
    await world.run(queue.retryAll())
    await world.pass(25_000)
    expect((await world.run(queue.removeAll({ state: 'waiting' }))).result).toBe(1)
    await world.pass(10_000)
    expect(queue.counts.waiting).toBe(1)
  })

  it('select by state and by the time of finishing', async () => {
    await using world = new QueueWorld('select')
    const queue = await world.queue()
    const count = async (write) => (await world.run(write)).result
    expect(await count(queue.retryAll())).toBe(0)
    const dates = []
    for (const id of ['a', 'b', 'c']) {
      await addFailed(world, queue, [id])
      await world.pass(1_000)
      dates.push(new Date(world.sim.clock.now() - 500))
    }
    await world.add(queue, ['delayed'], { delay: '1h' })
    expect(await count(queue.retryAll({ finishedBefore: dates[0] }))).toBe(1)
    expect(await count(queue.removeAll({ finishedBefore: dates[1].getTime() }))).toBe(1)
    expect(await count(queue.removeAll({ state: 'delayed' }))).toBe(1)
    const mistakes = [
      undefined,
      {},
      { state: 'dead' },
      { state: 'failed', olderThan: 1 },
      { state: 'waiting', finishedBefore: 1 },
      { finishedBefore: '7d' },
    ]
    for (const options of mistakes) expect(await outcome(queue.removeAll(options))).toBe('ERR_INVALID_OPTION')
    expect(Array.from(queue.jobs(), ({ id, state }) => `${id} ${state}`)).toEqual(['a waiting', 'c failed'])
  })
})
