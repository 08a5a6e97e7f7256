import { createNetwork, defineMap } from 'mosaik'

const Stock = defineMap<string, number>('stock')

await using one = await createNetwork('tutorial', { zeroConfig: 'machine', replicas: 2 })
await using two = await createNetwork('tutorial', { zeroConfig: 'machine', replicas: 2 })
const here = one.database('shop').writer(Stock)
const there = two.database('shop').writer(Stock)

await here.set('tea', 10)
console.log('here:', here.get('tea'))

await there.when.current() // waits for the writes of other replicas
console.log('there:', there.get('tea'))

// Both replicas sell at the same moment, and neither sale is lost.
await Promise.all([here, there].map((stock) => stock.update('tea', (left = 0) => left - 1)))
console.log('after a delivery:', (await here.increment('tea', 100)).result)
