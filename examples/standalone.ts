import { createNetwork, defineMap } from 'mosaik'

const Prices = defineMap<string, number>('prices')

await using one = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using two = await createNetwork('tutorial', { zeroConfig: 'machine' })

const prices = one.collections.writer(Prices)
const replica = two.collections.reader(Prices) // the same Map, read-only

const { version } = await prices.set('ETH', 3_200)
console.log('writer:', prices.get('ETH'))

await replica.when.reaches(version) // any node can wait for a version
console.log('replica:', replica.get('ETH'), 'entries:', replica.size)
