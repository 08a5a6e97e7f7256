import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineWorkQueue, type JobChange } from '../../src/index.ts'
import { backoffAfter, NO_RETENTION, queueSettings, retentionAfter } from '../../src/kinds/work-queue/logic/settings.ts'
import { errorOf, outcome } from '../group/world.ts'
import { fail, idsOf, Manual, QueueWorld } from './kit.ts'

const TIMES = { addedAt: expect.any(Number), startedAt: expect.any(Number), finishedAt: expect.any(Number) }

describe('a job', () => {
  it('runs on a worker, and has its result on every node', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('result')
    const [a, b] = [await world.queue(), await world.observer()]
    const reader = (await world.node()).collections.reader(
      defineWorkQueue('jobs', {}, { consensus: { preset: 'fast', recoveryTimeout: '5s' } }),
    )
    b.work(({ data }) => (data === 'void' ? undefined : { echo: data }))
    const { id, result } = await world.run(a.add('hello'))
    expect([id, result]).toEqual([expect.stringMatching(/^[0-9a-f]{32}$/), true])
    // The reader has not caught up yet, so it must ask the leader before it calls the job missing.
    expect(await world.run(Promise.all([a, b, reader].map((queue) => queue.result(id))))).toEqual(Array(3).fill({ echo: 'hello' }))
    expect(a.get(id)).toStrictEqual({ ...TIMES, id, data: 'hello', state: 'completed', attempt: 1, result: { echo: 'hello' } })
    expect(await world.run(a.result((await world.run(a.add('void'))).id))).toBeUndefined()
    expect(a.counts).toEqual({ waiting: 0, delayed: 0, active: 0, completed: 2, failed: 0 })
  })

  it('is not added while its id is in the queue, in any state', async () => {
    await using world = new QueueWorld('ids')
    const queue = await world.queue()
    await world.add(queue, ['waiting', 'done', 'bad'], { attempts: 1 })
    const again = async (id: string): Promise<unknown> => world.run(queue.add('other', { id }))
    expect(await again('waiting')).toMatchObject({ id: 'waiting', result: false })
    queue.work(({ id }) => (id === 'bad' ? fail('no') : 1))
    await world.wait(() => queue.counts.failed === 1)
    expect([await again('done'), await again('bad')]).toMatchObject([{ result: false }, { result: false }])
    expect(queue.get('done')?.data).toBe('done')
    expect(await world.run(queue.remove('done'))).toMatchObject({ result: true })
    expect(await again('done')).toMatchObject({ result: true })
  })

  it('starts by priority, then in the order of adding, and is listed in the order of adding', async () => {
    await using world = new QueueWorld('priority')
    const queue = await world.queue()
    for (const [id, priority] of [['z', 0], ['low', -1.5], ['y', 2], ['x', 0], ['w', 2]] as const) await world.add(queue, [id], { priority }) // prettier-ignore
    const before = queue.snapshot()
    const started: string[] = []
    queue.work(({ id }) => void started.push(id))
    await world.wait(() => queue.counts.completed === 5)
    expect(started).toEqual(['y', 'w', 'z', 'x', 'low'])
    expect([idsOf(queue), idsOf(queue, 'completed'), [...before.keys()]]).toEqual(Array(3).fill(['z', 'low', 'y', 'x', 'w']))
    expect([before.size, before.get('z')?.state, idsOf(queue, 'waiting')]).toEqual([5, 'waiting', []])
  })

  it('starts after its delay, whatever the wall clock does', async () => {
    await using world = new QueueWorld('delay')
    const queue = await world.queue()
    const starts: number[] = []
    queue.work(() => void starts.push(world.sim.now))
    const began = world.sim.now
    await world.add(queue, ['late'], { delay: '10s' })
    world.sim.stepClock(world.nodeOf(queue).endpoint, 60_000)
    expect(queue.get('late')).toMatchObject({ state: 'delayed', attempt: 0 })
    await world.wait(() => starts.length > 0)
    expect(starts[0]! - began).toBeGreaterThanOrEqual(10_000)
    expect(starts[0]! - began).toBeLessThan(11_000)
  })

  it('is tried three times with growing waits, stays as a dead letter, and can be retried', async () => {
    await using world = new QueueWorld('retries', { retention: { entries: 1, age: '10s' } })
    const queue = await world.queue()
    const starts: number[] = []
    queue.work(({ attempt }) => (starts.push(world.sim.now) <= 4 ? fail(`${attempt} ${'x'.repeat(5_000)}`) : 'fine'))
    await world.add(queue, ['job'])
    await world.wait(() => queue.get('job')?.state === 'delayed')
    expect(await world.run(queue.retry('job'))).toMatchObject({ result: false })
    const error = await world.run(errorOf(queue.result('job')))
    expect([error.code, error.message]).toEqual(['ERR_JOB_FAILED', expect.stringContaining('3 xxx')])
    expect(starts[1]! - starts[0]!).toSatisfy((ms: number) => ms >= 800 && ms < 1_300)
    expect(starts[2]! - starts[1]!).toSatisfy((ms: number) => ms >= 1_600 && ms < 2_500)
    await world.pass(60_000)
    expect([...queue.jobs('failed')]).toEqual([
      {
        id: 'job',
        data: 'job',
        state: 'failed',
        attempt: 3,
        error: `3 ${'x'.repeat(4_093)}…`,
        stack: expect.stringContaining('kit.ts'),
        ...TIMES,
      },
    ])
    expect(world.warnings).toEqual([1, 2, 3].map((attempt) => expect.stringContaining(`a job has failed in attempt ${attempt}`)))
    expect(await world.run(queue.retry('job'))).toMatchObject({ result: true })
    expect(await world.run(queue.result('job'))).toBe('fine')
    expect(queue.get('job')).toStrictEqual({ ...TIMES, id: 'job', data: 'job', state: 'completed', attempt: 2, result: 'fine' })
  })

  it("keeps its own attempts and backoff, which default to the adding node's", async () => {
    await using world = new QueueWorld('policy')
    const adder = await world.queue({ attempts: 4, backoff: { initial: '2s', jitter: 0 } })
    const starts: number[] = []
    ;(await world.observer({ attempts: 1 })).work(() => fail(String(starts.push(world.sim.now))))
    await world.add(adder, ['job'], { backoff: { factor: 3, max: '7s' } })
    await world.wait(() => adder.counts.failed === 1)
    expect(starts.slice(1).map((at, i) => Math.floor((at - starts[i]!) / 500) / 2)).toEqual([2, 6, 7])
  })

  it.each<[string, (fatal: (message: string) => Error) => unknown, RegExp]>([
    ['a fatal error', (fatal) => Promise.reject(fatal('no such user')), /^no such user$/],
    ['a result that cannot be stored', () => ({ f: fail }), /result cannot be stored/],
    ['a result that is too large', () => new Uint8Array(16 * 1024 * 1024), /16 MiB/],
  ])('fails at once on %s', async (_, act, error) => {
    await using world = new QueueWorld('fatal')
    const queue = await world.queue()
    queue.work(({ fatal }) => act(fatal))
    await world.add(queue, ['job'])
    await world.wait(() => queue.counts.failed === 1)
    expect(queue.get('job')).toMatchObject({ attempt: 1, error: expect.stringMatching(error) })
  })

  it.each([Object.create(null), undefined, new Error('\ud800')])('fails when its handler throws %o', async (thrown: unknown) => {
    await using world = new QueueWorld('thrown', { attempts: 1 })
    const queue = await world.queue()
    queue.work(() => Promise.reject(thrown))
    await world.add(queue, ['job'])
    expect(await world.run(outcome(queue.result('job')))).toBe('ERR_JOB_FAILED')
  })
})

