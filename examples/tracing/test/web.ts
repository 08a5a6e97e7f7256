/** Serves one request with a session, a rate limit and SQL, and prints every span as a line of JSON. The test preloads the recipe. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { context, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import { ExportResultCode } from '@opentelemetry/core'
import { SimpleSpanProcessor, type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { createNetwork, groupKey } from 'mosaik'
import { rateLimitStore } from 'mosaik/adapters/rate-limit'
import { sessionStore } from 'mosaik/adapters/session'
import { openSql } from 'mosaik/sqlite'

const [dataDir = ''] = process.argv.slice(2)
await using replica = await createNetwork('web', { listen: ['127.0.0.1:0'], dataDir, replicas: 1, logger: false })
await using pod = await createNetwork('web', { listen: [], client: true, bootstrap: replica.local.addresses, logger: false })
replica.database('shop')
openSql(replica, { key: groupKey('shop') })
const db = pod.database('shop')
const sql = openSql(pod, { key: groupKey('shop') })

const app = express()
app.use((request, response, next) =>
  trace.getTracer('application').startActiveSpan(`GET ${request.path}`, (span) => {
    response.on('finish', () => span.end())
    next()
  }),
)
app.use(rateLimit({ limit: 100, store: rateLimitStore(db, { timeout: '30s' }), keyGenerator: () => 'private address' }))
const store = sessionStore(db, { timeout: '30s' })
app.use(session({ secret: 'x', store, resave: false, saveUninitialized: true, genid: () => 'private id' }))
app.get('/order', async (request, response) => {
  using transaction = await sql.transaction()
  await transaction.execute(`INSERT INTO "orders" VALUES (?), ('Kim''s private item'), /* a private note */ (4.2)`, ['private item'])
  await transaction.commit()
  await assert.rejects(sql.execute("SELECT json_extract('{}', ?)", ['private path']), /private path/)
  Object.assign(request.session, { ordered: 'private item' })
  response.send('ordered')
})
await pod.ready()
await sql.execute('CREATE TABLE orders (item TEXT)')
const server = app.listen(0, '127.0.0.1')
await once(server, 'listening')
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const cookie = (await fetch(url)).headers.get('set-cookie')?.split(';')[0] ?? ''

const exporter: SpanExporter = {
  export(spans, done) {
    for (const span of spans) {
      const { name, kind, parentSpanContext, attributes, status } = span
      const ids = { ...span.spanContext(), parentId: parentSpanContext?.spanId }
      console.log(JSON.stringify({ role: 'web', name, kind, ...ids, attributes, status }))
    }
    done({ code: ExportResultCode.SUCCESS })
  },
  shutdown: async () => {},
}
context.setGlobalContextManager(new AsyncLocalStorageContextManager())
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }))
assert.equal(await (await fetch(`${url}/order`, { headers: { cookie } })).text(), 'ordered')
server.close().closeAllConnections()
