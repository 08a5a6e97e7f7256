import { defineMap } from '@mosaik/node'
import { Job } from 'bullmq'
import { expect, it } from 'vitest'
import { bullmqBackend } from '../../src/bullmq.ts'
import { onService } from '../service.ts'
import { emitted, jobsOf, programOn } from './program.ts'

const DATA = 'x'.repeat(3_000)
const LARGE = DATA.repeat(40)

async function fill(queue) {
  for (let added = 0; ; added += 20) {
    const error = await queue.addBulk(jobsOf(20, DATA)).then(
      () => undefined,
      (refusal) => refusal,
    )
    if (error !== undefined) return { added, error }
  }
}

it.each(['replica', 'client'])('a queue at the memory limit drains on a %s, beside producers that are refused', (role) =>
  onService({ replicas: 3, memoryLimit: '1MiB' }, async ({ nodes, start, logged, pass }) => {
    const program = programOn(role === 'client' ? await start({ client: true }) : nodes[1])
    const queue = program.queue()
    await queue.upsertJobScheduler('nightly', { pattern: '0 0 1 1 *' })
    const { added, error } = await fill(queue)
    expect(error).toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('memoryLimit') })
    expect(logged.join()).not.toContain('removeOnComplete')
    await queue.upsertJobScheduler('nightly', { pattern: '0 0 2 1 *' })
    expect(error.message).toMatch(/bull:mail has \d+ waiting jobs \(0.[89] MiB\), 0 finished jobs \(0.0 MiB\) and \d+ events/)
    const producer = programOn(nodes[2]).queue()
    const refusals = new Set()
    const handler = async (job) => {
      const calls = [
        producer.add('more', LARGE),
        job.updateProgress(1),
        job.log('row'),
        producer.upsertJobScheduler('new', { every: 1e9 }, { data: LARGE }),
      ]
      refusals.add((await Promise.allSettled(calls)).map(({ reason }) => reason?.code).join())
      return 'a result'
    }
    await emitted(program.worker(handler, { concurrency: 10 }), 'completed', added)
    expect([...refusals]).toEqual(['ERR_FULL,,,ERR_FULL'])

    await pass(5_000)
    for (const _ of [1, 2]) await expect(queue.add('more', LARGE)).rejects.toMatchObject({ code: 'ERR_FULL' })
    expect(logged.filter((line) => line.includes('removeOnComplete'))).toHaveLength(1)
    expect(await queue.clean(-Infinity, 0, 'completed')).toHaveLength(added)
    await pass(100)
    await queue.add('more', LARGE)
  })(),
)

it(
  'an active job logs, updates and adds a child although other data has filled the memory, up to a bound',
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes }) => {
    const program = programOn(nodes[0])
    const queue = programOn(nodes[0]).queue()
    const [, waiting] = await queue.addBulk(jobsOf(2))
    await program.db.writer(defineMap('other')).set('all', new Uint8Array(2 ** 20))
    const job = await program.worker(null).getNextJob('token')
    const parent = { id: job.id, queue: queue.qualifiedName }
    await Promise.all([
      job.log('row'),
      job.updateData('new'),
      program.queue('next').add('follow-up', {}),
      queue.add('child', {}, { parent }),
      program.flows().add({ name: 'child', queueName: 'other', opts: { parent } }),
    ])
    for (const call of [() => queue.add('new', {}), () => waiting.log('row'), () => job.log(LARGE.repeat(5))])
      await expect(call()).rejects.toMatchObject({ code: 'ERR_FULL' })
  }),
)

it.each([1, 12])('the events of %d queues give way to new jobs', (count) =>
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes, pass }) => {
    const program = programOn(nodes[0])
    for (let n = 0; n < count; n++) {
      const [queue, events] = [program.queue(`q${n}`), program.events(`q${n}`)]
      program.worker(async () => DATA.repeat(10), { removeOnComplete: { count: 0 } }, queue.name)
      await events.waitUntilReady()
      for (let i = 0; i < 48 / count; i++) await Promise.all([queue.add('job', {}), emitted(events, 'completed')])
      await pass(1_500)
    }
    await program.queue().add('job', LARGE.repeat(6))
  })(),
)

