import type { Child, Launcher } from '../child.ts'
import { LISTEN } from '../listen.ts'
import { buildOriginal, Originals } from '../peers/original.ts'
import { now } from '../roles/role.ts'
import { figure, median, short } from '../stats.ts'
import { failed, progress } from '../table.ts'
import type { Bench, Settings } from '../table.ts'
import { startKeepers } from './keepers.ts'
import { streamFlow, withChildren } from './flows.ts'
import type { Flow, StreamFlow } from './flows.ts'
import type { Running } from './groups/contenders.ts'
import { idleOf } from './groups/footprint.ts'
import { closed, WARM_MS } from './groups/measure.ts'
import type { Case } from './groups/measure.ts'
import { startMembers } from './groups/members.ts'

const MEMBERS = 3
const FORMATION_MS = 60_000
const OURS = 'this one'

/** One implementation's figures in one run, by row name. */
type Figures = ReadonlyMap<string, number>

interface Row {
  readonly name: string
  readonly unit: '/s' | 'ms' | '%' | 'MiB'
}

const stream = (name: string, flow: Omit<StreamFlow, 'listen'>): Row & { readonly flow: Omit<StreamFlow, 'listen'> } => ({
  name,
  unit: flow.perSecond === undefined ? '/s' : 'ms',
  flow,
})
const STREAMS = [
  stream('stream 1 → 1, bytes', { items: 'bytes', consumers: 1 }),
  stream('stream 1 → 1, objects', { items: 'objects', consumers: 1 }),
  stream('stream 1 → 8, bytes', { items: 'bytes', consumers: 8 }),
  stream('stream, p50 at 1 000 items a second', { items: 'bytes', consumers: 1, perSecond: 1_000 }),
]
const FIRST: Row = { name: 'start of a producer to its first datum', unit: 'ms' }

const call = (name: string, concurrency: number, what: Case['what'] = 'write'): Case & Row => ({
  ...{ name: `${name}, ${concurrency} at once`, unit: '/s', what },
  ...{ at: 'leader', concurrency },
})
const WRITES = [call('group write', 1), call('group write', 64), call('group write', 1_024), call('strong read', 64, 'read')]
const INSERTS = [call('insert into a Map', 1), call('insert into a Map', 64), call('insert into a Map', 1_024)]
const IDLE: Row = { name: 'an idle member, % of a core', unit: '%' }
const MEMORY: Row = { name: 'an idle member, memory', unit: 'MiB' }
const ROWS: readonly Row[] = [...STREAMS, FIRST, ...WRITES, ...INSERTS, IDLE, MEMORY]

export const original: Bench = {
  title: 'Beside the original, in Rust',
  async run(settings) {
    buildOriginal()
    await using theirs = await Originals.start()
    const sides: Readonly<Record<string, Side>> = { [OURS]: ourSide(), ...(theirs !== undefined && { original: theirSide(theirs) }) }
    const runs: Readonly<Record<string, Figures>>[] = []
    for (let run = 1; run <= settings.runs; run += 1) {
      const names = run % 2 === 1 ? Object.keys(sides) : Object.keys(sides).toReversed()
      const figures: Record<string, Figures> = {}
      for (const name of names) figures[name] = await measured(`${run}/${settings.runs} ${name}`, sides[name] as Side, settings)
      runs.push(figures)
    }
    const of = (side: string, { name }: Row): readonly number[] => runs.flatMap((run) => run[side]?.get(name) ?? [])
    return {
      title: this.title,
      head: ['256 B, as shipped', OURS, 'original', 'times as good'],
      rows: ROWS.map((row) => [
        row.name,
        ...[OURS, 'original'].map((side) => shown(median(of(side, row)), row)),
        figure(advantage(row, of)),
      ]),
      note: `Each run starts new processes from the sources. Calls are measured for ${settings.ms / 2_000} s.`,
    }
  },
}

/**
 * Returns how many times better this implementation is than the original. For times, CPU and memory, less is better.
 */
