import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import Fastify from 'fastify'
import { createNetwork, defineFunction, healthHandler, MosaikError } from 'mosaik'
import { z } from 'zod'
import { Logins, Mails, Order, Orders, Requests } from './shop.ts'

const { HOST = '127.0.0.1', PORT = 3000, HEALTH_PORT = 9090, NODE_APP_INSTANCE = 0 } = process.env
const Status = defineFunction<null, { pid: number; orders: number }>('status')

const app = Fastify({ logger: { level: 'warn' }, return503OnClosing: false })
const network = await createNetwork('shop', {
  zeroConfig: 'machine', // finds the other processes on a laptop, or under pm2
  env: true, // reads MOSAIK_BOOTSTRAP, MOSAIK_NETWORK_SECRET and MOSAIK_CLIENT, or the variables of a replica
  closeOnSignal: { drain },
})
const db = network.database('shop')
const orders = db.writer(Orders) // a client copies this Map, and reads it locally
const logins = db.writer(Logins, { copy: false }) // and holds nothing of these three
const requests = db.writer(Requests, { copy: false })
const mails = db.writer(Mails, { copy: false })

network.functions.serve(Status, () => ({ pid: process.pid, orders: orders.size }))
const status = network.functions.caller(Status)

app.addHook('onRequest', async ({ headers, log }, reply) => {
  const customer = headers['x-customer'] // set by the gateway that authenticates customers
  if (typeof customer !== 'string') return
  // The first request creates the counter, which expires a minute later.
  const { result: count } = await requests.increment(customer, 1, { ttl: '1m', timeout: '1s' }).catch((error: unknown) => {
    log.warn(error, 'the rate limit is unavailable, so this request passes')
    return { result: 0 }
  })
  if (count > 100) await reply.code(429).send({ error: 'more than 100 requests in a minute' })
})

app.setErrorHandler((error, _, reply) => {
  // A request can hold what a collection refuses, such as an empty id or a value that is nested too deeply.
  if (MosaikError.is(error, 'ERR_INVALID_DATUM') || MosaikError.is(error, 'ERR_INVALID_OPTION')) reply.code(400)
  throw error
})

app.post('/login', async ({ headers }, reply) => {
  const customer = headers['x-customer']
  if (typeof customer !== 'string') return reply.code(401).send({ error: 'not authenticated' })
  const token = randomUUID()
  await logins.set(token, { customer }, { ttl: '12h' })
  return { token }
})

app.get('/login', async ({ headers }, reply) => {
  // A fetch is a strong read, so it sees a login that another server has just written.
  const login = await logins.fetch(headers.authorization?.replace('Bearer ', '') ?? '')
  return login ?? reply.code(404).send({ error: 'no such login' })
})

// Any server answers for all of them, by calling the function on each.
app.get('/servers', async () => Object.fromEntries(await status.callAll(null, { timeout: '2s' })))

app.get('/orders', () => Object.fromEntries(orders))

app.put<{ Params: { id: string } }>('/orders/:id', async ({ params, body }, reply) => {
  const { data, error } = Order.safeParse(body)
  if (error !== undefined) return reply.code(400).send({ error: z.prettifyError(error) })
  await db.transaction((tx) => {
    tx.in(orders).set(params.id, data)
    tx.in(mails).add({ subject: `order ${params.id} is confirmed` }, { id: params.id }) // a repeated request adds no second mail
  })
  return data
})

app.post<{ Params: { id: string } }>('/orders/:id/one-more', async ({ params }, reply) => {
  const { result } = await orders.update(params.id, (order) => order && { ...order, quantity: order.quantity + 1 })
  return result ?? reply.code(404).send({ error: 'no such order' })
})

async function drain(): Promise<void> {
  // Closing at once would reset connections whose request has not been read yet.
  app.server.maxConnections = 0 // under pm2, new connections go to the other processes
  await delay(500)
  await app.close()
}

const health = healthHandler(network)
const probes = createServer((request, response) => {
  // The node is ready a moment before the app listens. The load balancer must wait for both.
  if (request.url === '/readyz' && network.isReady && !app.server.listening) response.writeHead(503).end()
  else health(request, response)
})
// Under pm2 each process needs its own port, or every scrape would read another process's counters.
probes.listen(Number(HEALTH_PORT) + Number(NODE_APP_INSTANCE), HOST)
await once(probes, 'listening')
// pm2 starts one process at a time, but a new service needs all three.
setTimeout(() => db.group.lineage === undefined && process.send?.('ready'), 5_000).unref()
await network.ready()

console.log('listening on', await app.listen({ host: HOST, port: Number(PORT) }))
process.send?.('ready') // pm2 stops the old process after this message