describe('jobs with one key', () => {
  it('run one at a time in the order of adding, until each has completed, failed or was removed', async () => {
    await using world = new QueueWorld('keys', { attempts: 2 })
    const [queue, manual] = [await world.queue(), new Manual()]
    await world.add(queue, ['a1'], { key: 'a' })
    await world.add(queue, ['a2', 'a3', 'a4'], { key: 'a', priority: 9 })
    await world.add(queue, ['b1'], { key: 'a\0' })
    queue.work(manual.handler, { concurrency: 8 })
    const then = async (act: unknown, ...ids: string[]): Promise<void> => {
      await world.run(Promise.resolve(act))
      await world.pass(3_000)
      expect(manual.ids.slice(seen)).toEqual(ids)
      seen = manual.ids.length
    }
    let seen = 0
    await then(undefined, 'a1', 'b1')
    await then(manual.of('a1').reject(new Error('once')), 'a1')
    await then(manual.of('a1').reject(new Error('twice')), 'a2')
    await then(queue.retry('a1'))
    await then(manual.of('a2').resolve(1), 'a1')
    await then(queue.remove('a1'), 'a3')
  })
})

describe('result', () => {
  it('rejects for a job that is not there or is removed, on an abort, and when the handle closes', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('missing')
    const [a, b] = [await world.queue(), await world.observer()]
    expect(await world.run(outcome(b.result('none')))).toBe('ERR_NOT_FOUND')
    await world.add(b, ['one', 'two'])
    const stop = new AbortController()
    const [removed, aborted, closed] = [outcome(b.result('one')), errorOf(b.result('two', stop)), outcome(b.result('two'))]
    await world.pass(120_000)
    stop.abort('enough')
    await world.run(a.remove('one'))
    expect(await world.run(Promise.all([removed, aborted]))).toEqual(['ERR_NOT_FOUND', 'enough'])
    await world.run(b.close())
    expect([await closed, await outcome(b.result('two'))]).toEqual(['ERR_CLOSED', 'ERR_CLOSED'])
  })

  it('outlasts a time without a leader, and gets a result that the retention does not keep', async () => {
    await using world = new QueueWorld('patient', { retention: { entries: 0 } })
    const [a, b] = [await world.queue(), await world.observer()]
    const heal = world.partition(world.nodeOf(b))
    await world.add(a, ['job'])
    const result = b.result('job')
    await world.pass(40_000)
    heal()
    await world.wait(() => b.get('job') !== undefined)
    a.work(() => 7)
    expect([await world.run(result), b.get('job')]).toEqual([7, undefined])
  })
})

