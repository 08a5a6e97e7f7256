import { buildCurrent } from '../builds.ts'
import { LISTEN } from '../listen.ts'
import { canMakeMachines } from '../machines.ts'
import type { NatsServer } from '../nats-server.ts'
import { pause } from '../pause.ts'
import { untilIdle } from '../processes.ts'
import { type Figures, alternate } from '../rows/alternate.ts'
import { sample, startStream, startSubject, warm, type Ends, type Start } from '../rows/flows.ts'
import { sayWhoIsMissing } from '../rows/groups/contenders.ts'
import { figure, median } from '../stats.ts'
import { failed, progress, type Settings, type Table } from '../table.ts'
import { inMemory, mapInserts, onDisk } from './calls.ts'
import { failover, firstWrite, manyNodes, nodeStart } from './lifecycle.ts'
import { briefly, finely, type Row, type Section, select } from './section.ts'

/** Further warm-up for each consumer, since all of them compile their code on the same cores. */
const WARM_EACH_MS = 200
const LEAD_IN_MS = 250

const oneToOne: Section = section(1, [
  { name: 'stream of bytes, 1 → 1 ÷ NATS', ours: 'bytes', peer: 'NATS', unit: '/s' },
  { name: 'stream of objects, 1 → 1 ÷ NATS', ours: 'objects', peer: 'NATS', unit: '/s', goal: 1.5 },
])

const fanOut: Section = section(8, [{ name: 'stream of bytes, 1 → 8 ÷ NATS', ours: 'bytes', peer: 'NATS', unit: '/s', goal: 2 }])

/** Starts and warms each flow once. A flow is paused while another one is measured. */
function section(consumers: number, rows: readonly Row[]): Section {
  const title = `streams 1 to ${consumers}`
  return {
    title,
    rows,
    async run(context) {
      const { runs, ms, nats, current } = context
      await using stack = new AsyncDisposableStack()
      const start: Start = (role, options) => stack.adopt(current.launch(title, role, options), (child) => child.stop())
      const flows = select<() => Promise<Ends>>(context, {
        bytes: () => startStream(start, { listen: LISTEN, items: 'bytes', consumers }),
        objects: () => startStream(start, { listen: LISTEN, items: 'objects', consumers }),
        NATS: nats !== undefined && (() => startSubject(start, nats.port, consumers)),
      })
      const trials: Record<string, () => Promise<number>> = {}
      for (const [name, startFlow] of Object.entries(flows)) {
        const ends = await startFlow()
        await warm(ends.receivers)
        await pause(WARM_EACH_MS * consumers)
        await drain(ends)
        trials[name] = () => rateOf(ends, ms)
      }
      return await alternate(title, runs, trials)
    },
  }
}

async function rateOf(ends: Ends, ms: number): Promise<number> {
  ends.sender.tell({ type: 'resume' })
  await pause(LEAD_IN_MS)
  const { rate } = await sample(ends, ms)
  await drain(ends)
  return rate
}

/** Pauses the sender, and waits until the receivers have taken what was queued for them. */
async function drain({ sender, receivers }: Ends): Promise<void> {
  sender.tell({ type: 'pause' })
  await untilIdle(receivers.map(({ pid }) => pid))
}

const SECTIONS: readonly Section[] = [
  ...[inMemory, briefly(onDisk), briefly(mapInserts), finely(oneToOne), finely(fanOut)],
  ...[nodeStart, firstWrite, failover, manyNodes],
]

export function quick(settings: Settings, nats: NatsServer | undefined): Promise<Table> {
  sayWhoIsMissing()
  if (!canMakeMachines) progress('network namespaces need root on Linux: the rows of 200 nodes and of a vanishing machine are left out')
  return measureBuilt('The built package beside its peers', SECTIONS, settings, nats)
}

/** Measures the built package. `only` selects the rows whose name, or whose section's title, contains it. */
export async function measureBuilt(
  title: string,
  sections: readonly Section[],
  { runs, ms, only }: Settings,
  nats: NatsServer | undefined,
): Promise<Table> {
  const begun = performance.now()
  const selected = sections
    .map((section) => ({
      section,
      rows: section.rows.filter(({ name }) => `${section.title}: ${name}`.toLowerCase().includes(only)),
    }))
    .filter(({ rows }) => rows.length > 0)
  if (selected.length === 0) {
    throw new Error(`no row matches '${only}'; give a part of a row's name or of: ${sections.map((section) => section.title).join('; ')}`)
  }
  const current = await buildCurrent()
  const lines: string[][] = []
  for (const { section, rows } of selected) {
    progress(`${section.title} (at ${process.uptime().toFixed(0)} s)`)
    const wanted = [...new Set(rows.flatMap(({ ours, peer }) => (peer === undefined ? [ours] : [ours, peer])))]
    const figures = await section.run({ runs, ms, wanted, current, nats }).catch((error: unknown): Figures => {
      failed(error)
      return new Map()
    })
    lines.push(...rows.map((row) => cells(row, figures)))
  }
  const head = ['row', 'ours', 'peer', 'ratio', 'goal', 'verdict']
  return { title, head, rows: lines, note: `The run took ${((performance.now() - begun) / 1_000).toFixed(0)} s.` }
}

function cells(row: Row, figures: Figures): string[] {
  const { name, unit, goal } = row
  const ours = figures.get(row.ours) ?? []
  const peer = row.peer === undefined ? undefined : (figures.get(row.peer) ?? [])
  const ratio = median(ours.map((value, run) => value / (peer?.[run] ?? NaN)))
  const shown = (value: number): string => {
    if (Number.isNaN(value)) return '–'
    if (unit === 'µs' && value >= 10_000) return `${figure(value / 1_000)} ms`
    return unit === '' ? `${value}` : `${figure(value)} ${unit}`.replace(' /', '/')
  }
  const limit = (level: number | undefined): string =>
    level === undefined ? '–' : `${unit === '/s' ? '≥' : '≤'} ${level} ${peer === undefined ? unit : ''}`.trim()
  const judged = peer === undefined ? median(ours) : ratio
  return [name, shown(median(ours)), shown(median(peer ?? [])), figure(ratio), limit(goal), verdict(judged, row)]
}

function verdict(value: number, { unit, goal }: Row): string {
  if (Number.isNaN(value)) return 'not measured'
  if (goal === undefined) return '–'
  return (unit === '/s' ? value >= goal : value <= goal) ? 'goal' : 'misses the goal'
}
