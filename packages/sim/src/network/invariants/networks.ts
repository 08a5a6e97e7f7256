import type { NetworkInvariant } from '../world/network-sim.ts'

export const networks: NetworkInvariant = {
  name: 'networks-apart',
  rule: 'a catalog holds peers of its own network only, and manually inserted entries do not spread (Discovery.insert, feed)',
  watch: (sim, fail) => ({
    onEvent: (proc, event) => {
      if (event.type !== 'discovered' && event.type !== 'updated') return
      const { entry } = event
      if (entry.peerId === proc.peerId) fail(`${proc.name} shows itself in its catalog`)
      if (entry.networkId !== proc.network.id)
        fail(`${proc.name} has ${sim.nameOf(entry.peerId)} in its catalog, although that node belongs to another network`)
      const network = sim.machineOf(entry.peerId)?.plan.network
      if (entry.signed && network !== proc.machine.plan.network)
        fail(`${proc.name} of network ${proc.machine.plan.network} has ${sim.nameOf(entry.peerId)} of network ${network} in its catalog`)
      // An unsigned entry must meet two conditions:
      // 1. Its node is in the same network. That is checked here.
      // 2. This process has added the entry with `insert()`. The `tick` callback below checks that later. It cannot be
      //    checked here, because this event fires before `insert()` returns, and so before the simulator has recorded
      //    the insertion.
      if (!entry.signed && sim.machineOf(entry.peerId) !== undefined && network !== proc.machine.plan.network)
        fail(`${proc.name} accepted an unsigned entry of another network`)
    },
    tick: () => {
      for (const proc of sim.running) {
        for (const entry of proc.network.discovery.catalog.value) {
          if (!entry.signed && !proc.inserted.has(entry.peerId))
            fail(`${proc.name} shows an unsigned entry of ${sim.nameOf(entry.peerId)} that nobody inserted there`)
        }
      }
    },
  }),
}
