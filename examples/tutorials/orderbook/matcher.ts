import { createNetwork } from 'mosaik'
import { joinMarket } from './market.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })
const market = joinMarket(network, 'normal')

for await (const event of market.events()) {
  if (event.type === 'leader') console.log(market.isLeader ? 'this matcher leads' : `leader: ${event.leader ?? 'none'}`)
}
