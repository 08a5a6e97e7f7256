import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import type { Child } from '../child.ts'
import { measureBuilt } from '../quick/quick.ts'
import { type Context, type Row, type Section, select } from '../quick/section.ts'
import type { Closed } from '../roles/load.ts'
import type { SqlHttpOptions } from '../roles/sql-http.ts'
import type { Bench } from '../table.ts'
import { alternate, type Figures } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

const WORKLOADS = { write: 'inserts of 1 kB', read: 'point reads' }
const CALLERS = [1, 64]
const MAX_ADDED_MS = 0.6
/** Number of each caller's calls of each workload before the measurement. V8 optimizes by counts, and not by time. */
const WARM_CALLS = 10_000

async function rateOf(caller: Child, what: string, concurrency: number, ms: number): Promise<number> {
  caller.tell({ type: 'load', what, concurrency, ms })
  return (await caller.next<Closed>('loaded')).rate
}

function counts(child: Child): Promise<{ calls: number; cpu: number }> {
  child.tell({ type: 'count' })
  return child.next('counted')
}

async function warm(caller: Child, what: string): Promise<void> {
  const goal = (await counts(caller)).calls + WARM_CALLS
  while ((await counts(caller)).calls < goal) await rateOf(caller, what, 16, 1_000)
}

/** Returns the CPU time that the servers together spend on each call of one caller, ms. */
async function cpuPerCall(servers: readonly Child[], caller: Child, what: string, ms: number): Promise<number> {
  const used = async (): Promise<number> => (await Promise.all(servers.map(counts))).reduce((sum, { cpu }) => sum + cpu, 0)
  const before = { calls: (await counts(caller)).calls, cpu: await used() }
  await rateOf(caller, what, 1, ms)
  return (1_000 * ((await used()) - before.cpu)) / ((await counts(caller)).calls - before.calls)
}

/** Starts the servers, and a caller of the first. */
async function measure(context: Context, title: string, count: number): Promise<Figures> {
  const { current, runs, ms, wanted } = context
  await using stack = new AsyncDisposableStack()
  const room = stack.use(await mkdtempDisposable(join(roomFor('disk'), 'bench-http-')))
  const launch = (options: SqlHttpOptions): Child => stack.adopt(current.launch(title, 'sql-http', options), (child) => child.stop())
  const servers: Child[] = []
  const listening: { addresses: string[]; url: string }[] = []
  for (let i = 0; i < count; i++) {
    const bootstrap = listening.flatMap(({ addresses }) => addresses)
    const server = launch(count === 1 ? { as: 'memory' } : { as: 'replica', dataDir: join(room.path, `${i}`), bootstrap })
    servers.push(server)
    listening.push(await server.next('listening'))
  }
  const callers = { direct: servers[0] as Child, http: launch({ as: 'caller', url: listening[0]?.url ?? '' }) }
  await Promise.all([...servers, callers.http].map((child) => child.next('ready')))
  const all: Record<string, () => Promise<number>> = {}
  for (const what of Object.keys(WORKLOADS).filter((one) => wanted.some((name) => name.includes(one)))) {
    for (const [name, caller] of Object.entries(callers)) {
      await warm(caller, what)
      for (const each of CALLERS) all[`${name} ${what} ${each}`] = () => rateOf(caller, what, each, ms)
    }
    all[`added ${what}`] = async () =>
      (await cpuPerCall(servers, callers.http, what, ms)) - (await cpuPerCall(servers, callers.direct, what, ms))
  }
  return await alternate(title, runs, select(context, all))
}

const replicated: Section = {
  title: 'three replicas',
  rows: Object.entries(WORKLOADS).flatMap(([what, title]): Row[] => [
    ...CALLERS.map((callers): Row => ({
      name: `${title}, ${callers === 1 ? 'one caller' : `${callers} callers`}, over HTTP ÷ \`openSql\``,
      ours: `http ${what} ${callers}`,
      peer: `direct ${what} ${callers}`,
      unit: '/s',
    })),
    { name: `${title}, CPU time that HTTP adds on three replicas`, ours: `added ${what}`, unit: 'ms', goal: MAX_ADDED_MS },
  ]),
  run: (context) => measure(context, replicated.title, 3),
}

const alone: Section = {
  title: 'the handler alone',
  rows: Object.entries(WORKLOADS).map(([what, title]): Row => ({
    name: `${title}, CPU time that HTTP adds without a group`,
    ours: `added ${what}`,
    unit: 'ms',
    goal: MAX_ADDED_MS,
  })),
  run: (context) => measure(context, alone.title, 1),
}

export const sqlHttp: Bench = {
  title: 'SQL over HTTP',
  isBuilt: true,
  run(settings, nats) {
    return measureBuilt(this.title, [replicated, alone], { ...settings, only: settings.rows }, nats)
  },
}
