import { expect, it } from 'vitest'
import { bullmqBackend } from '../../src/bullmq.ts'
import { onService } from '../service.ts'
import { emitted, jobsOf, programOn } from './program.ts'

const DATA = 'x'.repeat(3_000)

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
    const refusals = new Set()
    const handler = async (job) => {
      const calls = [queue.add('more', {}), job.updateProgress(1), job.log('row'), queue.upsertJobScheduler('new', { every: 1e9 })]
      refusals.add((await Promise.allSettled(calls)).map(({ reason }) => reason?.code).join())
      return 'a result'
    }
    await emitted(program.worker(handler, { concurrency: 10 }), 'completed', added)
    expect([...refusals]).toEqual(['ERR_FULL,,ERR_FULL,ERR_FULL'])

    await pass(5_000)
    for (const _ of [1, 2]) await expect(queue.add('more', {})).rejects.toMatchObject({ code: 'ERR_FULL' })
    expect(logged.filter((line) => line.includes('removeOnComplete'))).toHaveLength(1)
    expect(await queue.clean(-Infinity, 0, 'completed')).toHaveLength(added)
    await pass(100)
    await queue.add('more', {})
  })(),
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
  }),
)

it(
  'refuses what is not a database, and warns of unknown options',
  onService({ replicas: 1 }, async ({ nodes: [node], logged }) => {
    for (const wrong of [undefined, node, node.collections]) expect(() => bullmqBackend(wrong)).toThrow('needs network.database(name)')
    expect(() => bullmqBackend(node.database('app'), { maxBytes: -1 })).toThrow('maxBytes')
    bullmqBackend(node.database('app'), { timeOut: 5 })
    expect(logged.join()).toContain('did you mean timeout?')
    const backend = bullmqBackend(Promise.reject(new Error('no port')))('mail', { connection: {} }, { withBlockingConnection: true })
    await expect(backend.getCounts(['wait'])).rejects.toThrow('no port')
    await backend.close()
  }),
)
