import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { Life } from '../world/records.ts'
import type { Invariant } from '../world/network-sim.ts'

export const versions: Invariant = {
  name: 'versions-go-forward',
  rule: 'of what a peer says the later `updatedAt` wins, also between two runs of one key, unless it now lies in the future (PeerEntry.updatedAt)',
  watch: (sim, fail) => {
    const newest = new WeakMap<Life, Map<PeerId, PeerEntry>>()
    return {
      onStart: (life) => void newest.set(life, new Map()),
      // what was forgotten as too old may be admissible again
      onStep: (life, ms) => void (ms < 0 && newest.get(life)?.clear()),
      onEvent: (life, event) => {
        if ((event.type !== 'discovered' && event.type !== 'updated') || !event.entry.signed) return
        const { entry } = event
        const before = newest.get(life)?.get(entry.peerId)
        newest.get(life)?.set(entry.peerId, entry)
        if (before === undefined || entry.updatedAt > before.updatedAt) return
        if (entry.updatedAt === before.updatedAt && entry.startedAt >= before.startedAt) return
        const isMisdated = before.updatedAt > life.clock.now() + sim.plan.discovery.maxTimeDrift
        if (isMisdated && entry.startedAt !== before.startedAt) return
        fail(`${life.name} went from ${before.updatedAt} of ${sim.nameOf(entry.peerId)} back to ${entry.updatedAt}`)
      },
    }
  },
}