it(
  'lists more jobs than one step takes, in both directions, and refuses a flow that cannot fit',
  onService({ replicas: 1 }, async ({ nodes }) => {
    const queue = programOn(nodes[0]).queue()
    const ids = (await queue.addBulk(jobsOf(10_010))).map(({ id }) => id)
    expect(await queue.getRanges(['waiting'], 2, -3, true)).toEqual(ids.slice(2, -2))
    expect(await queue.getRanges(['waiting'], 0, -1, false)).toEqual(ids.toReversed())
    await expect(queue.backend.addFlow(Array(30_000).fill({ jobData: {} }))).rejects.toThrow('with addBulk')
  }),
)

it(
  'maxBytes refuses new jobs and leaves room for other collections',
  onService({ replicas: 1 }, async ({ nodes }) => {
    const program = programOn(nodes[0], { maxBytes: 100_000 })
    const { added, error } = await fill(program.queue())
    expect(error).toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('maxBytes of bullmqBackend is 100000') })
    expect(program.db.list()[0].bytes).toBeLessThan(200_000)
    await emitted(
      program.worker(async () => {}, { removeOnComplete: { count: 0 } }),
      'completed',
      added,
    )
    await program.queue().add('more', {})
  }),
)

it(
  'no transaction is large, whatever the number of jobs, rows or children',
  onService({ replicas: 1 }, async ({ nodes, pass }) => {
    const program = programOn(nodes[0])
    const [queue, sizes] = [program.queue(), []]
    void (async () => {
      for await (const { entries } of program.map.watch()) sizes.push(entries.length)
    })()
    const parent = await queue.add('parent', {}, { delay: 1e9, priority: 1 })
    await queue.addBulk(jobsOf(1_600, {}, { parent: { id: parent.id, queue: queue.qualifiedName }, delay: 1e15 }))
    await Promise.all(Array.from({ length: 1_600 }, (_, i) => parent.log(`row ${i}`)))
    await parent.clearLogs(2)
    expect(await queue.getJobLogs(parent.id)).toEqual({ logs: ['row 1598', 'row 1599'], count: 2 })
    await parent.remove({ removeChildren: false })
    await queue.promoteJobs()
    expect(await queue.clean(-Infinity, 600, 'wait')).toHaveLength(600)
    const [, late] = await Promise.all([queue.drain(), queue.add('late', {})])
    expect((await queue.getJobs()).map(({ id }) => id)).toEqual([late.id])
    await pass(1_000)
    const tables = () => [...new Set(program.map.keys().map((key) => String(key.split('/')[1])))].sort((a, b) => a.localeCompare(b))
    expect(tables()).toEqual(['body', 'event', 'head', 'id', 'job', 'marker', 'place'])

    await queue.addBulk(jobsOf(600))
    await queue.obliterate()
    expect(Math.max(...sizes)).toBeLessThan(1_500)
    expect(tables()).toEqual(['head', 'marker'])
    expect(program.map.keys().every((key) => program.map.ttlOf(key) > 0)).toBe(true)
  }),
)

it(
  'a call that is too large fails alone',
  onService({ replicas: 1 }, async ({ nodes }) => {
    const queue = programOn(nodes[0]).queue()
    const outcomes = await Promise.allSettled([1, 17 * 2 ** 20, 1].map((size) => queue.add('job', 'x'.repeat(size))))
    expect(outcomes.map(({ value, reason }) => value?.id ?? reason.code)).toEqual(['1', 'ERR_TOO_LARGE', '2'])
  }),
)

it(
  'keeps the last events, and texts of any kind',
  onService({ replicas: 1 }, async ({ nodes }) => {
    const program = programOn(nodes[0])
    const [queue, events] = [program.queue('a/b%'), program.events('a/b%')]
    const other = program.queue('a')
    const added = emitted(events, 'added')
    const job = await queue.add('line\nbreak', { half: '\ud83d' }, { jobId: 'x/../\ud83d' })
    expect(await added).toEqual([{ jobId: job.id, name: 'line\nbreak' }])
    await other.obliterate()
    expect(await queue.getJob(job.id)).toMatchObject({ name: 'line\nbreak', data: { half: '\ud83d' } })
    await queue.backend.setQueueMeta({ 'opts.maxLenEvents': 50 })
    await queue.addBulk(jobsOf(500))
    const stored = [...program.map.range({ prefix: 'bull:a%2Fb%25/event/' })].flatMap(([, text]) => JSON.parse(text))
    expect(stored.length).toBeGreaterThanOrEqual(50)
    expect(stored.length).toBeLessThan(250)
    expect(stored.at(-1)[1]).toEqual(['event', 'waiting', 'jobId', '501'])
    for (let i = 0; i < 150; i++) await other.backend.publishEvent({ event: 'own' }, 10)
    expect([...program.map.range({ prefix: 'bull:a/event/' })].length).toBeLessThan(110)
    expect(other.keys.wait).toBe('bull:a:wait')
  }),
)

