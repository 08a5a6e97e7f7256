/** One process of the soak. Its one argument is a `MemberArguments`; it talks to its parent over IPC. */
import { setTimeout as delay } from 'node:timers/promises'
import { getHeapCodeStatistics } from 'node:v8'
import { generateSecretKey, peerIdOf, signWith, verify } from '@mosaik/core'
import { createNetwork, defineMap, defineStream, fileLog, inspect, secretKey } from '../../src/index.ts'
import type { Network } from '../../src/index.ts'
import type { MemberArguments, Report, Request, Work } from './messages.ts'

const KEYS = 200
/** A log that reaches its limits within seconds, so that growth after the warm-up is a leak. */
const RETENTION = { entries: 128, bytes: 64 * 1024, resubmitBytes: 128 * 1024 }
/** Both long-lived processes derive the name of a short-lived collection from the time. */
const COLLECTION_MS = 3_000
const LISTEN = ['/ip4/127.0.0.1/udp/0/quic-v1', '/ip4/127.0.0.1/tcp/0/tls']

const Counters = defineMap<string, number>('counters', undefined, { consensus: 'fast' })
const Pictures = defineStream<Uint8Array>('pictures')

const { network: name, bootstrap, role, directory } = JSON.parse(process.argv[2] as string) as MemberArguments
const work: Work = { writes: 0, items: 0, collections: 0, clients: 0, rejected: 0 }
const report = (what: Report): void => void process.send?.(what)
/** Entries of killed processes leave the catalog soon, so that their number is level after the warm-up. */
const discovery = { bootstrap, announceInterval: '2s', purgeAfter: '20s' } as const
const quiet = { debug() {}, info() {}, warn() {}, error: console.error }

if (role !== 'visitor') fillSignatureCaches()
const node = await createNetwork(name, { listen: LISTEN, secretKey: secretKey(`${name} ${role}`), discovery, logger: quiet })
const stopping = new AbortController()

/** A process caches its last 4 096 public keys and signatures. This load would take hours to fill those caches, and that would look like a leak. */
function fillSignatureCaches(): void {
  const hash = new Uint8Array(32)
  for (let i = 0; i < 4_096; i++) {
    const key = generateSecretKey()
    verify(peerIdOf(key), hash, signWith(key, hash))
  }
}

/** Runs `step` until the process stops, with a pause of `ms` after each. A step that throws ends the process, and fails the soak. */
function repeat(ms: number, step: (round: number) => Promise<unknown>): void {
  void (async () => {
    try {
      for (let round = 0; !stopping.signal.aborted; round++) {
        await step(round)
        await delay(ms)
      }
    } catch (error) {
      if (!stopping.signal.aborted) throw error
    }
  })()
}

async function count(kind: keyof Work, step: Promise<unknown>): Promise<void> {
  const outcome = await step.then(
    () => kind,
    () => 'rejected' as const,
  )
  work[outcome]++
}

function writeCounters(): void {
  const storage = directory === undefined ? {} : { storage: fileLog(directory, { segmentBytes: 64 * 1024, cacheBytes: 64 * 1024 }) }
  const counters = node.collections.writer(Counters, { retention: RETENTION, ...storage })
  repeat(50, (round) => count('writes', counters.insert(`${role} ${round % KEYS}`, round)))
}

function producePictures(): void {
  const producer = node.streams.produce(Pictures, { lagging: 'drop' })
  repeat(20, async (round) => {
    for (const bytes of [8_000, 8_000, 100 + (round % 500)]) producer.trySend(new Uint8Array(bytes))
  })
}

async function consumePictures(): Promise<void> {
  for await (const _ of node.streams.consume(Pictures)) work.items++
}

async function useShortLivedCollection(): Promise<void> {
  const period = Math.floor(Date.now() / COLLECTION_MS)
  await using map = node.collections.writer(defineMap<string, number>(`short-lived ${period}`, undefined, { consensus: 'fast' }))
  await count('collections', map.insert(role, period, { timeout: COLLECTION_MS }))
  await delay(Math.max(0, (period + 1) * COLLECTION_MS - Date.now()))
}

/** A node with a new identity that reads the stream, the map and a report, and leaves. */
async function visit(round: number): Promise<void> {
  const listen = [LISTEN[round % LISTEN.length] as string]
  await using client = await createNetwork(name, { listen, discovery, logger: quiet })
  await count('clients', read(client, AbortSignal.timeout(6_000)))
}

async function read(client: Network, signal: AbortSignal): Promise<void> {
  await Promise.all([client.streams.consume(Pictures).receive({ signal }), client.collections.reader(Counters).when.online({ signal })])
  for (const { peerId, streams } of client.discovery.catalog.value) if (streams.size > 0) await inspect(client, peerId, { signal })
}

async function sample(): Promise<void> {
  // Buffers are released some time after the collection that finds them.
  for (let round = 0; round < 2; round++) {
    gc?.()
    await delay(20)
  }
  gc?.()
  const { heapUsed, external, arrayBuffers } = process.memoryUsage()
  const code = getHeapCodeStatistics()
  const heapData = heapUsed - code.code_and_metadata_size - code.bytecode_and_metadata_size
  report({ sample: { heapUsed, heapData, external, arrayBuffers } })
}

async function stop(): Promise<void> {
  stopping.abort()
  await node.close()
  process.exit()
}

process.on('message', (request: Request) => void (request === 'sample' ? sample() : stop()))
process.on('disconnect', () => process.exit())
report({ addresses: node.local.addresses })
repeat(500, async () => report({ work }))
writeCounters()
if (role === 'producer') producePictures()
else void consumePictures()
if (role === 'visitor') repeat(1_500, visit)
else repeat(0, useShortLivedCollection)
