import { Worker } from 'bullmq'
import { expect, it } from 'vitest'
import { bullmqBackend } from '../../src/bullmq.ts'
import { onService } from '../service.ts'
import { emitted, jobsOf, programOn } from './program.ts'

it(
  "a producer gets Mosaik's errors in an outage, and a worker continues as soon as it ends",
  { tags: ['slow'] },
  onService({ replicas: 3 }, async ({ world, nodes, pass }) => {
    const program = programOn(nodes[0], { timeout: '5s' })
    const [queue, flows] = [program.queue(), program.flows()]
    const [proceed, errors] = [Promise.withResolvers(), []]
    const worker = program.worker(() => proceed.promise).on('error', (error) => errors.push(error))
    await Promise.all([queue.addBulk(jobsOf(2)), emitted(worker, 'active')])
    const heal = world.partition([nodes[0]], nodes.slice(1))
    await expect(queue.add('sent', {}, { jobId: 'once' })).rejects.toMatchObject({ code: 'ERR_UNKNOWN' })
    proceed.resolve()
    await expect(queue.add('not sent', {})).rejects.toMatchObject({
      code: 'ERR_OFFLINE',
      message: expect.stringContaining('written nothing'),
    })
    await expect(flows.add({ name: 'not sent', queueName: 'mail' })).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
    await pass(20_000)
    const completed = emitted(worker, 'completed', 3)
    heal()
    await nodes[0].ready()
    await queue.add('sent', {}, { jobId: 'once' })
    expect((await completed).map(({ id, attemptsStarted }) => [id, attemptsStarted])).toEqual([['1', 1], ['2', 1], ['once', 1]]) // prettier-ignore
    expect([errors, await queue.count()]).toEqual([[], 0])
  }),
)

it(
  'a worker closes in an outage, and after its network',
  { tags: ['slow'] },
  onService({ replicas: 3 }, async ({ world, nodes, pass }) => {
    const programs = nodes.slice(0, 2).map((node) => programOn(node))
    const objects = programs.map((program) => [program.worker(async () => {}), program.events(), program.queue()])
    await Promise.all(objects.flat().map((each) => each.waitUntilReady()))
    expect(await objects[0][2].getWorkersCount()).toBe(2)
    await nodes[1].close()
    world.partition([nodes[0]], nodes.slice(1))
    await pass(30_000)
    await expect(objects[1][2].add('late', {})).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    const began = world.now
    await Promise.all(objects.flat().map((each) => each.close()))
    expect(world.now - began).toBeLessThan(2_000)
  }),
)

it(
  'a worker closes although its database has never been online',
  onService({ replicas: 1 }, async ({ start, pass }) => {
    const node = await start({ client: true })
    const backend = bullmqBackend(node.database('absent'))
    const worker = new Worker('mail', async () => {}, { connection: {} }, backend)
    await pass(60_000)
    await worker.close()
    expect(worker.isRunning()).toBe(false)
  }),
)

it.each(['replica', 'client'])(
  'a closing %s takes no further job, and lets the running ones finish and report',
  { tags: ['slow'] },
  (role) =>
    onService({ replicas: 3 }, async ({ world, nodes, start, pass, logged }) => {
      const node = role === 'client' ? await start({ client: true }) : nodes[1]
      const [program, queue] = [programOn(node), programOn(nodes[0]).queue()]
      const reports = program.queue('reports')
      const worker = program.worker(() => pass(2_000), { concurrency: 2 }).on('completed', ({ id }) => reports.add(id, {}))
      await Promise.all([queue.addBulk(jobsOf(5)), emitted(worker, 'active', 2)])
      const began = world.now
      await node.close()
      expect(Math.round((world.now - began) / 1_000)).toBe(2)
      expect(await queue.getJobCounts('completed', 'active', 'waiting')).toMatchObject({ completed: 2, active: 0, waiting: 3 })
      expect([await programOn(nodes[0]).queue('reports').count(), await queue.getWorkersCount(), logged]).toEqual([2, 0, []])
    })(),
)

it(
  'a job has stalled only if its lock has expired, and two searches have seen no renewal',
  { tags: ['slow'] },
  onService({ replicas: 3 }, async ({ world, nodes, pass }) => {
    const settings = { lockDuration: 30_000, stalledInterval: 30_000 }
    const [holder, sweeper] = nodes.slice(0, 2).map((node) => programOn(node).worker(null, settings))
    world.stepClock(nodes[1], 45_000)
    await programOn(nodes[0]).queue().addBulk(jobsOf(2))
    const [renewed, late] = [await holder.getNextJob('a'), await holder.getNextJob('b')]
    const stalled = []
    for (let round = 0; round < 4; round++) {
      stalled.push(await sweeper.backend.moveStalledJobsToWait())
      await pass(30_000)
      await renewed.extendLock('a', 30_000)
    }
    expect(stalled).toEqual([[], [late.id], [], []])
    await expect(late.moveToCompleted('late', 'b')).rejects.toThrow('Missing lock')
    await pass(60_000)
    await renewed.moveToCompleted('after its lock has expired', 'a')
  }),
)
