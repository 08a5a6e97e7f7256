import { TIME_FACTOR } from '../../../tools/test/time.ts'
import type { Child, ChildEvent } from '../src/demo/child.ts'
import { DemoCluster } from '../src/demo/cluster.ts'
import { number } from '../src/demo/summary.ts'
import { silentView } from '../src/demo/view.ts'

/** Timeout for one cluster, ms. On a busy machine, each matcher that starts late can take 10 s to become a voter. */
export const WITHIN: number = 120_000 * TIME_FACTOR

/** Creates a cluster that prints nothing. `show` receives its processes after each of their events. */
export function createCluster(network: string, show?: (children: readonly Child[]) => void): DemoCluster {
  const silent = silentView(process.stderr)
  const view = show === undefined ? silent : { ...silent, show }
  return new DemoCluster({ view, network, signal: new AbortController().signal })
}

/** Waits until all matchers have the same state with this number of instructions, and returns that state. */
export async function sameState(cluster: DemoCluster, instructions: number): Promise<ChildEvent> {
  const states = (): readonly ChildEvent[] => cluster.matchers.map(({ lastEvent }) => lastEvent('state'))
  const areOne = (): boolean => new Set(states().map(({ digest }) => digest)).size === 1
  await cluster.until('the same state', () => areOne() && states().every((state) => number(state, 'instructions') === instructions))
  return states()[0] as ChildEvent
}