it(
  'refuses what is not a database, and warns of unknown options',
  onService({ replicas: 1 }, async ({ nodes: [node], logged }) => {
    for (const wrong of [undefined, node, node.collections]) expect(() => bullmqBackend(wrong)).toThrow('needs network.database(name)')
    expect(() => bullmqBackend(node.database('app'), { maxBytes: -1 })).toThrow('maxBytes')
    bullmqBackend(node.database('app'), { timout: 5 })
    expect(logged.join()).toContain('did you mean timeout?')
    const backend = bullmqBackend(Promise.reject(new Error('no port')))('mail', { connection: {} }, { withBlockingConnection: true })
    await expect(backend.getCounts(['wait'])).rejects.toThrow('no port')
    await backend.close()
  }),
)

it(
  'no job starts while results fill the memory',
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes, logged }) => {
    const program = programOn(nodes[0])
    const [queue, { backend }] = [program.queue(), program.worker(null)]
    await queue.addBulk(jobsOf(30))
    const take = async () => (await backend.moveToActive('token'))[0]
    for (let job; (job = await take());) await backend.moveToCompleted(job, LARGE, false, 'token', false)
    expect(program.db.list()[0].bytes).toBeLessThan(1.5 * 2 ** 20)
    expect(logged.join()).toMatch(/get no jobs[^]*120 %.* [1-9] finished jobs/)
    await queue.clean(-Infinity, 0, 'completed')
    expect(await take()).toMatchObject({ name: 'job' })
  }),
)

it(
  'events stay while there is room, and a reader that has missed some is told once',
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes, logged }) => {
    const { backend } = programOn(nodes[0]).queue()
    const read = async (after) => (await backend.readEvents(after, 100))?.[0][1] ?? []
    await read('$')
    for (let i = 0; i < 5; i++) await backend.publishEvent({ event: 'own', value: LARGE })
    const events = await read('$')
    expect([events.length, logged.join().includes('has missed')]).toEqual([5, false])
    await backend.trimEvents(0)
    expect(await read('$')).toEqual([[events[4][0], ['event', 'events-missed']]])
    expect([await read(events[4][0]), await read('0-0')]).toEqual([[], []])
    expect(logged.filter((line) => line.includes('has missed'))).toHaveLength(1)
  }),
)

it.each(['new Worker', 'run', 'resume', 'getNextJob'])('only a handler passes the limit, and not the caller of %s', (start) =>
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes }) => {
    const program = programOn(nodes[0])
    const queue = program.queue()
    const next = program.queue('next')
    const add = () =>
      next.add('more', LARGE).then(
        () => 'added',
        ({ code }) => code,
      )
    const [started, full, followUp] = Array.from({ length: 3 }, () => Promise.withResolvers())
    const handler = async ({ name }) => {
      if (name === 'first') return
      started.resolve()
      await full.promise
      followUp.resolve(await add())
    }
    const worker = program.worker(handler, { autorun: start === 'new Worker' || start === 'resume' })
    const work = async () => {
      await (await worker.getNextJob('token')).moveToCompleted('', 'token', false)
      await handler(await worker.getNextJob('token'))
    }
    if (start === 'resume') {
      await emitted(worker, 'drained')
      await worker.pause()
    }
    await queue.addBulk([{ name: 'first' }, { name: 'second' }])
    if (start === 'run' || start === 'resume') void worker[start]()
    if (start === 'getNextJob') void work()
    await started.promise
    await fill(queue)
    expect(program.db.list()[0].bytes).toBeLessThan(2 ** 20)
    full.resolve()
    expect(await Promise.all([add(), followUp.promise])).toEqual(['ERR_FULL', 'added'])
  })(),
)

// Each of these takes the jobs `first`, `second` and `third`, and calls the handler while it holds the third.
const MANUAL_WORKERS = {
  async 'chains jobs through moveToCompleted'(worker, handler) {
    let job = await worker.getNextJob('token')
    while (job.name !== 'third') job = chained(worker, await job.moveToCompleted('', 'token'))
    await handler()
  },
  async 'continues a chain through moveToFailed'(worker, handler) {
    const first = await worker.getNextJob('token')
    const second = chained(worker, await first.moveToCompleted('', 'token'))
    await second.moveToFailed(new Error('failed'), 'token', true)
    await handler()
  },
  async 'takes jobs until none is left'(worker, handler) {
    const jobs = []
    for (let n = 0; n < 4; n++) jobs.push(await worker.getNextJob(`token ${n}`, { block: false }))
    await jobs[0].moveToCompleted('', 'token 0', false)
    await handler()
  },
}
const chained = (worker, [json, id]) => Job.fromJSON(worker, json, id)

