import type { NodeProcess } from '../world/records.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

/** No promise of the library hangs. */
export const settled: NetworkInvariant = {
  name: 'everything-settles',
  rule: 'every send settles, at the latest when its producer closes, and every close keeps its bound (Producer.send, Network.close)',
  watch: (sim, fail) => {
    const check = (proc: NodeProcess): void => {
      for (const { what, since, within } of proc.awaited.values()) {
        if (sim.now - Math.max(since, proc.runsSince) > within)
          fail(`${what} on ${proc.name} has been pending since ${Math.round(since)} ms, but must settle within ${within} ms`)
      }
    }
    return {
      tick: () => {
        for (const { proc } of sim.machines) {
          if (proc?.state === 'running' || proc?.state === 'leaving') check(proc)
        }
      },
      end: () => {
        for (const { proc } of sim.machines) {
          const [first] = proc?.state === 'left' ? proc.awaited.values() : []
          if (first !== undefined) fail(`${first.what} on ${proc?.machine.plan.label} never settled`)
        }
      },
    }
  },
}
