import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Child } from '../child.ts'
import { EtcdCluster, hasEtcd } from '../peers/etcd.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { freePorts } from '../ports.ts'
import { measureBuilt } from '../quick/quick.ts'
import type { Context, Row, Section } from '../quick/section.ts'
import type { Calls, Operation, ServiceOptions } from '../roles/service-calls.ts'
import type { Served, ServiceLoad } from '../roles/service.ts'
import { quantile } from '../stats.ts'
import { type Bench, progress } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor, type Storage } from './groups/contenders.ts'

const REPLICAS = [0, 1, 2]
const RATE = 600
/** V8 needs some 300 000 calls to optimize Mosaik's code. The saturated loads of a service share this time. */
const WARM_UP_MS = 30_000
/** The p99 falls for this long after a start, while V8 compiles the code of single writes. */
const PACED_WARM_UP_MS = 60_000

type Side = ServiceOptions['system']
/** The figures of one turn, by name. */
type Turn = Readonly<Record<string, number>>

/** Three application processes on one system. */
class Service {
  readonly apps: Child[] = []

  async saturated(operation: Operation, inFlight: number, ms: number): Promise<Turn> {
    const before = operation === 'hot' ? await this.once('hotCount') : 0
    const all = await this.#serve(operation, (n) => ({ inFlight: Math.floor((inFlight + n) / REPLICAS.length) }), ms)
    await delay(60) // for work that is left, such as a snapshot
    const [rates, calls] = [all.map(({ rate }) => rate), sumOf(all.map((each) => each.calls))]
    if (operation === 'hot' && (await this.once('hotCount')) !== before + calls) throw new Error('an update of the hot key was lost')
    if (operation === 'transaction') await this.once('dropJobs')
    return { rate: sumOf(rates), slowest: Math.min(...rates) }
  }

