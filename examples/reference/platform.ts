import { createNetwork, defineStream } from 'mosaik'

const Greetings = defineStream<string>('greetings')

await using one = await createNetwork('my-app', { listen: ['127.0.0.1:0'] })
await using two = await createNetwork('my-app', { listen: [], bootstrap: one.local.addresses })

const consumer = two.streams.consume(Greetings)
await one.streams.produce(Greetings).send('it works')
console.log(await consumer.receive()) // it works
