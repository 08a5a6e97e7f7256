/** A voting replica of a service with long jobs. Its argument is a `ReplicaArguments`. A line on stdin sends it SIGTERM. */
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { printReport } from '../../../collections/test/process/print-report.ts'
import { createNetwork, inThreads } from '../../src/index.ts'
import { Jobs, QUORUM, type ReplicaArguments, type WorkerReport } from './messages.ts'

const say: (report: WorkerReport) => void = printReport
const { network: networkName, name, part, listen, bootstrap, leaseMs } = JSON.parse(process.argv[2] as string) as ReplicaArguments
createInterface({ input: process.stdin })
  .on('line', () => process.kill(process.pid, 'SIGTERM'))
  .on('close', () => process.exit()) // the parent process has ended

const network = await createNetwork(networkName, { listen: [listen], bootstrap, quorum: QUORUM, closeOnSignal: { timeout: '2m' } })
const compute = inThreads(new URL('compute.ts', import.meta.url))
network.collections.writer(Jobs, { leaseTimeout: leaseMs }).work(async (job) => {
  const run = { job: job.data, attempt: job.attempt, worker: name }
  say({ type: 'given', run })
  await (part === 'threads' ? compute(job) : delay(job.data, undefined, { signal: job.signal }))
  return run
})
await network.ready()
say({ type: 'online' })
