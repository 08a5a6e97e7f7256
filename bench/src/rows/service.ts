import { readdirSync, readFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { buildRelease } from '../builds.ts'
import type { Child } from '../child.ts'
import { EtcdCluster, hasEtcd } from '../peers/etcd.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { freePorts } from '../ports.ts'
import { measureBuilt } from '../quick/quick.ts'
import { type Context, PREVIOUS, PREVIOUS_COMMIT, type Row, type Section } from '../quick/section.ts'
import type { Operation, Served, ServiceLoad } from '../roles/service.ts'
import { median, quantile } from '../stats.ts'
import { type Bench, progress } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

const REPLICAS = [0, 1, 2]
const RATE = 600
const OURS = 'Mosaik'

type Storage = Parameters<typeof roomFor>[0]

/** Three application processes on one system. */
class Service {
  readonly apps: Child[] = []
  follower: Child | undefined

  async serve(operation: Operation, loadOf: (n: number) => ServiceLoad, ms: number): Promise<Served[]> {
    this.apps.forEach((app, n) => app.tell({ type: 'serve', operation, load: loadOf(n), ms }))
    return await Promise.all(this.apps.map((app) => app.next<Served>('served')))
  }

  async rate(operation: Operation, inFlight: number, ms: number): Promise<number> {
    const all = await this.serve(operation, (n) => ({ inFlight: Math.floor((inFlight + n) / REPLICAS.length) }), ms)
    await delay(60) // for work that is left, such as a snapshot
    return all.reduce((sum, { rate }) => sum + rate, 0)
  }

  async moderate(ms: number): Promise<{ p50: number; p99: number; cpu: number }> {
    const before = this.#cpuUs()
    const all = await this.serve('insert', () => ({ perSecond: RATE / REPLICAS.length }), ms)
    const sorted = Float64Array.from(all.flatMap(({ latencies }) => latencies)).sort()
    return { p50: quantile(sorted, 0.5), p99: quantile(sorted, 0.99), cpu: (this.#cpuUs() - before) / sorted.length }
  }

  async turns(operation: Operation): Promise<number> {
    const all = await this.serve(operation, (n) => (this.apps[n] === this.follower ? 'busy' : 'bystander'), 500)
    return median(all.flatMap(({ latencies }) => latencies))
  }

  #cpuUs(): number {
    const threads = this.apps.flatMap(({ pid }) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}/schedstat`))
    return threads.reduce((sum, path) => sum + Number.parseInt(readFileSync(path, 'utf8')) / 1_000, 0)
  }
}

async function start(side: string, storage: Storage, context: Context, stack: AsyncDisposableStack): Promise<Service> {
  const { path } = stack.use(await mkdtempDisposable(join(roomFor(storage), 'bench-service-')))
  const system = side === OURS || side === PREVIOUS ? 'mosaik' : side.toLowerCase()
  let all: readonly (number | string)[] = await freePorts(REPLICAS.length)
  if (system === 'redis') all = [stack.use(await RedisServer.start(storage === 'memory' ? undefined : path)).port]
  if (system === 'etcd') {
    const cluster = stack.use(await EtcdCluster.start(path))
    await cluster.roles()
    all = cluster.members.map(({ port }) => port)
  }
  const { launch } = side === PREVIOUS ? await buildRelease(PREVIOUS_COMMIT) : context.current
  const service = new Service()
  for (const n of REPLICAS) {
    const options = { system, ports: [...all.slice(n), ...all.slice(0, n)], dataDir: storage !== 'memory' && join(path, `${n}`) }
    service.apps.push(stack.adopt(launch(side, 'service', options), (app) => app.stop()))
  }
  for (const app of service.apps) if ((await app.next('ready'))['leads'] !== true) service.follower = app
  // V8 needs many calls to optimize Mosaik's code, and the paths of single writes differ from those of batches.
  for (const inFlight of [192, 3]) await service.rate('insert', inFlight, system === 'mosaik' ? 2 * context.ms : context.ms / 3)
  return service
}

/** A trial's name is `side,load,figure`. The load is a number of calls in flight, `moderate` or `busy`. */
function section(storage: Storage, rows: readonly Row[]): Section {
  return {
    title: `as deployed, ${storage}`,
    rows,
    async run(context) {
      await using stack = new AsyncDisposableStack()
      const services = new Map<string, Service>()
      const moderate = new Map<string, number[]>()
      const trials: Record<string, () => Promise<number>> = {}
      const paced: typeof trials = {}
      for (const name of context.wanted) {
        const [side, load, operation] = name.split(',') as [string, string, Operation]
        if ((side === 'etcd' && !hasEtcd) || (side === 'Redis' && !hasRedis)) continue
        const service = services.get(side) ?? (await start(side, storage, context, stack))
        services.set(side, service)
        if (load === 'busy') trials[name] = () => service.turns(operation)
        else if (load !== 'moderate') trials[name] = () => service.rate(operation, Number(load), context.ms / 5)
        else
          paced[side] = async () => {
            // In a shorter trial, a single garbage collection decides the p99.
            const figures = await service.moderate(context.ms)
            for (const [figure, value] of Object.entries(figures)) {
              const key = `${side},moderate,${figure}`
              moderate.set(key, [...(moderate.get(key) ?? []), value])
            }
            return figures.p99
          }
      }
      await alternate(this.title, context.runs, paced)
      return new Map([...moderate, ...(await alternate(this.title, context.runs, trials))])
    },
  }
}

/** Returns a row for each peer, with its floor and goal. */
function beside(label: string, trial: string, unit: Row['unit'], peers: Record<string, Pick<Row, 'floor' | 'goal'>>): Row[] {
  return Object.entries(peers).map(([peer, limits]) => ({
    name: `${label} ÷ ${peer}`,
    ours: `${OURS},${trial}`,
    peer: `${peer},${trial}`,
    unit,
    ...limits,
  }))
}

const SERVERS = { etcd: {}, Redis: {} }
const SECTIONS = [
  section('memory', [
    ...beside('inserts in memory, 1024 in flight', '1024,insert', '/s', { ...SERVERS, etcd: { floor: 4, goal: 10 }, [PREVIOUS]: {} }),
    ...beside('inserts in memory, 64 in flight', '64,insert', '/s', SERVERS),
    ...beside('increments in memory, 64 in flight', '64,increment', '/s', { Redis: {} }),
    ...beside(`${RATE} inserts a second in memory, CPU time of one`, 'moderate,cpu', 'µs', { [PREVIOUS]: { floor: 1, goal: 0.5 } }),
    ...beside(`${RATE} inserts a second in memory, p50`, 'moderate,p50', 'ms', SERVERS),
    ...beside(`${RATE} inserts a second in memory, p99`, 'moderate,p99', 'ms', { ...SERVERS, etcd: { goal: 1 }, [PREVIOUS]: { floor: 1 } }),
    ...beside("turns of a follower's event loop for a write", 'busy,insert', '', { [PREVIOUS]: { floor: 1, goal: 0.4 } }),
    ...beside("turns of a follower's event loop for a strong read", 'busy,read', '', { [PREVIOUS]: { floor: 1, goal: 0.43 } }),
  ]),
  section('disk', [
    ...beside('inserts on disk, 64 in flight', '64,insert', '/s', { ...SERVERS, etcd: { floor: 2.5, goal: 5 }, [PREVIOUS]: {} }),
    ...beside('strong reads, 64 in flight', '64,read', '/s', SERVERS),
    ...beside(`${RATE} inserts a second on disk, p50`, 'moderate,p50', 'ms', SERVERS),
    ...beside(`${RATE} inserts a second on disk, p99`, 'moderate,p99', 'ms', SERVERS),
  ]),
]

export const asDeployed: Bench = {
  title: 'As deployed',
  isBuilt: true,
  servers: ['redis-server', 'etcd'],
  run(settings, nats) {
    if (!hasEtcd || !hasRedis) progress('etcd or redis-server is not installed: its rows are left out')
    return measureBuilt(this.title, SECTIONS, { ...settings, only: settings.rows }, nats)
  },
}
