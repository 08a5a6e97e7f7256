/** A client with a BullMQ worker. It reports each job that it completes, and its live memory in bytes at each line on stdin. */
import { createInterface } from 'node:readline'
import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { createNetwork } from '@mosaik/node'
import { Worker } from 'bullmq'
import { printReport } from '../../../../packages/collections/test/process/print-report.ts'

const { env } = JSON.parse(process.argv[2] as string)
const network = await createNetwork(env.MOSAIK_NETWORK_ID, { env, client: true })
const settings = { connection: {}, concurrency: 20, autorun: false, removeOnComplete: { count: 0 } }
const worker = new Worker('import', (job) => job.log('begun'), settings, bullmqBackend(network.database('shop')))
worker.on('completed', ({ data }) => printReport({ type: 'done', n: data.n }))
for (const event of ['error', 'failed', 'stalled'] as const)
  worker.on(event, (...args: unknown[]) => printReport({ type: 'problem', text: `${event} ${args.join()}` }))
await worker.waitUntilReady()
for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'start') void worker.run()
  globalThis.gc?.()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  printReport({ type: 'memory', bytes: heapUsed + arrayBuffers })
}
process.exit()
