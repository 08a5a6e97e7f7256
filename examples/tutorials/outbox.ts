import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, defineWorkQueue, groupKey } from 'mosaik'
import { openOutbox } from 'mosaik/adapters/outbox'
import { openSql } from 'mosaik/sqlite'

using data = mkdtempDisposableSync(`${tmpdir()}/outbox-`) // in production: three replicas with volumes
await using network = await createNetwork('tutorial', { listen: [], dataDir: data.path })
const sql = openSql(network, { key: groupKey('tutorial') })
const db = network.database('shop')
await network.ready()
await sql.executeMultiple(`
  CREATE TABLE orders (id TEXT PRIMARY KEY, cents INTEGER NOT NULL);
  CREATE TABLE ledger (orderId TEXT NOT NULL, cents INTEGER NOT NULL)`)

const Bookings = defineWorkQueue<{ id: string; cents: number }, void>('bookings')
const bookings = await openOutbox(sql, db, Bookings)

async function placeOrder(id: string, cents: number): Promise<void> {
  await sql.batch([['INSERT INTO orders VALUES (?, ?)', [id, cents]], bookings.toAdd({ id, cents })])
}

const booked = Promise.withResolvers<void>()
bookings.work(async (job) => {
  const { id, cents } = job.data
  await sql.batch([['INSERT INTO ledger VALUES (?, ?)', [id, cents]], bookings.toComplete(job)])
  booked.resolve()
})

await placeOrder('order-1', 450)
await placeOrder('order-1', 450).catch(() => console.log('the second order is rolled back, and so is its job'))
await booked.promise
console.log((await sql.execute('SELECT * FROM ledger')).rows)