function advantage(row: Row, of: (side: string, row: Row) => readonly number[]): number {
  const ratio = median(of(OURS, row)) / median(of('original', row))
  return row.unit === '/s' ? ratio : 1 / ratio
}

const shown = (value: number, { unit }: Row): string =>
  Number.isNaN(value) ? '–' : `${unit === '/s' ? short(value) : figure(value)}${unit === '%' ? '' : unit === '/s' ? '/s' : ` ${unit}`}`

interface Side {
  readonly begin?: Launcher
  group(row: string): Promise<Running>
  map(row: string): Promise<Running>
}

const ourSide = (): Side => ({
  async group(row) {
    const members = await startMembers(row, () => ({ consensus: { minMembers: MEMBERS } }))
    return { ...(await members.roles()), pids: members.pids, [Symbol.asyncDispose]: () => members[Symbol.asyncDispose]() }
  },
  map: (row) => startKeepers(row, 'Map'),
})

const theirSide = (originals: Originals): Side => ({
  begin: originals.begin,
  group: (row) => startOriginals(originals, row, 'group'),
  map: (row) => startOriginals(originals, row, 'map'),
})

export async function startOriginals({ begin }: Originals, row: string, role: 'group' | 'map'): Promise<Running> {
  const children: Child[] = []
  const stop = async (): Promise<void> => void (await Promise.all(children.map((child) => child.stop())))
  try {
    const bootstrap: unknown[] = []
    for (let n = 0; n < MEMBERS; n += 1) {
      const child = begin(row, role, { bootstrap })
      children.push(child)
      bootstrap.push((await child.next<{ address: unknown }>('listening')).address)
    }
    const ready = await Promise.all(children.map((child) => child.next<{ leads: boolean }>('ready', FORMATION_MS)))
    const leader = children[ready.findIndex(({ leads }) => leads)] ?? (children[0] as Child)
    return { leader, pids: children.map(({ pid }) => pid), [Symbol.asyncDispose]: stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Measures all rows for one implementation. A row that fails is reported, and has no figure. */
async function measured(title: string, side: Side, settings: Settings): Promise<Figures> {
  const figures = new Map<string, number>()
  const take = async (row: string, measure: () => Promise<void>): Promise<void> => {
    try {
      await measure()
      progress(`  ${title}, ${row}: ${figure(figures.get(row) ?? NaN)}`)
    } catch (error) {
      failed(error)
    }
  }
  for (const { name, flow } of STREAMS)
    await take(name, async () => {
      const result: Flow = await streamFlow(name, { ...flow, listen: LISTEN }, settings.ms, side.begin)
      figures.set(name, flow.perSecond === undefined ? result.rate : result.p50)
    })
  await take(FIRST.name, async () => void figures.set(FIRST.name, await firstDatum(side.begin)))
  for (const [start, cases] of [
    [side.group, WRITES],
    [side.map, INSERTS],
  ] as const)
    await take(cases[0]?.name ?? '', async () => {
      await using running = await start(title)
      if (cases === WRITES) {
        const { cpu, rss } = await idleOf(running.pids)
        figures.set(IDLE.name, cpu).set(MEMORY.name, rss)
      }
      await closed(running, WRITES[1] as Case, WARM_MS)
      for (const each of cases) figures.set(each.name, (await closed(running, each, settings.ms / 2)).rate)
    })
  return figures
}

/** Returns the ms from the start of a producer's process until a waiting consumer receives its first item. */
const firstDatum = (begin: Launcher | undefined): Promise<number> =>
  withChildren(
    FIRST.name,
    async (start) => {
      const consumer = start('consumer', { listen: LISTEN, bootstrap: [], items: 'bytes', timed: false })
      const { address } = await consumer.next<{ address: unknown }>('ready')
      const begun = now()
      start('producer', { listen: LISTEN, bootstrap: [address], items: 'bytes', consumers: 1 })
      return (await consumer.next<{ at: number }>('first')).at - begun
    },
    begin,
  )