describe('the capacity', () => {
  it('counts failed jobs but not completed ones, and makes add wait until its deadline', async () => {
    await using world = new QueueWorld('capacity', { capacity: 2, attempts: 1 })
    const queue = await world.queue()
    queue.work(({ id }) => (id.startsWith('bad') ? fail('no') : 1))
    await world.add(queue, ['good1', 'good2', 'good3', 'bad1', 'bad2'])
    const began = world.sim.now
    expect(await world.run(errorOf(queue.add('data', { timeout: '3s' })))).toMatchObject({ code: 'ERR_FULL', datum: 'data' })
    expect(world.sim.now - began).toSatisfy((ms: number) => ms >= 3_000 && ms < 3_100)
    const stop = new AbortController()
    const [aborted, waiting] = [errorOf(queue.add(1, stop)), queue.add(2)]
    await world.pass(100)
    expect(await world.run(queue.add(0, { id: 'bad1' }))).toMatchObject({ result: false })
    stop.abort('enough')
    await world.run(queue.remove('bad1'))
    expect(await world.run(Promise.all([aborted, waiting]))).toMatchObject(['enough', { result: true }])
    await world.add(queue, ['bad3'])
    const closed = outcome(queue.add(3))
    await world.pass(100)
    await world.run(queue.close())
    expect(await closed).toBe('ERR_CLOSED')
  })

  it('admits waiting calls in order, with one more write each', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('line', { capacity: 3 })
    const queue = await world.queue()
    const ids = Array.from({ length: 100 }, (_, i) => `job${i}`)
    const [started, first]: [string[], number] = [[], queue.version.index]
    queue.work(({ id }) => void started.push(id))
    await world.add(queue, ids)
    await world.wait(() => queue.counts.completed === ids.length)
    expect(started).toEqual(ids)
    expect(queue.version.index - first).toBeLessThan(3.2 * ids.length)
  })

  const json = {
    encode: (value: { n: number }) => Buffer.from(JSON.stringify(value)),
    decode: (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as { n: number },
  }
  it.each([
    ['no type', {}],
    ['a schema', { data: z.object({ n: z.number() }) }],
    ['a codec', { data: json }],
  ])('adds the data as it was at the call, also after a wait for room, with %s', async (_, types) => {
    await using world = new QueueWorld('reused')
    const queue = (await world.node()).collections.writer(defineWorkQueue<{ n: number }>('jobs', types, { capacity: 1 }))
    const reused = { n: 0 }
    const adds = [1, 2, 3].map((n) => queue.add(Object.assign(reused, { n })))
    queue.work(() => {})
    await world.run(Promise.all(adds))
    expect(Array.from(queue.jobs(), ({ data }) => data.n)).toEqual([1, 2, 3])
  })
})

