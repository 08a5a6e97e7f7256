import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { Agent, get } from 'node:http'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { logIn, startWebProcess } from '../../../examples/express/test/replica.ts'
import { hasRedis, RedisServer } from '../peers/redis.ts'
import { measureBuilt } from '../quick/quick.ts'
import type { Section } from '../quick/section.ts'
import { median } from '../stats.ts'
import type { Bench } from '../table.ts'
import { alternate } from './alternate.ts'

const ROOT = join(import.meta.dirname, '../../..')
const EXAMPLE = join(ROOT, 'examples/express')
const RATE = 100
/** Number of requests to each route before it is measured. V8 optimizes a function after some 10 000 calls in each process. */
const WARM_UP = 60_000

/** Requests a path from the next of three replicas, and returns the time that it took in ms. */
type Request = (path: string) => Promise<number>

async function start(side: string, stack: AsyncDisposableStack): Promise<Request> {
  const { path: app } = stack.use(await mkdtempDisposable(join(ROOT, 'bench/dist/express-')))
  const stores = readFileSync(join(EXAMPLE, side === 'Redis' ? 'stores.redis.ts' : 'stores.ts'), 'utf8')
  writeFileSync(
    join(app, 'stores.ts'),
    side === 'batched' ? stores.replace('rateLimitStore(db)', 'rateLimitStore(db, { batch: 250 })') : stores,
  )
  copyFileSync(join(EXAMPLE, 'server.ts'), join(app, 'server.ts'))
  mkdirSync(join(app, 'node_modules'))
  symlinkSync(ROOT, join(app, 'node_modules/mosaik'))
  const env: Record<string, string> = {
    NODE_ENV: 'production',
    RATE_LIMIT: '1e9',
    MOSAIK_REPLICAS: '3',
    MOSAIK_MACHINE_DIR: join(app, 'machine'),
  }
  if (side === 'Redis') env['REDIS_URL'] = `redis://127.0.0.1:${stack.use(await RedisServer.start()).port}`
  const urls = await Promise.all([0, 1, 2].map(() => stack.use(startWebProcess(app, ['server.ts'], env)).url))
  const agent = stack.adopt(new Agent({ keepAlive: true, timeout: 2_000 }), (each) => each.destroy())
  const headers = { cookie: await logIn(urls[0] as string, 'ann') }
  let count = 0
  return (path) =>
    new Promise((resolve, reject) => {
      const began = performance.now()
      get(`${urls[count++ % urls.length]}${path}`, { agent, headers }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`${path} on ${side} has the status ${response.statusCode}`))
        response.on('end', () => resolve(performance.now() - began)).resume()
      }).on('error', reject)
    })
}

async function p50(request: () => Promise<number>, ms: number): Promise<number> {
  const times: number[] = []
  while (times.length < (RATE * ms) / 1_000) times.push((await Promise.all([request(), delay(1_000 / RATE)]))[0])
  return median(times)
}

/** A trial's name is `side path`. */
const SECTION: Section = {
  title: 'adapters',
  rows: [
    { name: 'a cache hit, p50 ÷ Redis', ours: 'Mosaik /report', peer: 'Redis /report', unit: 'ms', goal: 1 },
    { name: 'a session, p50 ÷ Redis', ours: 'Mosaik /me', peer: 'Redis /me', unit: 'ms', goal: 1 },
    { name: 'a rate limit, p50 ÷ Redis', ours: 'Mosaik /ping', peer: 'Redis /ping', unit: 'ms', goal: 1.3 },
    { name: 'a rate limit with `batch: 250`, p50 ÷ Redis', ours: 'batched /ping', peer: 'Redis /ping', unit: 'ms', goal: 1 },
  ],
  async run({ wanted, runs, ms }) {
    await using stack = new AsyncDisposableStack()
    const apps = new Map<string, Request>()
    const trials: Record<string, () => Promise<number>> = {}
    for (const name of wanted) {
      const [side, path] = name.split(' ') as [string, string]
      if (side === 'Redis' && !hasRedis) continue
      const request = apps.get(side) ?? (await start(side, stack))
      apps.set(side, request)
      for (let done = 0; done < WARM_UP; done += 3) await Promise.all(Array.from({ length: 3 }, () => request(path)))
      trials[name] = () => p50(() => request(path), ms / 6)
    }
    return await alternate(this.title, 4 * runs, trials)
  },
}

export const adapters: Bench = {
  title: 'Adapters',
  isBuilt: true,
  servers: ['redis-server'],
  run(settings, nats) {
    return measureBuilt(this.title, [SECTION], { ...settings, only: settings.rows }, nats)
  },
}
