import { simWorld } from '@mosaik/node/testing'
import { collectGarbage } from './garbage.ts'
import { syncBytes } from './metrics.ts'
import { cpuSeconds, tell } from './role.ts'

/** Idle virtual time, summed over all nodes. The result is a mean per node, so a larger network needs to idle less. */
const IDLE_NODE_MS = 30_000_000

export interface Grown {
  /** Virtual ms from the simultaneous start of all nodes until each knows all others. */
  readonly fullMs: number
  /** Per node, until the catalogs are full: the bytes that catalog syncs sent, and the CPU time. */
  readonly bytes: number
  readonly cpuMs: number
  /** Size of all catalog entries together, in bytes. */
  readonly catalog: number
  /** Heap per node, in bytes. */
  readonly heap: number
  /** Share of a core that one idle node uses. */
  readonly idle: number
}

/** Simulates `nodes` nodes in this process. They start at once, each with the first node's address. */
export async function run({ nodes }: { nodes: number }): Promise<void> {
  const empty = heapNow()
  await using world = simWorld({ seed: 1 })
  const begun = cpuSeconds()
  const first = await world.node('bench')
  const all = [first]
  while (all.length < nodes) all.push(await world.node('bench', { discovery: { bootstrap: first.local.addresses } }))
  await world.run(Promise.all(all.map(({ discovery }) => discovery.catalog.until((catalog) => catalog.size === nodes - 1))))
  const fullMs = world.now
  const cpuMs = ((cpuSeconds() - begun) * 1_000) / nodes
  const bytes = all.reduce((sum, node) => sum + syncBytes(node), 0) / nodes
  const catalog = all.reduce((sum, { discovery }) => sum + discovery.exportMe().length, 0)
  await world.run('60s') // Let the work that follows a start finish.
  const heap = (heapNow() - empty) / nodes
  const rested = cpuSeconds()
  await world.run(IDLE_NODE_MS / nodes)
  const idle = (cpuSeconds() - rested) / (IDLE_NODE_MS / 1_000)
  tell({ type: 'grown', fullMs, bytes, catalog, cpuMs, heap, idle } satisfies Grown & { type: string })
}

function heapNow(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}
