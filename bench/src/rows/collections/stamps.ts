import { startChild } from '../../child.ts'
import type { StampCosts, StampedKind } from '../../roles/stamps.ts'
import { fixed, median } from '../../stats.ts'
import { progress } from '../../table.ts'
import type { Bench } from '../../table.ts'
import { goal } from '../groups/goals.ts'

const ENTRIES = 1_000_000
const KINDS: readonly StampedKind[] = ['Map', 'Set', 'Vec', 'PriorityQueue']
const MEASURE_MS = 300_000
/** Few runs are enough, because CPU time varies little. */
const MAX_RUNS = 3

type Figure = (costs: StampCosts) => number

const moreBytes: Figure = ({ bytes }) => bytes[1] - bytes[0]
const insertRatio: Figure = ({ insert }) => insert[0] / insert[1]
const mergeSeconds: Figure = ({ merge }) => merge / 1_000

const COLUMNS: readonly (readonly [title: string, figure: Figure, digits: number])[] = [
  ['more bytes per entry', moreBytes, 1],
  ['insert, CPU ns', ({ insert }) => insert[1], 0],
  ['inserts/s ÷ release', insertRatio, 2],
  ['reads/s ÷ release', ({ read }) => read[0] / read[1], 2],
  ['merge, CPU s', mergeSeconds, 2],
  ['its steps, p99 ms', ({ step }) => step, 1],
  ['clear, CPU ms', ({ clear }) => clear, 0],
]

export const stampCosts: Bench = {
  title: 'Collections: stamps and merges',
  async run(settings) {
    const runs = Math.min(settings.runs, MAX_RUNS)
    const all = new Map(KINDS.map((kind) => [kind, [] as StampCosts[]]))
    for (let run = 1; run <= runs; run += 1) {
      for (const [kind, results] of all) {
        results.push(await measure(`${this.title}, ${kind}`, kind))
        progress(`  ${run}/${runs} ${kind}: ${cells(results.slice(-1)).join('  ')}`)
      }
    }
    const ofKinds = (figure: Figure): number[] => Array.from(all.values(), (results) => median(results.map(figure)))
    return {
      title: this.title,
      head: ['1 000 000 entries', ...COLUMNS.map(([title]) => title)],
      rows: Array.from(all, ([kind, results]) => [kind, ...cells(results)]),
      goals: [
        goal('less', 'more bytes per entry, worst kind', Math.max(...ofKinds(moreBytes)), [16]),
        goal('more', 'inserts/s ÷ release, worst kind', Math.min(...ofKinds(insertRatio)), [0.9]),
        { what: 'merge, worst kind', value: Math.max(...ofKinds(mergeSeconds)), unit: ' s', better: 'less', target: 2 },
      ],
      note: 'The current machine, with stamps, alternates in one process with that of release 0.2.0, which has none. An insert is decoded and applied; keys come in no order, from three sessions. The merge brings every entry into an empty machine. Coverage belongs to the group and is not included.',
    }
  },
}

function cells(results: readonly StampCosts[]): string[] {
  return COLUMNS.map(([, figure, digits]) => fixed(median(results.map(figure)), digits))
}

async function measure(row: string, kind: StampedKind): Promise<StampCosts> {
  const child = startChild(row, 'stamps', { kind, entries: ENTRIES })
  try {
    return await child.next<StampCosts>('measured', MEASURE_MS)
  } finally {
    await child.stop()
  }
}
