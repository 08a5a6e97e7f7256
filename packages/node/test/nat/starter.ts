// Starts a node with each of the given options on a host of the lab, and prints one line for each: where it listens, or why it has refused.
import { createDiscovery, type DiscoveryOptions } from '@mosaik/discovery'
import { createEndpoint, type EndpointOptions } from '@mosaik/libp2p'
import { createNetwork, type NetworkOptions } from '../../src/index.ts'

function placeOf(addresses: readonly string[]): string {
  if (addresses.length === 0) return 'nowhere'
  const ports = new Set(addresses.map((address) => address.split('/')[4]))
  const isLocal = addresses.every((address) => /^\/(?:ip4\/127\.|ip6\/::1\/|memory\/)/.test(address))
  return `${isLocal ? 'loopback' : 'beyond'}${ports.has('4001') ? ':4001' : ''}`
}

async function start({ layers, ...options }: NetworkOptions & { layers?: DiscoveryOptions }): Promise<string> {
  if (layers === undefined) {
    await using network = await createNetwork('table', { logger: false, ...options })
    return placeOf(network.local.addresses)
  }
  await using endpoint = await createEndpoint('table', { logger: false, ...options } as EndpointOptions)
  await using _ = await createDiscovery(endpoint, layers)
  return placeOf(endpoint.addresses)
}

for (const { limit = 'internet', ...options } of JSON.parse(process.argv[2] ?? '[]')) {
  process.env['MOSAIK_ZERO_CONFIG'] = limit
  const namesSteps = (error: NodeJS.ErrnoException): boolean =>
    error.code === 'ERR_INVALID_OPTION' && /needs a network secret.*PREVIOUS.*SECRET=none/.test(error.message)
  console.log(await start(options).catch((error) => (namesSteps(error) ? 'refused' : JSON.stringify(error.message))))
}
process.exit()
