import { loadavg } from 'node:os'
import { installedWith } from '../../installed.ts'
import { pause } from '../../pause.ts'
import { EtcdCluster, hasEtcd } from '../../peers/etcd.ts'
import { hasNats, JetStreamCluster } from '../../peers/jetstream.ts'
import { memoryOf, watchCpu } from '../../processes.ts'
import { fixed } from '../../stats.ts'
import { failed, progress } from '../../table.ts'
import type { Bench } from '../../table.ts'
import { ETCD, GROUPS, NATS, roomFor } from './contenders.ts'
import { goal } from './goals.ts'
import { startMembers } from './members.ts'

const SETTLE_MS = 5_000
const IDLE_MS = 10_000

export interface Idle {
  /** CPU usage of one process in % of a core, as the mean of the three. */
  readonly cpu: number
  /** Resident memory of one process, in MiB. */
  readonly rss: number
}

export const footprint: Bench = {
  title: 'Groups: what a node takes',
  async run() {
    const load = loadavg()[0] ?? NaN
    const all = new Map<string, Idle>()
    const contenders = {
      [GROUPS]: () => ourIdle(this.title),
      ...(hasEtcd && { [ETCD]: etcdIdle }),
      ...(hasNats && { [NATS]: natsIdle }),
    }
    for (const [name, measure] of Object.entries(contenders)) {
      try {
        const idle = await measure()
        all.set(name, idle)
        progress(`  ${name}: ${fixed(idle.cpu, 2)} % of a core, ${fixed(idle.rss, 0)} MiB`)
      } catch (error) {
        failed(error)
      }
    }
    const { ours, direct, all: packages, native, packed } = installedWith('@mosaik/node')
    const own = all.get(GROUPS)
    return {
      title: this.title,
      head: ['one of three members, idle', 'CPU, % of a core', 'RSS, MiB'],
      rows: [...all].map(([name, { cpu, rss }]) => [name, fixed(cpu, 2), fixed(rss, 0)]),
      goals: [
        goal('less', 'idle', own?.cpu ?? NaN, [2, 0.5], ' %'),
        goal('less', 'dependencies of our packages', direct, [undefined, 10]),
        goal('less', 'native packages', native, [undefined, undefined, 0]),
      ],
      note: `@mosaik/node brings ${ours} Mosaik packages (${fixed(packed / 1024, 0)} KiB packed) and ${packages} third-party packages, of which ${native} are native and ${direct} are direct dependencies. Idle for ${IDLE_MS / 1_000} s with default timing. Load before the start ${fixed(load, 2)}.`,
    }
  },
}

async function ourIdle(row: string): Promise<Idle> {
  await using members = await startMembers(row, () => ({ consensus: { minMembers: 3 } }))
  await members.roles()
  return await idleOf(members.pids)
}

async function etcdIdle(): Promise<Idle> {
  await using cluster = await EtcdCluster.start(roomFor('memory'))
  await cluster.roles()
  return await idleOf(cluster.pids)
}

async function natsIdle(): Promise<Idle> {
  await using cluster = await JetStreamCluster.start(roomFor('memory'), 'memory')
  await cluster.roles()
  return await idleOf(cluster.pids)
}

/** Measures the CPU and memory that the processes use while idle. */
export async function idleOf(pids: readonly number[]): Promise<Idle> {
  await pause(SETTLE_MS)
  const used = watchCpu(pids)
  await pause(IDLE_MS)
  const { cpu, seconds } = used()
  const rss = pids.reduce((sum, pid) => sum + memoryOf(pid), 0)
  return { cpu: ((cpu / seconds) * 100) / pids.length, rss: rss / pids.length / 2 ** 20 }
}
