/**
 * A client that holds a lock, writes, runs transactions and works on jobs. Its argument is a `ClientArguments`. The lines
 * `start` and `stop` on stdin control its writes. Any failed call ends the process with an error.
 */
import { equal } from 'node:assert/strict'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineLocks, defineMap, defineWorkQueue } from '@mosaik/node'
import { printReport } from '../../../../packages/collections/test/process/print-report.ts'

export interface ClientArguments {
  readonly name: string
  readonly env: Readonly<Record<string, string>>
  readonly copy: boolean
}

/** `done` follows each round of one write and one transaction, and `stopped` the last. */
export interface ClientReport {
  readonly type: 'online' | 'done' | 'stopped'
}

const PACE_MS = 200
const report: (report: ClientReport) => void = printReport
const { name, env, copy } = JSON.parse(process.argv[2] as string) as ClientArguments
const [starting, stopping] = [Promise.withResolvers<void>(), new AbortController()]
createInterface({ input: process.stdin })
  .on('line', (line) => (line === 'start' ? starting.resolve() : stopping.abort()))
  .on('close', () => process.exit()) // the parent process has ended

const network = await createNetwork(env['MOSAIK_NETWORK_ID'] as string, { env })
const db = network.database('shop')
const options = { copy: copy as false } // this program uses only what a handle without a copy has
const counts = db.writer(defineMap<string, number>('counts'), options)
const jobs = db.writer(defineWorkQueue<string>('jobs', {}, { attempts: 1_000 }), options)
await network.ready()
const lock = await db.writer(defineLocks('locks')).acquire(name)

jobs.work(
  async (job) => {
    await delay(PACE_MS) // so that the faults hit running jobs
    await db
      .transaction((tx) => (tx.in(counts).increment(`job ${job.data}`), tx.complete(job)))
      .catch((error: unknown) => {
        console.error(error)
        process.exit(1)
      })
  },
  { concurrency: 4 },
)
report({ type: 'online' })
await starting.promise

for (let round = 1; !stopping.signal.aborted; round++) {
  equal((await counts.increment(`writes ${name}`)).result, round)
  await db.transaction((tx) => {
    tx.holds(lock)
    tx.in(counts).insert(`transactions ${name}`, (tx.in(counts).get(`transactions ${name}`) ?? 0) + 1)
    tx.in(jobs).add(`${name} ${round}`)
  })
  equal(await counts.fetch(`transactions ${name}`), round)
  report({ type: 'done' })
  await delay(PACE_MS)
}
report({ type: 'stopped' })
