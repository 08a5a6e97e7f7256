import { createNetwork } from 'mosaik'
import { Readings } from './readings.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })

for await (const { sensor, celsius } of network.streams.consume(Readings)) console.log(`${sensor}: ${celsius} °C`)
