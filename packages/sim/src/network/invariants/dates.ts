import type { PeerId } from '@mosaik/core'
import type { NodeProcess } from '../world/records.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

export const dates: NetworkInvariant = {
  name: 'dates-are-checked',
  rule: 'no entry is admitted that is dated more than maxTimeDrift ahead of the local clock or purgeAfter behind it (DiscoveryOptions)',
  watch: (sim, fail) => {
    /**
     * The `updatedAt` of each entry that a process has admitted. It is used to skip events that only mark a peer as
     * unreachable, because they bring no new entry.
     */
    const taken = new WeakMap<NodeProcess, Map<PeerId, number>>()
    return {
      onEvent: (proc, event) => {
        if ((event.type !== 'discovered' && event.type !== 'updated') || !event.entry.signed) return
        const { peerId, updatedAt } = event.entry
        const known = taken.get(proc) ?? new Map<PeerId, number>()
        taken.set(proc, known)
        if (known.get(peerId) === updatedAt) return
        known.set(peerId, updatedAt)
        const { purgeAfter, maxTimeDrift } = sim.plan.discovery
        const ahead = updatedAt - proc.clock.now()
        if (ahead <= maxTimeDrift && ahead >= -purgeAfter) return
        fail(
          `${proc.name} accepted an entry of ${sim.nameOf(peerId)} dated ${ahead} ms ahead (maxTimeDrift ${maxTimeDrift}, purgeAfter ${purgeAfter})`,
        )
      },
    }
  },
}
