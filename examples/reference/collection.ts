import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const stock = network.database('shop').writer(defineMap<string, number>('stock'))
await network.ready() // this node now has the data

await stock.set('tea', 5)
console.log(stock.get('tea')) // 5: a local read, from this node's copy
console.log(await stock.fetch('tea')) // 5: a strong read, which sees the writes of all nodes

const before = stock.snapshot()
await stock.set('tea', 4)
console.log(before.get('tea'), stock.get('tea')) // 5 4
