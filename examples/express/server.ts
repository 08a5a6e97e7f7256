import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import express, { type Request } from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import { Keyv } from 'keyv'
import { Server } from 'socket.io'
import * as stores from './stores.ts'

declare module 'express-session' {
  interface SessionData {
    user: string
  }
}

const { HOST = '127.0.0.1', PORT = 3000, RATE_LIMIT = 100, SESSION_SECRET } = process.env
if (!SESSION_SECRET && HOST !== '127.0.0.1') throw new Error(`set SESSION_SECRET before you listen on ${HOST}`)

const app = express()
const server = createServer(app)
const cache = new Keyv<string>({ store: stores.cached })
const limited = rateLimit({ windowMs: 60_000, limit: Number(RATE_LIMIT), store: stores.hits })
const withSession = session({
  store: stores.sessions,
  secret: SESSION_SECRET || 'only for this host',
  cookie: { maxAge: 86_400_000, sameSite: 'strict' },
  resave: false,
  saveUninitialized: false,
})
// Without long polling, the load balancer needs no sticky sessions.
const io = new Server(server, { adapter: stores.adapter, transports: ['websocket'] })

const isText = (value: unknown, max: number): value is string =>
  typeof value === 'string' && value.trim() !== '' && value.length <= max && value.isWellFormed()

app.get('/', (_, response) => response.sendFile('index.html', { root: import.meta.dirname }))
app.get('/me', withSession, (request, response) => response.json({ user: request.session.user }))
app.get('/ping', limited, (_, response) => response.send('pong'))
app.get('/online', async (_, response) => response.json((await io.fetchSockets()).map(({ data }) => data as string)))

app.get('/report', async (_, response) => {
  let report = await cache.get('report')
  if (report === undefined) await cache.set('report', (report = `computed at ${new Date().toISOString()}`), 600_000)
  response.json({ report })
})

app.post('/login', limited, withSession, express.urlencoded(), async (request, response) => {
  const { user } = (request.body ?? {}) as { user?: unknown } // a real app checks a password here
  if (!isText(user, 40)) return response.status(400).send('the name must have 1 to 40 characters')
  await promisify(request.session.regenerate.bind(request.session))()
  request.session.user = user
  await promisify(request.session.save.bind(request.session))() // a browser follows a redirect before the response has ended
  await stores.addMail(user)
  return response.redirect(303, '/')
})
stores.sendMails((user) => console.log(`mail: welcome, ${JSON.stringify(user)}`))

app.post('/messages', limited, withSession, express.urlencoded(), async ({ session: { user }, body }, response) => {
  const { text } = (body ?? {}) as { text?: unknown }
  if (user === undefined) return response.status(401).send('log in first')
  if (!isText(text, 1_000)) return response.status(400).send('the text must have 1 to 1000 characters')
  const message = { id: randomUUID(), user, text }
  await stores.remember(message)
  io.emit('message', message)
  return response.json(message)
})

io.engine.use(withSession)
io.use((socket, next) => {
  socket.data = (socket.request as Request).session.user
  next(socket.data === undefined ? new Error('log in first') : undefined)
})
// A client misses broadcasts while it moves to another replica, so each connection begins with the history.
io.on('connection', (socket) =>
  stores.recall().then(
    (messages) => socket.emit('history', messages),
    () => socket.conn.close(), // the client connects again
  ),
)

async function stop(): Promise<void> {
  const answered = new Promise((resolve) => server.close(resolve))
  io.engine.close() // sends the clients to other replicas
  setInterval(() => server.closeIdleConnections(), 100).unref()
  await answered
  await io.close()
  await stores.close()
}
process.once('SIGTERM', stop).once('SIGINT', stop)

server.listen(Number(PORT), HOST, () => console.log(`listening on http://${HOST}:${(server.address() as AddressInfo).port}`))
