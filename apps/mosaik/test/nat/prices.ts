// A service on a host of the lab that has a price. On request, it tries to reach an address in each way. Started by `startProgram`.
import { format } from 'node:util'
import { splitAddress } from '@mosaik/core'
import { createNetwork, defineMap } from '@mosaik/node'

const log = (...args: unknown[]): void => void process.send?.({ line: format(...args) })
const network = await createNetwork('shop', {
  ...JSON.parse(process.argv[2] ?? '{}'),
  logger: { debug: log, info: log, warn: log, error: log },
})
await network.database('shop').writer(defineMap('prices')).set('tea', 7)
process.on('disconnect', () => process.exit())
process.on('message', async ({ connect: address }: { readonly connect: string }) => {
  const { discovery } = network
  const { endpoint } = discovery
  const peerId = splitAddress(address).peerId!
  const ways: Record<string, () => unknown> = {
    dial: () => discovery.dial(address),
    connect: () => endpoint.connect(address),
    dht: () => endpoint.rendezvous.join({ kind: 'private', bootstrap: [address], serve: false }),
    catalog: () => (endpoint.learn(peerId, [address]), endpoint.connect(peerId)),
  }
  for (const [name, way] of Object.entries(ways))
    await Promise.try(way).then(
      () => log(`${name} works`),
      (error) => log(`${name} fails: ${error.message}`),
    )
})
process.send?.({ id: network.local.id, addresses: network.local.addresses })
