import { buildCurrent } from '../builds.ts'
import { canMakeMachines } from '../machines.ts'
import type { NatsServer } from '../nats-server.ts'
import type { Figures } from '../rows/alternate.ts'
import { sayWhoIsMissing } from '../rows/groups/contenders.ts'
import { figure, median } from '../stats.ts'
import { failed, progress } from '../table.ts'
import type { Settings, Table } from '../table.ts'
import { inMemory, mapInserts, onDisk } from './calls.ts'
import { failover, firstWrite, manyNodes, nodeStart } from './lifecycle.ts'
import { briefly, finely } from './section.ts'
import type { Row, Section } from './section.ts'
import { fanOut, oneToOne } from './streams.ts'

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
