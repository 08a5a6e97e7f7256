import type { Child } from '../child.ts'
import { pause } from '../pause.ts'
import { EtcdCluster, hasEtcd } from '../peers/etcd.ts'
import { hasNats, JetStreamCluster } from '../peers/jetstream.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { untilIdle } from '../processes.ts'
import { beside, calls, OURS, rateOf, section } from '../quick/calls.ts'
import type { Cluster, Comparison } from '../quick/calls.ts'
import { measureBuilt } from '../quick/quick.ts'
import { finely } from '../quick/section.ts'
import type { Context, Row, Section } from '../quick/section.ts'
import { KEPT_BYTES } from '../roles/deliveries.ts'
import type { Drained } from '../roles/deliveries.ts'
import type { Grant } from '../roles/holders.ts'
import { now } from '../roles/role.ts'
import type { StoreName } from '../roles/keeper.ts'
import { progress } from '../table.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'
import { startBullmqReplicas } from './bullmq-replicas.ts'
import { startKeepers } from './keepers.ts'
import { roomFor, sayWhoIsMissing } from './groups/contenders.ts'
import type { Servers } from './groups/contenders.ts'
import { WARM_MS } from './groups/measure.ts'
import type { Case } from './groups/measure.ts'

const BULLMQ = 'BullMQ'
const ETCD = 'etcd'
const JETSTREAM = 'JetStream'
const INSERTS = 'plain inserts'
const ONE = calls('write', 1)
const MANY = calls('write', 64)
/** Length of a turn, as a share of `--seconds`. */
const TURN = 0.25
/** Jobs per second while the latency is measured. The worker is idle again long before the next job. */
const TRICKLE = 200

/** The processes of one system. The first caller is at the leader. */
interface System {
  readonly callers: readonly Child[]
  readonly pids: readonly number[]
}

/** Starts a system that lives as long as `stack`. Returns undefined if it is not installed. */
type Start = (row: string, context: Context, stack: AsyncDisposableStack) => Promise<System | undefined>

function members(store: StoreName): Start {
  return async (row, { current }, stack) => stack.use(await startKeepers(row, store, current.launch))
}

/** Starts the servers of another system, and one process in `role` for each port that `portsOf` returns. */
function clients<S extends Servers>(
  role: string,
  startServers: () => Promise<S> | false,
  portsOf: (servers: S) => Promise<readonly (number | string)[]>,
): Start {
  return async (row, { current }, stack) => {
    const servers = await startServers()
    if (servers === false) return undefined
    const ports = await portsOf(stack.use(servers))
    const callers = ports.map((port) => stack.adopt(current.launch(row, role, { port }), (child) => child.stop()))
    await Promise.all(callers.map((child) => child.next('ready')))
    return { callers, pids: [...servers.pids, ...callers.map(({ pid }) => pid)] }
  }
}

const bullmq = clients(
  'bullmq-jobs',
  () => hasRedis && RedisServer.start(),
  async ({ port }) => [port, port],
)
const etcd = clients(
  'etcd-locks',
  () => hasEtcd && EtcdCluster.start(roomFor('memory')),
  async (cluster) => [(await cluster.roles()).leader.port],
)
const jetStream = clients(
  'jetstream-log',
  () => hasNats && JetStreamCluster.start(roomFor('memory'), 'memory'),
  async (cluster) => (await cluster.createLog(KEPT_BYTES)).map(({ port }) => port),
)

/** Runs one turn, and returns its operations per second. */
type Turn = (concurrency: number, ms: number) => Promise<number>

function cluster(start: Start, turnOf: (system: System) => Turn): Cluster {
  return async (row, context, stack) => {
    const system = await start(row, context, stack)
    if (system === undefined) return undefined
    const turn = turnOf(system)
    return async ({ concurrency }, ms, leadInMs) => {
      if (leadInMs > 0) await turn(concurrency, leadInMs)
      const rate = await turn(concurrency, ms)
      await untilIdle(system.pids) // An unfinished snapshot would otherwise slow the other side's turn.
      return rate
    }
  }
}

/** Warms a cluster with `load`. `section` warms only Mosaik, but the clients of the other systems run on V8 too. */
function warmed(start: Cluster, load: Case = MANY): Cluster {
  return async (row, context, stack) => {
    const rate = await start(row, context, stack)
    await rate?.(load, WARM_MS, 0)
    return rate
  }
}

/** A queue or topic from the first caller of a system to the second. */
class Pipeline {
  readonly #sender: Child
  readonly #receiver: Child
  #count = 0

