import type { PeerId } from '@mosaik/core'
import type { Catalog, PeerEntry } from '@mosaik/discovery'
import { accepts, type Ruled } from '../actors/rules.ts'
import { connectedConsumers } from '../world/channels.ts'
import type { NetworkInvariant, NetworkSim } from '../world/network-sim.ts'
import type { NodeProcess } from '../world/records.ts'

interface View {
  /** The peer's entry, or undefined if the peer is not in the catalog. */
  readonly entry: PeerEntry | undefined
  /** The peer's last entry, if that has left the catalog only because of its date. The rules then still judge it. */
  readonly expired?: PeerEntry
  readonly since: number
}

/** Time within which an expired ticket must be noticed, in ms. */
const NOTICED_MS = 200

export const admission: NetworkInvariant = {
  name: 'rules-hold',
  rule: 'nothing flows from or to a peer whose newest known entry does not satisfy `require`, or whose tickets have expired, or that has left the catalog other than by expiry (`require` and `requireTicket` of both ends)',
  watch: (sim, fail) => {
    const views = new WeakMap<NodeProcess, Map<PeerId, View>>()
    /**
     * Processes whose wall clock the simulation has made jump. They may notice a ticket's expiry late, by as much as
     * the size of the jump.
     */
    const stepped = new WeakSet<NodeProcess>()
    /**
     * Whether this process must refuse `peer`, because the peer is not in its catalog or lacks a required tag or
     * ticket. Returns false if the process has had no time to react to the peer's entry.
     */
    const forbidden = (proc: NodeProcess, peer: PeerId, { requireTag, needsPass = false }: Ruled): boolean => {
      const view = views.get(proc)?.get(peer)
      if (view === undefined || view.since >= sim.now || proc.runsSince >= sim.now || peer === proc.peerId) return false
      // If the catalog now has a different entry than the one that this invariant last recorded (`view`), the entry has
      // only just changed. This process has then had no time to react.
      if (proc.network.discovery.catalog.value.get(peer) !== view.entry) return false
      const entry = view.entry ?? view.expired
      return (
        entry === undefined || !accepts({ requireTag, needsPass: needsPass && !stepped.has(proc) }, entry, proc.clock.now() - NOTICED_MS)
      )
    }
    return {
      onStep: (proc) => void stepped.add(proc),
      onCatalog: (proc, catalog) => note(views, proc, catalog, sim),
      onArrival: ({ run, info }, { item }) => {
        if (!forbidden(run.proc, info.peerId, run.plan)) return
        fail(
          `consumer ${run.id} on ${run.proc.name} got #${item.seq} of producer ${item.run} on ${sim.nameOf(info.peerId)}, although its admission rules now exclude that peer`,
        )
      },
      onTaken: (run) => {
        for (const { info } of connectedConsumers(sim, run)) {
          if (forbidden(run.proc, info.peerId, run.plan))
            fail(
              `producer ${run.id} on ${run.proc.name} sends to ${sim.nameOf(info.peerId)}, although its admission rules now exclude that peer`,
            )
        }
      },
    }
  },
}

function note(views: WeakMap<NodeProcess, Map<PeerId, View>>, proc: NodeProcess, catalog: Catalog, { now, plan }: NetworkSim): void {
  const known = views.getOrInsertComputed(proc, () => new Map<PeerId, View>())
  for (const [peer, { entry }] of known) {
    if (entry === undefined || catalog.has(peer)) continue
    const age = proc.clock.now() - entry.updatedAt
    const hasExpired = age > plan.discovery.purgeAfter || -age > plan.discovery.maxTimeDrift
    known.set(peer, { entry: undefined, since: now, ...(hasExpired && { expired: entry }) })
  }
  for (const entry of catalog) if (known.get(entry.peerId)?.entry !== entry) known.set(entry.peerId, { entry, since: now })
}
