import type { NetworkInvariant } from '../world/network-sim.ts'

export const catalogs: NetworkInvariant = {
  name: 'catalogs-are-consistent',
  rule: '`size` is what iteration yields, `get` and `has` agree with it, and the local node is `me` (Catalog)',
  watch: (sim, fail) => ({
    onCatalog: (proc, catalog) => {
      const entries = [...catalog]
      if (entries.length !== catalog.size)
        fail(`${proc.name}: catalog.size is ${catalog.size}, but iteration yields ${entries.length} entries`)
      if (new Set(entries.map(({ peerId }) => peerId)).size !== entries.length) fail(`${proc.name} lists a peer twice in its catalog`)
      if (entries.some((entry) => catalog.get(entry.peerId) !== entry || !catalog.has(entry.peerId)))
        fail(`${proc.name}: catalog.get() and iterating the catalog give different entries`)
      if (catalog.me.peerId !== proc.peerId || catalog.has(proc.peerId))
        fail(`${proc.name}: catalog.me is not the local node, or the catalog lists it`)
    },
    tick: () => {
      for (const proc of sim.running) {
        const { discovery } = proc.network
        if (discovery.me !== discovery.catalog.value.me) fail(`${proc.name}: discovery.me is not catalog.me`)
      }
    },
  }),
}
