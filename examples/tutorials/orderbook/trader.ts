import { createNetwork } from 'mosaik'
import { Fills, joinMarket } from './market.ts'

const [trader = 'ann'] = process.argv.slice(2)
const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })
const market = joinMarket(network, 'observer') // an observer has the book and sends orders, but never votes
const ticker = network.streams.produce(Fills)

async function trade(): Promise<void> {
  const order = { trader, side: Math.random() < 0.5 ? 'buy' : 'sell', price: 700 + Math.round(Math.random() * 20), quantity: 5 } as const
  const { reply: fills } = await market.execute(order, { timeout: '1m' }) // applied exactly once, whichever matcher leads
  console.log(`${trader}: ${order.side} 5 at ${order.price}, ${fills.length} fills`)
  for (const fill of fills) ticker.trySend(fill) // does not wait, because there may be no ticker
}
setInterval(() => network.isReady && trade().catch(console.error), 500)
