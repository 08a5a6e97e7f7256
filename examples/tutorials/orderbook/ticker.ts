import { createNetwork } from 'mosaik'
import { Fills } from './market.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', listen: ['127.0.0.1:0'], closeOnSignal: true })

for await (const { buyer, seller, price, quantity } of network.streams.consume(Fills)) {
  console.log(`${buyer} bought ${quantity} of ${seller} at ${price}`)
}
