/**
 * Like `client.ts`, with BullMQ and SQLite beside a WorkQueue. It also runs on the previous release, so it imports only
 * files that are copied with it. The line `stop` on stdin closes it as a release would.
 */
import { equal } from 'node:assert/strict'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { bullmqBackend } from '@mosaik/adapters/bullmq'
import { createNetwork, defineLocks, defineMap, defineWorkQueue } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { FlowProducer, type Job, Queue, Worker } from 'bullmq'
import { ENTRIES_PER_ROUND, ledgerOptions, PAYMENTS } from './ledger.ts'

const PACE_MS = 100
const report = (type: string) => console.log(JSON.stringify({ type }))
function fail(...details: unknown[]) {
  console.error(...details)
  process.exit(1)
}
const { name, env, copy } = JSON.parse(process.argv[2] as string)
const stopping = new AbortController()
createInterface({ input: process.stdin })
  .on('line', () => stopping.abort())
  .on('close', () => process.exit())

const network = await createNetwork(env.MOSAIK_NETWORK_ID, { env })
const db = network.database('shop')
const counts = db.writer(defineMap<string, number>('counts'), { copy })
const jobs = db.writer(defineWorkQueue<string>('jobs'), { copy: false })
const [settings, backend] = [{ connection: {} }, bullmqBackend(db)]
const [mail, flows] = [new Queue('mail', settings, backend), new FlowProducer(settings, backend)]
const ledger = network.groups.join({ ...ledgerOptions(), copy: false })
const payments = openSql(network, PAYMENTS)
await network.ready()
await payments.execute('CREATE TABLE IF NOT EXISTS payments (client TEXT, number INTEGER, receipt DEFAULT (random()))')
const lock = await db.writer(defineLocks('locks')).acquire(name)

jobs.work(
  async (job) => {
    await db.transaction((tx) => (tx.in(counts).increment(`job ${job.data}`), tx.complete(job))).catch(fail)
  },
  { concurrency: 4 },
)
async function send(job: Job<string>) {
  equal(await counts.fetch(`${job.name === 'parent' ? 'child' : 'order'} ${job.data}`), 1)
  await delay(PACE_MS) // so that the restarts hit running jobs
  await counts.increment(`${job.name} ${job.data}`)
}
const worker = new Worker('mail', send, { ...settings, concurrency: 16, removeOnComplete: { count: 100 } }, backend)
for (const event of ['error', 'failed', 'stalled'] as const) worker.on(event, (...details: unknown[]) => fail(event, ...details))
report('online')

async function book(round: number) {
  const last = round * ENTRIES_PER_ROUND
  for (let number = last - ENTRIES_PER_ROUND + 1; number <= last; number++)
    await ledger.execute(`INSERT INTO entries VALUES (NULL, '${name}', ${number}, zeroblob(500))`)
  equal((await ledger.query(name)).result, last)
}

/** Writes the first entry of a round on its own, and the others in a transaction. */
async function pay(round: number) {
  const insert = (number: number) => ({ sql: 'INSERT INTO payments (client, number) VALUES (?, ?)', args: [name, number] })
  const first = (round - 1) * ENTRIES_PER_ROUND + 1
  await payments.execute(insert(first))
  using tx = await payments.transaction()
  const { rows } = await tx.execute('SELECT max(number) FROM payments WHERE client = ?', [name])
  equal(rows[0]?.[0], first)
  for (let n = 1; n < ENTRIES_PER_ROUND; n++) await tx.execute(insert(first + n))
  await tx.commit()
}

for (let round = 1; !stopping.signal.aborted; round++) {
  const data = `${name} ${round}`
  const booked = Promise.all([book(round), pay(round)]).catch(fail)
  await db.transaction((tx) => {
    tx.holds(lock)
    tx.in(counts).increment(`order ${data}`)
    tx.in(jobs).add(data)
  })
  await mail.add('delayed', data, { delay: 2_000 })
  await flows.add({ name: 'parent', queueName: 'mail', data, children: [{ name: 'child', queueName: 'mail', data }] })
  await Promise.all([booked, delay(PACE_MS)])
  report('done')
}
await worker.close()
await network.close()
report('stopped')
