/** Checks that a working service does not grow. README.md describes the load and the verdict. */
import assert from 'node:assert/strict'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { mib, startReplica } from './service.ts'

const minutes = Number(process.argv[2] ?? 30)
assert.ok(minutes >= 1, `the number of minutes is ${process.argv[2]}; it must be at least 1`)

async function start(name) {
  const replica = await startReplica(name)
  await replica.call('work')
  return replica
}

function diskOf({ dataDir }) {
  const sizeOf = (name) => statSync(join(dataDir, name), { throwIfNoEntry: false })?.size ?? 0
  return readdirSync(dataDir, { recursive: true }).reduce((sum, name) => sum + sizeOf(name), 0)
}

const watched = await start('watched')
const others = [await start('0'), await start('1')]
const samples = []
const began = performance.now()
for (let minute = 0; minute < minutes; minute++) {
  for (let step = 1; step <= 4; step++) {
    await delay(Math.max(0, began + (minute + step / 4) * 60_000 - performance.now()))
    samples.push({ ...(await watched.call('sample')), disk: diskOf(watched) })
  }
  const { heapUsed, arrayBuffers, rss, disk } = samples.at(-1)
  console.log(`minute ${minute + 1}: heap ${mib(heapUsed)}, buffers ${mib(arrayBuffers)}, resident ${mib(rss)}, disk ${mib(disk)} MiB`)
  await others[minute % 2].stop(minute % 3 === 0 ? 'SIGKILL' : 'SIGTERM')
  others[minute % 2] = await start(`${minute % 2}`)
}
await Promise.all([watched, ...others].map((each) => each.stop()))

const quarters = [samples.slice(2 * minutes, 3 * minutes), samples.slice(3 * minutes)]
const peaks = ['heapUsed', 'rss', 'disk'].map((kind) => [kind, ...quarters.map((part) => Math.max(...part.map((sample) => sample[kind])))])
const { done } = samples.at(-1)
console.log(`${minutes} minutes: ${peaks.map(([kind, a, b]) => `${kind} ${mib(a)} to ${mib(b)} MiB`).join(', ')}; ${JSON.stringify(done)}`)
for (const [kind, before, last] of peaks) assert.ok(last <= 1.1 * before, `${kind} has grown`)
for (const [kind, count] of Object.entries(done)) assert.ok(count > quarters[0].at(-1).done[kind], `no ${kind} in the last quarter`)
