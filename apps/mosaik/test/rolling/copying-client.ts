/**
 * Like `client.ts`, with a copy of a Map beside a queue without one. It stores rows with their jobs, and ends with an error if its copy
 * is loaded again, a lease is lost, or a handler misses its row.
 */
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineLocks, defineMap, defineWorkQueue } from '@mosaik/node'
import { printReport } from '../../../../packages/collections/test/process/print-report.ts'
import type { ClientArguments, ClientReport } from './client.ts'

const PACE_MS = 100
const report: (report: ClientReport) => void = printReport
const { name, env } = JSON.parse(process.argv[2] as string) as ClientArguments
const [starting, stopping] = [Promise.withResolvers<void>(), new AbortController()]
createInterface({ input: process.stdin })
  .on('line', (line) => (line === 'start' ? starting.resolve() : stopping.abort()))
  .on('close', () => process.exit()) // the parent process has ended

function fail(why: unknown): never {
  console.error(why)
  process.exit(1)
}

const network = await createNetwork(env['MOSAIK_NETWORK_ID'] as string, { env })
const db = network.database('shop')
const rows = db.writer(defineMap<string, number>('rows'))
const jobs = db.writer(defineWorkQueue<string>('jobs', {}, { attempts: 1 }), { copy: false })
jobs.work(
  async (job) => {
    if (!rows.has(job.data)) fail(`a handler has missed the row ${job.data}`)
    await db.transaction((tx) => (tx.in(rows).increment('found'), tx.complete(job))).catch(fail)
  },
  { concurrency: 4 },
)
const { signal } = await db.writer(defineLocks('locks')).acquire(name)
signal.addEventListener('abort', () => fail(signal.reason))
void (async () => {
  for await (const { type } of rows.changes()) if (type === 'reset') fail('the copy was loaded again')
})()
report({ type: 'online' })
await starting.promise

for (let round = 1; !stopping.signal.aborted; round++) {
  await db.transaction((tx) => (tx.in(rows).insert(`${name} ${round}`, round), tx.in(jobs).add(`${name} ${round}`)))
  report({ type: 'done' })
  await delay(PACE_MS)
}
report({ type: 'stopped' })
