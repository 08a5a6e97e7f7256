import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork } from 'mosaik'
import { Charge } from './charge.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })
const name = network.local.id.slice(-6)

network.functions.serve(Charge, async (order) => {
  console.log(`charging order ${order}`)
  await delay(1_000)
  return name
})
console.log(`${name} is ready`)
