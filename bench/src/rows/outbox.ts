import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import type { Child } from '../child.ts'
import { pause } from '../pause.ts'
import { hasPostgres, POSTGRES, startPostgres } from '../peers/postgres.ts'
import { watchCpu } from '../processes.ts'
import { measureBuilt } from '../quick/quick.ts'
import type { Section } from '../quick/section.ts'
import type { OutboxOptions } from '../roles/outbox.ts'
import { type Bench, progress } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

const PROCESSES = 3
const CALLERS = 64
/** Interactive transactions run one at a time, so more callers would only make a turn longer. */
const INTERACTIVE_CALLERS = 4
const PEERS = new Set(['graphile', 'boss'])
const PATIENCE_MS = 60_000
/** Each of the two outboxes keeps one row. */
const IDLE_ROWS = 2

interface Counts {
  readonly orders: number
  readonly effects: number
}

function askAll<Answer>(children: readonly Child[], message: Parameters<Child['tell']>[0], answer: string): Promise<Answer[]> {
  for (const child of children) child.tell(message)
  return Promise.all(children.map((child) => child.next<Answer>(answer)))
}

async function countsOf(children: readonly Child[]): Promise<Counts> {
  const all = await askAll<Counts>(children, { type: 'count' }, 'counted')
  return all.reduce((a, b) => ({ orders: a.orders + b.orders, effects: a.effects + b.effects }))
}

async function waitFor(what: string, everyMs: number, holds: () => Promise<boolean>): Promise<void> {
  for (const end = performance.now() + PATIENCE_MS; !(await holds()); await pause(everyMs))
    if (performance.now() > end) throw new Error(`${what} has not happened within ${PATIENCE_MS / 1_000} s`)
}

/** Adds jobs for `ms`, and waits for their effects. Returns the jobs per second, and the processes' CPU time per job in µs. */
async function turnOf(children: readonly Child[], system: string, ms: number): Promise<{ rate: number; cpu: number }> {
  await askAll(children, { type: 'choose', system }, 'ready')
  const before = await countsOf(children)
  const used = watchCpu(children.map(({ pid }) => pid))
  const concurrency = system === 'interactive' ? INTERACTIVE_CALLERS : CALLERS
  await askAll(children, { type: 'load', what: 'write', concurrency, ms }, 'loaded')
  const jobs = (await countsOf(children)).orders - before.orders
  await waitFor(`the last effect of ${system}`, 10, async () => (await countsOf(children)).effects - before.effects >= jobs)
  const { seconds } = used()
  // The sweep belongs to this turn's CPU time, and must not slow down the next turn.
  await waitFor('the sweep', 200, async () => {
    const [rows] = await askAll<{ count: number }>(children.slice(0, 1), { type: 'rows' }, 'rows')
    return rows !== undefined && rows.count <= IDLE_ROWS
  })
  return { rate: jobs / seconds, cpu: (1e6 * used().cpu) / jobs }
}

const jobs: Section = {
  title: 'Outbox',
  rows: [
    { name: 'jobs with `batch` ÷ graphile-worker', ours: 'batch', peer: 'graphile', unit: '/s', goal: 1 },
    { name: 'jobs with `batch` ÷ pg-boss', ours: 'batch', peer: 'boss', unit: '/s', goal: 1 },
    { name: 'CPU of a job with `batch` ÷ a plain `add`', ours: 'batch cpu', peer: 'plain cpu', unit: 'µs', goal: 1.5 },
    { name: 'jobs with interactive transactions ÷ graphile-worker', ours: 'interactive', peer: 'graphile', unit: '/s' },
  ],
  async run({ current, runs, ms, wanted }) {
    await using stack = new AsyncDisposableStack()
    const room = stack.use(await mkdtempDisposable(join(roomFor('disk'), 'bench-outbox-')))
    if (!hasPostgres) progress('PostgreSQL is not installed (Debian: postgresql): its column stays empty')
    const systems = [...new Set(wanted.map((name) => name.replace(' cpu', '')))].filter((name) => hasPostgres || !PEERS.has(name))
    const postgres = systems.some((name) => PEERS.has(name)) ? await startPostgres(roomFor('disk'), stack) : undefined
    const children: Child[] = []
    const bootstrap: string[] = []
    for (let i = 0; i < PROCESSES; i++) {
      const options: OutboxOptions = { dataDir: join(room.path, `${i}`), bootstrap, postgres }
      const child = stack.adopt(current.launch('Outbox', 'outbox', { ...options }), (started) => started.stop())
      children.push(child)
      bootstrap.push(...(await child.next<{ addresses: string[] }>('listening')).addresses)
    }
    await Promise.all(children.map((child) => child.next('ready')))
    for (const system of systems) await turnOf(children, system, ms)

    const cpuFigures = new Map(systems.map((system) => [`${system} cpu`, [] as number[]]))
    const trialOf = (system: string) => async (): Promise<number> => {
      const { rate, cpu } = await turnOf(children, system, ms)
      cpuFigures.get(`${system} cpu`)?.push(cpu)
      return rate
    }
    const rates = await alternate('Outbox', runs, Object.fromEntries(systems.map((system) => [system, trialOf(system)])))
    return new Map([...rates, ...cpuFigures])
  },
}

export const outbox: Bench = {
  title: 'Outbox',
  isBuilt: true,
  servers: [POSTGRES],
  run(settings, nats) {
    return measureBuilt(this.title, [jobs], { ...settings, only: settings.rows }, nats)
  },
}
