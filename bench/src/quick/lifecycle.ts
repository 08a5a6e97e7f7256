import { join } from 'node:path'
import { launcher, type Launcher } from '../child.ts'
import { canMakeMachines, Machines } from '../machines.ts'
import { pause } from '../pause.ts'
import { hasEtcd } from '../peers/etcd.ts'
import { memoryOf } from '../processes.ts'
import { alternate } from '../rows/alternate.ts'
import type { Figures, Trials } from '../rows/alternate.ts'
import { withChildren } from '../rows/flows.ts'
import { beginning, death, DEFAULT, etcdBeginning, etcdDeath, etcdMachineLoss, machineLoss } from '../rows/groups/lives.ts'
import { MACHINES, startAtOnce } from '../rows/growth.ts'
import { progress } from '../table.ts'
import { select } from './section.ts'
import type { Section } from './section.ts'

type Trial = Trials[string]

const IDLE_MS = 4_000
const MANY_NODES_MS = 150_000

export const nodeStart: Section = {
  title: 'one node',
  rows: [
    { name: 'start until it listens ÷ a bare Node', ours: 'idle', peer: 'bare', unit: 'ms', goal: 3.5 },
    { name: 'the same with `NODE_COMPILE_CACHE` ÷ a bare Node', ours: 'cached', peer: 'bare', unit: 'ms', goal: 3.5 },
    { name: 'idle memory ÷ a bare Node', ours: 'idle RSS', peer: 'bare RSS', unit: 'MiB', goal: 1.6 },
  ],
  async run(context) {
    const { entry, launch } = context.current
    const cached = launcher(entry, ['env', `NODE_COMPILE_CACHE=${join(entry, '../compiled')}`])
    await startTime(this.title, cached, 'idle') // fills the cache
    const memory = await idleMemory(this.title, launch, context.runs) // first, because it also fills the file cache
    const trials = select<Trial>(context, {
      cached: (row) => startTime(row, cached, 'idle'),
      idle: (row) => startTime(row, launch, 'idle'),
      bare: (row) => startTime(row, launch, 'bare'),
    })
    return new Map([...memory, ...(await alternate(this.title, 5 * context.runs, trials))])
  },
}

async function startTime(row: string, launch: Launcher, role: string): Promise<number> {
  const begun = performance.now()
  const child = launch(row, role)
  try {
    await child.next('ready')
    return performance.now() - begun
  } finally {
    await child.stop()
  }
}

function idleMemory(row: string, launch: Launcher, runs: number): Promise<Figures> {
  return withChildren(
    row,
    async (start) => {
      const pids = { idle: [] as number[], bare: [] as number[] }
      for (let run = 0; run < runs; run += 1) {
        for (const [role, all] of Object.entries(pids)) {
          const child = start(role, {})
          await child.next('ready')
          all.push(child.pid)
        }
      }
      await pause(IDLE_MS)
      return new Map(Object.entries(pids).map(([role, all]) => [`${role} RSS`, all.map((pid) => memoryOf(pid) / 2 ** 20)]))
    },
    launch,
  )
}

export const firstWrite: Section = {
  title: 'first write',
  rows: [{ name: 'three processes from nothing to the first write ÷ etcd', ours: 'Mosaik', peer: 'etcd', unit: 'ms', goal: 1.2 }],
  run(context) {
    const trials = select<Trial>(context, {
      Mosaik: (row) => beginning(row, DEFAULT, context.current.launch),
      etcd: hasEtcd && (() => etcdBeginning()),
    })
    return alternate(this.title, 4 * context.runs - 1, trials) // etcd's time depends on a random election timeout
  },
}

export const failover: Section = {
  title: 'failover',
  rows: [
    { name: "failover, the leader's process is killed ÷ etcd", ours: 'killed', peer: 'etcd, killed', unit: 'ms' },
    { name: "failover, the leader's machine vanishes ÷ etcd", ours: 'vanished', peer: 'etcd, vanished', unit: 'ms' },
  ],
  async run(context) {
    const { launch, entry } = context.current
    const kills = select<Trial>(context, {
      killed: (row) => death(row, DEFAULT, launch),
      'etcd, killed': hasEtcd && ((row) => etcdDeath(row)),
    })
    const losses = select<Trial>(context, {
      vanished: canMakeMachines && ((row) => machineLoss(row, DEFAULT, entry)),
      'etcd, vanished': canMakeMachines && hasEtcd && ((row) => etcdMachineLoss(row)),
    })
    return await alternate(this.title, context.runs, { ...kills, ...losses })
  },
}

export const manyNodes: Section = {
  title: '200 nodes',
  rows: [
    { name: '200 nodes started at once, until all know all', ours: 'full', unit: 's', goal: 60 },
    { name: '200 nodes started at once, repeated handshakes', ours: 'repeated', unit: '', goal: 0 },
  ],
  async run({ current }) {
    if (!canMakeMachines) return new Map()
    using machines = new Machines(MACHINES)
    const { fullMs, repeated, crossed } = await startAtOnce(this.title, machines, current.entry, MANY_NODES_MS)
    progress(`  ${crossed} dials crossed a simultaneous dial by the peer`)
    return new Map(Object.entries({ full: [fullMs / 1_000], repeated: [repeated] }))
  },
}
