import type { PeerId } from '@mosaik/core'
import type { NodeProcess } from '../world/records.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

export const dates: NetworkInvariant = {
  name: 'dates-are-checked',
  rule: 'no entry is admitted that is dated more than maxTimeDrift ahead of the local clock or purgeAfter behind it (DiscoveryOptions)',
  watch: (sim, fail) => {
    /**
     * For each process, the date (`updatedAt`) of the last catalog entry that it accepted from each peer.
     *
     * It is used to skip events whose entry has the same date as before. Such an event brings no new entry, but only
     * marks the peer as unreachable.
     */
    const taken = new WeakMap<NodeProcess, Map<PeerId, number>>()
    return {
      onEvent: (proc, event) => {
        if ((event.type !== 'discovered' && event.type !== 'updated') || !event.entry.signed) return
        const { peerId, updatedAt } = event.entry
        const known = taken.getOrInsertComputed(proc, () => new Map<PeerId, number>())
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
