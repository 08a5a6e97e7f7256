import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineStream } from 'mosaik'

const Ticks = defineStream<{ from: string; n: number }>('ticks')

// On one machine the network's name is enough. On several, pass the address of any node that is already running.
await using network = await createNetwork('my-app', { zeroConfig: 'machine', discovery: { bootstrap: process.argv.slice(2) } })

async function listen(): Promise<void> {
  for await (const { from, n } of network.streams.consume(Ticks)) console.log(`${from} says ${n}`)
}

async function speak(): Promise<void> {
  const producer = network.streams.produce(Ticks)
  for (let n = 1; ; n++) {
    await producer.send({ from: network.local.id.slice(-6), n }) // waits for a consumer on another node
    await delay(500)
  }
}

await Promise.race([listen(), speak(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
