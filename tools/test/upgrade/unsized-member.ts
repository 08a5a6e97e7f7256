/** A replica that is configured only by variables, on the release that its argument names. It adds keys until SIGTERM, and reports them. */
import { setTimeout as delay } from 'node:timers/promises'
import type * as Mosaik from '../../../packages/node/src/index.ts'

/** `keys` answers any message of the parent. */
export type UnsizedReport = { readonly addresses: readonly string[] } | { readonly acknowledged: string } | { readonly keys: string[] }

const PACE_MS = 25
const [library, name, ...bootstrap] = process.argv.slice(2) as [string, string, ...string[]]
const { createNetwork, defineMap } = (await import(library)) as typeof Mosaik
const report = (message: UnsizedReport): void => void process.send?.(message)
process.on('disconnect', () => process.exit(1))

const stopping = new AbortController()
const writers: Promise<void>[] = []

async function drain(): Promise<void> {
  stopping.abort()
  await Promise.all(writers)
}

const network = await createNetwork('unsized', { env: true, bootstrap, closeOnSignal: { drain, timeout: '1m' } })
const maps = [
  network.database('shop').writer(defineMap<string, number>('keys')),
  network.collections.writer(defineMap<string, number>('standalone keys')),
]
report({ addresses: network.local.addresses })
await network.ready()

async function write(): Promise<void> {
  for (let n = 0; !stopping.signal.aborted; n++) {
    const key = `${name}:${n}`
    await Promise.all(maps.map((map) => map.set(key, n)))
    report({ acknowledged: key })
    await delay(PACE_MS)
  }
}

async function reportKeys(): Promise<void> {
  await Promise.all(maps.map((map) => map.when.current()))
  report({ keys: [...maps.map((map) => new Set(map.keys())).reduce((a, b) => a.intersection(b))] })
}

process.on('message', () => void reportKeys())
writers.push(write())
