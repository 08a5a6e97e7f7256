import { setTimeout as delay } from 'node:timers/promises'
import { type Collections, createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'
import { collectGarbage } from './garbage.ts'
import { cpuSeconds, tell, told } from './role.ts'
import { closedLoop, orderOf, type ServiceOptions } from './service.ts'

/** The replicas share these, as in the table "As deployed". */
const KEYS = 1_000

interface Request {
  readonly figure: string
  readonly inFlight: number
  readonly ms: number
}

/** One of three replicas, with the same collections in a database and standalone. It answers each request with one figure. */
export async function run({ ports, dataDir, tenants }: Omit<ServiceOptions, 'system'> & { readonly tenants: number }): Promise<void> {
  const [own = '', ...bootstrap] = ports.map((port) => `127.0.0.1:${port}`)
  const network = await createNetwork('bench', { listen: [own], bootstrap, replicas: ports.length, dataDir })
  const db = network.database('shop')
  const open = (home: Collections) => ({
    orders: home.writer(defineMap<string, object>(home === db ? 'orders' : 'old orders')),
    mails: home.writer(defineWorkQueue<string>(home === db ? 'mails' : 'old mails', {}, { capacity: 1e7 })),
  })
  const [hosted, standalone] = [open(db), open(network.collections)]
  await network.ready()
  const before = heapBytes()
  const maps = Array.from({ length: tenants }, (_, i) => db.writer(defineMap<string, object>(`tenant-${i}`)))
  await Promise.all(maps.map((map) => map.insert('first', {}, { timeout: '1m' })))
  const heap = (heapBytes() - before) / tenants
  const writes: Record<string, (key: string, n: number) => unknown> = {
    hosted: (key) => hosted.orders.insert(key, orderOf(key)),
    standalone: (key) => standalone.orders.insert(key, orderOf(key)),
    spread: (key, n) => maps[n % tenants]?.insert(key, orderOf(key)),
    transaction: (key) => db.transaction((tx) => (tx.in(hosted.orders).insert(key, orderOf(key)), tx.in(hosted.mails).add(key))),
    two: (key) => standalone.orders.insert(key, orderOf(key)).then(() => standalone.mails.add(key)),
  }
  const measure = async ({ figure, inFlight, ms }: Request): Promise<number> => {
    const [write, cpu] = [writes[figure], cpuSeconds()]
    if (figure === 'heap') return heap / ports.length
    if (write === undefined) return delay(ms).then(() => (1e5 * (cpuSeconds() - cpu)) / ms)
    return (await closedLoop((n = Math.floor(Math.random() * KEYS)) => write(`order-${n}`, n), inFlight, ms)).rate
  }
  tell({ type: 'ready' })
  for (;;) tell({ type: 'measured', value: await measure(await told<Request>('measure')) })
}

function heapBytes(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}
