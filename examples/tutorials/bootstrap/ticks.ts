import { createNetwork, defineStream } from 'mosaik'

const Ticks = defineStream<{ from: string; n: number }>('ticks')

const network = await createNetwork('my-app', { bootstrap: process.argv.slice(2), closeOnSignal: true })

const producer = network.streams.produce(Ticks)
let sent = 0
setInterval(() => producer.trySend({ from: network.local.id.slice(-6), n: ++sent }), 500)

for await (const { from, n } of network.streams.consume(Ticks)) console.log(`${from} says ${n}`)
