import { createNetwork, defineStream } from 'mosaik'

const Readings = defineStream<number>('readings')

await using sensor = await createNetwork('my-app', { listen: ['127.0.0.1:0'] })
const producer = sensor.streams.produce(Readings)
console.log(producer.trySend(20)) // { ok: false, reason: 'offline', datum: 20 }: there is no consumer yet

await using display = await createNetwork('my-app', { listen: [], bootstrap: sensor.local.addresses })
const consumer = display.streams.consume(Readings)

await producer.send(21) // waits until a consumer has subscribed
console.log(producer.trySend(22)) // { ok: true }
console.log(await consumer.receive(), await consumer.receive()) // 21 22
