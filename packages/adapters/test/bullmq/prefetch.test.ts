import { expect, it } from 'vitest'
import { onService } from '../service.ts'
import { emitted, jobsOf, programOn } from './program.ts'

it(
  'jobs that arrive faster than one for each round trip still start within a few round trips',
  { tags: ['slow'] },
  onService({ replicas: 3 }, async ({ world, nodes, pass }) => {
    const [queue, waits] = [programOn(nodes[0]).queue(), []]
    const worker = programOn(nodes[1]).worker(async ({ data }) => void waits.push(world.now - data), { concurrency: 64 })
    const completed = emitted(worker, 'completed', 200)
    await worker.waitUntilReady()
    for (let count = 0; count < 200; count += 2) await Promise.race([pass(1), queue.addBulk(jobsOf(2, world.now)).then(() => pass(1))])
    await completed
    expect(Math.max(...waits)).toBeLessThan(20) // a message takes up to 1 ms
  }),
)

it(
  'a worker takes no more jobs than it has places, and gives back those that it does not start',
  onService({ replicas: 1 }, async ({ nodes, pass }) => {
    const program = programOn(nodes[0])
    const [queue, proceed] = [program.queue(), Promise.withResolvers()]
    await queue.addBulk(jobsOf(10))
    const worker = program.worker(() => proceed.promise, { concurrency: 4 })
    await emitted(worker, 'active', 4)
    expect(await queue.getActiveCount()).toBe(4)

    const pausing = program.worker(() => proceed.promise, { concurrency: 4 })
    await new Promise((resolve) => pausing.on('active', ({ id }) => id === '7' && resolve(pausing.pause(true))))
    await pass(10)
    const waiting = await queue.getWaiting()
    expect(waiting.map(({ id, attemptsStarted }) => [Number(id), attemptsStarted])).toEqual([8, 9, 10].map((id) => [id, 0]))
    proceed.resolve()
  }),
)

it.each([1, 3])('a worker whose concurrency is lowered to %d keeps the order, and has the whole rate limit', (concurrency) =>
  onService({ replicas: 3 }, async ({ nodes, pass }) => {
    const program = programOn(nodes[1])
    const [queue, order] = [program.queue(), []]
    const worker = program.worker(async ({ id }) => void order.push(Number(id)), {
      concurrency: 20,
      limiter: { max: 12, duration: 60_000 },
    })
    await worker.waitUntilReady()
    worker.concurrency = concurrency
    await queue.addBulk(jobsOf(20))
    await pass(500)
    expect(order).toEqual(Array.from({ length: 12 }, (_, i) => i + 1))
    expect(await queue.getActiveCount()).toBe(0)
  })(),
)
