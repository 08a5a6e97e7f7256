import { createNetwork } from 'mosaik'
import { Readings } from './readings.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })
const sensor = network.local.id.slice(-6)
console.log(`sensor ${sensor} is running`)

const producer = network.streams.produce(Readings)
setInterval(() => producer.trySend({ sensor, celsius: 20 + Math.floor(Math.random() * 5) }), 200)
