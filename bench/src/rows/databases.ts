import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { freePorts } from '../ports.ts'
import { measureBuilt } from '../quick/quick.ts'
import type { Row, Section } from '../quick/section.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

/** Time for the snapshots and garbage collections that follow a start, ms. */
const SETTLE_MS = 15_000
/** Calls in flight on each replica: a third of the 64 in the table "As deployed". */
const IN_FLIGHT = 21
/** Three processes that share two cores need about ten turns of each load until their compilers have finished. */
const WARM_UP_TURNS = 10

/**
 * A trial's name is the number of extra Maps in the database, a figure, and optionally the calls in flight on each replica. Its
 * value is the sum over three replicas. `repeats` multiplies the number of runs.
 */
function section(title: string, storage: Parameters<typeof roomFor>[0], rows: readonly Row[], repeats: number = 1): Section {
  return {
    title,
    rows,
    async run({ current, wanted, runs, ms }) {
      await using stack = new AsyncDisposableStack()
      const trials: Record<string, () => Promise<number>> = {}
      for (const [tenants, names] of Map.groupBy(wanted, (name) => Number.parseInt(name))) {
        const { path } = stack.use(await mkdtempDisposable(join(roomFor(storage), 'bench-database-')))
        const all = await freePorts(3)
        const apps = all.map((port, n) => {
          const options = { ports: [port, ...all.toSpliced(n, 1)], tenants, dataDir: storage !== 'memory' && join(path, `${n}`) }
          return stack.adopt(current.launch(title, 'database', options), (app) => app.stop())
        })
        for (const app of apps) await app.next('ready', 120_000)
        for (const name of names) {
          const [, figure, inFlight = IN_FLIGHT] = name.split(' ')
          trials[name] = async () => {
            for (const app of apps) app.tell({ type: 'measure', figure, inFlight: Number(inFlight), ms: figure === 'idle' ? ms : ms / 3 })
            const figures = await Promise.all(apps.map((app) => app.next<{ value: number }>('measured')))
            return figures.reduce((sum, { value }) => sum + value, 0)
          }
        }
      }
      await (title === 'idle' ? delay(SETTLE_MS) : alternate('warm-up', WARM_UP_TURNS, trials))
      return await alternate(title, runs * repeats, trials)
    },
  }
}

const SECTIONS = [
  section('one Map', 'memory', [
    { name: 'inserts into one Map of a database ÷ standalone', ours: '1 hosted', peer: '1 standalone', unit: '/s', floor: 0.85, goal: 1 },
  ]),
  section('on disk', 'disk', [
    { name: 'inserts into 100 Maps on disk ÷ one Map', ours: '100 spread', peer: '100 hosted', unit: '/s', floor: 0.7, goal: 0.95 },
  ]),
  section(
    'transactions',
    'disk',
    [
      {
        name: 'transactions of an insert and an `add` on disk ÷ two standalone writes',
        ours: '1 transaction',
        peer: '1 two',
        unit: '/s',
        floor: 1,
        goal: 2,
      },
    ],
    3,
  ),
  section('single transactions', 'disk', [
    { name: 'the same with one call in flight on each replica', ours: '1 transaction 1', peer: '1 two 1', unit: '/s' },
  ]),
  section('idle', 'memory', [
    { name: 'idle CPU with 10 000 open Maps ÷ one', ours: '10000 idle', peer: '1 idle', unit: '%', floor: 1.5, goal: 1 },
    { name: 'heap for each of them, with its handle', ours: '10000 heap', unit: 'B' },
  ]),
]

export const databases: Bench = {
  title: 'Databases',
  isBuilt: true,
  run(settings, nats) {
    return measureBuilt(this.title, SECTIONS, { ...settings, only: settings.rows }, nats)
  },
}
