import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { createNetwork } from '@mosaik/node'
import { Queue, setDefaultBackendFactory, Worker } from 'bullmq'
import { pause } from '../pause.ts'
import { jobOf } from './deliveries.ts'
import { now, tell, told } from './role.ts'

const JOB_MS = 10

/** A worker that runs one job at a time, as a client of the replicas at `ports` or of one Redis. A task times a backlog of all workers. */
export async function run({ ports, redis }: { ports?: readonly number[]; redis?: number }): Promise<void> {
  if (ports !== undefined) {
    const bootstrap = ports.map((port) => `127.0.0.1:${port}`)
    const network = await createNetwork('bench', {
      client: true,
      listen: [],
      bootstrap,
      secret: 'the secret of the benchmark, which runs on loopback',
    })
    setDefaultBackendFactory(bullmqBackend(network.database('queues')))
  }
  const connection = { host: '127.0.0.1', port: redis ?? 0 }
  const queue = new Queue('fleet', { connection })
  await new Worker(queue.name, () => pause(JOB_MS), { connection, removeOnComplete: { count: 0 } }).waitUntilReady()
  tell({ type: 'ready' })
  for (;;) {
    const [{ jobs }, began] = [await told<{ jobs: number }>('task'), now()]
    await queue.addBulk(Array.from({ length: jobs }, (_, n) => ({ name: 'job', data: jobOf(n) })))
    while ((await queue.getJobCountByTypes('waiting', 'active')) > 0) await pause(2 * JOB_MS)
    tell({ type: 'done', value: (1_000 * jobs) / (now() - began) })
  }
}
