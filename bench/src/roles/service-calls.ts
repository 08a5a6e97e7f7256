/** The calls of a service, on each system that the benchmark compares. bench/README.md describes them. */
import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { createNetwork, defineMap, defineWorkQueue, groupKey, type Network } from '@mosaik/node'
import type { Redis } from 'ioredis'
import { EtcdClient } from '../peers/etcd-client.ts'
import { startBareReplica } from './bare-replica.ts'

export type Operation = 'set' | 'read' | 'transaction' | 'hot' | 'job'
/** `hotCount` returns the hot key's number, and `dropJobs` removes the jobs that transactions have added. */
export type Calls = Partial<Record<Operation | 'hotCount' | 'dropJobs', (key: string) => Promise<unknown>>>

export interface ServiceOptions {
  readonly system: keyof typeof SYSTEMS
  /** The ports of all replicas or servers, with this process's own first. */
  readonly ports: readonly [number, ...number[]]
  readonly dataDir: string | false
  /** For `openSql`: the file from which the database starts, and the number of its rows. */
  readonly database?: { readonly file: string; readonly rows: number }
}

interface Order {
  readonly id: string
  readonly quantity: number
}

export const NETWORK_SECRET = 'the secret of the benchmark, which runs on loopback'
export const SQL_KEY = 'bench'
const CONCURRENCY = 64
const EXCHANGE = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
  redis.call('SET', KEYS[1], ARGV[2]) redis.call('LPUSH', KEYS[2], ARGV[3]) return 1`

export const SYSTEMS: Readonly<
  Record<'Mosaik' | 'openSql' | 'etcd' | 'Redis' | 'Redis + 2' | 'bare', (options: ServiceOptions) => Promise<Calls>>
> = {
  Mosaik: mosaik,
  openSql: sqlite,
  etcd,
  Redis: redis,
  'Redis + 2': redis,
  bare: async ({ ports }) => {
    const replica = await startBareReplica(ports)
    return { set: (key) => replica.set(key, JSON.stringify(orderOf(key))) }
  },
}

export function orderOf(id: string): Order {
  const customer = `customer-${Math.floor(Math.random() * 1e6)}`
  const line = { item: 'floor lamp, steel', quantity: 3, price: 79.9 }
  const order = { id, customer, ...line, isPaid: false, createdAt: Date.now(), tags: ['sale', 'express'], note: 'ring twice at the front' }
  return order
}

const changed = (order: Order): Order => ({ ...order, quantity: order.quantity + 1 })
const changedText = (text: string): string => JSON.stringify(changed(JSON.parse(text) as Order))

function networkOf({ ports, dataDir }: ServiceOptions): Promise<Network> {
  const [listen, ...bootstrap] = ports.map((port) => `127.0.0.1:${port}`)
  return createNetwork('bench', { listen: [listen as string], bootstrap, secret: NETWORK_SECRET, replicas: ports.length, dataDir })
}

async function mosaik(options: ServiceOptions): Promise<Calls> {
  const { ports } = options
  const network = await networkOf(options)
  const db = network.database('shop')
  const [orders, counts] = [db.writer(defineMap<string, Order>('orders')), db.writer(defineMap<string, number>('counts'))]
  const [receipts, rewards] = [db.writer(defineWorkQueue<string>('receipts')), db.writer(defineWorkQueue<string>('rewards'))]
  rewards.work(async (job) => void (await db.transaction((tx) => (tx.in(counts).increment(job.data), tx.complete(job)))), {
    concurrency: CONCURRENCY,
  })
  await db.group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === ports.length)
  return {
    set: (key) => orders.set(key, orderOf(key)),
    read: (key) => orders.fetch(key),
    transaction: (key) =>
      db.transaction((tx) => {
        tx.in(orders).insert(key, changed(tx.in(orders).get(key) as Order))
        tx.in(receipts).add(key)
      }),
    hot: () => db.transaction((tx) => tx.in(counts).insert('hot', (tx.in(counts).get('hot') ?? 0) + 1)),
    job: async (key) => rewards.result((await rewards.add(key)).id),
    hotCount: async () => (await counts.fetch('hot')) ?? 0,
    dropJobs: async () => void (await db.drop('receipts')),
  }
}

/** Its `set` overwrites a random row with 1 000 random hexadecimal digits. */
async function sqlite(options: ServiceOptions): Promise<Calls> {
  if (options.database === undefined) throw new Error('the system openSql needs the option database')
  const { file, rows } = options.database
  const { openSql } = await import('@mosaik/sqlite')
  const network = await networkOf(options)
  const sql = openSql(network, { key: groupKey(SQL_KEY), restore: { from: file } })
  await network.ready()
  return {
    set: () => sql.execute('UPDATE documents SET body = ? WHERE id = ?', [randomBytes(500).toString('hex'), randomInt(1, rows + 1)]),
  }
}

async function etcd({ ports }: ServiceOptions): Promise<Calls> {
  const client = new EtcdClient(ports[0])
  const transact = async (key: string, writesOf: (value: string) => Record<string, string>): Promise<void> => {
    for (let seen = await client.entry(key); ;) {
      const current = await client.exchange(key, seen.revision, writesOf(seen.value))
      if (current === undefined) return
      seen = current
    }
  }
  return {
    set: (key) => client.put(Buffer.from(key), Buffer.from(JSON.stringify(orderOf(key)))),
    read: async (key) => JSON.parse((await client.entry(key)).value),
    transaction: (key) => transact(key, (value) => ({ [key]: changedText(value), [`job/${randomUUID()}`]: key })),
    hot: () => transact('hot', (value) => ({ hot: `${Number(value) + 1}` })),
    hotCount: async () => Number((await client.entry('hot')).value),
    dropJobs: () => client.removeRange('job/', 'job0'),
  }
}

async function redis({ system, ports }: ServiceOptions): Promise<Calls> {
  const [{ Redis }, { Queue, QueueEvents, Worker }] = await Promise.all([import('ioredis'), import('bullmq')])
  const address = { host: '127.0.0.1', port: ports[0] }
  const scripts = { exchange: { numberOfKeys: 2, lua: EXCHANGE } }
  const client = new Redis({ ...address, scripts, enableAutoPipelining: true })
  const write: Write =
    system === 'Redis'
      ? (name, ...args) => (client as unknown as Record<string, Write>)[name]?.(...(args as [string])) as never
      : replicated(new Redis({ ...address, scripts }))
  const queue = new Queue('rewards', { connection: address, defaultJobOptions: { removeOnComplete: 10_000 } }).setMaxListeners(0)
  const events = new QueueEvents('rewards', { connection: address }).setMaxListeners(0)
  const worker = new Worker('rewards', async ({ data }) => void (await client.incr(`count:${data}`)), {
    connection: address,
    concurrency: CONCURRENCY,
  })
  await Promise.all([events.waitUntilReady(), worker.waitUntilReady()])
  return {
    set: (key) => write('set', key, JSON.stringify(orderOf(key))),
    read: async (key) => JSON.parse((await client.get(key)) as string),
    async transaction(key) {
      for (let isDone: unknown; !isDone;) {
        const value = (await client.get(key)) as string
        isDone = await write('exchange', key, 'receipts', value, changedText(value), key)
      }
    },
    job: async (key) => (await queue.add('reward', key)).waitUntilFinished(events),
    dropJobs: () => client.del('receipts'),
  }
}

type Write = (command: string, ...args: string[]) => Promise<unknown>

/** Sends the writes of one event-loop iteration as a pipeline that ends with `WAIT 1`. That blocks the connection, so one is in flight. */
function replicated(client: Redis): Write {
  const waiting: ({ readonly command: string[] } & PromiseWithResolvers<unknown>)[] = []
  let isBusy = false
  const flush = async (): Promise<void> => {
    const batch = waiting.splice(0)
    const results = (await client.pipeline([...batch.map(({ command }) => command), ['wait', 1, 0]]).exec()) ?? []
    batch.forEach(({ resolve, reject }, i) => (results[i]?.[0] ? reject(results[i][0]) : resolve(results[i]?.[1])))
    setImmediate(() => (isBusy = waiting.length > 0) && void flush())
  }
  return (...command) => {
    const call = { command, ...Promise.withResolvers() }
    waiting.push(call)
    if (!isBusy) setImmediate(() => void flush())
    isBusy = true
    return call.promise
  }
}
