import { sleep } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { outcome } from '../group/world.ts'
import { fail, idsOf, Manual, QueueWorld } from './kit.ts'

describe('a worker', () => {
  it('runs as many jobs at once as its concurrency, for as long as they take', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('concurrency')
    const [queue, one, three] = [await world.queue(), new Manual(), new Manual()]
    const other = await world.observer()
    queue.work(one.handler)
    other.work(three.handler, { concurrency: 3 })
    await world.add(queue, ['a', 'b', 'c', 'd', 'e'])
    await world.pass(120_000)
    expect([one.ids.length, three.ids.length, idsOf(queue, 'waiting')]).toEqual([1, 3, ['e']])
    expect(queue.get(three.ids[0]!)).toMatchObject({ state: 'active', attempt: 1, worker: world.nodeOf(other).id })
  })

  it('gets a job with the entry that adds it, and reports the jobs that end together in one entry', async () => {
    await using world = new QueueWorld('entries')
    const [queue, manual] = [await world.queue({ retention: { age: Infinity } }), new Manual()]
    queue.work(manual.handler, { concurrency: 3 })
    await world.pass(100)
    const index = (): number => queue.group.position.value.index
    const first = index()
    await world.add(queue, ['a', 'b', 'c'])
    await world.pass(1)
    expect([manual.ids, index() - first]).toEqual([['a', 'b', 'c'], 3])
    for (const { resolve } of manual.started) resolve(1)
    await world.wait(() => queue.counts.completed === 3)
    expect(index() - first).toBe(4)
  })

  it('takes turns with other idle workers', async () => {
    await using world = new QueueWorld('turns')
    const queue = await world.queue()
    for (const name of ['x', 'y']) queue.work(() => name)
    const results = []
    for (let i = 0; i < 4; i++) results.push(await world.run(queue.result((await world.run(queue.add(i))).id)))
    expect(['xyxy', 'yxyx']).toContain(results.join(''))
  })

  it('shows progress within a second, with at most two writes a second', async () => {
    await using world = new QueueWorld('progress')
    const [queue, manual] = [await world.queue(), new Manual()]
    ;(await world.observer()).work(manual.handler)
    await world.add(queue, ['job'])
    await world.wait(() => manual.ids.length > 0)
    const [{ progress }, seen] = [manual.of('job').job, new Set()]
    for (let i = 1; i <= 300; i++) {
      progress(i)
      await world.pass(10)
      seen.add(queue.version.index)
      if (i > 100) expect(queue.get('job')?.progress).toBeGreaterThan(i - 100)
    }
    expect(seen.size).toBeLessThanOrEqual(8)
    expect(() => progress(NaN)).toThrow('progress is NaN')
    manual.of('job').resolve(1)
    await world.run(queue.result('job'))
    expect(queue.get('job')?.progress).toBe(300)
  })

  it('fails an attempt at its timeout, and ignores what the handler returns later', async () => {
    await using world = new QueueWorld('timeout')
    const [queue, manual] = [await world.queue(), new Manual()]
    queue.work(manual.handler, { timeout: '5s' })
    await world.add(queue, ['job'])
    await world.pass(4_900)
    expect(manual.abortOf('job')).toBeUndefined()
    await world.pass(200)
    expect([manual.abortOf('job'), queue.get('job')]).toMatchObject([
      'ERR_TIMEOUT',
      { state: 'delayed', error: expect.stringContaining('5000 ms') },
    ])
    await world.wait(() => manual.ids.length === 2)
    manual.started[0]!.resolve('late')
    await world.pass(100)
    manual.started[1]!.resolve('in time')
    expect(await world.run(queue.result('job'))).toBe('in time')
  })

  it('aborts a job that another node removes, even if its id is added again at once', async () => {
    await using world = new QueueWorld('cancel')
    const [queue, manual] = [await world.queue(), new Manual()]
    ;(await world.observer()).work(manual.handler)
    await world.add(queue, ['job'])
    await world.wait(() => manual.ids.length === 1)
    const replies = await world.run(Promise.all([queue.remove('job'), queue.remove('job'), queue.add('second', { id: 'job' })]))
    expect(replies.map(({ result }) => result)).toEqual([true, false, true])
    manual.started[0]!.resolve('first') // the worker has not heard of the removal yet
    await world.wait(() => manual.ids.length === 2)
    expect(queue.get('job')).toMatchObject({ state: 'active', data: 'second' })
    await world.run(Promise.all([queue.remove('job'), queue.add('third', { id: 'job' })]))
    await world.wait(() => manual.ids.length === 3)
    expect(manual.started[1]!.job.signal.reason).toMatchObject({ code: 'ERR_NOT_FOUND' })
  })

  it('counts its attempts by outcome, and every node counts the jobs by state', async () => {
    await using world = new QueueWorld('metrics', { attempts: 2 })
    const queue = await world.queue()
    queue.work(({ id }) => (id === 'bad' ? fail('no') : 1))
    await world.add(queue, ['good', 'bad'])
    await world.wait(() => queue.counts.failed === 1)
    const text = world.nodeOf(queue).endpoint.metrics.text()
    for (const line of [
      /jobs_attempts\{.*outcome="failed".*\} 2/,
      /jobs_attempts\{.*outcome="completed".*\} 1/,
      /collections_jobs\{.*state="failed".*\} 1/,
    ])
      expect(text).toMatch(line)
  })
})

