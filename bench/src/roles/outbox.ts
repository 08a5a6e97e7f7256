import { randomUUID } from 'node:crypto'
import { openOutbox } from '@mosaik/adapters/outbox'
import { createNetwork, type Database, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql, type SqlClient, type SqlStatement } from '@mosaik/sqlite'
import { Logger, run as runGraphile } from 'graphile-worker'
import { Pool } from 'pg'
import { PgBoss } from 'pg-boss'
import { LISTEN } from '../listen.ts'
import { serveLoads } from './load.ts'
import { tell, told } from './role.ts'

export interface OutboxOptions {
  readonly dataDir: string
  readonly bootstrap: readonly string[]
  /** URL of PostgreSQL's primary. */
  readonly postgres: string | undefined
}

interface Order {
  readonly id: string
}

/** For each system, a call that stores an order with its job. */
type Systems = Readonly<Record<string, (order: Order) => Promise<unknown>>>

const SCHEMA = 'CREATE TABLE orders (id TEXT); CREATE TABLE effects (id TEXT)'
const concurrency = 64
/** Three pools must stay below PostgreSQL's default of 100 connections. */
const CONNECTIONS = 28
const counts = { orders: 0, effects: 0 }

async function onMosaik(sql: SqlClient, db: Database): Promise<Systems> {
  const orderOf = ({ id }: Order): SqlStatement => ['INSERT INTO orders VALUES (?)', [id]]
  const effectOf = ({ id }: Order): SqlStatement => ['INSERT INTO effects VALUES (?)', [id]]
  async function interactively(statements: readonly SqlStatement[]): Promise<void> {
    using transaction = await sql.transaction()
    for (const statement of statements) await transaction.execute(statement)
    await transaction.commit()
  }
  async function withOutbox(name: string, write: (statements: readonly SqlStatement[]) => Promise<unknown>): Promise<Systems[string]> {
    const outbox = await openOutbox(sql, db, defineWorkQueue<Order, void>(name))
    outbox.work((job) => write([effectOf(job.data), outbox.toComplete(job)]).then(countEffect), { concurrency })
    return (order) => write([orderOf(order), outbox.toAdd(order)])
  }
  const queue = db.writer(defineWorkQueue<Order, void>('plain'), { copy: false })
  queue.work(({ data }) => sql.execute(effectOf(data)).then(countEffect), { concurrency })
  return {
    batch: await withOutbox('batch', (statements) => sql.batch(statements)),
    interactive: await withOutbox('interactive', interactively),
    plain: (order) => sql.execute(orderOf(order)).then(() => queue.add(order)),
  }
}

async function onPostgres(pool: Pool): Promise<Systems> {
  pool.on('error', console.error).on('connect', (client) => client.on('error', console.error))
  await runGraphile({
    pgPool: pool,
    concurrency,
    noHandleSignals: true,
    logger: new Logger(() => () => {}),
    preset: { worker: { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 } },
    taskList: { effect: (order) => pool.query('INSERT INTO effects VALUES ($1)', [(order as Order).id]).then(countEffect) },
  })
  const boss = await new PgBoss({ db: { executeSql: (text, values) => pool.query(text, values) } }).start()
  await boss.createQueue('effects')
  await boss.work<Order>('effects', { batchSize: concurrency, pollingIntervalSeconds: 0.5, burstWhenBatchFull: true }, (jobs) =>
    Promise.all(jobs.map(({ data }) => pool.query('INSERT INTO effects VALUES ($1)', [data.id]).then(countEffect))).then(() => {}),
  )
  const add = "WITH stored AS (INSERT INTO orders VALUES ($1)) SELECT 1 FROM graphile_worker.add_job('effect', $2::json)"
  return {
    graphile: (order) => pool.query(add, [order.id, order]),
    async boss(order) {
      const client = await pool.connect()
      await client.query('BEGIN')
      await client.query('INSERT INTO orders VALUES ($1)', [order.id])
      await boss.send('effects', order, { db: { executeSql: (text, values) => client.query(text, values) } })
      await client.query('COMMIT')
      client.release()
    },
  }
}

function countEffect(): void {
  counts.effects++
}

/** Runs one of three application processes. It is a member of both of Mosaik's groups, and a client of PostgreSQL. */
export async function run({ dataDir, bootstrap, postgres }: OutboxOptions): Promise<void> {
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap }, dataDir, replicas: 3 })
  const sql = openSql(network, { key: groupKey('outbox') })
  const db = network.database('shop')
  const pool = postgres === undefined ? undefined : new Pool({ connectionString: postgres, max: CONNECTIONS, idleTimeoutMillis: 0 })
  // The processes set PostgreSQL up in turn.
  if (bootstrap.length === 0) await pool?.query(SCHEMA)
  const peers = pool && (await onPostgres(pool))
  tell({ type: 'listening', addresses: network.local.addresses })
  await network.ready()
  if (bootstrap.length === 0) await sql.executeMultiple(SCHEMA)
  const systems: Systems = { ...peers, ...(await onMosaik(sql, db)) }
  let chosen: Systems[string]
  serveLoads({ write: () => chosen({ id: randomUUID() }).then(() => counts.orders++) })
  process.on('message', ({ type }: { readonly type: string }) => {
    if (type === 'count') tell({ type: 'counted', ...counts })
    if (type === 'rows')
      void sql.execute('SELECT count(*) FROM mosaik_jobs').then(({ rows }) => tell({ type: 'rows', count: rows[0]?.[0] }))
  })
  for (;;) {
    tell({ type: 'ready' })
    chosen = systems[(await told<{ system: string }>('choose')).system] as typeof chosen
  }
}
