import { pause } from '../../pause.ts'
import { memoryOf, watchCpu } from '../../processes.ts'

const SETTLE_MS = 5_000
const IDLE_MS = 10_000

export interface Idle {
  /** CPU usage of one process in % of a core, as the mean of the three. */
  readonly cpu: number
  /** Resident memory of one process, in MiB. */
  readonly rss: number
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
