import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { NodeProcess } from '../world/records.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

interface Memory {
  readonly entries: Map<PeerId, PeerEntry>
  /**
   * The processes that have announced their departure to this node. Each is identified by its peer id and its start
   * time (`startedAt`).
   */
  readonly gone: Map<PeerId, Set<number>>
}

/**
 * Checks that a process does not reappear in a node's catalog after that node has received its departure announcement.
 *
 * The check learns from a `departed` event that the node has received the announcement. But the node emits the same
 * event when a catalog entry simply expires. The event is therefore taken as proof only if the entry was too recent to
 * have expired.
 */
export const departures: NetworkInvariant = {
  name: 'departed-stay-away',
  rule: 'after a process has announced its departure, none of its entries is admitted again, from any source (Discovery, departures)',
  watch: (sim, fail) => {
    const memories = new WeakMap<NodeProcess, Memory>()
    const goodbyes = new Map<PeerId, Set<number>>()
    return {
      onStart: (proc) => void memories.set(proc, { entries: new Map(), gone: new Map() }),
      onStep: (proc, ms) => void (ms < 0 && memories.get(proc)?.gone.clear()),
      onLeaving: ({ network, peerId }) => void setOf(goodbyes, peerId).add(network.discovery.me.startedAt),
      onEvent: (proc, event) => {
        const memory = memories.get(proc)
        if (memory === undefined || event.type === 'lagged') return
        if (event.type === 'departed') {
          const last = memory.entries.get(event.peerId)
          memory.entries.delete(event.peerId)
          const isFresh = last !== undefined && last.signed && last.updatedAt >= proc.clock.now() - sim.plan.discovery.purgeAfter
          if (isFresh && goodbyes.get(event.peerId)?.has(last.startedAt) === true) setOf(memory.gone, event.peerId).add(last.startedAt)
          return
        }
        const { entry } = event
        memory.entries.set(entry.peerId, entry)
        if (!entry.signed || memory.gone.get(entry.peerId)?.has(entry.startedAt) !== true) return
        fail(
          `${proc.name} has received the departure of ${sim.nameOf(entry.peerId)}, but shows version ${entry.updatedAt} of its entry again`,
        )
      },
    }
  },
}

function setOf(map: Map<PeerId, Set<number>>, peer: PeerId): Set<number> {
  return map.getOrInsertComputed(peer, () => new Set<number>())
}
