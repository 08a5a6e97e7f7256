import { createNetwork, defineMap, defineStream } from 'mosaik'

const Ticks = defineStream<number>('ticks')
const Prices = defineMap<string, number>('prices')

// The two nodes find each other by the network's name. This also works across processes on one host.
await using alice = await createNetwork('first-steps', { zeroConfig: 'machine' })
await using bob = await createNetwork('first-steps', { zeroConfig: 'machine' })

const ticks = bob.streams.consume(Ticks)
await alice.streams.produce(Ticks).send(7) // waits for a consumer
console.log('bob received', await ticks.receive())

const prices = bob.database('shop').reader(Prices)
const { version } = await alice.database('shop').writer(Prices).set('ETH', 3200)
await prices.when.reaches(version)
console.log('bob reads', prices.get('ETH'))

// Prints:
// bob received 7
// bob reads 3200
