import type { Child } from '../child.ts'
import type { Machines } from '../machines.ts'
import type { Handshakes, Machine, Used } from '../roles/machine.ts'

/** The real network has `MACHINES` machines, each with `NODES_EACH` nodes in one process. */
export const MACHINES = 20
const NODES_EACH = 10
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
