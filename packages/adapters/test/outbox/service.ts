/** A replica for `ProcessGroup`, or with `inMemory` a pod with Drizzle. Each input line is `?`, or the name of one order. */
import { createInterface } from 'node:readline'
import { createNetwork, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { drizzle } from 'drizzle-orm/libsql'
import { sqliteTable, text } from 'drizzle-orm/sqlite-core'
import type { MemberArguments, Told } from '../../../raft/test/process/processes.ts'
import { openOutbox } from '../../src/outbox.ts'

const { network: name, directory, listen, bootstrap, inMemory } = JSON.parse(`${process.argv[2]}`) as MemberArguments
const say = (what: Told): void => console.log(JSON.stringify(what))
const orders = sqliteTable('orders', { line: text().notNull() })
const effects = sqliteTable('effects', { line: text().notNull() })
const EFFECTS_BY_ORDER = `SELECT line || ' ' || (SELECT count(*) FROM effects WHERE effects.line = orders.line) FROM orders
  UNION ALL SELECT line || ' without an order' FROM effects WHERE line NOT IN orders`

const network = await createNetwork(name, {
  listen: [listen],
  bootstrap,
  ...(inMemory ? { client: true } : { dataDir: directory, replicas: 3 }),
})
const sql = openSql(network, { key: groupKey('service') })
const db = network.database('shop')
const orm = drizzle(sql)
say({ started: network.local.id, address: `${network.local.addresses[0]}` })
await network.ready()
await sql.executeMultiple('CREATE TABLE IF NOT EXISTS orders (line TEXT); CREATE TABLE IF NOT EXISTS effects (line TEXT)')

const mails = inMemory ? await openOutbox(sql, db, defineWorkQueue<string, void>('mails')) : undefined
mails?.work(async (job) => void (await orm.batch([orm.insert(effects).values({ line: job.data }), orm.run(mails.toComplete(job))])), {
  concurrency: 8,
})

for await (const line of createInterface({ input: process.stdin })) {
  if (line === '?' || mails === undefined) say({ lines: (await sql.execute(EFFECTS_BY_ORDER)).rows.map((row) => row[0] as string) })
  else
    orm.batch([orm.insert(orders).values({ line }), orm.run(mails.toAdd(line))]).then(
      () => say({ type: 'done', done: line }),
      (error: Error) => say({ failed: line, code: String(error.cause ?? error) }),
    )
}
