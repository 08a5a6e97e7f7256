import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork } from 'mosaik'
import { Jobs } from './jobs.ts'

const network = await createNetwork('my-queue', { zeroConfig: 'machine', closeOnSignal: true })
const jobs = network.database('shop').writer(Jobs)

jobs.work(async ({ id, data, signal }) => {
  console.log(`${process.pid} does ${id}`)
  await delay(data.seconds * 1_000, undefined, { signal })
})
