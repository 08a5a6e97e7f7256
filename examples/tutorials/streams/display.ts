import { createNetwork } from 'mosaik'
import { Readings } from './readings.ts'

await using network = await createNetwork('tutorial', { discovery: { bootstrap: process.argv.slice(2) } })
console.log('others can join with', network.local.addresses[0])

async function show(): Promise<void> {
  for await (const { sensor, celsius } of network.streams.consume(Readings)) console.log(`${sensor}: ${celsius} °C`)
}

await Promise.race([show(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
