import { createNetwork } from 'mosaik'
import { Fills } from './market.ts'

await using network = await createNetwork('tutorial', { zeroConfig: 'machine' })

async function show(): Promise<void> {
  for await (const { buyer, seller, price, quantity } of network.streams.consume(Fills)) {
    console.log(`${buyer} bought ${quantity} of ${seller} at ${price}`)
  }
}

await Promise.race([show(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
