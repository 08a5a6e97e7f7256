import type { Child } from '../child.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { measureBuilt } from '../quick/quick.ts'
import { type Section, select } from '../quick/section.ts'
import type { BullmqTask } from '../roles/bullmq-replica.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'
import { startBullmqReplicas } from './bullmq-replicas.ts'
import { BULLMQ_SECTIONS } from './coordination.ts'

const JOBS = 100_000

async function perform(child: Child, task: BullmqTask, jobs: number): Promise<number> {
  child.tell({ type: 'task', task, jobs })
  return (await child.next<{ value: number }>('done', 1_800_000)).value
}

const fleet: Section = {
  title: 'fleet',
  rows: [{ name: 'jobs of 10 ms with ten worker clients ÷ on Redis', ours: 'clients', peer: 'Redis', unit: '/s' }],
  async run(context) {
    await using stack = new AsyncDisposableStack()
    const among = async (options: Record<string, unknown>): Promise<() => Promise<number>> => {
      const workers = Array.from({ length: 10 }, () =>
        stack.adopt(context.current.launch(this.title, 'bullmq-worker', options), (child) => child.stop()),
      )
      for (const worker of workers) await worker.next('ready')
      await perform(workers[0] as Child, 'cycle', 10_000)
      return () => perform(workers[0] as Child, 'cycle', 1_000)
    }
    const clients = await among({ ports: (await startBullmqReplicas(this.title, context, stack)).ports })
    const Redis = hasRedis && (await among({ redis: stack.use(await RedisServer.start()).port }))
    return await alternate(this.title, context.runs, select(context, { clients, Redis }))
  },
}

const backlog: Section = {
  title: 'backlog',
  rows: [{ name: 'the time of one job with a million waiting ÷ with 100 000', ours: 'million', peer: 'tenth', unit: 'µs', goal: 1.2 }],
  async run(context) {
    await using stack = new AsyncDisposableStack()
    const beside = async (jobs: number): Promise<() => Promise<number>> => {
      const [child] = (await startBullmqReplicas(this.title, context, stack, 1)).callers as [Child]
      await perform(child, 'fill', jobs)
      await perform(child, 'cycle', 4_000)
      return () => perform(child, 'cycle', 2_000)
    }
    return await alternate(this.title, context.runs, { million: await beside(10 * JOBS), tenth: await beside(JOBS) })
  },
}

const BLOCK = { unit: 'ms', goal: 50 } as const

const blocks: Section = {
  title: 'blocks',
  rows: [
    { name: "longest block in `addBulk` of 100 000 jobs, BullMQ's own code", ours: 'own code', unit: 'ms' },
    { name: "longest block in the backend's part of that call", ours: 'addBulk', ...BLOCK },
    { name: 'longest block in `drain` of them', ours: 'drain', ...BLOCK },
    { name: 'longest block in `clean` of them', ours: 'clean', ...BLOCK },
  ],
  async run(context) {
    await using stack = new AsyncDisposableStack()
    const [child] = (await startBullmqReplicas(this.title, context, stack)).callers as [Child]
    const trialOf = (task: BullmqTask) => () => perform(child, task, JOBS)
    const trials = { 'own code': trialOf('build'), addBulk: trialOf('addBulk'), drain: trialOf('drain'), clean: trialOf('clean') }
    return await alternate(this.title, Math.ceil(context.runs / 3), select(context, trials))
  },
}

export const bullmqBench: Bench = {
  title: 'BullMQ',
  isBuilt: true,
  servers: ['redis-server'],
  run(settings, nats) {
    const sections = [...BULLMQ_SECTIONS, fleet, backlog, blocks]
    return measureBuilt(this.title, sections, { ...settings, ms: Math.round(settings.ms / 4), only: settings.rows }, nats)
  },
}
