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
const CLIENTS = { libsql: "libSQL's client", plain: '`node:http`' }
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

/** Returns the CPU time that the processes together spend on each call of `caller`, ms. */
async function cpuPerCall(processes: readonly Child[], caller: Child, what: string, concurrency: number, ms: number): Promise<number> {
  const used = async (): Promise<number> => (await Promise.all(processes.map(counts))).reduce((sum, { cpu }) => sum + cpu, 0)
  const before = { calls: (await counts(caller)).calls, cpu: await used() }
  await rateOf(caller, what, concurrency, ms)
  return (1_000 * ((await used()) - before.cpu)) / ((await counts(caller)).calls - before.calls)
}

/** Starts the servers, and the callers of the first. */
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
  const url = listening[0]?.url ?? ''
  const callers = { direct: servers[0] as Child, libsql: launch({ as: 'libsql', url }), plain: launch({ as: 'plain', url }) }
  await Promise.all([...servers, callers.libsql, callers.plain].map((child) => child.next('ready')))
  const all: Record<string, () => Promise<number>> = {}
  for (const what of Object.keys(WORKLOADS).filter((one) => wanted.some((name) => name.includes(one)))) {
    for (const [name, caller] of Object.entries(callers)) {
      await warm(caller, what)
      for (const each of CALLERS) all[`${name} ${what} ${each}`] = () => rateOf(caller, what, each, ms)
      all[`cpu of ${name} ${what}`] = () => cpuPerCall([caller], caller, what, 64, ms)
    }
    all[`cpu of replicas ${what}`] = () => cpuPerCall(servers, callers.libsql, what, 64, ms)
    all[`added ${what}`] = async () =>
      (await cpuPerCall(servers, callers.libsql, what, 1, ms)) - (await cpuPerCall(servers, callers.direct, what, 1, ms))
  }
  return await alternate(title, runs, select(context, all))
}

function rateRows(what: string, title: string, callers: number): Row[] {
  const load = `${title}, ${callers === 1 ? 'one caller' : `${callers} callers`}`
  return Object.entries(CLIENTS).map(([client, label]) => ({
    name: `${load}, with ${label} ÷ \`openSql\``,
    ours: `${client} ${what} ${callers}`,
    peer: `direct ${what} ${callers}`,
    unit: '/s',
  }))
}

const replicated: Section = {
  title: 'three replicas',
  rows: Object.entries(WORKLOADS).flatMap(([what, title]): Row[] => [
    ...CALLERS.flatMap((callers) => rateRows(what, title, callers)),
    {
      name: `${title}, CPU time of libSQL's client ÷ of the three replicas`,
      ours: `cpu of libsql ${what}`,
      peer: `cpu of replicas ${what}`,
      unit: 'ms',
    },
    { name: `${title}, CPU time of the caller on \`node:http\``, ours: `cpu of plain ${what}`, unit: 'ms' },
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
