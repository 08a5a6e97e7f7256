// `stream.ts produce|consume ADDRESS`: the consumer finds the producer by the network's name, checks its items, and ends.
import assert from 'node:assert/strict'
import { createNetwork, defineStream } from '@mosaik/node'

const ITEMS = 1_000
const Items = defineStream<{ n: number; text: string }>('items')
const itemOf = (n: number) => ({ n, text: 'ä€'.repeat(n) })
const [role, address = ''] = process.argv.slice(2)

const network = await createNetwork(address, { zeroConfig: 'machine', listen: [address] })
if (role === 'produce') {
  const items = network.streams.produce(Items)
  for (let n = 0; n < ITEMS; n++) await items.send(itemOf(n))
} else {
  await using node = network
  const items = node.streams.consume(Items)
  for (let n = 0; n < ITEMS; n++) assert.deepEqual(await items.receive(), itemOf(n))
  console.log(node.discovery.endpoint.program?.platform)
}
