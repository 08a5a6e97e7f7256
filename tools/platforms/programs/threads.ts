// Runs one job in a worker thread, and prints its result.
import { writeFileSync } from 'node:fs'
import { createNetwork, defineWorkQueue, inThreads } from '@mosaik/node'

const handler = new URL('square.mjs', import.meta.url)
writeFileSync(handler, 'export default ({ data }) => data * data')
await using network = await createNetwork('threads', { listen: [] })
const jobs = network.collections.writer(defineWorkQueue<number, number>('jobs', {}, { consensus: 'fast' }))
jobs.work(inThreads(handler, { threads: 1 }))
console.log(String(await jobs.result((await jobs.add(7)).id)))
