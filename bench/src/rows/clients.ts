import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Build } from '../builds.ts'
import type { Child } from '../child.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { freePorts } from '../ports.ts'
import { untilIdle } from '../processes.ts'
import { measureBuilt } from '../quick/quick.ts'
import { type Section, select } from '../quick/section.ts'
import type { ShopOptions, ShopTask } from '../roles/shop.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

/** Turns that each set of processes takes in the rows of rates. */
const TURNS = 12

async function start(stack: AsyncDisposableStack, { launch }: Build, all: readonly ShopOptions[]): Promise<Child[]> {
  const apps = all.map((options) => stack.adopt(launch('clients', 'shop', { ...options }), (app) => app.stop()))
  for (const app of apps) await app.next('ready')
  return apps
}

async function startReplicas(stack: AsyncDisposableStack, build: Build, count: number, storage: 'memory' | 'disk') {
  const ports = await freePorts(count)
  const { path } = stack.use(await mkdtempDisposable(join(roomFor(storage), 'bench-clients-')))
  const options = ports.map((port) => ({ ports, port, dataDir: storage === 'disk' && join(path, `${port}`) }))
  return { ports, apps: await start(stack, build, options) }
}

/** Gives a task to all of `apps` at once, and returns the sum of their figures. */
async function sumOf(apps: readonly Child[], task: ShopTask, amount = 0): Promise<number> {
  for (const app of apps) app.tell({ type: 'task', task, amount })
  const figures = await Promise.all(apps.map((app) => app.next<{ value: number }>('done', 300_000)))
  await untilIdle(apps.map(({ pid }) => pid))
  return figures.reduce((sum, { value }) => sum + value, 0)
}

const script: Section = {
  title: 'script',
  rows: [
    { name: 'a script that adds a job to 200 MB ÷ to an empty database', ours: 'full', peer: 'empty', unit: 'ms', goal: 1 },
    { name: 'the same script ÷ BullMQ', ours: 'full', peer: 'BullMQ', unit: 'ms', goal: 1.5 },
  ],
  async run(context) {
    await using stack = new AsyncDisposableStack()
    const { current, runs } = context
    const timed = (role: string, options: object) => async (): Promise<number> => {
      const began = performance.now()
      await promisify(execFile)(process.execPath, [current.entry, role, JSON.stringify(options)], { timeout: 60_000 })
      return performance.now() - began
    }
    const on = async (kB: number): Promise<() => Promise<number>> => {
      const { ports, apps } = await startReplicas(stack, current, 3, 'disk')
      await sumOf(apps.slice(0, 1), 'fill', kB)
      return timed('shop', { ports, copy: false, isScript: true })
    }
    const BullMQ = hasRedis && timed('bullmq-script', { port: stack.use(await RedisServer.start()).port })
    return await alternate(this.title, 4 * runs, select(context, { full: await on(200_000), empty: await on(0), BullMQ }))
  },
}

const worker: Section = {
  title: 'worker',
  rows: [
    {
      name: "a worker's memory beside a million waiting jobs ÷ beside none",
      ours: 'full',
      peer: 'empty',
      unit: 'MiB',
      goal: 1,
    },
  ],
  async run({ current, runs }) {
    await using stack = new AsyncDisposableStack()
    const beside = async (jobs: number): Promise<() => Promise<number>> => {
      const { ports, apps } = await startReplicas(stack, current, 1, 'memory')
      await sumOf(apps, 'queue', jobs)
      return async () => {
        await using own = new AsyncDisposableStack()
        return await sumOf(await start(own, current, [{ ports, copy: false }]), 'work')
      }
    }
    return await alternate(this.title, runs, { full: await beside(1e6), empty: await beside(0) })
  },
}

const RATE = { unit: '/s', goal: 0.9 } as const
const [COPIES, BESIDE] = ['clients with copies', 'replicas beside copies']

const writes: Section = {
  title: 'writes',
  rows: [
    { name: 'inserts from clients without copies ÷ from the replicas', ours: 'clients', peer: 'replicas', ...RATE },
    { name: 'inserts from clients with copies ÷ from their replicas', ours: COPIES, peer: BESIDE, ...RATE },
    { name: 'the same ÷ from replicas that have no client', ours: COPIES, peer: 'replicas', unit: '/s' },
  ],
  async run({ current, wanted, runs, ms }) {
    const figures = new Map<string, number[]>()
    // Each run has new processes, because two sets of the same program can differ by a tenth for as long as they live.
    for (let run = 0; run < runs; run++) {
      await using stack = new AsyncDisposableStack()
      const trials: Record<string, () => Promise<number>> = {}
      for (const side of run % 2 === 0 ? wanted : wanted.toReversed()) {
        if (side === BESIDE) continue
        const { ports, apps } = await startReplicas(stack, current, 3, 'disk')
        const options = ports.map(() => ({ ports, copy: side === COPIES }))
        const writers = side === 'replicas' ? apps : await start(stack, current, options)
        await sumOf(writers, 'insert', 6 * ms) // six processes on two cores need this long until their compilers have finished
        trials[side] = () => sumOf(writers, 'insert', ms / 10)
        if (side !== COPIES || !wanted.includes(BESIDE)) continue
        await sumOf(apps, 'insert', 2 * ms)
        trials[BESIDE] = () => sumOf(apps, 'insert', ms / 10)
      }
      for (const [side, values] of await alternate(this.title, TURNS, trials)) figures.set(side, [...(figures.get(side) ?? []), ...values])
    }
    return figures
  },
}

const hotKey: Section = {
  title: 'hot key',
  rows: [{ name: 'transactions of ten clients on one key, with copies ÷ without', ours: COPIES, peer: 'clients', unit: '/s' }],
  async run({ current, runs, ms }) {
    await using stack = new AsyncDisposableStack()
    const among = async (copy: boolean): Promise<() => Promise<number>> => {
      const { ports } = await startReplicas(stack, current, 3, 'memory')
      const apps = await start(
        stack,
        current,
        Array.from({ length: 10 }, () => ({ ports, copy })),
      )
      await sumOf(apps, 'contend', 4 * ms)
      return () => sumOf(apps, 'contend', ms)
    }
    return await alternate(this.title, runs, { [COPIES]: await among(true), clients: await among(false) })
  },
}

export const clients: Bench = {
  title: 'Real clients',
  isBuilt: true,
  servers: ['redis-server'],
  run(settings, nats) {
    return measureBuilt(this.title, [script, worker, writes, hotKey], { ...settings, only: settings.rows }, nats)
  },
}
