import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineMap } from 'mosaik'

const Prices = defineMap<string, number>('prices')

await using network = await createNetwork('my-app', { zeroConfig: 'machine', discovery: { bootstrap: process.argv.slice(2) } })

// Each node has the whole Map. It is read like a local one, and written by every node that opens it as a writer.
const prices = network.collections.writer(Prices)

async function sell(): Promise<void> {
  for (;;) {
    const price = Math.round(Math.random() * 100)
    await prices.insert(network.local.id.slice(-6), price, { timeout: '1m' }) // resolves once it can be read here
    console.log([...prices].map(([seller, price]) => `${seller} sells at ${price}`).join(', '))
    await delay(500)
  }
}

await Promise.race([sell(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
