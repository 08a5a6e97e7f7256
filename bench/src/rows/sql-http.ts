import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import type { Child } from '../child.ts'
import { measureBuilt } from '../quick/quick.ts'
import { type Row, type Section, select } from '../quick/section.ts'
import type { Closed } from '../roles/load.ts'
import type { SqlHttpOptions } from '../roles/sql-http.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

const WORKLOADS = { write: 'inserts of 1 kB', read: 'point reads' }
const CALLERS = [1, 64]
/** Number of each caller's calls of each workload before the measurement. V8 optimizes by counts, and not by time. */
const WARM_CALLS = 5_000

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

/** Returns the CPU time that the replicas together spend on each call of one caller, ms. */
async function cpuPerCall(replicas: readonly Child[], caller: Child, what: string, ms: number): Promise<number> {
  const used = async (): Promise<number> => (await Promise.all(replicas.map(counts))).reduce((sum, { cpu }) => sum + cpu, 0)
  const before = { calls: (await counts(caller)).calls, cpu: await used() }
  await rateOf(caller, what, 1, ms)
  return (1_000 * ((await used()) - before.cpu)) / ((await counts(caller)).calls - before.calls)
}

const requests: Section = {
  title: 'SQL over HTTP',
  rows: Object.entries(WORKLOADS).flatMap(([what, title]): Row[] => [
    ...CALLERS.map((callers): Row => ({
      name: `${title}, ${callers === 1 ? 'one caller' : `${callers} callers`}, over HTTP ÷ \`openSql\``,
      ours: `http ${what} ${callers}`,
      peer: `direct ${what} ${callers}`,
      unit: '/s',
    })),
    { name: `${title}, CPU time that HTTP adds to each`, ours: `added ${what}`, unit: 'ms', goal: 0.6 },
  ]),
  async run(context) {
    const { current, runs, ms } = context
    await using stack = new AsyncDisposableStack()
    const room = stack.use(await mkdtempDisposable(join(roomFor('disk'), 'bench-http-')))
    const launch = (options: SqlHttpOptions): Child => stack.adopt(current.launch(this.title, 'sql-http', options), (child) => child.stop())
    const replicas: Child[] = []
    const listening: { addresses: string[]; url: string }[] = []
    for (const name of ['a', 'b', 'c']) {
      const replica = launch({ dataDir: join(room.path, name), bootstrap: listening.flatMap(({ addresses }) => addresses) })
      replicas.push(replica)
      listening.push(await replica.next('listening'))
    }
    const callers = { direct: replicas[0] as Child, http: launch({ url: listening[0]?.url ?? '' }) }
    await Promise.all([...replicas, callers.http].map((child) => child.next('ready')))
    const all: Record<string, () => Promise<number>> = {}
    for (const what of Object.keys(WORKLOADS)) {
      if (context.wanted.some((name) => name.includes(what))) for (const caller of Object.values(callers)) await warm(caller, what)
      for (const [name, caller] of Object.entries(callers))
        for (const count of CALLERS) all[`${name} ${what} ${count}`] = () => rateOf(caller, what, count, ms)
      all[`added ${what}`] = async () =>
        (await cpuPerCall(replicas, callers.http, what, ms)) - (await cpuPerCall(replicas, callers.direct, what, ms))
    }
    return await alternate(this.title, runs, select(context, all))
  },
}

export const sqlHttp: Bench = {
  title: requests.title,
  isBuilt: true,
  run(settings, nats) {
    return measureBuilt(this.title, [requests], { ...settings, only: settings.rows }, nats)
  },
}
