import type { PeerId } from '@mosaik/core'
import type { NetworkInvariant } from '../world/network-sim.ts'

/** After a successful `syncWith`, the caller has every entry that the other node had. */
export const syncing: NetworkInvariant = {
  name: 'syncs-bring-everything',
  rule: 'after `syncWith` a node has every entry that the other node had at the call, or a newer version (Discovery.syncWith)',
  watch: (sim, fail) => {
    /**
     * Peers that have left at some point. A node need not have their catalog entries, because it may have stored their
     * notice of departure instead.
     */
    const left = new Set<PeerId>()
    return {
      onLeaving: ({ peerId }) => void left.add(peerId),
      onSynced: (proc, other, known) => {
        if (other.network.id !== proc.network.id) return fail(`${proc.name} compared catalogs with ${other.name} of another network`)
        const { purgeAfter, maxTimeDrift } = sim.plan.discovery
        const { catalog } = proc.network.discovery
        const now = proc.clock.now()
        for (const entry of known) {
          const isAdmissible = entry.updatedAt <= now + maxTimeDrift && entry.updatedAt >= now - purgeAfter
          // Skip the entries that the sync need not have delivered: unsigned ones, those dated too early or too late,
          // this node's own, and those of peers that have stopped meanwhile.
          if (!entry.signed || !isAdmissible || entry.peerId === proc.peerId || sim.machineOf(entry.peerId)?.proc?.isOpen !== true) continue
          const mine = catalog.value.get(entry.peerId)
          if (mine === undefined ? left.has(entry.peerId) : mine.updatedAt >= entry.updatedAt) continue
          fail(
            `${proc.name} has compared catalogs with ${other.name} but has ${mine === undefined ? 'no version' : `version ${mine.updatedAt}`} of the entry of ${sim.nameOf(entry.peerId)}, while ${other.name} had version ${entry.updatedAt}`,
          )
        }
      },
    }
  },
}
