import type { Child, Launcher } from '../child.ts'
import { TLS } from '../listen.ts'
import { Originals } from '../peers/original.ts'
import { untilIdle } from '../processes.ts'
import { beside, calls, OURS, ORIGINAL, rateOf, section } from '../quick/calls.ts'
import type { Cluster } from '../quick/calls.ts'
import { measureBuilt } from '../quick/quick.ts'
import { finely } from '../quick/section.ts'
import type { Context, Section } from '../quick/section.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'
import type { Processes } from './groups/contenders.ts'
import { closed, WARM_MS } from './groups/measure.ts'

const NATS = 'NATS'
const GRPC = 'gRPC'
const BARE = 'a bare round trip'
const SLOW_MS = 50
const ONE = calls('write', 1)
const MANY = calls('write', 64)
/** Length of a turn, as a share of `--seconds`. */
const TURN = 0.2
const LEAD_IN_MS = 150

/** Starts a process that lives as long as its section. Resolves with the process and its 'ready' message. */
type Start = (role: string, options: Readonly<Record<string, unknown>>) => Promise<Started>
interface Started {
  readonly child: Child
  readonly address?: unknown
  readonly port?: number
}

function starter(row: string, launch: Launcher, stack: AsyncDisposableStack): Start {
  return async (role, options) => {
    const child = stack.adopt(launch(row, role, options), (each) => each.stop())
    return { ...(await child.next('ready')), child }
  }
}

/** The caller takes the place of a group's leader, because loads run there. */
const processes = (caller: Started, ...handlers: readonly Started[]): Processes => ({
  leader: caller.child,
  pids: [caller, ...handlers].map(({ child }) => child.pid),
})

/** Starts Mosaik or the original. Their roles have the same names and options. */
async function startNodes(start: Start): Promise<Processes> {
  const handler = await start('function-handler', { bootstrap: [] })
  return processes(await start('function-caller', { bootstrap: [handler.address] }), handler)
}

async function startNatsClients(start: Start, port: number): Promise<Processes> {
  const handler = await start('nats-calls', { side: 'handler', port })
  return processes(await start('nats-calls', { side: 'caller', port }), handler)
}

async function startGrpc(start: Start): Promise<Processes> {
  const handler = await start('grpc-calls', { side: 'handler' })
  return processes(await start('grpc-calls', { side: 'caller', port: handler.port }), handler)
}

async function startBare(start: Start): Promise<Processes> {
  const server = await start('echo-server', { listen: TLS })
  return processes(await start('echo-loop', { listen: TLS, address: server.address }), server)
}

/** A peer that runs on Node gets the same time as Mosaik for V8 to optimize its code. */
function warmed(begin: (start: Start, context: Context) => Promise<Processes> | undefined): Cluster {
  return async (row, context, stack) => {
    const running = await begin(starter(row, context.current.launch, stack), context)
    if (running === undefined) return undefined
    await closed(running, MANY, WARM_MS, 0)
    return rateOf(running)
  }
}

const original: Cluster = async (row, _, stack) => {
  const originals = stack.use(await Originals.start())
  if (originals === undefined) return undefined
  const running = await startNodes(starter(row, originals.begin, stack))
  // The original gets no lead-in, because it needs several seconds to finish even one round of 1 024 calls.
  return async (load, ms) => {
    const { rate } = await closed(running, load, ms, 0)
    await untilIdle(running.pids) // It is still closing connections, which would slow the next turn.
    return rate
  }
}

const rates: Section = section(
  'calls per second',
  {
    [OURS]: async (row, { current }, stack) => rateOf(await startNodes(starter(row, current.launch, stack))),
    [ORIGINAL]: original,
    [NATS]: warmed((start, { nats }) => nats && startNatsClients(start, nats.port)),
    [GRPC]: warmed(startGrpc),
  },
  [ORIGINAL, NATS, GRPC].flatMap((peer) =>
    [1, 64, 1_024].map((concurrency) => beside(peer, 'calls', calls('write', concurrency), peer === ORIGINAL ? { goal: 2 } : { goal: 3 })),
  ),
)

const latency: Section = {
  title: 'one call',
  rows: [{ name: `p50 of one call ÷ ${BARE}`, ours: OURS, peer: BARE, unit: 'µs', goal: 1.2 }],
  async run({ runs, ms, current }) {
    await using stack = new AsyncDisposableStack()
    const trial = async (begin: (start: Start) => Promise<Processes>): Promise<() => Promise<number>> => {
      const running = await begin(starter(this.title, current.launch, stack))
      await closed(running, MANY, WARM_MS / 3, 0) // Single calls are too few for V8 to optimize all their code in time.
      await closed(running, ONE, WARM_MS, 0)
      return async () => (await closed(running, ONE, ms, LEAD_IN_MS)).p50 * 1_000
    }
    return await alternate(this.title, runs, { [OURS]: await trial(startNodes), [BARE]: await trial(startBare) })
  },
}

const slowHandler: Section = {
  title: 'one slow handler',
  rows: [{ name: `share of one slow handler of four, ${MANY.concurrency} in flight`, ours: OURS, unit: '%', goal: 2 }],
  async run({ runs, ms, current }) {
    await using stack = new AsyncDisposableStack()
    const start = starter(this.title, current.launch, stack)
    const handlers = await Promise.all(
      [{ delayMs: SLOW_MS }, {}, {}, {}].map((its) => start('function-handler', { bootstrap: [], ...its })),
    )
    const running = processes(await start('function-caller', { bootstrap: handlers.map(({ address }) => address) }), ...handlers)
    const counts = (): Promise<number[]> => Promise.all(handlers.map(({ child }) => servedBy(child)))
    await closed(running, MANY, WARM_MS, 0)
    const share = async (): Promise<number> => {
      const before = await counts()
      await closed(running, MANY, ms, 0)
      const served = (await counts()).map((count, n) => count - (before[n] ?? NaN))
      return (100 * (served[0] ?? NaN)) / served.reduce((sum, count) => sum + count)
    }
    return await alternate(this.title, runs, { [OURS]: share })
  },
}

async function servedBy(handler: Child): Promise<number> {
  handler.tell({ type: 'count' })
  return (await handler.next<{ served: number }>('counted')).served
}

export const functions: Bench = {
  title: 'Functions',
  isBuilt: true,
  run(settings, nats) {
    return measureBuilt(
      this.title,
      [rates, finely(latency), slowHandler],
      { ...settings, ms: Math.round(TURN * settings.ms), only: settings.rows },
      nats,
    )
  },
}
