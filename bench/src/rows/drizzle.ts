import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import type { Child } from '../child.ts'
import { hasPostgres, POSTGRES, startPostgres } from '../peers/postgres.ts'
import { measureBuilt } from '../quick/quick.ts'
import type { Row, Section } from '../quick/section.ts'
import type { DrizzleOptions } from '../roles/drizzle.ts'
import type { Closed } from '../roles/load.ts'
import { type Bench, progress } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

/** Each process's share of 64 callers. */
const SHARES = [22, 21, 21]
const WORKLOADS = { insert: 'inserts of 1 kB', read: 'point reads', transaction: 'transactions of five statements' }
const WARM_UPS = 2

/** Returns the calls per second of a trial, whose name has the system, the workload and the number of callers. */
async function rateOf(children: readonly Child[], trial: string, ms: number): Promise<number> {
  const [system, workload, callers] = trial.split(' ')
  for (const child of children) child.tell({ type: 'choose', system, workload })
  await Promise.all(children.map((child) => child.next('ready')))
  const load = async (child: Child, concurrency: number | undefined, duration: number): Promise<number> => {
    child.tell({ type: 'load', what: 'write', concurrency, ms: duration })
    return (await child.next<Closed>('loaded')).rate
  }
  if (callers !== '1') return (await Promise.all(children.map((child, i) => load(child, SHARES[i], ms)))).reduce((a, b) => a + b)
  let sum = 0
  for (const child of children) sum += await load(child, 1, ms / children.length)
  return sum / children.length
}

const calls: Section = {
  title: 'Drizzle',
  rows: [
    ...Object.entries(WORKLOADS).flatMap(([workload, title]) =>
      [1, 64].map((callers): Row => ({
        name: `${title}, ${callers === 1 ? 'one caller' : `${callers} callers`} ÷ PostgreSQL`,
        ours: `ours ${workload} ${callers}`,
        peer: `postgres ${workload} ${callers}`,
        unit: '/s',
      })),
    ),
    {
      name: 'transactions of five statements, 64 callers, with `shareCommits` ÷ PostgreSQL',
      ours: 'sharing transaction 64',
      peer: 'postgres transaction 64',
      unit: '/s',
      goal: 1.1,
    },
    { name: 'inserts, 64 callers ÷ `sqliteMachine`', ours: 'ours insert 64', peer: 'machine insert 64', unit: '/s', goal: 0.5 },
    { name: 'inserts without Drizzle, 64 callers ÷ `sqliteMachine`', ours: 'bare insert 64', peer: 'machine insert 64', unit: '/s' },
  ],
  async run({ current, runs, ms, wanted }) {
    await using stack = new AsyncDisposableStack()
    const room = stack.use(await mkdtempDisposable(join(roomFor('disk'), 'bench-drizzle-')))
    if (!hasPostgres) progress('PostgreSQL is not installed (Debian: postgresql): its column stays empty')
    const names = wanted.filter((name) => hasPostgres || !name.startsWith('postgres'))
    const postgres = names.some((name) => name.startsWith('postgres')) ? await startPostgres(roomFor('disk'), stack) : undefined
    const children: Child[] = []
    const bootstrap: string[] = []
    for (const [i, connections] of SHARES.entries()) {
      const options: DrizzleOptions = { dataDir: join(room.path, `${i}`), bootstrap, postgres, connections }
      const child = stack.adopt(current.launch('Drizzle', 'drizzle', { ...options }), (started) => started.stop())
      children.push(child)
      bootstrap.push(...(await child.next<{ addresses: string[] }>('listening')).addresses)
    }
    await Promise.all(children.map((child) => child.next('ready')))
    // Trials of one workload follow each other, so that both sides of a ratio see the same speed of the machine.
    const ordered = [...Map.groupBy(names, (name) => name.replace(/^\w+/, '')).values()].flat()
    const trials = Object.fromEntries(ordered.map((name) => [name, () => rateOf(children, name, ms)]))
    await alternate('Drizzle, warming up', WARM_UPS, trials)
    return await alternate('Drizzle', runs, trials)
  },
}

export const drizzle: Bench = {
  title: 'Drizzle',
  isBuilt: true,
  servers: [POSTGRES],
  run(settings, nats) {
    return measureBuilt(this.title, [calls], { ...settings, only: settings.rows }, nats)
  },
}
