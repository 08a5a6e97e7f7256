import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { NodeProcess } from '../world/records.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

/** Replaying a node's events from its start reproduces its catalog. */
export const events: NetworkInvariant = {
  name: 'events-tell-the-catalog',
  rule: 'every change of the catalog is an event, whatever made it: discovered, then updated, then departed (Discovery.events)',
  watch: (sim, fail) => {
    const told = new WeakMap<NodeProcess, Map<PeerId, PeerEntry>>()
    const compare = (proc: NodeProcess): void => {
      const known = told.get(proc)
      const catalog = proc.network.discovery.catalog.value
      if (known === undefined) return
      for (const entry of catalog) {
        const other = known.get(entry.peerId)
        if (other === undefined)
          return fail(`${proc.name} has ${sim.nameOf(entry.peerId)} in its catalog, but emitted no 'discovered' event for that peer`)
        if (other.updatedAt !== entry.updatedAt)
          return fail(
            `${proc.name} shows version ${entry.updatedAt} of the entry of ${sim.nameOf(entry.peerId)}, but its last event had version ${other.updatedAt}`,
          )
      }
      for (const peer of known.keys())
        if (!catalog.has(peer))
          return fail(`${proc.name} no longer has ${sim.nameOf(peer)} in its catalog, but emitted no 'departed' event for that peer`)
    }
    return {
      onStart: (proc) => void told.set(proc, new Map()),
      onEvent: (proc, event) => {
        const known = told.get(proc)
        if (known === undefined) return
        if (event.type === 'lagged') return fail(`${proc.name} emitted a 'lagged' event to a reader that had not fallen behind`)
        const peer = event.type === 'departed' ? event.peerId : event.entry.peerId
        if (known.has(peer) === (event.type === 'discovered'))
          fail(
            `${proc.name}: unexpected '${event.type}' event for ${sim.nameOf(peer)}, which was ${known.has(peer) ? '' : 'not '}in its catalog`,
          )
        if (event.type === 'departed') known.delete(peer)
        else known.set(peer, event.entry)
      },
      tick: () => {
        for (const proc of sim.running) compare(proc)
      },
    }
  },
}
