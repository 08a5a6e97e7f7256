import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { createNetwork } from '@mosaik/node'
import { Queue, setDefaultBackendFactory, Worker } from 'bullmq'
import { pause } from '../pause.ts'
import { run as serveJobs } from './bullmq-jobs.ts'
import { jobOf, WORKER_CONCURRENCY } from './deliveries.ts'
import { HoldUps } from './hold-ups.ts'
import { now, tell } from './role.ts'

export type BullmqTask = 'fill' | 'cycle' | 'build' | 'addBulk' | 'drain' | 'clean'

const OPTIONS = { connection: {} }

/** A replica that runs the same BullMQ program as the processes beside Redis, and tasks on a large queue. */
export async function run({ ports, port }: { ports: readonly number[]; port: number }): Promise<void> {
  const network = await createNetwork('bench', {
    replicas: ports.length,
    listen: [`127.0.0.1:${port}`],
    bootstrap: ports.filter((other) => other !== port).map((other) => `127.0.0.1:${other}`),
    secret: 'the secret of the benchmark, which runs on loopback',
    memoryLimit: '4GiB',
  })
  const db = network.database('queues')
  setDefaultBackendFactory(bullmqBackend(db))
  await network.ready()
  await db.group.members.until((all) => all.filter(({ standing }) => standing === 'voter').length === ports.length)
  tell({ type: 'joined', isLeader: db.group.isLeader })
  let tasks: ReturnType<typeof tasksOf> | undefined
  process.on('message', ({ type, task, jobs }: { type: string; task: BullmqTask; jobs: number }) => {
    if (type === 'task') void (tasks ??= tasksOf(new Queue('large', OPTIONS)))[task](jobs).then((value) => tell({ type: 'done', value }))
  })
  await serveJobs({ port })
}

function tasksOf(queue: Queue): Record<BullmqTask, (jobs: number) => Promise<number>> {
  const holdUps = new HoldUps()
  const longest = async (): Promise<number> => (await pause(20), holdUps.longest().cpuMs)
  const longestIn = async (work: () => Promise<unknown>): Promise<number> => (await longest(), await work(), await longest())
  const bulkOf = (length: number) => Array.from({ length }, (_, n) => ({ name: 'job', data: jobOf(n) }))
  const fill = async (jobs: number): Promise<number> => {
    while ((await queue.count()) < jobs) await queue.addBulk(bulkOf(10_000))
    return jobs
  }
  /** Runs `addBulk` with `addJobs` in place of the backend's method, which BullMQ calls once it has built all jobs. */
  const addBulkWith = async (jobs: number, addJobs: (original: () => Promise<string[]>) => Promise<string[]>): Promise<number> => {
    const backend = queue.getBackend()
    const original = backend.addJobs.bind(backend)
    const bulk = bulkOf(jobs)
    backend.addJobs = (...args) => addJobs(() => original(...args))
    return await longestIn(() => queue.addBulk(bulk)).finally(() => (backend.addJobs = original))
  }
  return {
    fill,
    // Each job adds another, so the number of waiting jobs stays the same.
    async cycle(jobs) {
      const settings = { ...OPTIONS, concurrency: WORKER_CONCURRENCY, removeOnComplete: { count: 0 } }
      const [worker, began] = [new Worker(queue.name, async () => void (await queue.add('job', jobOf(0))), settings), now()]
      let count = 0
      await new Promise((resolve) => worker.on('completed', () => ++count === jobs && resolve(count)))
      const each = (1_000 * (now() - began)) / jobs
      await worker.close()
      return each
    },
    build: (jobs) => addBulkWith(jobs, async () => []),
    async addBulk(jobs) {
      let [ids, value]: [string[], number] = [[], 0]
      await queue.drain()
      await addBulkWith(jobs, async (original) => ((value = await longestIn(async () => (ids = await original()))), ids))
      return value
    },
    drain: (jobs) => fill(jobs).then(() => longestIn(() => queue.drain())),
    clean: (jobs) => fill(jobs).then(() => longestIn(() => queue.clean(0, 0, 'wait'))),
  }
}