describe('the retention', () => {
  it('keeps the jobs that completed last, by the limits of the node that wrote last', async () => {
    await using world = new QueueWorld('retention')
    const queue = await world.queue({ retention: { entries: 3 } })
    await world.add(queue, ['last'], { priority: -1 })
    await world.add(queue, ['a', 'b', 'c', 'd'])
    const worker = queue.work(() => 'x'.repeat(100))
    await world.run(queue.result('last'))
    await world.run(worker.close())
    expect(idsOf(queue)).toEqual(['last', 'c', 'd'])
    await world.add(await world.observer({ retention: { bytes: 250 } }), ['e'])
    expect(idsOf(queue)).toEqual(['last', 'd', 'e'])
    // A tool that knows only the queue's name leaves the limits alone.
    await world.run((await world.observer()).remove('e'))
    expect(idsOf(queue)).toEqual(['last', 'd'])
  })

  it('removes a job when it has reached the age', async () => {
    await using world = new QueueWorld('age', { retention: { age: '30s' } })
    const queue = await world.queue()
    queue.work(() => 1)
    await world.add(queue, ['old'])
    await world.pass(10_000)
    await world.add(queue, ['new'])
    await world.pass(19_900)
    expect(idsOf(queue)).toEqual(['old', 'new'])
    await world.pass(1_100)
    expect(idsOf(queue)).toEqual(['new'])
  })
})

describe('changes', () => {
  it('has one change for each job that a write has changed, and none for housekeeping', async () => {
    await using world = new QueueWorld('changes')
    const [queue, manual] = [await world.queue(), new Manual()]
    const changes: JobChange<unknown, unknown>[] = []
    void (async () => {
      for await (const change of queue.changes()) changes.push(change)
    })()
    queue.work(manual.handler)
    await world.add(queue, ['a', 'b'])
    const { version } = queue
    await world.pass(20_000)
    expect(queue.version).toEqual(version)
    manual.of('a').resolve(1)
    await world.wait(() => manual.ids.length === 2)
    await world.run(queue.remove('b'))
    await world.pass(10)
    const writes = changes.filter((change) => change.type === 'write')
    expect(writes.map(({ id, job }) => `${id} ${job?.state}`)).toEqual(['a active', 'b waiting', 'a completed', 'b active', 'b undefined'])
    expect([writes[0]?.job?.worker, writes[2]?.version]).toEqual([world.nodeOf(queue).id, writes[3]?.version])
  })
})

describe('the definition', () => {
  it('has the documented defaults', () => {
    expect({ ...queueSettings(undefined), retention: retentionAfter(null, NO_RETENTION) }).toMatchObject({
      attempts: 3,
      capacity: 100_000,
      retention: [10_000, 16 * 2 ** 20, 3_600_000],
    })
    expect([backoffAfter(1, undefined, 0), backoffAfter(3, undefined, 0.5), backoffAfter(9_999, undefined, 1)]).toEqual([
      800, 4_000, 4_320_000,
    ])
  })

  it('checks data and results with its schemas, and gives handlers copies', async () => {
    await using world = new QueueWorld('schemas')
    const types = { data: z.object({ to: z.string(), tags: z.array(z.string()).default([]) }), result: z.number() }
    const queue = (await world.node()).collections.writer(defineWorkQueue('mails', types))
    expect(await world.run(errorOf(queue.add({ to: 1 } as never)))).toMatchObject({ code: 'ERR_INVALID_DATUM', datum: { to: 1 } })
    queue.work(({ data }) => (data.to === 'kim' ? data.tags.push('seen') : ('text' as never)))
    await world.run(Promise.all(['kim', 'lee'].map((to) => queue.add({ to }, { id: to }))))
    expect(await world.run(Promise.all([queue.result('kim'), outcome(queue.result('lee'))]))).toEqual([1, 'ERR_JOB_FAILED'])
    expect(queue.get('kim')?.data).toEqual({ to: 'kim', tags: [] })
  })

  it.each([{ attempts: 0 }, { capacity: 0 }, { backoff: { factor: 0.5 } }, { backoff: { jitter: 2 } }, { retention: { entries: -1 } }])(
    'refuses %j',
    (options) => expect(() => defineWorkQueue('jobs', {}, options)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' })),
  )

  it('refuses invalid options of a call, and warns of unknown ones', async () => {
    await using world = new QueueWorld('options')
    const queue = await world.queue()
    const long = 'x'.repeat(1_025)
    for (const options of [{ id: long }, { id: '' }, { key: long }, { priority: NaN }, { delay: -1 }, { delay: 1e300 }, { attempts: 1.5 }])
      expect(await errorOf(queue.add('data', options))).toMatchObject({ code: 'ERR_INVALID_OPTION', datum: 'data' })
    expect(await outcome(queue.add(undefined))).toBe('ERR_INVALID_DATUM')
    for (const call of [
      () => queue.work(undefined as never),
      () => queue.work(fail as never, { concurrency: 0 }),
      () => queue.jobs('done' as never),
    ])
      expect(call).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
    await world.run(queue.add(1, { id: long.slice(1), key: long.slice(1), jobId: 'a' } as never))
    expect(world.warnings).toEqual([expect.stringContaining('"jobId"')])
  })
})
