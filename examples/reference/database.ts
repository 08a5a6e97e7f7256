import { createNetwork, defineMap, defineTopic } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const db = network.database('shop')
const stock = db.writer(defineMap<string, number>('stock'))
const deliveries = db.writer(defineTopic<string>('deliveries'))

// Both writes take effect, or neither does.
await db.transaction((tx) => {
  tx.in(stock).increment('tea', 20)
  tx.in(deliveries).append('20 boxes of tea')
})
console.log(stock.get('tea'), deliveries.end) // 20 1
console.log(db.list().map(({ name }) => name)) // [ 'deliveries', 'stock' ]
