// What stores.ts is on Redis. Only the benchmark runs this file.
import KeyvRedis from '@keyv/redis'
import { createAdapter } from '@socket.io/redis-adapter'
import { Queue, Worker } from 'bullmq'
import { RedisStore as SessionStore } from 'connect-redis'
import { RedisStore as RateLimitStore } from 'rate-limit-redis'
import { createClient } from 'redis'

const url = process.env['REDIS_URL'] ?? 'redis://127.0.0.1:6379'
const client = await createClient({ url }).connect()
const subscriber = await client.duplicate().connect()

export const sessions = new SessionStore({ client })
export const hits = new RateLimitStore({ sendCommand: (...args) => client.sendCommand(args) })
export const cached = new KeyvRedis(url)
export const adapter = createAdapter(client, subscriber)

export const remember = (message: object) => client.multi().rPush('history', JSON.stringify(message)).lTrim('history', -1_000, -1).exec()
export const recall = async () => (await client.lRange('history', 0, -1)).map((text) => JSON.parse(text) as object)

let worker: Worker<string> | undefined
const mails = new Queue<string>('mails', { connection: { url } })
export const addMail = (user: string) => mails.add('welcome', user)
export const sendMails = (send: (user: string) => void) =>
  (worker = new Worker<string>('mails', async ({ data }) => send(data), { connection: { url } }))

export const close = () => Promise.all([worker?.close(), mails.close(), cached.disconnect(), client.close(), subscriber.close()])
