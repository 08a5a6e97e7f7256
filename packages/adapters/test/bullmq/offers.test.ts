import { describe, expect, it } from 'vitest'
import { onService } from '../service.ts'
import { emitted, programOn } from './program.ts'

/** Runs `test` just after a worker on another node than the queue has finished a job. */
const afterJob = (test, concurrency = 1) =>
  onService({ replicas: 3 }, async (service) => {
    const [producer, consumer] = [programOn(service.nodes[0]), programOn(service.nodes[1])]
    const [queue, started] = [producer.queue(), []]
    const worker = consumer.worker(
      async (job) => (started.push({ id: job.id, at: service.world.now }), await job.extendLock(job.token, 30_000)),
      { concurrency },
    )
    await Promise.all([emitted(worker, 'completed'), queue.add('first', {})])
    await test({ ...service, producer, queue, worker, started })
  })

describe('a worker that has just finished a job', () => {
  it.each([1, 64])('starts the next one in the transaction of its add, with a concurrency of %d', (concurrency) =>
    afterJob(async ({ world, queue, worker, started }) => {
      for (let i = 0; i < 20; i++) {
        const completed = emitted(worker, 'completed')
        const [job, state] = await Promise.all([queue.add('next', {}), queue.getActiveCount()])
        const addedAt = world.now
        const [{ attemptsStarted, returnvalue }] = await completed
        expect([state, started.length, started.at(-1).id, attemptsStarted, returnvalue]).toEqual([1, i + 2, job.id, 1, 1])
        expect(started.at(-1).at - addedAt).toBeLessThan(1) // a message takes up to 1 ms
      }
    }, concurrency)(),
  )

  it.each([
    ['has paused', ({ worker }) => worker.pause()],
    ['has closed', ({ worker }) => worker.close()],
    ['is on a node that has closed', ({ nodes }) => nodes[1].close()],
    ['has a paused queue', ({ queue }) => queue.pause()],
    ['has been dead for a moment', ({ world, nodes, pass }) => (world.crash(nodes[1]), pass(200))],
  ])('gets no job if it %s', (_, stop) =>
    afterJob(async (setup) => {
      await stop(setup)
      const { id } = await setup.queue.add('next', {})
      expect(await setup.queue.getJobState(id)).toBe('waiting')
    })(),
  )

  it(
    'gives back a job for which it does not ask, without the loss of an attempt',
    afterJob(async ({ producer, queue, worker, started }) => {
      await Promise.all([new Promise((resolve) => worker.once('completed', () => resolve(worker.pause(true)))), queue.add('second', {})])
      const { id } = await queue.add('third', {})
      const [job] = await emitted(
        producer.worker(async () => {}),
        'completed',
      )
      expect([job.id, job.attemptsStarted, job.stalledCounter, started.length]).toEqual([id, 1, 0, 2])
    }),
  )

  it(
    'runs no more jobs at once than its concurrency, and each once and in order',
    afterJob(async ({ queue, worker, started, pass }) => {
      const completed = emitted(worker, 'completed', 100)
      const active: Promise<number>[] = []
      for (let i = 0; i < 100; i++) {
        active.push(queue.add('next', {}).then(() => queue.getActiveCount()))
        await pass((i * 7) % 13)
      }
      await completed
      expect(started.map(({ id }) => Number(id))).toEqual(Array.from({ length: 101 }, (_, i) => i + 1))
      expect(Math.max(...(await Promise.all(active)))).toBe(1)
    }),
  )
})
