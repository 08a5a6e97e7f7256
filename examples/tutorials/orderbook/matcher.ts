import { createNetwork } from 'mosaik'
import { joinMarket } from './market.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', listen: ['127.0.0.1:0'], closeOnSignal: true })
const market = joinMarket(network, 'normal')

for await (const event of market.events()) {
  if (event.type === 'leader') console.log(market.isLeader ? 'this matcher leads' : `leader: ${event.leader ?? 'none'}`)
}