  constructor({ callers }: System) {
    ;[this.#sender, this.#receiver] = callers as readonly [Child, Child]
    this.#receiver.tell({ type: 'receive' })
  }

  /** Sends for `ms`. Returns the items per second, from the first send until the receiver has finished the last item. */
  readonly rate: Turn = async (concurrency, ms) => {
    const [before, begun] = [this.#count, now()]
    this.#sender.tell({ type: 'load', what: 'write', concurrency, ms })
    await this.#sender.next('loaded')
    const { at } = await this.#drain()
    return ((this.#count - before) / (at - begun)) * 1_000
  }

  /** Sends single jobs for `ms`. Returns the median time until their handler starts, in µs. */
  async latency(ms: number): Promise<number> {
    this.#sender.tell({ type: 'pace', perSecond: TRICKLE })
    await pause(ms)
    this.#sender.tell({ type: 'pace', perSecond: 0 })
    return (await this.#drain()).p50 * 1_000
  }

  async #drain(): Promise<Drained> {
    this.#sender.tell({ type: 'sent' })
    this.#count = (await this.#sender.next<{ count: number }>('sent')).count
    this.#receiver.tell({ type: 'drain', count: this.#count })
    return await this.#receiver.next<Drained>('drained')
  }
}

const delivering = (system: System): Turn => new Pipeline(system).rate

/** Both sides of jobs and topics are warmed twice as long, because their rates still rise after the usual time. */
const jobs: Section = section(
  'job rate',
  { [OURS]: warmed(cluster(members('WorkQueue'), delivering)), [BULLMQ]: warmed(warmed(cluster(bullmq, delivering))) },
  [beside(BULLMQ, 'jobs added and completed', MANY, { goal: 3 })],
)

function latencyOf(title: string, ours: Start, row: Pick<Row, 'name' | 'goal'>): Section {
  return {
    title,
    rows: [{ ...row, ours: OURS, peer: BULLMQ, unit: 'µs' }],
    async run(context) {
      await using stack = new AsyncDisposableStack()
      const trials: Record<string, () => Promise<number>> = {}
      for (const [name, start] of Object.entries({ [OURS]: ours, [BULLMQ]: bullmq })) {
        const system = await start(`${title}, ${name}`, context, stack)
        if (system === undefined) continue
        const pipeline = new Pipeline(system)
        // Single jobs are too few for V8 to optimize all their code in time.
        for (const { concurrency } of [MANY, ONE]) await pipeline.rate(concurrency, WARM_MS)
        await pipeline.latency(3 * WARM_MS)
        trials[name] = () => pipeline.latency(context.ms)
      }
      return await alternate(title, context.runs, trials)
    },
  }
}

const LATENCY = "p50 from `add` to the handler's start"
const jobLatency = latencyOf('job latency', members('WorkQueue'), { name: `${LATENCY} ÷ ${BULLMQ}`, goal: 0.7 })

/** BullMQ itself on three replicas, beside the same on Redis. */
export const BULLMQ_SECTIONS: readonly Section[] = [
  section('rate', { [OURS]: warmed(cluster(startBullmqReplicas, delivering)), [BULLMQ]: warmed(warmed(cluster(bullmq, delivering))) }, [
    { ...beside(BULLMQ, '', MANY, { goal: 1 }), name: 'jobs added and completed, 64 in flight ÷ on Redis' },
  ]),
  latencyOf('latency', startBullmqReplicas, { name: `${LATENCY} ÷ on Redis`, goal: 1.3 }),
]

/** Runs the holders of `locks[n]` in the `n`th caller. Returns the grants per second, and throws if tokens did not grow. */
async function hold(callers: readonly Child[], locks: readonly (readonly string[])[], ms: number): Promise<number> {
  const begun = now()
  const reports = await Promise.all(
    callers.map((caller, n) => {
      caller.tell({ type: 'hold', locks: locks[n] ?? [], ms })
      return caller.next<{ grants: readonly Grant[]; at: number }>('held')
    }),
  )
  const grants = reports.flatMap((report) => report.grants).toSorted((a, b) => a.at - b.at)
  const latest = new Map<string, number>()
  for (const { lock, token } of grants) {
    const previous = latest.get(lock) ?? 0
    if (!(token > previous)) throw new Error(`the lock ${lock} was granted with the token ${token} after ${previous}`)
    latest.set(lock, token)
  }
  return (grants.length / (Math.max(...reports.map(({ at }) => at)) - begun)) * 1_000
}

/** Each holder has a lock of its own, and runs in the caller at the leader. */
function uncontended({ callers }: System): Turn {
  return (holders, ms) => hold(callers, [Array.from({ length: holders }, (_, n) => `lock-${n}`)], ms)
}

/** All holders want the same lock, and are spread evenly over the callers. */
function contended({ callers }: System): Turn {
  const share = (holders: number, n: number): string[] => Array<string>(Math.ceil((holders - n) / callers.length)).fill('lock')
  return (holders, ms) =>
    hold(
      callers,
      callers.map((_, n) => share(holders, n)),
      ms,
    )
}

function locking(label: string, holders: number): Comparison {
  return { name: `lock and unlock, ${label} ÷ ${ETCD}`, load: calls('write', holders), peer: ETCD, goal: 5 }
}

const freeLocks: Section = section(
  'free locks',
  { [OURS]: warmed(cluster(members('Locks'), uncontended), ONE), [ETCD]: warmed(warmed(cluster(etcd, uncontended), ONE)) },
  [locking('uncontended, 1 holder', 1), locking('uncontended, 64 holders', 64)],
)

const oneLock: Section = section('one lock', { [OURS]: cluster(members('Locks'), contended), [ETCD]: warmed(cluster(etcd, contended)) }, [
  locking('handed between 8 holders', 8),
])

function writing(store: StoreName): Cluster {
  return async (row, { current }, stack) => rateOf(stack.use(await startKeepers(row, store, current.launch)))
}

const counters: Section = section('counters', { [OURS]: writing('increments'), [INSERTS]: warmed(writing('inserts')) }, [
  beside(INSERTS, '`increment` of one key', MANY, { goal: 1 }),
])

const topics: Section = section(
  'topics',
  { [OURS]: warmed(cluster(members('Topic'), delivering)), [JETSTREAM]: warmed(warmed(cluster(jetStream, delivering))) },
  [MANY, calls('write', 1_024)].map((load) => beside(JETSTREAM, 'topic entries appended and consumed', load, { goal: 10 })),
)

export const coordination: Bench = {
  title: 'Coordination',
  isBuilt: true,
  servers: ['redis-server', 'etcd', 'nats-server'],
  run(settings, nats) {
    sayWhoIsMissing()
    if (!hasRedis) progress('redis-server is not installed: its rows are left out')
    const sections = [jobs, jobLatency, freeLocks, oneLock, finely(counters), topics]
    return measureBuilt(this.title, sections, { ...settings, ms: Math.round(TURN * settings.ms), only: settings.rows }, nats)
  },
}
