import type { Closed, Load } from '../../roles/load.ts'
import { watchCpu } from '../../processes.ts'
import { progress } from '../../table.ts'
import type { Processes } from './contenders.ts'

export interface Case {
  readonly name: string
  readonly what: Load['what']
  readonly at: 'leader' | 'follower'
  readonly concurrency: number
}

export interface Sample extends Closed {
  /** CPU microseconds per call, of servers and callers together. */
  readonly cpu: number
  readonly foreign: number
}

/** Warm-up time, after which V8 has optimized the hot paths. The other systems get the same time. */
export const WARM_MS = 3_000
/** How long each case runs before it is measured. */
const LEAD_IN_MS = 700
export async function closed(
  running: Processes,
  { what, at, concurrency }: Case,
  ms: number,
  leadInMs: number = LEAD_IN_MS,
): Promise<Sample> {
  const caller = at === 'leader' ? running.leader : running.follower
  if (caller === undefined) throw new Error('this contender has no caller at a follower')
  const load = (length: number): Promise<Closed> => {
    caller.tell({ type: 'load', what, concurrency, ms: length })
    return caller.next<Closed>('loaded', length + 30_000)
  }
  await load(leadInMs)
  const used = watchCpu(running.pids)
  const result = await load(ms)
  const { seconds, cpu, foreign } = used()
  if (at === 'leader' && result.leads === false) progress('  the leader has changed: the next figure is that of a follower')
  return { ...result, cpu: (cpu / (result.rate * seconds)) * 1e6, foreign }
}
