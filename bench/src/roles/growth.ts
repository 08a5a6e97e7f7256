import { simWorld } from '@mosaik/node/testing'
import { collectGarbage } from './garbage.ts'
import { syncBytes } from './metrics.ts'
import { cpuSeconds, tell } from './role.ts'

/** All nodes together: what is measured of them is their mean. */
const IDLE_NODE_MS = 30_000_000

export interface Grown {
  /** From the start of all nodes at once until each knows all others, virtual ms. */
  readonly fullMs: number
  /** Until then, for each node: what catalog syncs have sent, and CPU time. */
  readonly bytes: number
  readonly cpuMs: number
  /** Bytes of all entries. */
  readonly catalog: number
  /** Heap for each node. */
  readonly heap: number
  /** Share of a core for each node when nothing happens. */
  readonly idle: number
}

/** A simulated network of so many nodes that start at once, each with the first one's address. All of them in this process. */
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
  await world.run('60s') // what a start leaves to do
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
