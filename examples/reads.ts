import { createNetwork, defineMap } from 'mosaik'

const Stock = defineMap<string, number>('stock')

// Two replicas in one process. A service runs three, on separate hosts.
await using one = await createNetwork('shop', { zeroConfig: 'machine', replicas: 2 })
await using two = await createNetwork('shop', { zeroConfig: 'machine', replicas: 2 })
const here = one.database('shop').writer(Stock)
const there = two.database('shop').writer(Stock)
await Promise.all([one.ready(), two.ready()])

await here.set('tea', 9)
console.log(here.get('tea')) // 9, because a node reads its own writes
console.log(await there.fetch('tea')) // 9, whereas there.get('tea') might still be undefined
