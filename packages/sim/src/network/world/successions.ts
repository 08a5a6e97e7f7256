import { type Network, networkOn } from '@mosaik/node'
import { elapseNetwork, type NetworkSim } from './network-sim.ts'

const NAME = '/dns/bootstrap.test/udp/4001/quic-v1'
/** Time within which all nodes must know a successor, in ms: a failure's detection, one pause between lookups, and a sync. */
const HEAL_MS = 45_000
/** Time after which the entry of a killed node has expired, in ms. */
const EXPIRED_MS = 330_000
const RULE =
  'a node that takes over a bootstrap address joins the network in seconds, whatever has died before (DiscoveryOptions.bootstrap)'

/**
 * Kills bootstrap nodes, and starts successors that have new keys and know no peer. It uses a network of its own with the default
 * timings, because the plan's short `purgeAfter` would hide a wait for an entry to expire.
 */
export async function playSuccessions(sim: NetworkSim): Promise<void> {
  const { world } = sim
  const draw = sim.draw.under('successions')
  if (!draw.chance(0.4)) return
  const addresses = Array.from({ length: draw.int(1, 2) }, (_, i) => `/ip4/10.200.0.${i + 1}/udp/4001/quic-v1`)
  const bootstrap = draw.chance(0.6) ? [NAME] : addresses
  const start = async (discovery: { bootstrap: string[] }, at: { address?: string } = {}): Promise<Network> =>
    networkOn(Object.assign(await world.endpoint('sim-successions', at), { resolve: () => Promise.resolve(addresses) }), { discovery })
  const servers = new Map<string, Network>()
  for (const address of addresses) servers.set(address, await start({ bootstrap: [] }, { address }))
  const members = await Promise.all(Array.from({ length: draw.int(2, 3) }, () => start({ bootstrap })))

  const killed = draw.pick([0, 4, 24])
  sim.log(`successions at ${bootstrap.join(' ')}, after ${killed} killed nodes`)
  for (let i = 0; i < killed; i++) {
    const visitor = await start({ bootstrap })
    await elapseNetwork(sim, 3_000)
    world.vanish(visitor.discovery.endpoint)
  }
  await elapseNetwork(sim, draw.pick([10_000, EXPIRED_MS]))

  for (let round = 0; round < 3; round++) {
    const [address, server] = draw.pick([...servers])
    sim.log(`kill the bootstrap node at ${address}`)
    world.vanish(server.discovery.endpoint)
    await elapseNetwork(sim, draw.pick([0, 10_000, EXPIRED_MS]))
    servers.set(address, await start({ bootstrap: [] }, { address }))
    const newcomer = await start({ bootstrap: [address] })
    const began = sim.now
    while (!knowEachOther([...servers.values(), ...members, newcomer])) {
      if (sim.now - began > HEAL_MS) return sim.fail('successors-are-found', RULE, `the node at ${address} is apart after ${HEAL_MS} ms`)
      await elapseNetwork(sim, 500)
    }
    sim.log(`the successor is known after ${Math.round(sim.now - began)} ms`)
    await newcomer.close()
  }
  await Promise.all([...servers.values(), ...members].map((node) => node.close()))
}

function knowEachOther(nodes: readonly Network[]): boolean {
  return nodes.every((node) => nodes.every((other) => other === node || node.discovery.catalog.value.has(other.local.id)))
}
