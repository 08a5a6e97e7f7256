import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { NodeProcess } from '../world/records.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

export const versions: NetworkInvariant = {
  name: 'versions-go-forward',
  rule: 'of two entries of a peer the later `updatedAt` wins, even across restarts, unless it now lies in the future (PeerEntry.updatedAt)',
  watch: (sim, fail) => {
    const newest = new WeakMap<NodeProcess, Map<PeerId, PeerEntry>>()
    return {
      onStart: (proc) => void newest.set(proc, new Map()),
      // Forget the versions seen so far when the process's clock is set back (`ms < 0`). An old catalog entry that had
      // expired may then look recent again, and the process may legitimately accept it.
      onStep: (proc, ms) => void (ms < 0 && newest.get(proc)?.clear()),
      onEvent: (proc, event) => {
        if ((event.type !== 'discovered' && event.type !== 'updated') || !event.entry.signed) return
        const { entry } = event
        const before = newest.get(proc)?.get(entry.peerId)
        newest.get(proc)?.set(entry.peerId, entry)
        if (before === undefined || entry.updatedAt > before.updatedAt) return
        if (entry.updatedAt === before.updatedAt && entry.startedAt >= before.startedAt) return
        const isMisdated = before.updatedAt > proc.clock.now() + sim.plan.discovery.maxTimeDrift
        if (isMisdated && entry.startedAt !== before.startedAt) return
        fail(`${proc.name} went from version ${before.updatedAt} of the entry of ${sim.nameOf(entry.peerId)} back to ${entry.updatedAt}`)
      },
    }
  },
}
