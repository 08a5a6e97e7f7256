import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineMap } from 'mosaik'

const Prices = defineMap<string, number>('prices')

await using network = await createNetwork('my-app', { zeroConfig: 'machine', discovery: { bootstrap: process.argv.slice(2) } })

// Each node holds the whole Map and reads it locally. Any node that opens it as a writer can change it.
const prices = network.collections.writer(Prices)

async function sell(): Promise<void> {
  for (;;) {
    const price = Math.round(Math.random() * 100)
    await prices.insert(network.local.id.slice(-6), price, { timeout: '1m' }) // resolves once this node can read the write
    console.log([...prices].map(([seller, price]) => `${seller} sells at ${price}`).join(', '))
    await delay(500)
  }
}

await Promise.race([sell(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