describe('closing a worker', () => {
  it('takes nothing new, and waits for the running handlers', async () => {
    await using world = new QueueWorld('close')
    const [queue, manual] = [await world.queue(), new Manual()]
    const worker = (await world.observer()).work(manual.handler, { concurrency: 2 })
    await world.add(queue, ['running'])
    await world.wait(() => manual.ids.length === 1)
    let isClosed = false
    void worker[Symbol.asyncDispose]().then(() => (isClosed = true))
    await world.pass(100)
    await world.add(queue, ['new'])
    await world.pass(3_000)
    expect([isClosed, queue.get('new')?.state]).toEqual([false, 'waiting'])
    manual.of('running').resolve(1)
    await world.wait(() => isClosed, 100)
    expect([manual.ids, queue.get('running')?.state]).toEqual([['running'], 'completed'])
    await world.run(worker.close())
  })

  it.each([
    ['the worker', 1_000],
    ['its handle', 4_000],
  ])('hands the jobs back without counting the attempt, when %s is closed', async (what, ms) => {
    await using world = new QueueWorld('hand back', { attempts: 1 })
    const [queue, other, manual] = [await world.queue(), await world.observer(), new Manual()]
    const worker = other.work(manual.handler)
    await world.add(queue, ['job'])
    await world.wait(() => manual.ids.length === 1)
    const closed = what === 'the worker' ? worker.close({ timeout: ms }) : other.close()
    await world.pass(ms - 50)
    expect(manual.abortOf('job')).toBeUndefined()
    await world.run(closed)
    expect([manual.abortOf('job'), queue.get('job')]).toEqual([
      'ERR_CLOSED',
      { addedAt: expect.any(Number), id: 'job', data: 'job', state: 'waiting', attempt: 0 },
    ])
    if (what === 'its handle') expect(() => other.work(manual.handler)).toThrow(expect.objectContaining({ code: 'ERR_CLOSED' }))
  })

  it('hands back a job that was assigned while it closed, and leaves the queue idle', async () => {
    await using world = new QueueWorld('race')
    const [queue, manual] = [await world.queue(), new Manual()]
    const worker = (await world.observer()).work(manual.handler)
    await world.pass(100)
    await world.run(Promise.all([queue.add(1, { id: 'job' }), worker.close()]))
    expect([manual.ids, queue.get('job')]).toMatchObject([[], { state: 'waiting', attempt: 0 }])
    await world.pass(5_000)
    const { index } = queue.group.position.value
    await world.pass(30_000)
    expect(queue.group.position.value.index).toBe(index)
  })

  it('does not wait for a leader', async () => {
    await using world = new QueueWorld('alone')
    const [, other] = [await world.queue(), await world.observer()]
    const worker = other.work(() => 1)
    await world.pass(100)
    world.partition(world.nodeOf(other))
    const began = world.sim.now
    await world.run(worker.close())
    expect(world.sim.now - began).toBeLessThan(1_000)
  })
})

