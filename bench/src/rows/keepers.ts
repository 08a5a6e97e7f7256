import { type Child, type Launcher, startChild } from '../child.ts'
import type { StoreName } from '../roles/keeper.ts'
import type { Running } from './groups/contenders.ts'

const MEMBERS = 3
const START_MS = 30_000
const FORMATION_MS = 120_000

/** Starts three processes that keep one collection. Resolves when it has a leader. `callers` has the leader first. */
export async function startKeepers(row: string, store: StoreName, launch: Launcher = startChild): Promise<Running & { callers: Child[] }> {
  await using stack = new AsyncDisposableStack()
  const children: Child[] = []
  let bootstrap: readonly string[] = []
  while (children.length < MEMBERS) {
    const child = stack.adopt(launch(row, 'keeper', { bootstrap, store }), (each) => each.stop())
    const { addresses } = await child.next<{ addresses: readonly string[] }>('listening', START_MS)
    if (children.push(child) === 1) bootstrap = addresses
  }
  const ready = await Promise.all(children.map((child) => child.next<{ leads: boolean }>('ready', FORMATION_MS)))
  const leader = children[ready.findIndex(({ leads }) => leads)]
  if (leader === undefined) throw new Error(`the ${store} has no leader`)
  const [callers, running] = [[leader, ...children.filter((child) => child !== leader)], stack.move()]
  return { leader, callers, pids: children.map(({ pid }) => pid), [Symbol.asyncDispose]: () => running.disposeAsync() }
}
