import { TIME_FACTOR } from '../../../tools/test/time.ts'
import type { Child, ChildEvent } from '../src/demo/child.ts'
import { DemoCluster } from '../src/demo/cluster.ts'
import { number } from '../src/demo/summary.ts'
import { silentView } from '../src/demo/view.ts'

/** What one stage may take, ms. Matchers that start late on a busy machine vote after 10 s each. */
export const WITHIN: number = 120_000 * TIME_FACTOR

/** For processes of a test: they show nothing, and `show` is given what they have said whenever that changes. */
export function createStage(network: string, show?: (children: readonly Child[]) => void): DemoCluster {
  const silent = silentView(process.stderr)
  const view = show === undefined ? silent : { ...silent, show }
  return new DemoCluster({ view, network, within: performance.now() + WITHIN, signal: new AbortController().signal })
}

/** The state of all matchers, when it is the same with so many instructions. */
export async function sameState(cluster: DemoCluster, instructions: number): Promise<ChildEvent> {
  const states = (): readonly ChildEvent[] => cluster.matchers.map(({ lastEvent }) => lastEvent('state'))
  const areOne = (): boolean => new Set(states().map(({ digest }) => digest)).size === 1
  await cluster.until('the same state', () => areOne() && states().every((state) => number(state, 'instructions') === instructions))
  return states()[0] as ChildEvent
}