  async paced(ms: number): Promise<Turn> {
    const before = this.#cpuUs()
    const all = await this.#serve('set', () => ({ perSecond: RATE / REPLICAS.length }), ms)
    const sorted = Float64Array.from(all.flatMap(({ latencies }) => latencies)).sort()
    return { p50: quantile(sorted, 0.5), p99: quantile(sorted, 0.99), cpu: (this.#cpuUs() - before) / sorted.length }
  }

  async once(operation: keyof Calls, load: ServiceLoad = 'once'): Promise<number> {
    const [first] = this.apps as [Child]
    first.tell({ type: 'serve', operation, load })
    return (await first.next<{ result: number }>('served')).result
  }

  #serve(operation: Operation, loadOf: (n: number) => ServiceLoad, ms: number): Promise<Served[]> {
    this.apps.forEach((app, n) => app.tell({ type: 'serve', operation, load: loadOf(n), ms }))
    return Promise.all(this.apps.map((app) => app.next<Served>('served', ms + 60_000)))
  }

  #cpuUs(): number {
    const threads = this.apps.flatMap(({ pid }) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}/schedstat`))
    return sumOf(threads.map((path) => Number.parseInt(readFileSync(path, 'utf8')) / 1_000))
  }
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)

/** Starts the servers of a system, if it has any. Returns the port of each server or replica. */
async function portsOf(side: Side, storage: Storage, path: string, stack: AsyncDisposableStack): Promise<readonly (number | string)[]> {
  if (side === 'etcd') {
    const cluster = stack.use(await EtcdCluster.start(path))
    await cluster.roles()
    return cluster.members.map(({ port }) => port)
  }
  if (!side.startsWith('Redis')) return await freePorts(REPLICAS.length)
  const startRedis = async (n: number, ...flags: string[]): Promise<number> => {
    const directory = join(path, `redis-${n}`)
    mkdirSync(directory)
    return stack.use(await RedisServer.start(storage === 'memory' ? undefined : directory, ['--dir', directory, ...flags])).port
  }
  const port = await startRedis(0, '--repl-diskless-sync-delay', '0')
  if (side === 'Redis + 2') for (const n of [1, 2]) await startRedis(n, '--replicaof', '127.0.0.1', `${port}`)
  return [port]
}

async function start(system: Side, storage: Storage, { current }: Context, stack: AsyncDisposableStack): Promise<Service> {
  const { path } = stack.use(await mkdtempDisposable(join(roomFor(storage), 'bench-service-')))
  const all = await portsOf(system, storage, path, stack)
  const service = new Service()
  for (const n of REPLICAS) {
    const options = { system, ports: [...all.slice(n), ...all.slice(0, n)], dataDir: storage !== 'memory' && join(path, `${n}`) }
    service.apps.push(stack.adopt(current.launch(system, 'service', options), (app) => app.stop()))
  }
  for (const app of service.apps) await app.next('ready')
  await service.once('set', 'all keys')
  return service
}

/** A figure's name is `side,load,operation,figure`. The load is a number of calls in flight, or `paced`. */
function section(storage: Storage, rows: readonly Row[]): Section {
  return {
    title: `as deployed, ${storage}`,
    rows,
    async run(context) {
      await using stack = new AsyncDisposableStack()
      const { wanted, runs, ms } = context
      const [services, figures] = [new Map<Side, Service>(), new Map<string, number[]>()]
      const saturated: Record<string, () => Promise<number>> = {}
      const paced: typeof saturated = {}
      const pacedServices: Service[] = []
      const trials = [...new Set(wanted.map((name) => name.slice(0, name.lastIndexOf(','))))]
      const warmUpMs = WARM_UP_MS / trials.filter((trial) => /^Mosaik,\d/.test(trial)).length
      for (const trial of trials) {
        const [side, load, operation] = trial.split(',') as [Side, string, Operation]
        if ((side === 'etcd' && !hasEtcd) || (side.startsWith('Redis') && !hasRedis)) continue
        const service = services.get(side) ?? (await start(side, storage, context, stack))
        services.set(side, service)
        const recorded = (turn: () => Promise<Turn>) => async (): Promise<number> => {
          const all = Object.entries(await turn())
          for (const [name, value] of all) figures.set(`${trial},${name}`, [...(figures.get(`${trial},${name}`) ?? []), value])
          return all[0]?.[1] as number
        }
        if (load === 'paced') {
          pacedServices.push(service)
          paced[trial] = recorded(() => service.paced(ms / 2))
          continue
        }
        await service.saturated(operation, Number(load), side === 'Mosaik' ? warmUpMs : ms / 2)
        saturated[trial] = recorded(() => service.saturated(operation, Number(load), ms / 6))
      }
      await alternate(this.title, 2 * runs, saturated)
      await Promise.all(pacedServices.map((service) => service.paced(storage === 'memory' ? PACED_WARM_UP_MS : ms)))
      await alternate(this.title, 2 * runs, paced)
      return figures
    },
  }
}

/** Returns a row for each peer, with its goal. */
function beside(label: string, trial: string, unit: Row['unit'], peers: Partial<Record<Side, Pick<Row, 'goal'>>>): Row[] {
  return Object.entries(peers).map(([peer, limits]) => ({
    name: `${label} ÷ ${peer === 'bare' ? 'the bare program' : peer}`,
    ours: `Mosaik,${trial}`,
    peer: `${peer},${trial}`,
    unit,
    ...limits,
  }))
}

const [HOT, PACED] = ['transactions on one key in memory', `${RATE} calls of \`set\` a second`]
const SECTIONS = [
  section('memory', [
    ...beside('`set` in memory, 1024 in flight', '1024,set,rate', '/s', {
      etcd: { goal: 10 },
      'Redis + 2': { goal: 1 },
      Redis: {},
      bare: {},
    }),
    ...beside('strong reads', '64,read,rate', '/s', { etcd: {}, Redis: {} }),
    ...beside('transactions in memory', '64,transaction,rate', '/s', { etcd: { goal: 6 }, 'Redis + 2': {} }),
    ...beside(HOT, '64,hot,rate', '/s', { etcd: { goal: 40 } }),
    { name: `${HOT}, the slowest replica ÷ all`, ours: 'Mosaik,64,hot,slowest', peer: 'Mosaik,64,hot,rate', unit: '/s', goal: 0.2 },
    ...beside('jobs with `tx.complete` in memory', '64,job,rate', '/s', { Redis: { goal: 2.5 } }),
    ...beside(`${PACED} in memory, CPU time of one`, 'paced,set,cpu', 'µs', { bare: { goal: 1.5 } }),
    ...beside(`${PACED} in memory, p50`, 'paced,set,p50', 'ms', { etcd: {}, 'Redis + 2': {} }),
    ...beside(`${PACED} in memory, p99`, 'paced,set,p99', 'ms', { etcd: { goal: 0.7 }, 'Redis + 2': {} }),
  ]),
  section('disk', [
    ...beside('`set` on disk', '64,set,rate', '/s', { etcd: { goal: 5 }, 'Redis + 2': {} }),
    ...beside(`${PACED} on disk, p50`, 'paced,set,p50', 'ms', { etcd: {}, 'Redis + 2': {} }),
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
