import { hasEtcd } from '../peers/etcd.ts'
import { Originals } from '../peers/original.ts'
import { untilIdle } from '../processes.ts'
import { alternate } from '../rows/alternate.ts'
import { startKeepers } from '../rows/keepers.ts'
import { startEtcd, startGroup } from '../rows/groups/contenders.ts'
import type { Processes, Storage } from '../rows/groups/contenders.ts'
import { closed, WARM_MS } from '../rows/groups/measure.ts'
import type { Case } from '../rows/groups/measure.ts'
import { startOriginals } from '../rows/original.ts'
import { failed } from '../table.ts'
import type { Context, Row, Section } from './section.ts'

export const OURS = 'Mosaik'
const ETCD = 'etcd'
export const ORIGINAL = 'the original'
/** A load runs this share of a measurement longer, unmeasured: a cluster is slower at first after a pause. */
const LEAD_IN = 0.4
const MAX_LEAD_IN_MS = 320
/** Warms a cluster of ours. At 1 024 calls in flight there are too few rounds of Raft for V8 to optimize their code in that time. */
const WARM_LOAD = calls('write', 64)
const WARM_EACH_MS = 500

/** Runs a load on a cluster for `leadInMs` and then for `ms`. Returns the calls per second of the second part. */
type Rate = (load: Case, ms: number, leadInMs: number) => Promise<number>
/** Starts a cluster that lives as long as `stack`. Returns undefined if it is not installed. */
export type Cluster = (row: string, context: Context, stack: AsyncDisposableStack) => Promise<Rate | undefined>

export interface Comparison extends Pick<Row, 'name' | 'goal'> {
  readonly load: Case
  /** The cluster on the other side. */
  readonly peer: string
}

export function calls(what: Case['what'], concurrency: number): Case {
  return { name: `${what} ${concurrency}`, what, at: 'leader', concurrency }
}

export function beside(peer: string, label: string, load: Case, levels: Pick<Row, 'goal'> = {}): Comparison {
  return { name: `${label}, ${load.concurrency} in flight ÷ ${peer}`, load, peer, ...levels }
}

export function rateOf(running: Processes): Rate {
  return async (load, ms, leadInMs) => (await closed(running, load, ms, leadInMs)).rate
}

const groups = (storage: Storage): Record<string, Cluster> => ({
  [OURS]: async (row, { current }, stack) => rateOf(stack.use(await startGroup(row, storage, current.launch))),
})

const ourMap: Cluster = async (row, { current }, stack) => {
  const running = stack.use(await startKeepers(row, 'Map', current.launch))
  return async (load, ms, leadInMs) => {
    const rate = await rateOf(running)(load, ms, leadInMs)
    await untilIdle(running.pids) // An unfinished snapshot would otherwise slow the other side's turn.
    return rate
  }
}

function etcd(storage: Storage): Cluster {
  return async (row, _, stack) => (hasEtcd ? rateOf(stack.use(await startEtcd(row, storage))) : undefined)
}

function original(role: 'group' | 'map'): Cluster {
  return async (row, _, stack) => {
    const originals = stack.use(await Originals.start())
    return originals && rateOf(stack.use(await startOriginals(originals, row, role)))
  }
}

/** Starts and warms each cluster once. The clusters then stay up, and their loads take turns. */
export function section(title: string, clusters: Readonly<Record<string, Cluster>>, comparisons: readonly Comparison[]): Section {
  const loads = new Map<string, { readonly cluster: string; readonly load: Case }>()
  const trial = (cluster: string, load: Case): string => {
    loads.set(`${cluster}, ${load.name}`, { cluster, load })
    return `${cluster}, ${load.name}`
  }
  return {
    title,
    rows: comparisons.map(({ load, peer, ...row }) => ({
      ...row,
      unit: '/s',
      ours: trial(OURS, load),
      peer: trial(peer, load),
    })),
    async run(context) {
      await using stack = new AsyncDisposableStack()
      // Equal kinds of load run next to each other, so that the sides of a ratio are close in time.
      const wanted = [...Map.groupBy(loads, ([, { load }]) => `${load.what} ${load.concurrency}`).values()]
        .flat()
        .filter(([name]) => context.wanted.includes(name))
      const rates = new Map<string, Rate>()
      for (const [cluster, its] of Map.groupBy(wanted, ([, each]) => each.cluster)) {
        try {
          const rate = await clusters[cluster]?.(`${title}, ${cluster}`, context, stack)
          if (rate === undefined) continue
          if (cluster === OURS) await rate(WARM_LOAD, WARM_MS, 0)
          for (const [, { load }] of its) await rate(load, WARM_EACH_MS, 0)
          rates.set(cluster, rate)
        } catch (error) {
          failed(error)
        }
      }
      const trials: Record<string, () => Promise<number>> = {}
      for (const [name, { cluster, load }] of wanted) {
        const rate = rates.get(cluster)
        if (rate !== undefined) trials[name] = () => rate(load, context.ms, Math.min(MAX_LEAD_IN_MS, Math.round(context.ms * LEAD_IN)))
      }
      return await alternate(title, context.runs, trials)
    },
  }
}

export const inMemory: Section = section(
  'groups in memory',
  { ...groups('memory'), [ETCD]: etcd('memory'), [ORIGINAL]: original('group') },
  [
    beside(ETCD, 'group writes', calls('write', 1_024), { goal: 30 }),
    beside(ORIGINAL, 'group writes', calls('write', 1_024), { goal: 3 }),
    beside(ETCD, 'group writes', calls('write', 64), { goal: 14 }),
    beside(ORIGINAL, 'group writes', calls('write', 64), { goal: 3 }),
    beside(ORIGINAL, 'group writes', calls('write', 1), { goal: 1.2 }),
    beside(ETCD, 'strong reads', calls('read', 64), { goal: 40 }),
  ],
)

export const onDisk: Section = section('groups on disk', { ...groups('disk'), [ETCD]: etcd('disk') }, [
  beside(ETCD, 'durable writes', calls('write', 1_024), { goal: 20 }),
  beside(ETCD, 'durable writes', calls('write', 64), { goal: 8 }),
])

export const mapInserts: Section = section('Map inserts', { [OURS]: ourMap, [ETCD]: etcd('memory'), [ORIGINAL]: original('map') }, [
  beside(ETCD, 'Map inserts', calls('write', 1_024), { goal: 15 }),
  beside(ORIGINAL, 'Map inserts', calls('write', 1_024), { goal: 3 }),
  beside(ORIGINAL, 'Map inserts', calls('write', 64), { goal: 3 }),
])
