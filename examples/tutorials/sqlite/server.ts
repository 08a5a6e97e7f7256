import { createServer } from 'node:http'
import { join } from 'node:path'
import { drizzle } from 'drizzle-orm/libsql'
import { migrate } from 'drizzle-orm/libsql/migrator'
import { fastify } from 'fastify'
import { createNetwork, defineWorkQueue, groupKey, healthHandler } from 'mosaik'
import { openSql } from 'mosaik/sqlite'
import { orders } from './schema.ts'

const { SQL_KEY = 'shop key', SQL_RESTORE, HEALTH_PORT, PORT = 3000, HOST = '127.0.0.1' } = process.env
const app = fastify()

const local = process.env['MOSAIK_BOOTSTRAP'] ? {} : ({ zeroConfig: 'machine' } as const)
const network = await createNetwork('shop', { ...local, env: true, closeOnSignal: { drain: () => app.close() } })
const restore = SQL_RESTORE ? { from: SQL_RESTORE } : undefined
const db = drizzle({ client: openSql(network, { key: groupKey(SQL_KEY), restore }) })
const reminders = network.database('shop').writer(defineWorkQueue<{ order: number }>('reminders'))

const health = healthHandler(network)
const probes = createServer((request, response) => {
  // The node is ready before the app has migrated and listens. The load balancer must wait for both.
  if (request.url === '/readyz' && network.isReady && !app.server.listening) response.writeHead(503).end()
  else health(request, response)
})
if (HEALTH_PORT) probes.listen(HEALTH_PORT)

await network.ready()
await migrate(db, { migrationsFolder: join(import.meta.dirname, 'drizzle') })
reminders.work(({ data }) => console.log(`please pay for order ${data.order}`))

app.post<{ Params: { item: string } }>('/orders/:item', async ({ params: { item } }) => {
  const order = await db.insert(orders).values({ item }).returning().get()
  await reminders.add({ order: order.id }, { delay: '1d' })
  return order
})
console.log(await app.listen({ port: Number(PORT), host: HOST }))
