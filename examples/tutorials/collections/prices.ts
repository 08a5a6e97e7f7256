import { createNetwork, defineMap } from 'mosaik'

const Prices = defineMap<string, number>('prices')

const network = await createNetwork('shop', { zeroConfig: 'machine', closeOnSignal: true })

// Each node holds the whole Map and reads it locally. Any node that opens it as a writer can change it.
const prices = network.database('shop').writer(Prices)

async function sell(): Promise<void> {
  const price = Math.round(Math.random() * 100)
  await prices.set(network.local.id.slice(-6), price, { timeout: '1m' }) // resolves once this node can read the write
  console.log([...prices].map(([seller, price]) => `${seller} sells at ${price}`).join(', '))
}
setInterval(() => network.isReady && sell().catch(console.error), 500)
