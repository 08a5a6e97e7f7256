import { createNetwork, defineMap } from '@mosaik/node'
import type { MapWriter } from '@mosaik/node'

const Stock = defineMap<string, number>('stock', undefined, { consensus: { preset: 'fast', minMembers: 2 } })

const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
await using one = await createNetwork('tutorial', { listen })
await using two = await createNetwork('tutorial', { listen, discovery: { bootstrap: one.local.addresses } })
const [here, there] = [one.collections.writer(Stock), two.collections.writer(Stock)]

/** Moves one apple from the shelf to the sold ones. Returns false if the shelf is empty. */
async function buy(stock: MapWriter<string, number>): Promise<boolean> {
  await stock.increment('customers')
  const { result } = await stock.transaction((tx) => {
    const left = tx.get('shelf') ?? 0
    if (left === 0) return false
    tx.insert('shelf', left - 1)
    tx.insert('sold', (tx.get('sold') ?? 0) + 1)
    return true
  })
  return result
}

await here.insert('shelf', 10)
const bought = await Promise.all(Array.from({ length: 15 }, (_, i) => buy(i % 2 === 0 ? here : there)))
console.log(bought.filter(Boolean).length, 'got an apple')

// A transaction that only reads sees every write that has resolved on any node.
const { result } = await there.transaction((tx) => ({ customers: tx.get('customers'), sold: tx.get('sold') }))
console.log(result)

console.log((await here.update('shelf', (left = 0) => left + 5)).result, 'on the shelf')
