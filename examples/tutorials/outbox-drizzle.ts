import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { eq } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/libsql'
import { integer, sqliteTable } from 'drizzle-orm/sqlite-core'
import { createNetwork, defineWorkQueue, groupKey } from 'mosaik'
import { openOutbox } from 'mosaik/adapters/outbox'
import { openSql } from 'mosaik/sqlite'

using data = mkdtempDisposableSync(`${tmpdir()}/outbox-`) // in production: three replicas with volumes
await using network = await createNetwork('tutorial', { listen: [], dataDir: data.path })
const sql = openSql(network, { key: groupKey('tutorial') })
const db = network.database('shop')
await network.ready()
await sql.execute('CREATE TABLE invoices (id INTEGER PRIMARY KEY, cents INTEGER, isBooked INTEGER)')

const orm = drizzle(sql)
const invoices = sqliteTable('invoices', { id: integer().primaryKey(), cents: integer(), isBooked: integer({ mode: 'boolean' }) })
const bookings = await openOutbox(sql, db, defineWorkQueue<{ id: number }, void>('bookings'))

const booked = Promise.withResolvers<void>()
bookings.work(async (job) => {
  await orm.batch([orm.update(invoices).set({ isBooked: true }).where(eq(invoices.id, job.data.id)), orm.run(bookings.toComplete(job))])
  booked.resolve()
})

const id = await orm.transaction(async (tx) => {
  const invoice = await tx.insert(invoices).values({ cents: 450 }).returning().get()
  await tx.run(bookings.toAdd({ id: invoice.id }))
  return invoice.id
})
await booked.promise
console.log((await orm.select().from(invoices).where(eq(invoices.id, id)).get())?.isBooked)
