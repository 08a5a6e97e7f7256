import { SOURCE_ROLES, startChild } from '../child.ts'
import type { Child } from '../child.ts'
import { canMakeMachines, Machines } from '../machines.ts'
import { pause } from '../pause.ts'
import type { Handshakes, Machine, Used } from '../roles/machine.ts'
import type { Grown } from '../roles/growth.ts'
import { fixed } from '../stats.ts'
import { failed, progress } from '../table.ts'
import type { Bench } from '../table.ts'

/** Sizes of the simulated networks. Each runs in a process of its own. */
const SIZES = [100, 200, 400, 1000]
const SIMULATED_MS = 1_200_000
/** The real network has `MACHINES` machines, each with `NODES_EACH` nodes in one process. */
export const MACHINES = 20
const NODES_EACH = 10
const REAL_MS = 600_000
/** Pause before the idle measurement. After a start, nodes keep opening and closing connections for a while. */
const SETTLE_MS = 60_000
const IDLE_MS = 150_000

export const growth: Bench = {
  title: 'Growth',
  async run() {
    const rows: string[][] = []
    const add = async (name: string, measure: () => Promise<Grown>): Promise<void> => {
      try {
        const { fullMs, bytes, catalog, cpuMs, heap, idle } = await measure()
        const syncs = [fixed(bytes / 1024, 1), fixed(bytes / catalog, 2)]
        rows.push([name, fixed(fullMs, 0), ...syncs, fixed(cpuMs, 0), fixed(heap / 2 ** 20, 2), fixed(idle * 100, 4)])
        progress(`  ${rows.at(-1)?.join('  ')}`)
      } catch (error) {
        failed(error)
      }
    }
    for (const nodes of SIZES) await add(`${nodes}, simulated`, () => simulated(nodes))
    if (canMakeMachines) await add(`${MACHINES * NODES_EACH}, in ${MACHINES} network namespaces`, real)
    else progress('  network namespaces need root on Linux: that row is left out')
    return {
      title: this.title,
      head: [
        'nodes, started at once',
        'full catalogs, ms',
        'KiB of syncs',
        '÷ size of a catalog',
        'CPU until then, ms',
        'memory, MiB',
        'idle, % of a core',
      ],
      rows,
      note: 'Each column but the first two is for one node. Simulated rows count virtual time, the JavaScript heap, and no transport; nodes of one process check a signature once for all.',
    }
  },
}

async function simulated(nodes: number): Promise<Grown> {
  const child = startChild(`Growth, ${nodes}`, 'growth', { nodes })
  try {
    return await child.next<Grown>('grown', SIMULATED_MS)
  } finally {
    await child.stop()
  }
}

interface Started extends Handshakes {
  readonly children: readonly Child[]
  readonly fullMs: number
  /** Each machine's usage at the time when its catalogs were full. */
  readonly full: readonly Used[]
}

/** Starts ten nodes on the first machine, and then the nodes of all others at once. Resolves when every node knows every other. */
export async function startAtOnce(row: string, machines: Machines, entry: string, timeoutMs: number): Promise<Started> {
  const total = MACHINES * NODES_EACH
  const start = (n: number, bootstrap: readonly string[]): Child =>
    machines.launcher(n, entry)(row, 'machine', { nodes: NODES_EACH, total, ip: machines.address(n), bootstrap } satisfies Machine)
  const first = start(1, [])
  const { addresses } = await first.next<{ addresses: readonly string[] }>('listening')
  const begun = performance.now()
  const children = [first, ...Array.from({ length: MACHINES - 1 }, (_, n) => start(n + 2, addresses))]
  const full = await Promise.all(children.map((child) => child.next<Used>('full', timeoutMs)))
  const fullMs = performance.now() - begun
  for (const child of children) child.tell({ type: 'count' })
  const counts = await Promise.all(children.map((child) => child.next<Handshakes>('counted')))
  const sum = (what: keyof Handshakes): number => counts.reduce((all, count) => all + count[what], 0)
  return { children, fullMs, full, repeated: sum('repeated'), crossed: sum('crossed') }
}

async function real(): Promise<Grown> {
  using machines = new Machines(MACHINES)
  const total = MACHINES * NODES_EACH
  const { children, fullMs, full } = await startAtOnce('Growth', machines, SOURCE_ROLES, REAL_MS)
  await pause(SETTLE_MS)
  for (const child of children) child.tell({ type: 'idle', ms: IDLE_MS })
  const idled = await Promise.all(children.map((child) => child.next<Used>('idled', 2 * IDLE_MS)))
  const each = (all: readonly Used[], what: keyof Used): number => all.reduce((sum, used) => sum + used[what], 0) / total
  return {
    fullMs,
    bytes: each(full, 'bytes'),
    catalog: each(full, 'entries') * total,
    cpuMs: each(full, 'cpu') * 1_000,
    heap: each(idled, 'rss'),
    idle: each(idled, 'cpu'),
  }
}
