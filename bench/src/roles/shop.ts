import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'
import { collectGarbage } from './garbage.ts'
import { tell, told } from './role.ts'
import { orderOf } from './service-calls.ts'
import { closedLoop } from './service.ts'

const KEYS = 1_000
const CONCURRENCY = 16
/** Jobs that a worker runs before its memory is measured. */
const WORKED = 2_000
/** Pause of a client between its transactions on the hot key, ms. Without it, one client could commit many in a row. */
const PAUSE_MS = 10

export interface ShopOptions {
  /** The ports of the replicas. */
  readonly ports: readonly number[]
  /** A replica's own port. A process without one is a client. */
  readonly port?: number
  readonly dataDir?: string | false
  readonly copy?: boolean
  /** Whether the process adds one job and ends. */
  readonly isScript?: boolean
}

export type ShopTask = 'insert' | 'contend' | 'fill' | 'queue' | 'work'

/** A replica or a client of a database. It answers each task with one figure. */
export async function run({ ports, port, dataDir = false, copy = true, isScript }: ShopOptions): Promise<void> {
  const network = await createNetwork('bench', {
    ...(port === undefined ? { client: true, listen: [] } : { replicas: ports.length, listen: [`127.0.0.1:${port}`], dataDir }),
    bootstrap: ports.filter((other) => other !== port).map((other) => `127.0.0.1:${other}`),
    secret: 'the secret of the benchmark, which runs on loopback',
  })
  const db = network.database('shop')
  const options = copy ? {} : { copy: false as const }
  const mails = db.writer(defineWorkQueue<string>('mails', {}, { capacity: 1e7 }), options)
  if (isScript) return await mails.add('order').then(() => network.close())

  const orders = db.writer(defineMap<string, object>('orders'), options)
  await network.ready()
  if (port !== undefined) await db.group.members.until((all) => all.filter(({ standing }) => standing === 'voter').length === ports.length)
  const insert = (key = `order-${Math.floor(Math.random() * KEYS)}`): unknown => orders.insert(key, orderOf(key))
  const sell = (): Promise<unknown> =>
    orders.transaction((tx) => tx.insert('hot', { sold: ((tx.get('hot') as { sold: number } | undefined)?.sold ?? 0) + 1 }))
  const tasks: Record<ShopTask, (amount: number) => Promise<number>> = {
    insert: async (ms) => (await closedLoop(insert, 21, ms)).rate,
    contend: async (ms) => (await closedLoop(() => sell().then(() => delay(PAUSE_MS)), 1, ms)).rate,
    fill: (kB) => repeat(kB / 2, (n) => orders.insert(`order-${n}`, { text: 'x'.repeat(2_000) })),
    queue: (jobs) => repeat(jobs, (n) => mails.add(`order-${n}`)),
    // Each job adds another, so the number of waiting jobs stays the same.
    async work() {
      const { promise, resolve } = Promise.withResolvers<void>()
      let count = 0
      await repeat(CONCURRENCY, () => mails.add('order'))
      const handle = (): Promise<unknown> => (++count > WORKED - CONCURRENCY ? Promise.resolve(resolve()) : mails.add('order'))
      const worker = mails.work(async () => void (await handle()), { concurrency: CONCURRENCY })
      await promise
      collectGarbage()
      const rss = process.memoryUsage.rss()
      await worker.close()
      return rss / 2 ** 20
    },
  }
  tell({ type: 'ready' })
  for (;;) {
    const { task, amount } = await told<{ task: ShopTask; amount: number }>('task')
    tell({ type: 'done', value: await tasks[task](amount) })
  }
}

async function repeat(times: number, call: (n: number) => Promise<unknown>): Promise<number> {
  let n = 0
  const lane = async (): Promise<void> => {
    while (n < times) await call(n++)
  }
  await Promise.all(Array.from({ length: 256 }, lane))
  return n
}
