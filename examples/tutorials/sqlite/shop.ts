import { join } from 'node:path'
import { eq } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/libsql'
import { migrate } from 'drizzle-orm/libsql/migrator'
import { fastify } from 'fastify'
import { createNetwork, groupKey } from 'mosaik'
import { openSql } from 'mosaik/sqlite'
import { orders } from './schema.ts'

const app = fastify()

// Without MOSAIK_BOOTSTRAP, the replicas run on this host.
const local = process.env['MOSAIK_BOOTSTRAP'] ? {} : ({ zeroConfig: 'machine' } as const)
const network = await createNetwork('shop', { ...local, env: true, closeOnSignal: { drain: () => app.close() } })
const client = openSql(network, { key: groupKey('shop key') })
const db = drizzle({ client })
await network.ready()
await migrate(db, { migrationsFolder: join(import.meta.dirname, 'drizzle') })

// The shop has two of each item.
app.post<{ Params: { item: string } }>('/orders/:item', ({ params: { item } }) =>
  db.transaction(async (tx) => {
    if ((await tx.$count(orders, eq(orders.item, item))) >= 2) return { soldOut: true }
    return await tx.insert(orders).values({ item }).returning().get()
  }),
)
const { PORT = 3000, HOST = '127.0.0.1' } = process.env
console.log(await app.listen({ port: Number(PORT), host: HOST }))