/** Starts a worker, fills the queues while its handler runs, and returns the outcomes of an add by the caller and by the handler. */
async function addsAtTheLimit(node, start) {
  const program = programOn(node)
  const next = program.queue('next')
  const add = () =>
    next.add('more', LARGE).then(
      () => 'added',
      ({ code }) => code,
    )
  const started = Promise.withResolvers()
  const full = Promise.withResolvers()
  const followUp = Promise.withResolvers()
  await program.queue().addBulk([{ name: 'first' }, { name: 'second' }, { name: 'third' }])
  start(program, async () => {
    started.resolve()
    await full.promise
    followUp.resolve(await add())
  })
  await started.promise
  await fill(next)
  expect(program.db.list()[0].bytes).toBeLessThan(2 ** 20)
  full.resolve()
  return { caller: await add(), handler: await followUp.promise }
}

it.each(Object.keys(MANUAL_WORKERS))('a manual worker that %s passes the limit, and its caller does not', (name) =>
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes }) => {
    const outcomes = await addsAtTheLimit(nodes[0], (program, handler) => MANUAL_WORKERS[name](program.worker(null), handler))
    expect(outcomes).toEqual({ caller: 'ERR_FULL', handler: 'added' })
  })(),
)

it(
  'a chain of failures does not let the caller of a manual worker pass the limit',
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes }) => {
    const { caller } = await addsAtTheLimit(nodes[0], async (program, handler) => {
      const job = await program.worker(null).getNextJob('token')
      await job.moveToFailed(new Error('failed'), 'token', true)
      await handler()
    })
    expect(caller).toBe('ERR_FULL')
  }),
)

it(
  'a handler still passes the limit after it has taken and finished another job',
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes }) => {
    const outcomes = await addsAtTheLimit(nodes[0], (program, handler) => {
      const worker = program.worker(async ({ name }) => {
        if (name !== 'first') return
        const other = await worker.getNextJob('token')
        await other.moveToCompleted('', 'token', false)
        await handler()
      })
    })
    expect(outcomes).toEqual({ caller: 'ERR_FULL', handler: 'added' })
  }),
)

async function takeInHelper(worker) {
  await worker.waitUntilReady()
  return await worker.getNextJob('token')
}

// Each of these finishes a job that its async context does not know of, and then calls the handler while it holds another.
const UNTRACED_WORKERS = {
  async 'gets its jobs from a helper'(worker, handler) {
    await (await takeInHelper(worker)).moveToCompleted('', 'token', false)
    await takeInHelper(worker)
    await handler()
  },
  async 'takes several jobs at once'(worker, handler) {
    const jobs = await Promise.all(['a', 'b', 'c'].map((token) => worker.getNextJob(token)))
    await jobs[2].moveToCompleted('', 'c', false)
    await jobs[1].moveToCompleted('', 'b', false)
    await handler()
  },
  async 'chains jobs through moveToFailed'(worker, handler) {
    let job = await worker.getNextJob('token')
    while (job.name !== 'third') job = chained(worker, await job.moveToFailed(new Error('failed'), 'token', true))
    await handler()
  },
}

it.each(Object.keys(UNTRACED_WORKERS))('a manual worker that %s adds jobs at the limit, and its process cannot stop the workers', (name) =>
  onService({ replicas: 1, memoryLimit: '1MiB' }, async ({ nodes, start }) => {
    const producer = programOn(nodes[0]).queue('next')
    const program = programOn(await start({ client: true }))
    const next = program.queue('next')
    const worker = program.worker(null)
    await program.queue().addBulk([{ name: 'first' }, { name: 'second' }, { name: 'third' }])
    await fill(producer)
    await UNTRACED_WORKERS[name](worker, () => next.add('more', LARGE))
    expect((await fill(next)).error.message).toContain('may fill 105 %')
    expect(await takeInHelper(program.worker(null, {}, 'next'))).toMatchObject({ data: DATA })
    await worker.close()
    expect((await fill(next)).error.message).toContain('may fill 90 %')
  })(),
)
