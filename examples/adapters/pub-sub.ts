import { createNetwork, definePubSub } from 'mosaik'

await using network = await createNetwork('pub-sub', { zeroConfig: 'machine' })
const bus = network.streams.pubSub(definePubSub<{ total: number }>('events'))
const heard = Promise.withResolvers<string>()
using subscription = bus.subscribe('orders.*.new', ({ total }, subject) => heard.resolve(`${subject}: ${total}`))
await network.ready() // waits until the known nodes are connected

bus.publish('orders.eu.new', { total: 42 })
console.log(await heard.promise) // orders.eu.new: 42
