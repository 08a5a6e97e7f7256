import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineMap, type MapWriter } from '@mosaik/node'
import { collectGarbage } from './garbage.ts'
import { HoldUps } from './hold-ups.ts'
import { cpuSeconds, tell, threadCpuSeconds, told } from './role.ts'

const BATCH = 250
const READS = 50_000

export interface LargeStateOptions {
  /** Whether a value has about 1 000 bytes as JSON, instead of 100. */
  readonly isLarge: boolean
  readonly dataDir: string | false
  readonly bootstrap: readonly string[]
  /** Whether a node with `bootstrap` votes, instead of being an observer. */
  readonly isVoter?: boolean
}

const keyOf = (n: number): string => `key-${(Math.imul(n, 2_654_435_761) >>> 0).toString(36)}`

function valueOf(n: number, isLarge: boolean): object {
  const session = { user: `user-${n}`, role: 'customer', seen: 1.7e12 + n, token: `${n}`.padEnd(26, '.') }
  if (!isLarge) return session
  const lines = Array.from({ length: 8 }, (_, i) => ({ sku: `sku-${n + i}`, title: `${n}`.padEnd(24, '.'), quantity: i, price: 9.95 }))
  return { ...session, lines, note: `${n}`.padEnd(224, '.') }
}

/** A node with one large Map. It reports what loading the Map has cost, and then answers each request with one figure. */
export async function run({ isLarge, dataDir, bootstrap, isVoter }: LargeStateOptions): Promise<void> {
  const network = await createNetwork('bench', { listen: ['127.0.0.1:0'], bootstrap, dataDir })
  const holdUps = new HoldUps()
  const map = network.collections.writer(
    defineMap<string, object>('state'),
    bootstrap.length > 0 && isVoter !== true ? { preference: 'observer' } : {},
  )
  await map.when.online()
  await delay(10)
  tell({ type: 'online', addresses: network.local.addresses, size: map.size, cpu: cpuSeconds(), stall: holdUps.longest().cpuMs })
  const empty = await settledMemory()
  const figures: Record<string, (entries: number) => unknown> = {
    fill: (entries) => fill(map, entries, isLarge),
    heap: async () => ((await settledMemory()).heapUsed - empty.heapUsed) / 2 ** 20,
    resident: async () => ((await settledMemory()).rss - empty.rss) / 2 ** 20,
    json: () => (map.size * JSON.stringify(valueOf(map.size >> 1, isLarge)).length) / 2 ** 20,
    collection: () => {
      const before = cpuSeconds()
      collectGarbage()
      return 1_000 * (cpuSeconds() - before)
    },
    get: () => {
      const keys = Array.from({ length: READS }, () => keyOf(Math.floor(Math.random() * map.size)))
      const before = threadCpuSeconds()
      for (const key of keys) if (map.get(key) === undefined) throw new Error(`the Map has lost ${key}`)
      return (1e6 * (threadCpuSeconds() - before)) / READS
    },
    term: () => map.group.term,
    reach: async (entries) => {
      while (map.size !== entries || map.group.members.value.filter(({ standing }) => standing === 'voter').length < 3) await delay(50)
    },
    remove: async () => (await map.removeRange({ prefix: 'key-' }, { timeout: '1m' })).result,
    stall: () => holdUps.longest().cpuMs,
    close: () => network.close({ timeout: '30s' }),
  }
  tell({ type: 'ready' })
  for (;;) {
    const { figure, entries } = await told<{ figure: string; entries: number }>('measure')
    tell({ type: 'measured', value: await figures[figure]?.(entries) })
  }
}

async function fill(map: MapWriter<string, object>, entries: number, isLarge: boolean): Promise<void> {
  for (let n = map.size; n < entries; n += BATCH)
    await map.extend(Array.from({ length: BATCH }, (_, i) => [keyOf(n + i), valueOf(n + i, isLarge)] as const))
  // Wait for a snapshot that the last writes have started.
  for (let before = -1; cpuSeconds() - before > 0.1; await delay(500)) before = cpuSeconds()
}

async function settledMemory(): Promise<NodeJS.MemoryUsage> {
  collectGarbage()
  await delay(200)
  return process.memoryUsage()
}
