import { createNetwork } from 'mosaik'
import { Fills } from './market.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })

for await (const { buyer, seller, price, quantity } of network.streams.consume(Fills)) {
  console.log(`${buyer} bought ${quantity} of ${seller} at ${price}`)
}