describe('a lost worker', () => {
  it('costs its job an attempt, but no backoff', async () => {
    await using world = new QueueWorld('lost', { attempts: 2, backoff: { initial: '1h' } })
    const queue = await world.queue()
    await world.add(queue, ['job'])
    for (const attempt of [1, 2]) {
      const [other, manual] = [await world.observer(), new Manual()]
      other.work(manual.handler)
      await world.wait(() => manual.ids.length === 1, 1_000)
      expect(manual.of('job').job.attempt).toBe(attempt)
      world.crash(world.nodeOf(other))
      await world.wait(() => queue.counts.active === 0, 7_000)
    }
    expect(queue.get('job')).toMatchObject({ state: 'failed', attempt: 2, error: expect.stringContaining('the worker was lost') })
  })

  it('cannot use up the last attempt of a job that it never started', async () => {
    await using world = new QueueWorld('never started', { attempts: 1 })
    const [queue, dead] = [await world.queue(), await world.observer()]
    dead.work(() => 'dead')
    await world.pass(100)
    world.crash(world.nodeOf(dead))
    await world.add(queue, ['job'])
    expect(queue.get('job')?.worker).toBe(world.nodeOf(dead).id)
    queue.work(({ attempt }) => attempt)
    expect(await world.run(queue.result('job'))).toBe(1)
  })

  it('gets no jobs once the leader has lost its bond, and gets them again when it is back', async () => {
    await using world = new QueueWorld('unreachable')
    const [queue, other] = [await world.queue(), await world.queue({}, { preference: 'observer', leaseTimeout: '5m' })]
    other.work(({ attempt }) => attempt)
    await world.pass(100)
    const heal = world.partition(world.nodeOf(other))
    await world.wait(() => queue.group.bonds.value.length === 0)
    await world.add(queue, ['job'])
    expect(queue.get('job')?.state).toBe('waiting')
    heal()
    expect(await world.run(queue.result('job'))).toBe(1)
  })

  it('aborts its handlers before another node gets their jobs, and works again when it is back', async () => {
    await using world = new QueueWorld('cut')
    const [queue, other, manual] = [await world.queue(), await world.observer(), new Manual()]
    other.work(manual.handler)
    await world.add(queue, ['job'])
    await world.wait(() => manual.ids.length === 1)
    const { signal } = manual.of('job').job
    const heal = world.partition(world.nodeOf(other))
    const worker = queue.work(() => (signal.reason as { code: string }).code)
    expect(await world.run(queue.result('job'))).toBe('ERR_LEASE_LOST')
    await world.run(worker.close())
    heal()
    await world.add(queue, ['next'])
    await world.wait(() => manual.ids.length === 2)
  })

  it('cannot complete a job a second time after its process stood still', async () => {
    await using world = new QueueWorld('paused')
    const [queue, other] = [await world.queue(), await world.observer()]
    const { endpoint } = world.nodeOf(other)
    other.work(() => sleep(endpoint.clock, 500).then(() => 'stale'))
    await world.add(queue, ['job'])
    await world.pass(100)
    world.sim.pause(endpoint)
    const manual = new Manual()
    queue.work(manual.handler)
    await world.wait(() => manual.ids.length === 1)
    world.sim.resume(endpoint)
    await world.pass(5_000)
    manual.of('job').resolve('fresh')
    expect(await world.run(other.result('job'))).toBe('fresh')
  })

  it('is not lost with the leader', async () => {
    await using world = new QueueWorld('failover')
    const [[leader, a, b], manual] = [await world.voters(), new Manual()]
    a.work(manual.handler)
    await world.add(b, ['job'])
    await world.wait(() => manual.ids.length === 1)
    world.crash(world.nodeOf(leader))
    manual.of('job').resolve(1)
    expect([await world.run(outcome(b.result('job'))), manual.ids]).toEqual(['done', ['job']])
  })
})
