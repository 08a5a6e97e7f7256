import { median, short } from '../stats.ts'
import { failed, progress } from '../table.ts'
import type { Flow } from './flows.ts'

/** One contender's results, by run. Results of different contenders with the same index were measured back to back. */
export type Runs = readonly Flow[]
export type Contenders = Readonly<Record<string, (row: string) => Promise<Flow>>>

/**
 * Runs the contenders in turn, `runs` times and every other time in reverse, so that a noisy minute affects all of them
 * and the order favours none. A contender that fails is reported, and has no results.
 */
export async function interleaved(title: string, contenders: Contenders, runs: number): Promise<ReadonlyMap<string, Runs>> {
  const results = new Map<string, Flow[]>(Object.keys(contenders).map((name) => [name, []]))
  const order = Object.entries(contenders)
  for (let run = 1; run <= runs; run += 1) {
    for (const [name, measure] of run % 2 === 1 ? order : order.toReversed()) {
      try {
        const flow = await measure(`${title}, ${name}`)
        const latency = Number.isNaN(flow.p50) ? '' : `  p50 ${flow.p50.toFixed(3)} ms  p99 ${flow.p99.toFixed(3)} ms`
        const [sender, receiver] = [part(flow.senderCpu, flow.senderThreadCpu), part(flow.receiverCpu, flow.receiverThreadCpu)]
        const cpu = `  CPU µs/item ${sender} + ${receiver}`
        progress(`  ${name} ${run}/${runs}: ${short(flow.rate)}/s${cpu}${latency}`)
        results.get(name)?.push(flow)
      } catch (error) {
        failed(error)
        results.delete(name)
        order.splice(
          order.findIndex(([other]) => other === name),
          1,
        )
      }
    }
  }
  return results
}

const part = (all: number, thread: number): string => `${all.toFixed(2)} (JS ${thread.toFixed(2)})`

/** Returns the median of a figure over all runs, or NaN for a contender without results. */
export const mid = (runs: Runs | undefined, of: (flow: Flow) => number): number => (runs === undefined ? NaN : median(runs.map(of)))

/** Returns the median of the ratios between results with the same index. */
export function ratio(runs: Runs | undefined, peers: Runs | undefined, of: (flow: Flow) => number): number {
  if (runs === undefined || peers === undefined) return NaN
  return median(runs.flatMap((flow, at) => (peers[at] === undefined ? [] : [of(flow) / of(peers[at])])))
}
