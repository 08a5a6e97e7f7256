import { uniqueId } from '@mosaik/core'
import type { NetworkInvariant } from '../world/network-sim.ts'

/** A node's entry lists exactly the streams that it produces. */
export const advertised: NetworkInvariant = {
  name: 'offers-are-advertised',
  rule: 'the entry of a node lists a stream from `produce` until its producer closes (PeerEntry.streams, Streams.produce)',
  watch: (sim, fail) => ({
    tick: () => {
      for (const proc of sim.running) {
        const offered = [...proc.producers].filter(({ closingAt }) => closingAt === undefined)
        const expected = new Set(offered.map(({ plan }) => uniqueId(sim.plan.streams[plan.stream] as string)))
        const { streams } = proc.network.discovery.me
        if (expected.symmetricDifference(streams).size > 0)
          fail(`${proc.name} advertises ${streams.size} streams, which do not match the ${expected.size} that it produces`)
      }
    },
  }),
}
