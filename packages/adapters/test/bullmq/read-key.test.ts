import { readKeyOf } from '@mosaik/node'
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq'
import { expect, it } from 'vitest'
import { bullmqBackend } from '../../src/bullmq.ts'
import { onService } from '../service.ts'
import { emitted } from './program.ts'

const READ_ONLY = { code: 'ERR_NOT_ALLOWED', message: expect.stringContaining('the key is read-only') }

it(
  'every object of BullMQ reports at once that a read key cannot use it, and closes',
  { tags: ['slow'] },
  onService({ replicas: 1 }, async ({ world, nodes, start }) => {
    bullmqBackend(nodes[0].database('guarded', { secret: 'sesame' }))
    const db = (await start({ client: true })).database('guarded', { secret: readKeyOf('guarded', 'sesame') })
    await db.ready()
    const [backend, options, began] = [bullmqBackend(db), { connection: {} }, world.now]
    const [queue, flows] = [new Queue('mail', options, backend), new FlowProducer(options, backend)]
    const listeners = [new Worker('mail', async () => {}, options, backend), new QueueEvents('mail', options, backend)]
    for (const each of [queue, flows, ...listeners]) each.on('error', () => {})
    const errors = Promise.all(listeners.map((each) => emitted(each, 'error')))
    await expect(queue.add('job', {})).rejects.toMatchObject(READ_ONLY)
    await expect(queue.getJobCounts()).rejects.toMatchObject(READ_ONLY)
    await expect(flows.add({ name: 'job', queueName: 'mail' })).rejects.toMatchObject(READ_ONLY)
    expect(await errors).toMatchObject([[READ_ONLY], [READ_ONLY]])
    await Promise.all([queue, flows, ...listeners].map((each) => each.close()))
    expect(world.now - began).toBeLessThan(2_000)
  }),
)
