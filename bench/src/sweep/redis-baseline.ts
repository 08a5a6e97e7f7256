import { RedisClient } from '../peers/redis-client.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { timeOnce } from './stopwatch.ts'
import { inFlight } from './work.ts'

/** Returns the `i`th command. A part that is not text is sent as JSON. */
export type RedisCommand = (i: number) => readonly unknown[]

/** The server ends with this process. */
let connected: Promise<RedisClient> | undefined

/** Returns the CPU time of a Redis server and its client for `total` commands, in µs. Undefined if Redis is not installed. */
export async function timeRedis(total: number, command: RedisCommand, width: number | undefined): Promise<number | undefined> {
  if (!hasRedis) return undefined
  const client = await (connected ??= RedisServer.start().then(({ port }) => new RedisClient(port)))
  const before = await serverUs(client)
  const { us } = await timeOnce(() => inFlight(total, (i) => send(client, command(i)), width))
  return us + (await serverUs(client)) - before
}

/** The client takes and returns one byte in each character. */
async function send(client: RedisClient, parts: readonly unknown[]): Promise<unknown> {
  const texts = parts.map((part) => (typeof part === 'string' ? part : JSON.stringify(part)))
  const reply = await client.call(texts.map((text) => Buffer.from(text).toString('latin1')))
  return reply.startsWith('{') ? JSON.parse(Buffer.from(reply, 'latin1').toString()) : reply
}

async function serverUs(client: RedisClient): Promise<number> {
  const lines = (await client.call(['INFO', 'cpu'])).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm)
  return lines.reduce((sum, [, seconds]) => sum + 1e6 * Number(seconds), 0)
}
