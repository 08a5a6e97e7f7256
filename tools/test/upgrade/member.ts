/**
 * A replica of a service, on the release that its argument names. It uses a stream, a function, a database, SQLite,
 * and a standalone queue, topic and Locks until SIGTERM, and reports to its parent. Any failed call ends it with an error.
 */
import { equal } from 'node:assert/strict'
import { subscribe } from 'node:diagnostics_channel'
import { rmSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type * as Mosaik from '../../../packages/node/src/index.ts'
import type * as Sqlite from '../../../packages/sqlite/src/index.ts'
import { sized } from '../time.ts'

export interface MemberArguments {
  /** URL of the release's entry point. */
  readonly library: string
  /** URL of its entry point for SQLite. */
  readonly sqlite: string
  /** Name of this process, unique in the test. */
  readonly name: string
  readonly options: {
    readonly listen: string[]
    readonly bootstrap: string[]
    readonly dataDir: string
    readonly replicas?: number
    readonly zone?: string
  }
  /** The file that exists while a process holds the lock. */
  readonly lockFile: string
  /** Whether the process only reports the stored data. */
  readonly onlyReads: boolean
}

export type Feature = 'stream' | 'function' | 'map' | 'queue' | 'topic' | 'lock' | 'standalone queue' | 'standalone topic' | 'sql'

/** An id is the name of the process that made it, a colon, and a number that counts from 0 for each feature. */
export type Report =
  | { readonly type: 'listening'; readonly addresses: readonly string[] }
  | { readonly type: 'levels'; readonly levels: readonly number[] }
  | { readonly type: 'acknowledged' | 'received'; readonly feature: Feature; readonly id: string }
  | {
      readonly type: 'stored'
      readonly map: string[]
      readonly topic: string[]
      readonly standalone: string[]
      readonly rows: string[]
      readonly counter: number | undefined
    }

const PACE_MS = sized(150, 75)
const { library, sqlite, name, options, lockFile, onlyReads } = JSON.parse(process.argv[2] as string) as MemberArguments
const mosaik = (await import(library)) as typeof Mosaik
const { openSql } = (await import(sqlite)) as typeof Sqlite
process.on('disconnect', () => process.exit(1))

function report(message: Report): void {
  process.send?.(message)
}

function received(feature: Feature, id: string): void {
  report({ type: 'received', feature, id })
}

const loops: Promise<void>[] = []
const stopping = new AbortController()

async function repeat(feature: Feature, use: (id: string) => PromiseLike<unknown>): Promise<void> {
  for (let n = 0; !stopping.signal.aborted; n++) {
    const id = `${name}:${n}`
    await use(id)
    report({ type: 'acknowledged', feature, id })
    await delay(PACE_MS)
  }
}

async function drain(): Promise<void> {
  stopping.abort()
  await Promise.all(loops)
}

const network = await mosaik.createNetwork('upgrade', { ...options, closeOnSignal: { drain, timeout: '1m' } })
report({ type: 'listening', addresses: network.local.addresses })
const { collections, functions, streams } = network
const database = network.database('service', { replicas: 3 })
const map = database.writer(mosaik.defineMap<string, number>('map'))
// A member of the previous release must cope with jobs that were given trace context.
subscribe('mosaik.jobs.add', (job) => Object.assign((job as { metadata: object }).metadata, { traceparent: 'any' }))
const queue = database.writer(mosaik.defineWorkQueue<string>('queue'))
const topic = database.writer(mosaik.defineTopic<string>('topic'))
// These options prevent forks on the previous release as `quorum` does, but without its wait of 20 s for the first lock.
const unforked = { consensus: { minMembers: 3, recoveryTimeout: 'never' } } as const
const locks = collections.writer(mosaik.defineLocks('locks', unforked))
const standaloneQueue = collections.writer(mosaik.defineWorkQueue<string>('standalone queue', undefined, unforked))
const standaloneTopic = collections.writer(mosaik.defineTopic<string>('standalone topic', undefined, unforked))
const sql = openSql(network, { key: mosaik.groupKey('service'), replicas: 3 })
standaloneQueue.work(({ data }) => received('standalone queue', data))
standaloneTopic.consume('cursor', ({ value }) => received('standalone topic', value))
queue.work(({ data }) => received('queue', data))
topic.consume('cursor', ({ value }) => received('topic', value))
await network.ready()
await sql.execute('CREATE TABLE IF NOT EXISTS ids (id)')

async function reportLevels(request: 'levels' | 'upgrade'): Promise<void> {
  const groups = [database.group, standaloneQueue.group, standaloneTopic.group, sql.group]
  if (request === 'upgrade') for (const group of groups) await group.upgrade()
  report({ type: 'levels', levels: groups.map((group) => (group as { level: number }).level) })
}

process.on('message', (request: 'levels' | 'upgrade') => void reportLevels(request))
process.channel?.unref()

/** Every second job has a date. */
function timingOf(id: string): Mosaik.AddOptions {
  return /[13579]$/.test(id) ? { at: Date.now() + 100 } : {}
}

async function countUnderLock(): Promise<void> {
  await using _lock = await locks.acquire('lock')
  writeFileSync(lockFile, name, { flag: 'wx' }) // throws if another process holds the lock too
  await map.increment('counter')
  rmSync(lockFile)
}

if (onlyReads) {
  // A write returns after this replica has applied all earlier ones.
  await Promise.all([map.insert(name, 0), topic.append(name), standaloneTopic.append(name)])
  const rows = (await sql.execute('SELECT id FROM ids')).rows.map((row) => row[0] as string)
  const topics = { topic: [...topic.snapshot()], standalone: [...standaloneTopic.snapshot()] }
  report({ type: 'stored', map: [...map.keys()], ...topics, rows, counter: map.get('counter') })
} else {
  const Items = mosaik.defineStream<string>('stream', undefined, { producer: { lagging: 'wait' } })
  const Echo = mosaik.defineFunction<string, string>('function')
  functions.serve(Echo, (id) => {
    received('function', id)
    return id
  })
  const producer = streams.produce(Items)
  const caller = functions.caller(Echo)
  loops.push(
    repeat('stream', (id) => producer.send(id)),
    repeat('function', async (id) => equal(await caller.call(id, { key: id }), id)),
    repeat('map', (id) => map.insert(id, 0, { ttl: '1h' })),
    repeat('queue', (id) => queue.add(id, timingOf(id))),
    repeat('topic', (id) => topic.append(id)),
    repeat('standalone queue', (id) => standaloneQueue.add(id, timingOf(id))),
    repeat('standalone topic', (id) => standaloneTopic.append(id)),
    repeat('sql', (id) => sql.execute({ sql: 'INSERT INTO ids VALUES (?)', args: [id] })),
    repeat('lock', countUnderLock),
  )
  for await (const id of streams.consume(Items)) received('stream', id)
}
