import { type Database, defineWorkQueue, type WorkQueueWriter } from '@mosaik/node'
import { pause } from '../../pause.ts'
import { key, order, pick, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { atOnce, closeAll, count, inFlight, reached } from '../work.ts'

export const WORK_QUEUE_SUITES: readonly Suite[] = [
  { name: 'work queue', n: 2_000, of: 'jobs', run: jobs },
  { name: 'workers and schedules', n: 100, of: 'workers or schedules', run: workersAndSchedules },
]

type Queue = WorkQueueWriter<unknown, number>

const ROOMY = { capacity: 1e6 }
const REPEATS = {
  every: { every: '1h' },
  cron: { cron: '0 7 * * *' },
  'cron in a time zone': { cron: '0 7 * * *', timeZone: 'Europe/Berlin' },
} as const

const succeed = (): number => 1

function fail(): never {
  throw new Error('the job fails')
}

function open(db: Database, name: string, options: { capacity: number; attempts?: number } = ROOMY): Queue {
  return db.writer(defineWorkQueue<unknown, number>(name, undefined, options))
}

async function drain(queue: Queue, handler: () => number, concurrency: number): Promise<void> {
  await using _worker = queue.work(handler, { concurrency })
  await reached(() => queue.counts.waiting + queue.counts.active === 0)
}

async function jobs(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { network, db } = await rig.replica()
  await plainJobs(sheet, open(db, 'plain'), n)
  await jobsWithOptions(sheet, open(db, 'keyed'), n)

  const half = n / 2
  const failing = open(db, 'failing', { ...ROOMY, attempts: 1 })
  await inFlight(half, (i) => failing.add(i))
  await sheet.once('work, each job fails, concurrency N / 2', half, () => drain(failing, fail, half))
  await sheet.once('retryAll, per job', half, () => failing.retryAll())
  await sheet.once('a transaction adds N / 2 jobs, per job', half, () => db.transaction((tx) => times(half, (i) => tx.in(failing).add(i))))

  const small = open(db, 'small', { capacity: 100 })
  const worker = small.work(succeed, { concurrency: 16 })
  const { signal } = new AbortController()
  await sheet.once('N / 2 calls of add wait for room', half, () => atOnce(half, (i) => small.add(i, { timeout: '2m' })))
  await sheet.once('the same with one signal for all', half, () => atOnce(half, (i) => small.add(i, { timeout: '2m', signal })))
  await worker.close()

  const client = await rig.client(network)
  const remote = client.database('shop').writer(defineWorkQueue<number, number>('remote', undefined, ROOMY), { copy: false })
  remote.work(succeed, { concurrency: 16 })
  await remote.when.online()
  await sheet.once('a client adds, runs and awaits N / 2 jobs at once', half, () =>
    atOnce(half, async (i) => remote.result((await remote.add(i)).id)),
  )
}

async function plainJobs(sheet: Sheet, queue: Queue, n: number): Promise<void> {
  await sheet.calls('add', n, (i) => queue.add(order(i), { id: key(i) }), { redis: (i) => ['RPUSH', 'jobs', order(i)] })
  await sheet.each('get', (i) => queue.get(key(pick(i, n))))
  await sheet.each('counts', () => queue.counts)
  await sheet.each('first 20 waiting jobs', () => count(Iterator.from(queue.jobs('waiting')).take(20)))
  await sheet.each('failed jobs, of which there are none', () => count(queue.jobs('failed')))
  await sheet.once('work, while N calls of result wait', n, () =>
    Promise.all([atOnce(n, (i) => queue.result(key(i))), drain(queue, succeed, 16)]),
  )
}

async function jobsWithOptions(sheet: Sheet, queue: Queue, n: number): Promise<void> {
  await sheet.calls('add with a key and a priority', n, (i) => queue.add(i, { key: `customer ${i % 50}`, priority: i % 5 }))
  await sheet.once('work, with keys', n, () => drain(queue, succeed, 16))
  await sheet.calls('add with a delay', n, (i) => queue.add(i, { delay: 3_600_000 + i }))
  await sheet.once('removeAll, per job', n, () => queue.removeAll({ state: 'delayed' }))
}

async function workersAndSchedules(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const queue = db.writer(defineWorkQueue<number, number>('mails'))
  const runJob = async (i: number): Promise<unknown> => await queue.result((await queue.add(i)).id)
  let workers: { close(): unknown }[] = []
  await sheet.once('work: starting', n, async () => {
    workers = times(n, () => queue.work(succeed))
    await runJob(0)
  })
  await sheet.calls('a job beside N idle workers', 200, runJob, { width: 1 })
  await sheet.once('work: closing', n, () => closeAll(workers))
  for (const [kind, repeat] of Object.entries(REPEATS)) {
    await sheet.once(`schedule, ${kind}`, n, async () => {
      await inFlight(n, (i) => queue.schedule(`${kind} ${i}`, repeat, i))
      await pause(100) // the next runs are planned after the calls have resolved
    })
  }
  await sheet.eachOf('schedules (scans)', 3 * n, () => queue.schedules)
}
