import { createNetwork } from 'mosaik'
import { joinMarket } from './market.ts'

await using network = await createNetwork('tutorial', { zeroConfig: 'machine' })
const market = joinMarket(network, 'normal')

async function report(): Promise<void> {
  for await (const event of market.events()) {
    if (event.type === 'leader') console.log(market.isLeader ? 'this matcher leads' : `leader: ${event.leader ?? 'none'}`)
  }
}

await Promise.race([report(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
