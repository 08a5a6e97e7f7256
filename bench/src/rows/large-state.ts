import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Build } from '../builds.ts'
import { measureBuilt } from '../quick/quick.ts'
import type { Context, Section } from '../quick/section.ts'
import type { LargeStateOptions } from '../roles/large-state.ts'
import type { Bench } from '../table.ts'
import { alternate, type Figures } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

const WAIT_MS = 300_000
const MILLION = 1_000_000

interface Holder extends AsyncDisposable {
  readonly online: { readonly addresses: readonly string[]; readonly size: number; readonly cpu: number; readonly stall: number }
  measure(figure: string, entries?: number): Promise<number>
  /** Starts another process, by default on the same directory. */
  another(options?: Partial<LargeStateOptions>): Promise<Holder>
}

async function holder(build: Build, options: LargeStateOptions): Promise<Holder> {
  const child = build.launch('large state', 'large-state', { ...options })
  const online = await child.next<Holder['online']>('online', WAIT_MS)
  await child.next('ready')
  return {
    online,
    async measure(figure, entries) {
      child.tell({ type: 'measure', figure, entries })
      return (await child.next<{ value: number }>('measured', WAIT_MS)).value
    },
    another: (other) => holder(build, { ...options, ...other }),
    [Symbol.asyncDispose]: () => child.stop(),
  }
}

/** Fills a Map, measures the figures `repeated` several times, and then those of `last` for `runs` times. */
async function filled(
  context: Context,
  isLarge: boolean,
  repeated: readonly string[],
  runs: number,
  last: (holder: Holder) => Promise<Record<string, number>>,
): Promise<Figures> {
  await using room = await mkdtempDisposable(join(roomFor('disk'), 'bench-state-'))
  await using node = await holder(context.current, { isLarge, dataDir: room.path, bootstrap: [] })
  await node.measure('fill', isLarge ? MILLION / 10 : MILLION)
  const trials = Object.fromEntries(repeated.map((figure) => [figure, () => node.measure(figure)]))
  const figures = new Map(await alternate('large state', context.runs, trials))
  for (let run = 0; run < runs; run++)
    for (const [figure, value] of Object.entries(await last(node))) figures.set(figure, [...(figures.get(figure) ?? []), value])
  return figures
}

const largeValues: Section = {
  title: 'values of 1 kB',
  rows: [
    { name: 'heap for 100 MB', ours: 'heap', unit: 'MiB', goal: 20 },
    { name: '`get` of an object of 1 kB', ours: 'get', unit: 'µs' },
    {
      name: 'resident memory for 500 MB ÷ the values as JSON',
      ours: 'resident',
      peer: 'json',
      unit: 'MiB',
      goal: 1.4,
    },
  ],
  run: (context) =>
    filled(context, true, ['get'], 1, async ({ measure }) => {
      const heap = await measure('heap')
      await measure('fill', MILLION / 2)
      return { heap, resident: await measure('resident'), json: await measure('json') }
    }),
}

const smallValues: Section = {
  title: 'a million entries',
  rows: [
    { name: '`get` of an object of 100 B', ours: 'get', unit: 'µs' },
    { name: 'CPU time of a full garbage collection', ours: 'collection', unit: 'ms' },
    { name: 'CPU time of a restart', ours: 'restart', unit: 's' },
    { name: 'longest stall in a restart', ours: 'restartStall', unit: 'ms', goal: 50 },
    { name: 'longest stall in a catch-up', ours: 'joinStall', unit: 'ms', goal: 50 },
  ],
  run: (context) =>
    filled(context, false, ['get', 'collection'], context.runs, async (first) => {
      await first.measure('close')
      await using restarted = await first.another()
      await using joined = await first.another({ dataDir: false, bootstrap: restarted.online.addresses })
      if (joined.online.size !== MILLION) throw new Error(`the restarted Map has ${joined.online.size} entries`)
      return { restart: restarted.online.cpu, restartStall: restarted.online.stall, joinStall: joined.online.stall }
    }),
}

const removal: Section = {
  title: 'removal',
  rows: [
    { name: 'longest stall in `removeRange` of two million keys', ours: 'stall', unit: 'ms', goal: 50 },
    { name: 'elections during that removal', ours: 'elections', unit: '', goal: 0 },
  ],
  async run({ current }) {
    await using first = await holder(current, { isLarge: false, dataDir: false, bootstrap: [], isVoter: true })
    await using second = await first.another({ bootstrap: first.online.addresses })
    await using third = await first.another({ bootstrap: first.online.addresses })
    const ofAll = (figure: string, entries?: number): Promise<number[]> =>
      Promise.all([first, second, third].map(({ measure }) => measure(figure, entries)))
    const term = async (): Promise<number> => Math.max(...(await ofAll('term')))
    await ofAll('reach', 0)
    await first.measure('fill', 2 * MILLION)
    await ofAll('reach', 2 * MILLION)
    const before = await term()
    await ofAll('stall')
    await first.measure('remove')
    await ofAll('reach', 0)
    await delay(3_000) // a late election, and the snapshot that follows the removal
    return new Map([
      ['stall', [Math.max(...(await ofAll('stall')))]],
      ['elections', [(await term()) - before]],
    ])
  },
}

export const largeState: Bench = {
  title: 'Large state',
  isBuilt: true,
  run(settings, nats) {
    return measureBuilt(this.title, [largeValues, smallValues, removal], { ...settings, only: settings.rows }, nats)
  },
}
